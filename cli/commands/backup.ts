import { Command, Option } from 'commander';
import type { Archive } from '../../backup/archive.ts';
import {
  BACKUP_FOLLOW_FLAGS,
  BACKUP_PRUNE_FLAGS,
  BACKUP_REMOVE_FLAGS,
  BACKUP_REPAIR_FLAGS,
  BACKUP_RESTORE_FLAGS,
  BACKUP_VERIFY_FLAGS,
} from '../../config/backup-flags.ts';
import type { ArchiveSettings } from '../../config/backup-options.ts';
import type { CommandName } from '../../config/command-names.ts';
import { type Given, givenOf } from '../../config/flag.ts';
import type { Table } from '../../config/setting.ts';
import { ARCHIVE_SETTINGS } from '../../config/table/backup.ts';
import { EXIT } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import { terminalUser } from '../../io/node/terminal.ts';
import type { Report } from '../../server/backup/reports.ts';
import type { planForArchive } from '../../server/master/recovery/prepare.ts';
import { addSettings } from '../flags/add-flags.ts';
import { DRILL_FLAGS } from '../flags/drill-flags.ts';
import { drillCommand } from './backup-drill.ts';
import { forgetCommand } from './backup-forget.ts';
import { nowCommand } from './backup-now.ts';
import { leafCommand } from './leaf.ts';
import { localHost } from './machine.ts';

interface Subcommand {
  readonly name: CommandName;
  readonly summary: string;
  readonly description: string;
  readonly examples: readonly string[];
  readonly flags: Table;
  /** Whether a master's --data-dir may name the archive. */
  readonly takesMaster?: boolean;
  /** Whether it deletes objects. A variable or the configuration file then does not select the archive. */
  readonly deletes?: boolean;
  /** `selection` has the flags that have selected the archive. */
  run(archive: Archive, given: Given, selection: Given): Promise<Report>;
}

const options = () => import('../../config/backup-command-options.ts');
const deletions = () => import('../../server/backup/deletions.ts');
const reports = () => import('../../server/backup/reports.ts');
const planStart: typeof planForArchive = async (...args) =>
  (await import('../../server/master/recovery/prepare.ts')).planForArchive(...args);

const SUBCOMMANDS: readonly Subcommand[] = [
  {
    name: 'backup list',
    summary: 'show the times and revisions that can be restored',
    description:
      'Lists the timelines of an archive and the ranges that can be restored, from the names of its objects.',
    examples: ['list --backup-url s3://backups/prod'],
    flags: ARCHIVE_SETTINGS,
    takesMaster: true,
    run: async (archive) => (await reports()).listReport(archive),
  },
  {
    name: 'backup restore',
    summary: 'create a data directory or an etcd snapshot file from any point',
    description:
      'Restores keys, leases and users as they were at a time or revision, into the data directory of a member of a new cluster or into an etcd snapshot file. The revision is raised above all in the archive. An encrypted archive of `keelson server` also restores its certificates and keys. The archive is only read.',
    examples: [
      'restore --backup-url s3://backups/prod --backup-key-file backup.key --latest --data-dir ./keelson',
      'restore --backup-url file:///mnt/backup --to-time "10m ago" --snapshot-file before.db',
    ],
    flags: BACKUP_RESTORE_FLAGS,
    async run(archive, given) {
      const settings = (await options()).backupRestoreSettings(given, Date.now());
      const { restoreReport } = await import('../../server/backup/restore.ts');
      return restoreReport(archive, { ...settings, planStart }, await localHost());
    },
  },
  {
    name: 'backup verify',
    summary: 'replay the archive and check the state hashes',
    description:
      'Reads every object and replays the log. The replay must reproduce the state hashes that the members agreed on, and each following base. The exit code is 1 if there is a problem.',
    examples: ['verify --backup-url s3://backups/prod --backup-key-file backup.key'],
    flags: BACKUP_VERIFY_FLAGS,
    takesMaster: true,
    run: async (archive, given) =>
      (await reports()).verifyReport(archive, parseFlags(DRILL_FLAGS, given).get('timeline')),
  },
  {
    name: 'backup repair',
    summary: 'separate the histories of a timeline that two clusters wrote',
    description:
      'Follows the state hashes, and gives each history its own timeline. The one that was written last stays in place with the common past. No restorable point is lost, and the command can be repeated after an interruption. It rejects a timeline to which a cluster is seen to write.',
    examples: ['repair --backup-url s3://backups/prod --backup-key-file backup.key --dry-run'],
    flags: BACKUP_REPAIR_FLAGS,
    deletes: true,
    takesMaster: true,
    async run(archive, given) {
      const flags = parseFlags(BACKUP_REPAIR_FLAGS, given);
      const scope = { timeline: flags.get('timeline'), isDryRun: flags.get('dry-run') };
      return (await import('../../server/backup/repair.ts')).repairReport(archive, scope);
    },
  },
  {
    name: 'backup prune',
    summary: 'delete old objects, keeping fewer points with age',
    description:
      'Deletes the log before the retained period and thins out the older bases. The retention is that of the masters that write the archive, unless flags replace it. It never deletes an object that a retained point needs, and may run while the cluster writes.',
    examples: ['prune --backup-url s3://backups/prod --keep-all 3d --dry-run'],
    flags: BACKUP_PRUNE_FLAGS,
    deletes: true,
    takesMaster: true,
    async run(archive, given, selection) {
      const flags = parseFlags(BACKUP_PRUNE_FLAGS, given);
      const { pruneRetention } = await options();
      const { warn } = await localHost();
      return (await deletions()).pruneReport(archive, {
        timeline: flags.get('timeline'),
        isDryRun: flags.get('dry-run'),
        local: (await import('../flags/drill-options.ts')).findArchiveSource(selection),
        choose: (ofCluster) => pruneRetention(flags, ofCluster),
        consent: { flag: '--allow-data-loss', isGiven: flags.get('allow-data-loss'), ask: terminalUser(), warn },
      });
    },
  },
  {
    name: 'backup remove',
    summary: 'delete a timeline',
    description:
      'Deletes a timeline with all its points, such as that of a copy that was started by mistake. It rejects the only timeline that can be restored, and one to which a cluster is seen to write.',
    examples: ['remove --backup-url s3://backups/prod --timeline 2 --dry-run'],
    flags: BACKUP_REMOVE_FLAGS,
    deletes: true,
    takesMaster: true,
    async run(archive, given) {
      const flags = parseFlags(BACKUP_REMOVE_FLAGS, given);
      return (await deletions()).removeReport(archive, {
        timeline: flags.get('timeline'),
        isDryRun: flags.get('dry-run'),
      });
    },
  },
];

