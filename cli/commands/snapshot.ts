import { chmod } from 'node:fs/promises';
import { resolve } from 'node:path';
import { Command, Option } from 'commander';
import { shell } from '../../base/shell-word.ts';
import { type Given, givenOf } from '../../config/flag.ts';
import { MASTER_DIRECTORY_FLAG, masterDirectory } from '../../config/master-flags.ts';
import { IMPORT_FLAGS, RESTORE_FLAGS, SAVE_FLAGS } from '../../config/snapshot-flags.ts';
import { importSettings, restoreSettings } from '../../config/snapshot-options.ts';
import { UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import type { Outcome } from '../../server/master/recovery/describe.ts';
import { addSettings } from '../flags/add-flags.ts';
import { leafCommand } from './leaf.ts';
import { localHost } from './machine.ts';
import { addPlanOutput } from './plan-output.ts';
import { inspectCommand } from './snapshot-inspect.ts';

/** `keelson snapshot`: backups of Keelson or etcd, in etcd's file format. */
export function snapshotCommand(): Command {
  const command = new Command('snapshot')
    .summary("save, inspect and restore snapshots in etcd's file format")
    .description(
      "Backs up and restores a store. Snapshots use etcd's file format: Keelson restores files that etcdctl saved, and etcdutl restores files that Keelson saved.",
    );
  return command
    .addCommand(saveCommand())
    .addCommand(statusCommand())
    .addCommand(inspectCommand())
    .addCommand(restoreCommand())
    .addCommand(importCommand());
}

const KEYS_FLAG = {
  'save-keys': {
    type: 'switch',
    help: 'on a master, also save the keys that a restore needs, in FILE.pki',
    default: 'true',
  },
} as const;

function saveCommand(): Command {
  const command = leafCommand('snapshot save')
    .summary('save a snapshot of a running member to a file')
    .description('Saves a snapshot of one running Keelson or etcd member to a file.')
    .argument('[file]', 'file to write; must not exist');
  const given = addSettings(command, { ...SAVE_FLAGS, ...MASTER_DIRECTORY_FLAG, ...KEYS_FLAG });
  command.addHelpText('after', '\nExample:\n  keelson snapshot save backup.db --endpoints http://127.0.0.1:2379');
  return command.allowExcessArguments(false).action(async (argument?: string) => {
    const file = requireFile(argument);
    const savesKeys = parseFlags(KEYS_FLAG, givenOf(KEYS_FLAG, given)).get('save-keys');
    const selection = new Map([...given].filter(([name]) => name !== 'save-keys'));
    const origin = await (await import('../flags/snapshot-source.ts')).findSnapshotSource(selection);
    await (await import('../../history/archive/snapshot-save.ts')).saveSnapshot(file, origin.connection);
    const lines = savesKeys ? await (await import('../run/snapshot-keys.ts')).saveKeys(file, origin) : [];
    process.stdout.write(`${[`Snapshot saved at ${file}`, ...lines].join('\n')}\n`);
  });
}

function statusCommand(): Command {
  const formats = ['simple', 'json', 'table', 'fields'] as const;
  return leafCommand('snapshot status')
    .summary('verify a snapshot file and print a summary')
    .description(
      'Verifies the SHA-256, pages and rows of a snapshot file. Prints the content hash, the revision, the number of keys and the database size.',
    )
    .argument('<file>', 'file to read')
    .addOption(new Option('-w, --write-out <FORMAT>', formats.join(', ')).choices(formats).default('simple'))
    .addOption(new Option('-o, --output <FORMAT>', 'text or json').choices(['text', 'json']).conflicts('writeOut'))
    .allowExcessArguments(false)
    .action(
      async (file: string, options: { readonly writeOut: (typeof formats)[number]; readonly output?: string }) => {
        const { snapshotStatus, statusText } = await import('../run/snapshot-status.ts');
        const status = await withProgress('Verifying', () => snapshotStatus(resolve(file)));
        process.stdout.write(statusText(status, options.output === 'json' ? 'json' : options.writeOut));
        if (!status.hasDigest)
          process.stderr.write(
            'keelson: warning: the file has no SHA-256, so only its structure was verified. A restore needs --skip-hash-check.\n',
          );
      },
    );
}

function restoreCommand(): Command {
  const command = leafCommand('snapshot restore')
    .summary("create a new member's data directory from a snapshot file")
    .description(
      'Creates the data directory for a member of a new cluster from a snapshot file. Run it for every member, with the same file.\nThe revision is increased and all earlier history is compacted, so that clients of the old cluster cannot resume from a revision that now refers to different data.',
    )
    .argument('[file]', 'file to read');
  const given = addSettings(command, RESTORE_FLAGS);
  const print = addPlanOutput(command);
  command.addHelpText(
    'after',
    `
Examples:
  keelson snapshot restore backup.db --pki saved/pki
  keelson snapshot restore backup.db --data-dir ./m1
  keelson snapshot restore backup.db --name m1 --data-dir ./m1 --initial-advertise-peer-urls http://127.0.0.1:2380 \\
    --initial-cluster m1=http://127.0.0.1:2380,m2=http://127.0.0.1:2390,m3=http://127.0.0.1:2400`,
  );
  return command.allowExcessArguments(false).action(async (argument?: string) => {
    const file = requireFile(argument);
    if (given.has('pki')) return print(await restoreAsMaster(resolve(file), given));
    if (parseFlags(RESTORE_FLAGS, given).get('dry-run') || command.opts()['output'] === 'json')
      throw new UsageError('--dry-run and -o json need --pki; to check a snapshot, run keelson snapshot status');
    const settings = restoreSettings(given);
    const { restoreSnapshot, restoredText } = await import('../../server/archive/snapshot-restore.ts');
    const restored = await withProgress('Restoring', () => restoreSnapshot(resolve(file), settings));
    process.stdout.write(restoredText(settings, restored));
    if (!given.has('name') && !given.has('data-dir'))
      process.stderr.write('keelson: this is the directory of a plain member. To restore a master, add --pki.\n');
  });
}

async function restoreAsMaster(file: string, given: Given): Promise<Outcome> {
  const dataDir = masterDirectory(given);
  const flags = parseFlags(RESTORE_FLAGS, given);
  const { planSnapshotRestore, restoreMasterSnapshot } = await import(
    '../../server/master/recovery/restore-snapshot.ts'
  );
  // The master's first start raises the revision in any case.
  const bumpRevision = flags.given('bump-revision') ?? 0;
  const settings = {
    ...restoreSettings(given),
    dataDir,
    pki: flags.get('pki'),
    bumpRevision,
    allowsDataLoss: flags.get('allow-data-loss'),
  };
  if (flags.get('dry-run'))
    return {
      summary: await planSnapshotRestore(file, settings, await localHost()),
      lines: [`would restore into ${dataDir}`],
    };
  const summary = await restoreMasterSnapshot(file, settings, await localHost());
  await chmod(dataDir, 0o700);
  const lines = [
    `Restored into ${dataDir}: revision ${summary.revision}.`,
    'Start it, and join the other masters with empty directories:',
    `  ${shell`keelson server --init --data-dir ${dataDir}`}`,
    'To act on the plan first, add --pause-controllers. If a service will run it, add --exit-when-ready.',
  ];
  return { summary, lines };
}

function importCommand(): Command {
  const command = leafCommand('snapshot import')
    .summary("create a new member's data directory from an etcd data directory")
    .description(
      "Creates the data directory for a member of a new cluster from the data directory of a stopped etcd, which is not modified. Keys, history, revisions, leases, users and roles are preserved, so clients can resume where they stopped. The import fails if etcd's log has entries that are missing from its database.",
    );
  const given = addSettings(command, IMPORT_FLAGS);
  command.addHelpText(
    'after',
    '\nExample:\n  keelson snapshot import --from /var/lib/etcd --data-dir /var/lib/keelson',
  );
  return command.allowExcessArguments(false).action(async () => {
    const settings = importSettings(given);
    const { importSnapshot, restoredText } = await import('../../server/archive/snapshot-restore.ts');
    process.stdout.write(restoredText(settings, await withProgress('Importing', () => importSnapshot(settings))));
  });
}

async function withProgress<T>(activity: string, work: () => Promise<T>): Promise<T> {
  const { whileWaiting } = await import('../../server/archive/progress.ts');
  return whileWaiting(activity, work());
}

function requireFile(argument: string | undefined): string {
  if (argument === undefined) throw new UsageError('missing argument: the snapshot file');
  return argument;
}
