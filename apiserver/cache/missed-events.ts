import type { CancelSignal } from '../../base/cancel.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Clock } from '../../io/interfaces.ts';
import { TransformError } from '../store/encryption/transformer.ts';
import { STORE_LIMITS } from '../store/limits.ts';
import { rangeOf } from '../store/range-request.ts';
import { UnreadableValue } from '../store/unreadable.ts';
import { type EventLog, eventsAfter } from './event-index.ts';
import { type History, type HistoryBudget, sizeOf } from './history.ts';
import { CACHE_LIMITS } from './limits.ts';
import { OlderEvents } from './older-events.ts';
import type { KnownState } from './same-history.ts';
import { readStoreHistory } from './store-history.ts';
import { keyOfPlace, type Place, type StoreSource } from './store-source.ts';
import type { PastEvents, Term } from './types.ts';

interface Parts {
  readonly source: StoreSource;
  readonly clock: Clock;
  readonly histories: HistoryBudget;
  readonly history: History;
  readonly cache: KnownState & { readonly closed: CancelSignal };
}

/** Finds the events of a watcher that resumes from before its cache's history, in the cheapest way. */
export class MissedEvents {
  readonly #parts: Parts;
  readonly #older: OlderEvents;
  readonly #maxBytes: number;
  /** The oldest revision that the store has confirmed as a part of its history. */
  #confirmed = Number.POSITIVE_INFINITY;
  #keyReads = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#maxBytes = Math.min(CACHE_LIMITS.maxHistoryBytes, parts.histories.maxBytes);
    this.#older = new OlderEvents((after, upTo, kept) => {
      const maxBytes = kept.reduce((left, event) => left - sizeOf(event), this.#maxBytes);
      return readStoreHistory(parts, { from: after + 1, upTo, maxBytes }, parts.cache.closed);
    }, parts.clock);
  }

  /** Returns undefined if the events are not available. See `ResourceCache.storeHistory`. Errors: StoreError. */
  async after(revision: number, term: Term | undefined, one: Place | undefined): Promise<PastEvents | undefined> {
    if (one === undefined) return this.#ofResource(revision, term);
    const { cache } = this.#parts;
    const upTo = cache.revision;
    const isUnchanged = (cache.revisionAt(one) ?? Number.POSITIVE_INFINITY) <= revision;
    if (isUnchanged && (await this.#isInHistory(revision))) return { events: [], upTo };
    return (await this.#ofResource(revision, term)) ?? this.#ofKey(revision, one);
  }

  forget(): void {
    this.#older.forget();
    this.#confirmed = Number.POSITIVE_INFINITY;
  }

  /** A restore compacts the revisions before it, at which a client may have seen other states. */
  async #isInHistory(revision: number): Promise<boolean> {
    if (revision >= this.#confirmed) return true;
    const { kv, prefix } = this.#parts.source;
    try {
      await kv.range(rangeOf({ key: prefix, countOnly: true, revision }), { timeoutMs: STORE_LIMITS.callTimeoutMs });
    } catch (error) {
      if (error instanceof StoreError && error.code === 'COMPACTED') return false;
      throw error;
    }
    this.#confirmed = Math.min(this.#confirmed, revision);
    return true;
  }

  async #ofResource(revision: number, term: Term | undefined): Promise<PastEvents | undefined> {
    const { history, clock } = this.#parts;
    // The start of a full history moves on with every event, so the watcher would fall behind it again.
    if (history.isFull) return undefined;
    const upTo = history.start;
    const events = await ifReadable(this.#older.between(revision, upTo));
    return events && { events: await eventsAfter(events, { revision, term }, clock), upTo };
  }

  /** The store scans its history for each such read, so a crowd of watchers is cheaper to serve with new lists. */
  async #ofKey(revision: number, one: Place): Promise<PastEvents | undefined> {
    const { source, cache } = this.#parts;
    if (this.#keyReads === CACHE_LIMITS.maxKeyHistoryReads) return undefined;
    const upTo = cache.revision;
    const maxBytes = this.#maxBytes / CACHE_LIMITS.maxKeyHistoryReads;
    const range = { from: revision + 1, upTo, maxBytes, key: keyOfPlace(source, one) };
    this.#keyReads++;
    try {
      const events = await ifReadable(readStoreHistory(this.#parts, range, cache.closed));
      return events && { events, upTo };
    } finally {
      this.#keyReads--;
    }
  }
}

/** Old revisions are never rewritten, so the usable history ends at the last unreadable one. */
const ifReadable = (reading: Promise<EventLog | undefined>): Promise<EventLog | undefined> =>
  reading.catch((error: unknown) => {
    if (error instanceof TransformError || error instanceof UnreadableValue) return undefined;
    throw error;
  });