/** `keelson backup`: reads and maintains the archive that members write with --backup-url. */
export function backupCommand(exit: (code: number) => void): Command {
  const command = new Command('backup')
    .summary('list, restore, verify and prune a continuous backup')
    .description(
      'Works on the archive that members write with --backup-url. Only `now`, `forget` and `follow` need a running cluster.',
    );
  for (const subcommand of SUBCOMMANDS) command.addCommand(commandOf(subcommand, exit));
  return command
    .addCommand(drillCommand(exit))
    .addCommand(nowCommand())
    .addCommand(forgetCommand())
    .addCommand(followCommand(exit));
}

function followCommand(exit: (code: number) => void): Command {
  const command = leafCommand('backup follow')
    .summary('back up any Kubernetes cluster or etcd continuously')
    .description(
      'Writes the archive of continuous backup until it is stopped. With --kubeconfig or --in-cluster, it lists and watches every resource of a Kubernetes cluster, and writes nothing to it. With --endpoints, it copies any etcd v3 cluster. If the cluster goes back to an earlier state, it starts a new timeline. Members of Keelson take --backup-url instead.',
    );
  const given = addSettings(command, BACKUP_FOLLOW_FLAGS);
  command.addHelpText(
    'after',
    '\nExamples:\n  keelson backup follow --kubeconfig prod.yaml --backup-url s3://backups/prod \\\n    --backup-key-file backup.key\n  keelson backup follow --endpoints http://127.0.0.1:2379 --backup-url s3://backups/etcd \\\n    --backup-key-file backup.key',
  );
  return command.allowExcessArguments(false).action(async () => {
    const { followSettings } = await import('../flags/follow-options.ts');
    const settings = followSettings(given);
    exit(await (await import('../backup/follow.ts')).follow(settings));
  });
}

function commandOf(subcommand: Subcommand, exit: (code: number) => void): Command {
  const { name, summary, description, examples, flags, takesMaster, run } = subcommand;
  const command = leafCommand(name).summary(summary).description(description);
  const given = addSettings(command, takesMaster ? { ...flags, 'data-dir': DRILL_FLAGS['data-dir'] } : flags);
  command.addOption(new Option('-o, --output <FORMAT>', 'text or json').choices(['text', 'json']).default('text'));
  command.addHelpText('after', `\nExamples:${examples.map((line) => `\n  keelson backup ${line}`).join('')}`);
  return command.allowExcessArguments(false).action(async ({ output }: { readonly output: string }) => {
    const settings = await archiveOf(subcommand, given);
    const { withArchive } = await import('../../history/archive/open.ts');
    const { data, lines, isFailure } = await withArchive(settings, (archive) =>
      run(archive, takesMaster ? givenOf(flags, given) : given, givenOf(DRILL_FLAGS, given)),
    );
    process.stdout.write(`${output === 'json' ? JSON.stringify(data, undefined, 2) : lines.join('\n')}\n`);
    if (isFailure === true) exit(EXIT.failure);
  });
}

async function archiveOf({ flags, takesMaster, deletes }: Subcommand, given: Given): Promise<ArchiveSettings> {
  if (takesMaster) {
    const { findArchive, withDefaultArchive } = await import('../flags/drill-options.ts');
    const selection = givenOf(DRILL_FLAGS, given);
    return findArchive(deletes ? selection : withDefaultArchive(selection));
  }
  const { withConfiguredArchive } = await import('../../config/archive-sources.ts');
  const table = { ...flags, ...ARCHIVE_SETTINGS };
  return (await options()).requiredArchive(parseFlags(table, withConfiguredArchive(given, ARCHIVE_SETTINGS)));
}
