import { Command } from 'commander';
import { STORE_FLAGS } from '../../config/apiserver/flags.ts';
import type { StoreSettings } from '../../config/apiserver/options.ts';
import { type Flag, FlagReader, type Given } from '../../config/flag.ts';
import { logLevelOf } from '../../config/log-level.ts';
import { UsageError } from '../../config/usage-error.ts';
import { addFlags } from '../flags/add-flags.ts';

/** The default port of the console. */
export const CONSOLE_PORT = '6480';

const CONSOLE_FLAGS: readonly Flag[] = [
  {
    name: 'kubeconfig',
    value: 'FILE',
    help: 'kubeconfig with the cluster and the user that the printed link signs in as (default: KUBECONFIG, then ~/.kube/config)',
  },
  { name: 'port', value: 'PORT', help: 'port on 127.0.0.1; 0 picks a free one', default: CONSOLE_PORT },
  { name: 'log-level', value: 'LEVEL', help: 'minimum level of the log on standard error', default: 'info' },
  ...STORE_FLAGS.map((flag) => ({
    ...flag,
    group: 'Store connection (to show its members)',
  })),
];

/** `keelson console`: the web console for a cluster that was not started by `keelson up`. */
export function consoleCommand(exit: (code: number) => void): Command {
  const command = new Command('console')
    .summary('serve the web console for a cluster (included in `keelson up`)')
    .description(
      'Serves a web page on 127.0.0.1 that shows the objects of a cluster, their events and their history, and the members of its store if --etcd-servers is set.\nOn a terminal it prints a link that signs one browser in.',
    );
  const given = addFlags(command, CONSOLE_FLAGS);
  command.addHelpText(
    'after',
    `
Examples:
  keelson console
  keelson console --kubeconfig admin.kubeconfig --etcd-servers https://10.0.0.1:2379 --etcd-cafile ca.crt --etcd-certfile client.crt --etcd-keyfile client.key`,
  );
  return command.allowExcessArguments(false).action(async () => {
    const flags = new FlagReader(CONSOLE_FLAGS, given);
    const level = logLevelOf(flags.text('log-level'));
    const port = flags.port('port');
    const store = flags.has('etcd-servers') ? await storeOf(given) : undefined;
    const { kubeconfigPath, readKubeconfig } = await import('../flags/kubeconfig.ts');
    const context = readKubeconfig(kubeconfigPath(flags.text('kubeconfig'), process.env));
    const [{ startConsole }, { createLogger }, { runUntilStopped }] = await Promise.all([
      import('../../console/server.ts'),
      import('../../master/process/log.ts'),
      import('../../master/process/shutdown.ts'),
    ]);
    // The link grants the rights of the kubeconfig's user, so it must not reach a log.
    const say = (link: string): void =>
      void process.stdout.write(
        process.stdout.isTTY
          ? `This link signs one browser in:\n  ${link}\n`
          : `The console is at ${new URL(link).origin}. Sign in with a token; on a terminal this command prints a link that signs one browser in.\n`,
      );
    const running = await startConsole({
      ...context,
      port,
      ...(store !== undefined && { store }),
      onSignIn: (_, next) => say(next),
    }).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EADDRINUSE') throw error;
      throw new UsageError(`port ${port} on 127.0.0.1 is in use; choose another with --port`);
    });
    say(running.link);
    const logger = createLogger({ level, format: 'json', outputs: ['stderr'] }, { console: running.url });
    exit(await runUntilStopped(() => running.close(), { logger }));
  });
}

async function storeOf(given: Given): Promise<StoreSettings> {
  const { storeSettings } = await import('../../config/apiserver/options.ts');
  return storeSettings(new Map([...given].filter(([name]) => name.startsWith('etcd-'))));
}
