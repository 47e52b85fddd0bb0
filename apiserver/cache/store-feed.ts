import { Backoff } from '../../base/backoff.ts';
import type { Random } from '../../base/random.ts';
import { StoreError } from '../../base/store-error.ts';
import type { WatchStream } from '../../etcd-client/kv-client.ts';
import type { Clock } from '../../io/interfaces.ts';
import { Pacer } from '../../io/pacer.ts';
import { sleep } from '../../io/timers.ts';
import { decodeKeyValue, type Event, EventType, type KeyValue, type WatchResponse } from '../../proto/gen/etcd.ts';
import { ApiError } from '../errors.ts';
import { FetchPending } from '../scheme/pending-key.ts';
import { eachWithConversions, isConversionPending } from '../scheme/remote-conversion.ts';
import { TransformError } from '../store/encryption/transformer.ts';
import { STORE_LIMITS } from '../store/limits.ts';
import { rangeOf, valueBuffer } from '../store/object-store.ts';
import { pagesUnder } from '../store/pages.ts';
import { faultOf, type Unreadable, UnreadableValue } from '../store/unreadable.ts';
import { Entry } from './entry.ts';
import type { Evictor } from './evictor.ts';
import { CACHE_LIMITS } from './limits.ts';
import { Packer, type PackingLimits } from './packer.ts';
import { Preview } from './preview.ts';
import { compareHistory, type KnownState, type LastWrite, lastWriteOf } from './same-history.ts';
import { eventOf, lacksPrevious } from './store-history.ts';
import { knowsProgress, newestUnder } from './store-progress.ts';
import {
  type Change,
  isUnreadable,
  placeOfKey,
  type StoreSource,
  type UnreadableEntry,
  watchOf,
} from './store-source.ts';
import type { Summary } from './summary.ts';
import type { CacheEvent } from './types.ts';

/** The whole state of a resource at one revision. */
export interface Snapshot {
  readonly entries: readonly (Entry | Summary | UnreadableEntry)[];
  readonly revision: number;
  /** The revisions that the target has seen so far belong to another history of the store. */
  readonly isNewHistory: boolean;
}

/** The receiver of changes. Calls come in revision order. */
export interface FeedTarget extends KnownState {
  refill(snapshot: Snapshot): Promise<void>;
  apply(changes: readonly Change[]): void;
  /** Replaces `apply` for a target that keeps no objects. */
  relay(events: readonly CacheEvent[]): void;
  progress(revision: number): void;
  /** Called when the target is known to be a state of the store, before each watch. */
  resume(): void;
  /**
   * Called when a stored value cannot be decrypted or converted. Until one of the other methods is called, the target
   * must not be treated as the whole state.
   */
  stall(error: TransformError | ApiError): void;
}

/**
 * Keeps a target equal to a prefix of the store: one paged read at a revision, then one watch from the next revision
 * on. A broken watch resumes where it broke. If the store has compacted that revision, or has another history now,
 * everything is read again. A target that keeps no objects cannot be compared with the store, so it then starts from
 * the current revision.
 */
export class StoreFeed {
  readonly preview = new Preview();
  readonly #source: StoreSource;
  readonly #target: FeedTarget;
  readonly #evictor: Evictor;
  readonly #clock: Clock;
  readonly #packing: PackingLimits | undefined;
  readonly #random: Random;
  readonly #onError: (what: string, error: unknown) => void;
  readonly #stop = new AbortController();
  #stream: WatchStream | undefined;
  #progressWanted = false;
  /** Whether the store's progress notifications can be trusted. */
  #isOrdered = true;
  #isComparing = false;
  /** When the store confirmed the current watch. */
  #createdMs = Number.POSITIVE_INFINITY;
  /** The last reported failure since the feed was healthy. */
  #lastReported = '';
  /** The step that is required before the next watch. */
  #next: 'fill' | 'compare' | 'start-over' = 'fill';
  #isSynchronized = false;
  #lastWrite: LastWrite | undefined;
  #undecryptable: Unreadable | undefined;

  constructor(
    options: {
      readonly source: StoreSource;
      readonly evictor: Evictor;
      readonly clock: Clock;
      readonly packing?: PackingLimits | undefined;
      readonly random: Random;
      readonly onError: (what: string, error: unknown) => void;
    },
    target: FeedTarget,
  ) {
    this.#source = options.source;
    this.#target = target;
    this.#evictor = options.evictor;
    this.#clock = options.clock;
    this.#packing = options.packing;
    this.#random = options.random;
    this.#onError = options.onError;
  }

