import { Command } from 'commander';
import type { KvClient } from '../../client/kv-client.ts';
import { addFlags } from '../flags/add-flags.ts';
import { APISERVER_FLAGS, PREFIX_FLAG, STORE_FLAGS } from '../flags/apiserver-flags.ts';
import { grouped } from '../flags/apiserver-groups.ts';
import { ARCHIVE_READER_FLAGS } from '../flags/backup-flags.ts';
import { FlagReader } from '../flags/flag.ts';
import { checkApiServer } from '../run/preflight.ts';
import { supervisedInterceptor } from '../up/fault-child.ts';

/** `keelson apiserver`: one stateless API server. */
export function apiServerCommand(exit: (code: number) => void): Command {
  const command = new Command('apiserver')
    .summary("run an API server (takes kube-apiserver's flags)")
    .description(
      "Runs one API server. It is stateless: any number can share one store, either a Keelson or an etcd cluster.\nIt takes kube-apiserver's flags.",
    );
  const given = addFlags(command, [
    ...grouped([...STORE_FLAGS, PREFIX_FLAG, ...APISERVER_FLAGS]),
    ...ARCHIVE_READER_FLAGS,
  ]);
  command.addHelpText(
    'after',
    `
Examples:
  keelson apiserver --etcd-servers http://127.0.0.1:2379
  keelson apiserver --etcd-servers https://10.0.0.1:2379 --etcd-cafile ca.crt --etcd-certfile client.crt --etcd-keyfile client.key \\
    --secure-port 6443 --client-ca-file ca.crt --tls-cert-file apiserver.crt --tls-private-key-file apiserver.key
  kubectl --kubeconfig keelson-pki/admin.kubeconfig get namespaces`,
  );
  return command.allowExcessArguments(false).action(async () => {
    const { apiServerSettings, storeSettings } = await import('../flags/apiserver-options.ts');
    const settings = apiServerSettings(given);
    const store = storeSettings(given);
    const { archiveSettings } = await import('../flags/backup-options.ts');
    const archive = archiveSettings(new FlagReader(ARCHIVE_READER_FLAGS, given), process.env);
    const [{ createLogger }, { connectKvClient }, { runApiServer }, { runUntilStopped }, { reread }] =
      await Promise.all([
        import('../log.ts'),
        import('../../client/grpc-client.ts'),
        import('../run/apiserver.ts'),
        import('../run/shutdown.ts'),
        import('../run/reread.ts'),
      ]);
    await checkApiServer(settings);
    const logger = createLogger(
      { level: settings.logLevel, format: 'json', outputs: ['stderr'] },
      { apiserver: `${settings.bindAddress}:${settings.port}` },
    );
    // The client reads this object for each new connection.
    const tls = { ...store.tls };
    const connect = (endpoints: readonly string[]): KvClient =>
      connectKvClient({ ...store, endpoints, ...(store.tls === undefined ? {} : { tls }) });
    const kv = connect(store.endpoints);
    const storeServers = store.endpoints.map((endpoint) => () => connect([endpoint]));
    const what = 'certificates for the store';
    const stopRereading = reread(
      () => storeSettings(given).tls,
      (changed) => Object.assign(tls, changed),
      { logger, what },
    );
    const server = await runApiServer(settings, kv, logger, {
      interceptor: await supervisedInterceptor(),
      storeServers,
      archive,
    });
    const stop = async (): Promise<void> => {
      stopRereading();
      await server.close();
      await kv.close();
    };
    exit(await runUntilStopped(stop, { logger, delayMs: settings.tuning.shutdownDelayMs }));
  });
}
