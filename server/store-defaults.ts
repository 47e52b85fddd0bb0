/**
 * The defaults that depend on an API server's store, so that a new package changes no existing cluster. A store gets
 * its record before its first object: one that has objects and no record is older than the record, or is Kubernetes'.
 */
import { isEnvelope } from '../apiserver/scheme/envelope.ts';
import { DEFAULT_RELEASE, RELEASES, UNRECORDED_RELEASE } from '../apiserver/scheme/releases.ts';
import { rangeOf } from '../apiserver/store/range-request.ts';
import { prefixEnd, utf8Text } from '../base/bytes.ts';
import { StoreError } from '../base/store-error.ts';
import { apiServerSettings } from '../config/apiserver/options.ts';
import { storePrefix } from '../config/apiserver/store-options.ts';
import type { Settings } from '../config/settings.ts';
import { UsageError } from '../config/usage-error.ts';
import type { KvClient } from '../etcd-client/kv-client.ts';
import type { Clock } from '../io/interfaces.ts';
import { sleep } from '../io/timers.ts';
import { type Compare, decodeKeyValue, type KeyValue } from '../proto/gen/etcd.ts';
import { CALL, HOST_LIMITS } from './host/limits.ts';
import { RECORDS } from './master/state/records.ts';
import { RELEASE_FLAG, releaseOfData, releaseStateOf } from './master/state/settings/release.ts';
import { commit, parseJson, put, unchangedSince } from './master/state/store.ts';
import type { Logger } from './process/log.ts';

/** The record of the API servers that use one key prefix. */
interface StoreDefaults {
  /** The Kubernetes release that was last chosen. It may be one of a later Keelson, and is '' in a damaged record. */
  readonly release: string;
  /** Set if the store was created when every API server allowed privileged containers by default. */
  readonly allowsPrivileged?: true | undefined;
}

const UNRECORDED: StoreDefaults = { release: UNRECORDED_RELEASE, allowsPrivileged: true };

const keyOf = (prefix: string): string => `/keelson${prefix}/defaults`;

export interface StoreWait {
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  /** Ends the wait for a store that does not respond. */
  readonly signal: AbortSignal;
}

/**
 * Returns an API server's settings with the defaults of its store. It records those of a new store, and a release that
 * a flag changes. It waits until the store responds, but needs no quorum unless it is new to Keelson.
 * Errors: UsageError if the settings do not fit the release, before anything is written; the signal's reason.
 */
export async function withStoreDefaults(given: Settings, kv: KvClient, wait: StoreWait): Promise<Settings> {
  const { clock, logger, signal } = wait;
  const untilMs = clock.nowMs() + HOST_LIMITS.reachMs;
  let usable: Settings | undefined;
  let reported: string | undefined;
  for (let isStale = false; ; ) {
    try {
      const stored = await readStore(kv, given, { serializable: !isStale });
      const defaults = stored.defaults ?? { release: DEFAULT_RELEASE };
      const settings = applyDefaults(given, defaults);
      const release = settings.get(RELEASE_FLAG);
      if (stored.defaults?.release === release && !stored.isOfKubernetes) return settings;
      usable = stored.defaults && settings;
      if (await commit(kv, [put(stored.key, JSON.stringify({ ...defaults, release }))], { when: stored.unchanged }))
        return settings;
      isStale = true;
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      const isDenied = error.code === 'AUTH_PERMISSION_DENIED';
      if (isDenied || (usable !== undefined && (error.code === 'NO_SPACE' || clock.nowMs() >= untilMs))) {
        logger.warn({ err: error }, `cannot record the Kubernetes release; give --${RELEASE_FLAG} at every start`);
        return usable ?? applyDefaults(given, UNRECORDED);
      }
      if (error.code !== reported) logger.info({ reason: error.message }, 'waiting for the store');
      reported = error.code;
      await sleep(clock, HOST_LIMITS.retryMs, signal);
      signal.throwIfAborted();
    }
  }
}