  /** False from a broken watch until the target is known to belong to the store's current history. */
  get isSynchronized(): boolean {
    return this.#isSynchronized;
  }

  get isClosed(): boolean {
    return this.#stop.signal.aborted;
  }

  /** The value that stalls the feed because it cannot be decrypted. */
  get undecryptable(): Unreadable | undefined {
    return this.#undecryptable;
  }

  start(): void {
    this.#run().catch((error: unknown) => {
      if (!this.#stop.signal.aborted) this.#onError('the feed of a watch cache ended', error);
    });
  }

  /** Requests a progress notification, which arrives once the watch has delivered everything committed so far. */
  requestProgress(): void {
    this.#progressWanted = true;
    if (this.#isOrdered) this.#stream?.requestProgress();
    else if (this.#stream !== undefined) void this.#compare();
  }

  /**
   * Replaces a progress request. If the store has no later write and the same number of keys as the target, the watch
   * has no pending events, except for keys that were created and deleted again.
   */
  async #compare(): Promise<void> {
    if (this.#isComparing) return;
    this.#isComparing = true;
    try {
      const { revision, lastWrite, count } = await newestUnder(this.#source.kv, this.#source.prefix, this.#stop.signal);
      const target = this.#target;
      if (lastWrite > target.revision || count !== target.keyCount) return;
      this.#progressWanted = false;
      target.progress(revision);
    } catch {
      // Waiting callers retry.
    } finally {
      this.#isComparing = false;
    }
  }

  /** Replaces the watch with a new one, on another member if possible. */
  restart(): void {
    if (this.#stream === undefined) return;
    this.#isSynchronized = false;
    this.#stream.close();
  }

  close(): void {
    this.#stop.abort();
    this.#stream?.close();
  }

  async #run(): Promise<void> {
    const backoff = new Backoff({ firstMs: CACHE_LIMITS.minBackoffMs, longestMs: CACHE_LIMITS.maxBackoffMs });
    while (!this.#stop.signal.aborted) {
      let before = Number.POSITIVE_INFINITY;
      let failure: unknown;
      this.#createdMs = Number.POSITIVE_INFINITY;
      try {
        await this.#synchronize();
        if (this.isClosed) return;
        this.#isSynchronized = true;
        this.#target.resume();
        before = this.#target.revision;
        await this.#follow();
      } catch (error) {
        if (this.#stop.signal.aborted) return;
        if (error instanceof TransformError || error instanceof ApiError) {
          this.#target.stall(error);
          // The value may have been deleted or rewritten by now, but its old event would be delivered again. A
          // conversion is first retried, so that watches survive a short outage of its webhook.
          const isLasting = error instanceof TransformError || backoff.isAtLimit;
          if (isLasting && this.#next === 'compare') this.#next = 'fill';
        }
        failure = error;
      }
      this.#isSynchronized = false;
      // A watch that delivered something or ran for a long time was healthy, however it ended, so the next one may
      // start immediately.
      const wasWell =
        this.#target.revision > before || this.#clock.nowMs() - this.#createdMs > CACHE_LIMITS.maxBackoffMs;
      if (wasWell) {
        backoff.reset();
        this.#lastReported = '';
      }
      if (failure !== undefined) this.#reportOnce(failure);
      // Half of the delay is jitter, so that a server's caches do not all reconnect together.
      const pauseMs = backoff.nextMs() * (0.5 + this.#random.unit() / 2);
      await sleep(this.#clock, pauseMs, this.#stop.signal);
    }
  }

  /** An outage fails every attempt for the same reason, in the caches of all resources. */
  #reportOnce(failure: unknown): void {
    const text = String(failure);
    if (text === this.#lastReported) return;
    this.#lastReported = text;
    this.#onError(`the watch on ${this.#source.prefix} broke`, failure);
  }

  /** Checks that the target can resume from its revision, and reloads it if it cannot. */
  async #synchronize(): Promise<void> {
    if (this.#evictor.detail === 'events') return this.#skipToPresent();
    if (this.#next === 'compare') {
      const options = { lastWrite: this.#lastWrite, signal: this.#stop.signal };
      const history = await compareHistory(this.#source, this.#target, options);
      if (history === 'same') return;
      this.#next = history === 'changed' ? 'start-over' : 'fill';
      if (history === 'changed')
        this.#onError(`the history of the store has changed: reloading ${this.#source.prefix}`, undefined);
    }
    try {
      await this.#fill();
    } finally {
      this.preview.end();
      this.#evictor.cancelReservations();
    }
    this.#next = 'compare';
  }

  async #skipToPresent(): Promise<void> {
    const { kv, prefix } = this.#source;
    const call = { signal: this.#stop.signal, timeoutMs: STORE_LIMITS.callTimeoutMs };
    const revision = (await kv.range(rangeOf({ key: prefix, countOnly: true }), call)).header?.revision ?? 0;
    await this.#target.refill({ entries: [], revision, isNewHistory: revision < this.#target.revision });
  }

  async #fill(): Promise<void> {
    const { kv, prefix } = this.#source;
    const entries: (Entry | Summary | UnreadableEntry)[] = [];
    const call = { signal: this.#stop.signal, timeoutMs: STORE_LIMITS.callTimeoutMs };
    let revision = 0;
    let last: KeyValue | undefined;
    const pacer = new Pacer(this.#clock);
    // Packing only afterwards would need the memory for all whole objects once.
    const packer = new Packer(this.#packing);
    const keysOnly = this.#evictor.detail === 'keys';
    const wanted = keysOnly ? { keysOnly, limit: CACHE_LIMITS.keysPerPage } : {};
    for await (const page of pagesUnder(kv, prefix, wanted, call)) {
      revision = page.revision;
      const read = await eachWithConversions(page.values, (value) => this.#initialEntryOf(value), pacer);
      entries.push(...read);
      const readable = read.flatMap((entry) => (isUnreadable(entry) ? [] : entry));
      this.preview.add(readable);
      await pacer.each(
        read.filter((entry) => entry instanceof Entry),
        (entry) => packer.add(entry),
      );
      for (const value of page.values) if (value.modRevision > (last?.modRevision ?? 0)) last = value;
    }
    this.#lastWrite = last && lastWriteOf(keysOnly ? await this.#withValue(last, revision) : last);
    this.#undecryptable = undefined;
    const isNewHistory = this.#next === 'start-over' || revision < this.#target.revision;
    this.preview.complete(revision);
    await this.#target.refill({ entries, revision, isNewHistory });
  }

  #initialEntryOf(kv: KeyValue): Entry | Summary | UnreadableEntry {
    if (this.#evictor.detail === 'keys')
      return this.#evictor.keyOf(placeOfKey(this.#source, kv.key), kv.modRevision, CACHE_LIMITS.unknownValueBytes);
    const entry = this.#entryOf(kv);
    return entry instanceof Entry ? this.#evictor.reserve(entry) : entry;
  }

  async #withValue(kv: KeyValue, revision: number): Promise<KeyValue> {
    const call = { signal: this.#stop.signal, timeoutMs: STORE_LIMITS.callTimeoutMs };
    const [found] = (await this.#source.kv.range(rangeOf({ key: kv.key, revision }), call)).kvs;
    return found === undefined ? kv : decodeKeyValue(found);
  }

  /** Follows the store until the watch ends. */
  async #follow(): Promise<void> {
    this.#isOrdered = await knowsProgress(this.#source.kv, this.#stop.signal);
    const stream = this.#source.kv.watch({ requireLeader: true });
    this.#stream = stream;
    try {
      // A target that keeps objects has their previous values.
      stream.create(watchOf(this.#source.prefix, this.#target.revision + 1, this.#evictor.detail === 'events'));
      if (this.#progressWanted) this.requestProgress();
      for (;;) {
        const responses = await stream.next();
        if (responses === undefined || this.#stop.signal.aborted) return;
        const pacer = new Pacer(this.#clock);
        for (const response of joined(responses)) {
          if (response.compactRevision > 0) {
            this.#next = 'fill';
            return;
          }
          if (response.canceled) throw new StoreError('WATCH_CANCELED', response.cancelReason);
          if (response.created) this.#createdMs = this.#clock.nowMs();
          await this.#take(response, pacer);
          if (this.#stop.signal.aborted) return;
        }
      }
    } finally {
      this.#stream = undefined;
      stream.close();
    }
  }

  async #take(response: WatchResponse, pacer: Pacer): Promise<void> {
    if (response.events.length > 0 && this.#evictor.detail === 'events') await this.#relay(response.events, pacer);
    else if (response.events.length > 0) {
      let last: KeyValue | undefined;
      const changeOf = ({ type, kv: bytes }: Event): Change[] => {
        if (bytes === undefined) return [];
        const kv = decodeKeyValue(bytes);
        const entry = type === EventType.PUT ? this.#entryOf(kv) : undefined;
        if (entry !== undefined && kv.modRevision > ((last ?? this.#lastWrite)?.modRevision ?? 0)) last = kv;
        if (entry instanceof Entry) entry.unshare();
        return [{ place: entry ?? placeOfKey(this.#source, kv.key), entry, revision: kv.modRevision }];
      };
      const changes = await eachWithConversions(response.events, changeOf, pacer);
      for (const step of stepsOf(changes.flat(), ({ revision }) => revision)) {
        if (pacer.isDue()) await pacer.pause();
        if (this.#stop.signal.aborted) return;
        this.#target.apply(step);
      }
      if (last !== undefined) this.#lastWrite = lastWriteOf(last);
    } else if (this.#isOrdered && !response.created && response.header !== undefined) {
      // Only a response without events reports progress: while a watch catches up, the header is ahead of the events.
      this.#progressWanted = false;
      this.#target.progress(response.header.revision);
    }
  }

  /** Errors: StoreError, and those of `source.toServed`. */
  async #relay(stored: readonly Event[], pacer: Pacer): Promise<void> {
    if (stored.some(lacksPrevious)) throw new StoreError('COMPACTED');
    const events = await eachWithConversions(stored, (event) => eventOf(this.#source, event) ?? [], pacer);
    for (const step of stepsOf(events.flat(), ({ resourceVersion }) => resourceVersion)) {
      if (pacer.isDue()) await pacer.pause();
      if (this.#stop.signal.aborted) return;
      this.#target.relay(step);
    }
  }

  /**
   * One broken object must not stop the cache of all others, so it becomes an UnreadableEntry. Errors: TransformError,
   * because a missing encryption key concerns many objects and may be supplied at any time.
   */
  #entryOf(kv: KeyValue): Entry | Summary | UnreadableEntry {
    const { key, modRevision: resourceVersion } = kv;
    const place = placeOfKey(this.#source, key);
    if (!this.#evictor.wantsValue(place)) return this.#evictor.keyOf(place, resourceVersion, kv.value.length);
    try {
      const value = valueBuffer(kv);
      return (
        this.#source.ownEntry?.(key, place, value, resourceVersion) ??
        new Entry(place, resourceVersion, this.#source.toServed(value, resourceVersion, key))
      );
    } catch (error) {
      const fault = faultOf(error);
      if (error instanceof TransformError)
        this.#undecryptable = { key, reason: 'the value cannot be decrypted', fault };
      if (error instanceof ApiError && error.tag === 'outdated') throw error;
      if (error instanceof TransformError || error instanceof FetchPending || isConversionPending(error)) throw error;
      this.#onError(`the object at ${key} cannot be read`, error);
      const reason = error instanceof UnreadableValue ? error.message : 'the value is malformed';
      return { ...place, key, reason, fault, resourceVersion };
    }
  }
}

/** Joins adjacent responses that have only events, because each batch has a cost in the cache and in its subscribers. */
function* joined(responses: readonly WatchResponse[]): Generator<WatchResponse> {
  const isPlain = (response: WatchResponse | undefined): boolean =>
    response !== undefined && response.events.length > 0 && !response.canceled && !response.created;
  let first = 0;
  for (const [i, response] of responses.entries()) {
    if (isPlain(response) && isPlain(responses[i + 1])) continue;
    yield first === i
      ? response
      : { ...response, events: responses.slice(first, i + 1).flatMap(({ events }) => events) };
    first = i + 1;
  }
}

/** Splits changes into short runs of whole revisions. */
function* stepsOf<T>(changes: readonly T[], revisionOf: (change: T) => number): Generator<readonly T[]> {
  for (let start = 0; start < changes.length; ) {
    let end = Math.min(changes.length, start + CACHE_LIMITS.changesPerStep);
    while (end < changes.length && revisionOf(changes[end] as T) === revisionOf(changes[end - 1] as T)) end++;
    yield changes.slice(start, end);
    start = end;
  }
}
