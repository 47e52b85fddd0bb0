import { Cancellation, type CancelSignal } from '../../base/cancel.ts';
import type { Random } from '../../base/random.ts';
import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import { type ApiError, expired } from '../errors.ts';
import { TransformError } from '../store/encryption/transformer.ts';
import { objectPath } from '../store/keys.ts';
import type { StoreCall } from '../store/object-store.ts';
import {
  reinitializing,
  serverTimeout,
  storeFailure,
  tooLargeResourceVersion,
  WATCH_EXPIRED,
} from '../store/store-failure.ts';
import type { Unreadable } from '../store/unreadable.ts';
import { CachedState } from './cached-state.ts';
import { eventsAfter } from './event-index.ts';
import { type EvictionOptions, Evictor } from './evictor.ts';
import type { FreshRevision } from './fresh-revision.ts';
import { History, type HistoryBudget } from './history.ts';
import { CACHE_LIMITS } from './limits.ts';
import { MissedEvents } from './missed-events.ts';
import type { PackingLimits } from './packer.ts';
import { RevisionWaiters } from './revision-waiters.ts';
import { type FeedTarget, type Snapshot, StoreFeed } from './store-feed.ts';
import type { Change, Place, StoreSource } from './store-source.ts';
import { Subscribers } from './subscribers.ts';
import type {
  Attribute,
  CachedObject,
  CacheEvent,
  Detail,
  ObjectsPage,
  OnGap,
  PastEvents,
  ResourceCache,
  Term,
} from './types.ts';

export interface WatchCacheOptions {
  readonly source: StoreSource;
  readonly fresh: FreshRevision;
  readonly call: StoreCall;
  /** The kind of its objects, for errors: `acme.io/v1, Kind=Widget`. */
  readonly kind: string;
  /** The attributes that are indexed as soon as the cache is large. */
  readonly indexed?: readonly Attribute[];
  readonly packing?: PackingLimits | undefined;
  readonly eviction: EvictionOptions;
  readonly histories: HistoryBudget;
  readonly maxHistoryBytes: number;
  readonly clock: Clock;
  readonly random: Random;
  /** Called for failures of the feed and of subscribers. The cache keeps running. */
  readonly onError: (what: string, error: unknown) => void;
}

const HISTORY_CHANGED = 'The history of the store has changed, for example by a restore. List the objects again.';

const prefixOf = (namespace: string): string => objectPath(namespace, '');

/** The watch cache over one store watch. See ResourceCache. */
export class WatchCache implements ResourceCache, FeedTarget {
  readonly #options: WatchCacheOptions;
  readonly #subscribers: Subscribers;
  readonly #missed: MissedEvents;
  readonly #evictor: Evictor;
  readonly #feed: StoreFeed;
  #state: CachedState;
  readonly #history: History;
  readonly #waiters: RevisionWaiters;
  #revision = 0;
  /** Older revisions that clients know may belong to another history of the store. */
  #historyStart = 0;
  #filled = false;
  /** Set from a progress request until it may be repeated. */
  #progressTimer: (() => void) | undefined;
  #answered = true;
  #askAgain = false;
  /** The time of the oldest unanswered progress request. */
  #silentSinceMs: number | undefined;
  #silenceTimeoutMs: number = CACHE_LIMITS.silenceMs;
  /** The reason why the cache is out of sync with the store. */
  #refusal: ApiError | undefined;
  readonly #closed = new Cancellation();
  /** The calls of `refresh` in progress. They keep the feed of a closed cache open. */
  #refreshes = 0;