function applyDefaults(given: Settings, defaults: StoreDefaults): Settings {
  const release = given.given(RELEASE_FLAG) ?? RELEASES.find((known) => known === defaults.release);
  if (release === undefined)
    throw new UsageError(
      `the store records the Kubernetes release "${defaults.release}", but this Keelson serves only ${RELEASES.join(', ')}; install the version that last served it, or choose one with --${RELEASE_FLAG}`,
    );
  const settings = given.withDefaults({ [RELEASE_FLAG]: release, 'allow-privileged': defaults.allowsPrivileged });
  apiServerSettings(settings);
  return settings;
}

/** A store at one revision. */
interface Stored {
  readonly key: string;
  /** Undefined if the store is new. */
  readonly defaults: StoreDefaults | undefined;
  /** Set if only kube-apiservers have served it. That must be recorded before this server writes. */
  readonly isOfKubernetes: boolean;
  /** The conditions under which `defaults` still holds. */
  readonly unchanged: readonly Compare[];
}

async function readStore(kv: KvClient, given: Settings, read: { readonly serializable: boolean }): Promise<Stored> {
  const prefix = storePrefix(given.get('etcd-prefix'));
  const key = keyOf(prefix);
  const under = (path: string) => ({ key: `${prefix}/${path}`, rangeEnd: prefixEnd(`${prefix}/${path}`) });
  const objects = under('');
  const success = [
    { key },
    { key: RECORDS.settings.key },
    { ...objects, keysOnly: true, limit: 1 },
    { key: `${prefix}/namespaces/default` },
    under('leases/kube-system/apiserver-'),
  ].map((range) => ({ request: { case: 'requestRange', requestRange: rangeOf({ ...range, ...read }) } }) as const);
  const { responses } = await kv.txn({ compare: [], success, failure: [] }, CALL);
  const [[own] = [], [masters] = [], [object] = [], [namespace] = [], leases = []] = responses.map(({ response }) =>
    response?.case === 'responseRange' ? response.responseRange.kvs.map(decodeKeyValue) : [],
  );
  const recorded = defaultsIn(own, masters);
  // A kube-apiserver writes protobuf. A Keelson that has served the store has left its identity Lease in JSON.
  const isOfKubernetes =
    recorded === undefined &&
    namespace !== undefined &&
    !given.textOf('etcd-servers-overrides').includes('/leases#') &&
    [namespace, ...leases].every(({ value }) => isEnvelope(value));
  const defaults = isOfKubernetes ? { release: UNRECORDED_RELEASE } : (recorded ?? (object && UNRECORDED));
  const isEmpty = defaults === undefined ? [{ ...unchangedSince(objects.key, 0), ...objects }] : [];
  return { key, defaults, isOfKubernetes, unchanged: [unchangedSince(key, own?.modRevision ?? 0), ...isEmpty] };
}

/** Yields the rows with a prefix. */
export type StoreReader = (prefix: string) => AsyncIterable<KeyValue>;

/**
 * Returns the release that masters or API servers have recorded for the objects under `prefix`, if any. This Keelson
 * may not serve it. Errors: those of `under`.
 */
export async function readRecordedRelease(under: StoreReader, prefix: string): Promise<string | undefined> {
  const read = async (key: string): Promise<KeyValue | undefined> => {
    for await (const row of under(key)) if (row.key === key) return row;
    return undefined;
  };
  return defaultsIn(await read(keyOf(prefix)), await read(RECORDS.settings.key))?.release || undefined;
}

/** Returns the defaults in the later of two records, because a restore moves a store between masters and others. */
function defaultsIn(own: KeyValue | undefined, masters: KeyValue | undefined): StoreDefaults | undefined {
  if (masters !== undefined && masters.modRevision > (own?.modRevision ?? 0)) {
    const record = parseJson(utf8Text(masters.value));
    return { ...UNRECORDED, release: record ? (releaseOfData(releaseStateOf(record)) ?? '') : '' };
  }
  if (own === undefined) return undefined;
  const { release, allowsPrivileged }: Partial<StoreDefaults> = parseJson(utf8Text(own.value)) ?? {};
  return { release: typeof release === 'string' ? release : '', allowsPrivileged: allowsPrivileged && true };
}
