import type { CancelSignal } from '../../base/cancel.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Clock } from '../../io/interfaces.ts';
import { Pacer } from '../../io/pacer.ts';
import { every } from '../../io/timers.ts';
import { decodeKeyValue, type Event, EventType, type KeyValue, type WatchResponse } from '../../proto/gen/etcd.ts';
import { eachWithConversions } from '../scheme/remote-conversion.ts';
import { valueBuffer } from '../store/object-store.ts';
import { Entry } from './entry.ts';
import { sizeOf } from './history.ts';
import { CACHE_LIMITS } from './limits.ts';
import { knowsProgress } from './store-progress.ts';
import { placeOfKey, type StoreSource, watchOf } from './store-source.ts';
import type { CacheEvent } from './types.ts';

interface HistoryRange {
  readonly from: number;
  readonly upTo: number;
  readonly maxBytes: number;
  /** Default: all keys of the source. */
  readonly key?: string;
}

/**
 * Returns the events of [from, upTo] from the store's own history. Undefined if the store has compacted one of them or
 * the state before it, if they are too many or too large, or if the store cannot report where they end. Errors:
 * StoreError, and those of `source.toServed`.
 */
export async function readStoreHistory(
  { source, clock }: { readonly source: StoreSource; readonly clock: Clock },
  { from, upTo, maxBytes, key }: HistoryRange,
  signal: CancelSignal,
): Promise<readonly CacheEvent[] | undefined> {
  if (from > upTo) return [];
  if (!(await knowsProgress(source.kv, signal))) return undefined;
  const stream = source.kv.watch({ requireLeader: true });
  const close = (): void => stream.close();
  let isLate = false;
  const cancelDeadline = clock.after(CACHE_LIMITS.storeHistoryTimeoutMs, () => {
    isLate = true;
    close();
  });
  signal.addEventListener('abort', close, { once: true });
  // A watch that is still catching up ignores progress requests, so repeat them until it responds.
  const stopAsking = every(clock, CACHE_LIMITS.progressIntervalMs, () => stream.requestProgress());
  const events: CacheEvent[] = [];
  let sizeBytes = 0;
  let created = false;
  try {
    stream.create({ ...watchOf(source.prefix, from, true), ...(key !== undefined && { key, rangeEnd: '' }) });
    stream.requestProgress();
    for (;;) {
      const responses = await stream.next();
      if (responses === undefined) {
        if (isLate || signal.aborted) throw new StoreError('DEADLINE_EXCEEDED');
        throw new StoreError('WATCH_CANCELED', 'the watch ended');
      }
      const pacer = new Pacer(clock);
      for (const response of responses) {
        if (response.compactRevision > 0) return undefined;
        if (response.canceled) throw new StoreError('WATCH_CANCELED', response.cancelReason);
        if (response.events.some(lacksPrevious)) return undefined;
        for (const event of await eachWithConversions(response.events, (one) => eventOf(source, one, upTo), pacer)) {
          if (event === undefined) continue;
          events.push(event);
          sizeBytes += sizeOf(event);
        }
        if (events.length > CACHE_LIMITS.maxStoreHistoryEvents || sizeBytes > maxBytes) return undefined;
        created ||= response.created;
        // Progress that is reported before the watch exists says nothing about it.
        if (created && reportedUpTo(response) >= upTo) return events;
      }
    }
  } finally {
    stopAsking();
    cancelDeadline();
    signal.removeEventListener('abort', close);
    stream.close();
  }
}

/** Returns the revision up to which the watch has delivered everything, including `response`. */
function reportedUpTo(response: WatchResponse): number {
  const last = response.events.at(-1);
  if (last?.kv !== undefined) return decodeKeyValue(last.kv).modRevision;
  return response.created ? 0 : (response.header?.revision ?? 0);
}

/**
 * Reports whether a compaction has removed the value that an event replaced, as it does at the compacted revision itself.
 * kube-apiserver ends such a watch too. Source: apiserver storage/etcd3 parseEvent.
 */
export function lacksPrevious({ type, kv, prevKv }: Event): boolean {
  if (kv === undefined || prevKv !== undefined) return false;
  const { createRevision, modRevision } = decodeKeyValue(kv);
  return type !== EventType.PUT || createRevision !== modRevision;
}

/** Converts an event that has its previous value. Returns undefined after `upTo`. Errors: those of `source.toServed`. */
export function eventOf(source: StoreSource, event: Event, upTo = Number.POSITIVE_INFINITY): CacheEvent | undefined {
  const kv = event.kv === undefined ? undefined : decodeKeyValue(event.kv);
  if (kv === undefined || kv.modRevision > upTo) return undefined;
  const place = placeOfKey(source, kv.key);
  const read = (state: KeyValue): Entry =>
    new Entry(place, state.modRevision, source.toServed(valueBuffer(state), state.modRevision, kv.key)).unshare();
  const previous = event.prevKv === undefined ? undefined : read(decodeKeyValue(event.prevKv));
  const resourceVersion = kv.modRevision;
  if (previous === undefined) return { type: 'ADDED', object: read(kv), previous, resourceVersion };
  if (event.type === EventType.PUT) return { type: 'MODIFIED', object: read(kv), previous, resourceVersion };
  return { type: 'DELETED', object: previous.at(resourceVersion), previous, resourceVersion };
}
