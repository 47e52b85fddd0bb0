import { STORE_LIMITS } from '../../apiserver/store/limits.ts';
import { type ObjectStore, rangeOf, valueBuffer } from '../../apiserver/store/object-store.ts';
import { pagesUnder } from '../../apiserver/store/pages.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Clock } from '../../io/interfaces.ts';
import { every } from '../../io/timers.ts';
import { decodeKeyValue, EventType, WatchFilter, type WatchResponse } from '../../proto/gen/etcd.ts';
import { PAST_LIMITS } from '../limits.ts';
import { type KeyRange, oneKey, type Span } from '../span.ts';

const CALL = { timeoutMs: STORE_LIMITS.callTimeoutMs };

/** The history that the store still has, from its last compaction until the request began. */
export interface LiveSpan extends Span {
  readonly source: 'live';
  readonly clusterId: bigint;
  /** The earliest time for which `revisionAt` gives one of its revisions. */
  readonly timesSinceMs?: number | undefined;
}

/** Opens the live history. Errors, also of its methods: StoreError, COMPACTED after a compaction in the meantime. */
export async function openLiveSpan(store: ObjectStore, clock: Clock, signal: AbortSignal): Promise<LiveSpan> {
  const { kv, times } = store;
  const call = { ...CALL, signal };
  const unused = oneKey(`${store.prefix}\0`);
  const { header } = await kv.range(rangeOf({ ...unused, countOnly: true }), call);
  const to = header?.revision ?? 0;
  times.add(to, clock.wallMs());

  async function* watch(range: KeyRange, startRevision: number, filters: number[]): AsyncGenerator<WatchResponse> {
    const stream = kv.watch({ requireLeader: true });
    const close = (): void => stream.close();
    const cancel = clock.after(CALL.timeoutMs, close);
    signal.addEventListener('abort', close);
    // The store ignores a progress request while the watcher is catching up.
    const stopAsking = every(clock, PAST_LIMITS.pollMs, () => stream.requestProgress());
    try {
      const plain = { progressNotify: false, watchId: 0, fragment: false, prevKv: false };
      stream.create({ ...plain, ...range, startRevision, filters });
      let isCreated = false;
      for (let responses = await stream.next(); responses !== undefined; responses = await stream.next()) {
        for (const response of responses) {
          yield response;
          if (response.canceled) throw new StoreError('COMPACTED');
          if (response.created) stream.requestProgress();
          else if (isCreated && reached(response) >= to) return;
          isCreated ||= response.created;
        }
      }
      throw new StoreError('DEADLINE_EXCEEDED');
    } finally {
      stopAsking();
      cancel();
      signal.removeEventListener('abort', close);
      close();
    }
  }

  // Only a watch reports the compact revision.
  let from = 1;
  for await (const { compactRevision } of watch(unused, 1, [])) {
    if (compactRevision === 0) continue;
    if (compactRevision > to) throw new StoreError('COMPACTED');
    from = compactRevision;
    break;
  }
  return {
    source: 'live',
    clusterId: header?.clusterId ?? 0n,
    timesSinceMs: times.knownSince(from),
    from,
    to,
    timeOf: (revision) => times.timeOf(revision),
    revisionAt: (timeMs) => times.revisionAt(timeMs),
    async *read({ key, rangeEnd }, revision) {
      const pages =
        rangeEnd === ''
          ? [{ values: (await kv.range(rangeOf({ key, revision }), call)).kvs.map((bytes) => decodeKeyValue(bytes)) }]
          : pagesUnder(kv, key, { revision }, call);
      for await (const { values } of pages)
        for (const found of values) yield { key: found.key, revision: found.modRevision, value: valueBuffer(found) };
    },
    async *changes(range, options) {
      if (from === to) return;
      for await (const { events } of watch(range, from + 1, options?.deletionsOnly ? [WatchFilter.NOPUT] : [])) {
        for (const { type, kv: bytes } of events) {
          const found = bytes && decodeKeyValue(bytes);
          if (found === undefined || found.modRevision > to) continue;
          const value = type === EventType.DELETE ? undefined : valueBuffer(found);
          yield { key: found.key, revision: found.modRevision, value };
        }
      }
    },
  };
}

/** Returns the revision up to which a watcher has everything. The header of a response with events may be ahead. */
function reached({ events, header }: WatchResponse): number {
  const last = events.at(-1)?.kv;
  return last === undefined ? (header?.revision ?? 0) : decodeKeyValue(last).modRevision;
}
