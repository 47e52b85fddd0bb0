import type { Command } from 'commander';
import type { StoreSettings } from '../../config/apiserver/store-options.ts';
import { withConfiguredArchive } from '../../config/archive-sources.ts';
import { type Given, givenOf } from '../../config/flag.ts';
import { logLevelOf } from '../../config/log-level.ts';
import { PORT, section } from '../../config/setting.ts';
import { STORE_CONNECTION } from '../../config/table/apiserver.ts';
import { CONSOLE_PORT } from '../../config/table/up.ts';
import { UsageError } from '../../config/usage-error.ts';
import { type Flags, parseFlags } from '../../config/values.ts';
import type { ClusterArchive } from '../../console/cluster/archive.ts';
import type { KvClientOptions } from '../../etcd-client/grpc-client.ts';
import { type MasterPaths, readRecord, storeAccess } from '../../server/master/state/directory.ts';
import { addSettings } from '../flags/add-flags.ts';
import { PAST_ARCHIVE_FLAGS } from '../flags/past-flags.ts';
import { leafCommand } from './leaf.ts';

const { 'from-archive': _, ...NAMED_ARCHIVE } = PAST_ARCHIVE_FLAGS;
const ARCHIVE_FLAGS = section({ group: 'The archive of a cluster that Keelson does not run' }, NAMED_ARCHIVE);

const CONSOLE_FLAGS = {
  kubeconfig: {
    type: 'file',
    help: 'kubeconfig with the cluster and the user that the printed link signs in as (default: KUBECONFIG, then ~/.kube/config)',
  },
  context: { type: 'text', value: 'NAME', help: 'the context of the kubeconfig (default: its current context)' },
  'data-dir': {
    type: 'directory',
    help: "a master's directory, for its kubeconfig and its store (default: this machine's, if there is no kubeconfig)",
  },
  port: { ...PORT, help: 'port on 127.0.0.1; 0 picks a free one', default: CONSOLE_PORT },
  'log-level': { type: 'text', value: 'LEVEL', help: 'minimum level of the log on standard error', default: 'info' },
  ...STORE_CONNECTION,
  'etcd-servers': { ...STORE_CONNECTION['etcd-servers'], help: 'client URLs of the Keelson or etcd members to show' },
  ...ARCHIVE_FLAGS,
} as const;

/** `keelson console`: the web console for a cluster that was not started by `keelson up`. */
export function consoleCommand(exit: (code: number) => void): Command {
  const command = leafCommand('console')
    .summary('serve the web console for a cluster (included in `keelson up`)')
    .description(
      'Serves a web page on 127.0.0.1 that shows the objects of a cluster, their events and what has changed, and the members of its store with --etcd-servers or a master directory.\nOn a terminal it prints a link that signs one browser in.',
    );
  const given = addSettings(command, CONSOLE_FLAGS);
  command.addHelpText(
    'after',
    `
Examples:
  keelson console
  keelson console --kubeconfig prod.yaml --backup-url s3://backups/prod --backup-key-file backup.key
  keelson console --kubeconfig admin.kubeconfig --etcd-servers https://10.0.0.1:2379 --etcd-cafile ca.crt --etcd-certfile client.crt --etcd-keyfile client.key`,
  );
  return command.allowExcessArguments(false).action(async () => {
    const flags = parseFlags(CONSOLE_FLAGS, given);
    const level = logLevelOf(flags.get('log-level'));
    const port = flags.get('port');
    const { findDataDirectory, readKubeconfig } = await import('../flags/kubeconfig.ts');
    const choice = {
      kubeconfig: flags.get('kubeconfig'),
      context: flags.get('context'),
      dataDir: flags.given('data-dir'),
    };
    const store = flags.has('etcd-servers') ? await storeOf(flags) : storeOfMaster(findDataDirectory(choice));
    const context = readKubeconfig(choice);
    const archive = await archiveOf(givenOf(ARCHIVE_FLAGS, given));
    const [{ startConsole }, { createLogger }, { runUntilStopped }] = await Promise.all([
      import('../../console/server.ts'),
      import('../../server/process/log.ts'),
      import('../../server/process/shutdown.ts'),
    ]);
    // The link grants the rights of the kubeconfig's user, so it must not reach a log.
    const printLine = (link: string): void =>
      void process.stdout.write(
        process.stdout.isTTY
          ? `This link signs one browser in:\n  ${link}\n`
          : `The console is at ${new URL(link).origin}. Sign in with a token; on a terminal this command prints a link that signs one browser in.\n`,
      );
    const running = await startConsole({
      ...context,
      port,
      ...(store !== undefined && { store }),
      ...(archive !== undefined && { archive }),
      observeBackup: (await import('../status/console-backup.ts')).observeBackup,
      onSignIn: (_user, next) => printLine(next),
    }).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EADDRINUSE') throw error;
      throw new UsageError(`port ${port} on 127.0.0.1 is in use; choose another with --port`);
    });
    printLine(running.link);
    const logger = createLogger({ level, format: 'json', outputs: ['stderr'] }, { console: running.url });
    exit(await runUntilStopped(() => running.close(), { logger }));
  });
}

/** Returns the archive of the flags, or else of the variables or the configuration file. Errors: UsageError. */
async function archiveOf(flags: Given): Promise<ClusterArchive | undefined> {
  const given = withConfiguredArchive(flags, ARCHIVE_FLAGS);
  if (given.size === 0) return undefined;
  // A configured archive may never be needed, so only flags are checked at once.
  if (flags.size > 0) (await import('../flags/drill-options.ts')).readerSettings(given);
  const { ClusterArchive } = await import('../../console/cluster/archive.ts');
  return new ClusterArchive(async (work) => (await import('../past/archive.ts')).withReader(given, {}, work));
}

async function storeOf(flags: Flags<typeof STORE_CONNECTION>): Promise<StoreSettings> {
  const { storeSettings } = await import('../../config/apiserver/store-options.ts');
  return storeSettings(flags);
}

function storeOfMaster(paths: MasterPaths | undefined): KvClientOptions | undefined {
  const record = paths && readRecord(paths);
  return paths && record && storeAccess(paths, record);
}
