import { resourcePrefix } from '../../apiserver/store/keys.ts';
import type { OtherStore } from '../../apiserver/store/other-stores.ts';
import { rangeOf } from '../../apiserver/store/range-request.ts';
import { prefixEnd } from '../../base/bytes.ts';
import type { ApiServerSettings } from '../../config/apiserver/settings.ts';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { sleep } from '../../io/timers.ts';
import type { Logger } from '../process/log.ts';
import { reread } from '../process/reread.ts';
import { type RecordedStore, recordStores } from './store-record.ts';

const CALL_MS = 5000;
const RETRY_MS = 5000;

type Settings = Pick<ApiServerSettings, 'overrides' | 'storePrefix' | 'rereadStoreTls'>;

/** The clients for the stores of --etcd-servers-overrides. */
export interface OtherStores {
  readonly stores: readonly OtherStore[];
  close(): Promise<void>;
}

/**
 * Connects to the other stores, with the certificates of the main one. In the background, it records them in the main
 * store and warns of objects that this server will not see. Errors: UsageError for an unreadable certificate.
 */
export function connectOtherStores(settings: Settings, main: KvClient, logger: Logger): OtherStores {
  const { stores: wanted, ignored } = settings.overrides;
  if (ignored.length > 0)
    logger.warn({ names: ignored }, 'ignoring entries of --etcd-servers-overrides that name no stored resource');
  // The clients read this object for each new connection.
  const tls = wanted.length === 0 ? {} : { ...settings.rereadStoreTls() };
  const what = 'certificates for the other stores';
  const stopRereading =
    wanted.length === 0
      ? undefined
      : reread(settings.rereadStoreTls, (changed) => Object.assign(tls, changed), { logger, what });
  const stores = wanted.map(({ endpoints, kinds }) => ({
    kv: connectKvClient({ endpoints, tls }),
    resources: kinds.map(({ group, plural }) => ({ group, resource: plural })),
  }));
  const stopping = new AbortController();
  const recording = (async () => {
    const { signal } = stopping;
    while (!signal.aborted) {
      try {
        return await record(settings, main, { logger, signal });
      } catch (error) {
        logger.debug({ err: error }, 'cannot record the other stores yet');
        await sleep(nodeClock, RETRY_MS, signal);
      }
    }
  })();
  const close = async (): Promise<void> => {
    stopRereading?.();
    stopping.abort();
    await Promise.all([recording, ...stores.map(({ kv }) => kv.close())]);
  };
  return { stores, close };
}

async function record(
  { overrides, storePrefix: prefix }: Settings,
  main: KvClient,
  { logger, signal }: { readonly logger: Logger; readonly signal: AbortSignal },
): Promise<void> {
  const call = { timeoutMs: CALL_MS, signal };
  const stores = overrides.stores.map(({ endpoints, kinds }) => {
    const own = kinds.filter(({ storageGroup }) => storageGroup === undefined);
    const names = own.map(({ group, plural }) => (group === '' ? plural : `${plural}.${group}`));
    return { endpoints, resources: [...new Set(names)].sort() };
  });
  const before = await recordStores(main, { prefix, stores }, call);
  const resourcesOf = (all: readonly RecordedStore[]): readonly string[] => all.flatMap(({ resources }) => resources);
  const dropped = resourcesOf(before).filter((name) => !resourcesOf(stores).includes(name));
  if (dropped.length > 0)
    logger.warn(
      { resources: dropped },
      'an earlier API server kept these resources in another store, where this one does not see them: give all API servers the same --etcd-servers-overrides',
    );
  const keys = overrides.stores.flatMap(({ kinds }) =>
    kinds.map((kind) => resourcePrefix(prefix.replace(/\/+$/, ''), kind)),
  );
  for (const key of new Set(keys)) {
    const { count } = await main.range(rangeOf({ key, rangeEnd: prefixEnd(key), countOnly: true }), call);
    if (count > 0)
      logger.warn(
        { prefix: key, objects: count },
        '--etcd-servers-overrides hides objects in the main store; they are not moved',
      );
  }
}
