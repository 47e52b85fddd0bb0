import type { Filter } from '../../apiserver/filters/exchange.ts';
import { apiServerSettings, readInAnyRelease } from '../../config/apiserver/options.ts';
import { storeSettings } from '../../config/apiserver/store-options.ts';
import { archiveSettings } from '../../config/backup-options.ts';
import type { Settings } from '../../config/settings.ts';
import { startEnvtestServer } from '../../embed/control/envtest.ts';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { apiInterceptor } from '../../fault-injection/api-interceptor.ts';
import { linkToSupervisor } from '../../fault-injection/child-channel.ts';
import { SUITE_SOCKET, suiteInterceptor } from '../../fault-injection/suite-channel.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { type RunOptions, runApiServer } from '../../server/apiserver/run.ts';
import { createLogger } from '../../server/process/log.ts';
import { checkApiServer } from '../../server/process/preflight.ts';
import { reread } from '../../server/process/reread.ts';
import { startAndRun, takesFaults } from '../../server/process/shutdown.ts';
import { withStoreDefaults } from '../../server/store-defaults.ts';
import { ALLOW_FAULTS, flagsOfLink } from '../flags-file.ts';

/** Runs an API server on a remote store until it is asked to stop, and returns the exit code. Errors: UsageError. */
export async function runApiServerProcess(given: Settings): Promise<number> {
  const settings = readInAnyRelease(given);
  const store = storeSettings(given);
  const archive = archiveSettings(given, process.env);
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
  return startAndRun(async (signal) => {
    const serving = apiServerSettings(await withStoreDefaults(given, kv, { clock: nodeClock, logger, signal }));
    const run = (client: KvClient, options: RunOptions) =>
      runApiServer(serving, client, logger, { ...options, storeServers, archive });
    const server = flagsOfLink(process.argv[1] ?? '').includes(ALLOW_FAULTS)
      ? await startEnvtestServer(kv, run)
      : await run(kv, { interceptor: interceptorFor(kv) });
    const stop = async (): Promise<void> => {
      stopRereading();
      await server.close();
      await kv.close();
    };
    return { stop, logger, delayMs: settings.tuning.shutdownDelayMs };
  });
}

/** Returns the filter for the faults of `keelson up --allow-faults` or `keelson chaos test`, if one of them runs. */
function interceptorFor(kv: KvClient): Filter | undefined {
  if (takesFaults()) return apiInterceptor(linkToSupervisor());
  const socket = process.env[SUITE_SOCKET];
  return socket ? suiteInterceptor(socket, kv) : undefined;
}