  constructor(options: WatchCacheOptions) {
    this.#options = options;
    this.#waiters = new RevisionWaiters(options.clock);
    this.#history = new History(options.histories, options.maxHistoryBytes);
    this.#state = new CachedState(options.clock, options.packing);
    this.#subscribers = new Subscribers((error) => options.onError('a subscriber of the watch cache failed', error));
    this.#missed = new MissedEvents({ ...options, history: this.#history, cache: this });
    this.#evictor = new Evictor(options.eviction, {
      source: options.source,
      resource: options.call.resource,
      state: () => this.#state,
      catchUp: () => this.waitFresh().then(() => this.#revision),
    });
    this.#feed = new StoreFeed({ ...options, evictor: this.#evictor }, this);
    this.#feed.start();
  }

  get revision(): number {
    return this.#revision;
  }

  /** Reports whether the cache holds the state of some revision of the store's current history. */
  get isSynchronized(): boolean {
    return this.#feed.isSynchronized;
  }

  /** The keys whose values cannot be read. Of those that cannot be decrypted, only the first is known. */
  get unreadable(): readonly Unreadable[] {
    const { undecryptable } = this.#feed;
    return [...this.#state.unreadable.values(), ...(undecryptable === undefined ? [] : [undecryptable])];
  }

  get size(): number {
    return this.#state.objects.size;
  }

  /** An estimate of the memory for its objects that eviction cannot free. */
  get heldBytes(): number {
    return this.#state.heldBytes - this.#evictor.evictableBytes;
  }

  get namespaceBytes(): ReadonlyMap<string, number> {
    return this.#state.namespaceBytes;
  }

  get detail(): Detail {
    return this.#evictor.detail;
  }

  /** Reports whether the cache has neither subscribers nor waiting readers. */
  get isUnwatched(): boolean {
    return this.#subscribers.isEmpty && this.#waiters.isEmpty;
  }

  /** Raises the detail to `objects`. Returns false if the cache no longer has them all. */
  pin(): boolean {
    return this.#evictor.pin();
  }

  summaryOf(object: CachedObject): CachedObject {
    return this.#evictor.summaryOf(object);
  }

  async ready(): Promise<void> {
    if (this.#refusal !== undefined) throw this.#refusal;
    if (this.#filled) return;
    const filled = await this.#waiters.wait(1, CACHE_LIMITS.readyTimeoutMs);
    if (!filled) throw this.#unready();
  }

  preview(onObjects: (objects: readonly CachedObject[]) => void): () => number | undefined {
    return this.#feed.preview.subscribe(onObjects);
  }

  get(namespace: string, name: string): CachedObject | undefined {
    return this.#state.objects.get(objectPath(namespace, name));
  }

  checkReadable(namespace: string, name?: string): void {
    this.#state.checkReadable(namespace, name);
  }

  list(namespace = ''): readonly CachedObject[] {
    this.checkReadable(namespace);
    return this.listReadable(namespace);
  }

  listReadable(namespace = ''): readonly CachedObject[] {
    return this.#state.objects.scan(prefixOf(namespace));
  }

  page(namespace: string, start: string, limit: number): ObjectsPage {
    this.checkReadable(namespace);
    const sorted = this.#state.objects;
    const prefix = prefixOf(namespace);
    const objects = sorted.scan(prefix, prefix + start, limit);
    return { objects, remaining: sorted.count(prefix, prefix + start) - objects.length };
  }

  index(terms: readonly Term[], namespace: string): Promise<void> {
    return this.#state.indexes.prepare(terms, prefixOf(namespace));
  }

  candidates(terms: readonly Term[], namespace: string, start = ''): readonly CachedObject[] {
    const prefix = prefixOf(namespace);
    return this.#state.indexes.narrow(terms).scan(prefix, prefix + start);
  }

  async waitFor(revision: number, timeoutMs: number): Promise<void> {
    if (this.#filled && this.#revision >= revision) return;
    this.#askProgress();
    if (!(await this.#waiters.wait(revision, timeoutMs)))
      throw this.#refusal ?? tooLargeResourceVersion(revision, this.#revision);
  }

  async waitFresh(): Promise<void> {
    await this.ready();
    const before = this.#revision;
    const target = await this.#options.fresh.get();
    // The store went back in time although the watch did not break, as happens behind a proxy.
    if (target < Math.min(before, this.#revision)) this.#feed.restart();
    if (this.#revision >= target && this.#feed.isSynchronized) return;
    if (this.#feed.isClosed) throw this.#unready();
    this.#askProgress();
    if (!(await this.#waiters.wait(target, CACHE_LIMITS.freshTimeoutMs))) {
      throw this.#unready();
    }
  }

  async refresh(timeoutMs: number): Promise<void> {
    if (this.#feed.isClosed) return;
    const ended = new Cancellation();
    const end = (): void => ended.abort();
    this.#refreshes++;
    this.waitFresh().then(end, end);
    await sleep(this.#options.clock, timeoutMs, ended);
    if (--this.#refreshes === 0 && this.#closed.aborted) this.#closeFeed();
  }

  since(revision: number): readonly CacheEvent[] | undefined {
    return this.#history.since(revision);
  }

  countSince(revision: number): number | undefined {
    return this.#history.countSince(revision);
  }

  async concerning(term: Term | undefined, revision: number): Promise<readonly CacheEvent[]> {
    if (revision < this.#history.start) throw expired(WATCH_EXPIRED);
    return eventsAfter(this.#history.log, { revision, term }, this.#options.clock);
  }

  async storeHistory(revision: number, term?: Term, one?: Place): Promise<PastEvents> {
    if (revision < this.#historyStart) throw expired(HISTORY_CHANGED);
    const missed = await this.#missed.after(revision, term, one).catch((error: unknown) => {
      throw storeFailure(error, { verb: 'watch', resource: this.#options.call.resource, write: false });
    });
    if (missed === undefined) throw expired(WATCH_EXPIRED);
    return missed;
  }

  subscribe(onEvents: (events: readonly CacheEvent[]) => void, onGap?: OnGap, term?: Term): () => void {
    return this.#subscribers.add({ onEvents, onGap }, term);
  }

  get closed(): CancelSignal {
    return this.#closed;
  }

  close(): void {
    this.#closed.abort();
    this.#subscribers.clear();
    this.#history.restart(this.#revision);
    this.#missed.forget();
    this.#evictor.close();
    if (this.#refreshes === 0) this.#closeFeed();
  }

  /** `firstChange` is the revision of the next change that the feed has delivered. */
  #closeFeed(firstChange = 0): void {
    this.#advance(firstChange - 1);
    this.#feed.close();
    this.#progressTimer?.();
    this.#waiters.reach(this.#revision);
    this.#waiters.failAll();
  }

  /** FeedTarget: the whole state as of a revision. */
  async refill({ entries, revision, isNewHistory }: Snapshot): Promise<void> {
    const isGap = this.#filled;
    const reached = this.#revision;
    const { state, differences } = await this.#state.successor(entries, revision, { isNewHistory });
    if (this.#closed.aborted) return this.#closeFeed();
    this.#state = state;
    this.#evictor.restart();
    state.indexes.maintain(this.#options.indexed ?? []);
    this.#missed.forget();
    // The changes in the gap are unknown: no watch may resume from before its end.
    this.#history.restart(revision);
    this.#filled = true;
    this.#revision = revision;
    if (isNewHistory) this.#historyStart = revision;
    const reason = isNewHistory ? expired(HISTORY_CHANGED) : undefined;
    if (isGap) this.#subscribers.gap(differences, reached, reason);
    this.#heard();
  }

  /** Applies changes in revision order (see FeedTarget). */
  apply(changes: readonly Change[]): void {
    if (this.#closed.aborted) {
      this.#closeFeed(changes[0]?.revision);
      return;
    }
    const events: CacheEvent[] = [];
    let isGap = false;
    for (const change of changes) {
      const unreadable = this.#state.unreadable.size;
      const event = this.#state.apply(change);
      if (event !== undefined) {
        events.push(event);
        this.#evictor.apply(event);
      }
      isGap ||= event === undefined ? change.entry !== undefined : this.#state.unreadable.size < unreadable;
    }
    this.#state.indexes.maintain(this.#options.indexed ?? []);
    const revision = changes.at(-1)?.revision ?? this.#revision;
    if (isGap) {
      // An unreadable state cannot be passed on, so the events around it are not a complete history.
      this.#history.restart(revision);
      this.#subscribers.gap(events, this.#revision);
    } else this.#emit(events);
    this.#advance(revision);
    this.#heard();
  }

  /** Records that there were no other changes up to `revision` (see FeedTarget). */
  progress(revision: number): void {
    if (this.#feed.isClosed) return;
    this.#advance(revision);
    this.#heard();
    this.#progressAnswered();
  }

  /** Implements FeedTarget. */
  relay(events: readonly CacheEvent[]): void {
    if (this.#closed.aborted) {
      this.#closeFeed(events[0]?.resourceVersion);
      return;
    }
    this.#emit(events);
    this.#advance(events.at(-1)?.resourceVersion ?? this.#revision);
    this.#heard();
  }

  /** Implements FeedTarget. */
  resume(): void {
    this.#advance(this.#revision);
  }

  /** Implements FeedTarget. */
  stall(error: TransformError | ApiError): void {
    const why =
      error instanceof TransformError ? error.message : `failed to list ${this.#options.kind}: ${error.message}`;
    this.#refusal = reinitializing(why).tagged('cache-unready');
    this.#waiters.failAll();
  }

  /** Implements FeedTarget. */
  get keyCount(): number {
    return this.#state.keyCount;
  }

  /** Implements FeedTarget. */
  revisionAt(place: Place): number | undefined {
    return this.#state.revisionAt(place);
  }

  #unready(): ApiError {
    return (
      this.#refusal ?? serverTimeout({ verb: 'list', resource: this.#options.call.resource }).tagged('cache-unready')
    );
  }

  #emit(events: readonly CacheEvent[]): void {
    if (events.length === 0) return;
    const now = this.#options.clock.nowMs();
    for (const event of events) this.#history.push(event, now);
    this.#subscribers.emit(events);
  }

  #advance(revision: number): void {
    if (revision > this.#revision) this.#revision = revision;
    if (this.#feed.isSynchronized) this.#waiters.reach(this.#revision);
  }

  /**
   * Requests the progress of the store's watch, one request at a time. Callers that arrive during a request are covered
   * by the next, which follows immediately. Requests are repeated after a delay, because a watch that is catching up
   * ignores them and a caller may be waiting for a future revision.
   */
  #askProgress(): void {
    if (this.#progressTimer !== undefined && !this.#answered) {
      this.#askAgain = true;
      return;
    }
    this.#progressTimer?.();
    this.#answered = false;
    this.#askAgain = false;
    this.#silentSinceMs ??= this.#options.clock.nowMs();
    this.#progressTimer = this.#options.clock.after(CACHE_LIMITS.progressIntervalMs, () => {
      this.#progressTimer = undefined;
      if (this.#waiters.isEmpty) {
        this.#silentSinceMs = undefined;
        return;
      }
      this.#restartIfSilent();
      this.#askProgress();
    });
    this.#feed.requestProgress();
  }

  /** Detects a silent watch: a member can hang while its connection appears healthy. */
  #restartIfSilent(): void {
    const now = this.#options.clock.nowMs();
    if (this.#silentSinceMs === undefined || now - this.#silentSinceMs < this.#silenceTimeoutMs) return;
    this.#silentSinceMs = now;
    this.#silenceTimeoutMs = Math.min(this.#silenceTimeoutMs * 2, CACHE_LIMITS.maxSilenceMs);
    this.#feed.restart();
  }

  #heard(): void {
    this.#refusal = undefined;
    this.#silentSinceMs = undefined;
    this.#silenceTimeoutMs = CACHE_LIMITS.silenceMs;
  }

  #progressAnswered(): void {
    this.#answered = true;
    if (this.#askAgain && !this.#waiters.isEmpty) this.#askProgress();
  }
}
