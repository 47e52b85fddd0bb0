import { prefixEnd } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import type { KvClient, WatchStream } from '../../client/kv-client.ts';
import { decodeKeyValue, type Event, EventType, type WatchResponse } from '../../proto/gen/etcd.ts';
import { type Clock, every, sleep } from '../clock.ts';
import { ApiError } from '../errors.ts';
import type { Random } from '../random.ts';
import { eachWithConversions, isConversionPending } from '../scheme/remote-conversion.ts';
import { TransformError } from '../store/encryption/transformer.ts';
import { STORE_LIMITS } from '../store/limits.ts';
import { rangeOf, valueBuffer } from '../store/object-store.ts';
import { Entry } from './entry.ts';
import { CACHE_LIMITS } from './limits.ts';
import { knowsProgress, newestUnder } from './store-progress.ts';

/** Where a resource lies in the store and how its values are read. */
export interface StoreSource {
  readonly kv: KvClient;
  /** Byte string of the key prefix, with a slash at the end. */
  readonly prefix: string;
  readonly placeOf: (path: string) => { readonly namespace: string; readonly name: string };
  /** Stored bytes to served bytes. Throws on what cannot be read; a TransformError when it cannot be decrypted. */
  readonly toServed: (value: Buffer, revision: number, key: string) => Buffer;
}

/** One change of one object; `entry` undefined: it was deleted. */
export interface Change {
  readonly place: { readonly namespace: string; readonly name: string };
  readonly entry: Entry | undefined;
  readonly previous: Entry | undefined;
  readonly revision: number;
}

/** The receiver of changes. Calls come in revision order. */
export interface FeedTarget {
  readonly revision: number;
  /** Objects that it holds. */
  readonly size: number;
  refill(entries: readonly Entry[], revision: number): void;
  apply(changes: readonly Change[]): void;
  progress(revision: number): void;
  /**
   * A stored value cannot be decrypted or converted: until one of the other methods is called, the target must not be
   * treated as the whole state.
   */
  unreadable(error: TransformError | ApiError): void;
}

/**
 * Keeps a target equal to a prefix of the store: one paged read at a revision, then one watch from the next revision
 * on. A broken watch is taken up where it broke; when the store has compacted that, everything is read again.
 */
export class StoreFeed {
  readonly #source: StoreSource;
  readonly #target: FeedTarget;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #onError: (what: string, error: unknown) => void;
  readonly #stop = new AbortController();
  #stream: WatchStream | undefined;
  #progressWanted = false;
  /** The store's answers on progress can be trusted. */
  #isOrdered = true;
  #isComparing = false;
  /** When the store confirmed the watch that runs. */
  #createdMs = Number.POSITIVE_INFINITY;
  /** The last failure since all was well. */
  #told = '';
  /** Keys whose values cannot be read: the target does not have them. */
  readonly #unreadable = new Set<string>();

  constructor(
    options: {
      readonly source: StoreSource;
      readonly clock: Clock;
      readonly random: Random;
      readonly onError: (what: string, error: unknown) => void;
    },
    target: FeedTarget,
  ) {
    this.#source = options.source;
    this.#target = target;
    this.#clock = options.clock;
    this.#random = options.random;
    this.#onError = options.onError;
  }

  start(): void {
    this.#run().catch((error: unknown) => {
      if (!this.#stop.signal.aborted) this.#onError('the feed of a watch cache ended', error);
    });
  }

  /** Progress comes when the watch has passed everything that is committed now. */
  requestProgress(): void {
    this.#progressWanted = true;
    if (this.#isOrdered) this.#stream?.requestProgress();
    else if (this.#stream !== undefined) void this.#compare();
  }

  /**
   * In place of progress: when the store has no later write and no other number of keys than the target, there is
   * nothing that the watch has yet to tell, but for keys that came and went again.
   */
  async #compare(): Promise<void> {
    if (this.#isComparing) return;
    this.#isComparing = true;
    try {
      const { revision, lastWrite, count } = await newestUnder(this.#source.kv, this.#source.prefix, this.#stop.signal);
      const target = this.#target;
      if (lastWrite > target.revision || count !== target.size + this.#unreadable.size) return;
      this.#progressWanted = false;
      target.progress(revision);
    } catch {
      // Whoever waits asks again.
    } finally {
      this.#isComparing = false;
    }
  }

  /** Leaves the watch for another one, on another member when there is one. */
  restart(): void {
    this.#stream?.close();
  }

  close(): void {
    this.#stop.abort();
    this.#stream?.close();
  }

  async #run(): Promise<void> {
    let backoffMs: number = CACHE_LIMITS.minBackoffMs;
    let refill = true;
    while (!this.#stop.signal.aborted) {
      let before = Number.POSITIVE_INFINITY;
      let failure: unknown;
      this.#createdMs = Number.POSITIVE_INFINITY;
      try {
        if (refill) await this.#fill();
        refill = false;
        before = this.#target.revision;
        refill = (await this.#follow()) === 'compacted';
      } catch (error) {
        if (this.#stop.signal.aborted) return;
        if (error instanceof TransformError) {
          this.#target.unreadable(error);
          // The value may be gone or written anew by now: its old event would come again.
          refill = true;
        }
        // An object that cannot be converted comes again with the next watch.
        if (error instanceof ApiError) this.#target.unreadable(error);
        failure = error;
      }
      // A watch that told something, or nothing for long, was well, however it ended: the next one may begin at once.
      const wasWell =
        this.#target.revision > before || this.#clock.nowMs() - this.#createdMs > CACHE_LIMITS.maxBackoffMs;
      if (wasWell) {
        backoffMs = CACHE_LIMITS.minBackoffMs;
        this.#told = '';
      }
      if (failure !== undefined) this.#tellOnce(failure);
      // Half of the pause is chance, so that the caches of a server do not come back all at once.
      const pauseMs = backoffMs * (0.5 + this.#random.unit() / 2);
      await sleep(this.#clock, pauseMs, this.#stop.signal);
      backoffMs = Math.min(backoffMs * 2, CACHE_LIMITS.maxBackoffMs);
    }
  }

  /** An outage fails every attempt for the same reason, in the caches of all resources. */
  #tellOnce(failure: unknown): void {
    const text = String(failure);
    if (text === this.#told) return;
    this.#told = text;
    this.#onError(`the watch on ${this.#source.prefix} broke`, failure);
  }

  async #fill(): Promise<void> {
    const { kv, prefix } = this.#source;
    const entries: Entry[] = [];
    this.#unreadable.clear();
    const rangeEnd = prefixEnd(prefix);
    let revision = 0;
    for (let key = prefix; ; ) {
      const request = rangeOf({ key, rangeEnd, revision, limit: STORE_LIMITS.pageObjects });
      const page = await kv.range(request, { signal: this.#stop.signal, timeoutMs: STORE_LIMITS.callTimeoutMs });
      if (revision === 0) revision = page.header?.revision ?? 0;
      const read = await eachWithConversions(page.kvs, (bytes) => {
        const kv = decodeKeyValue(bytes);
        return this.#entryOf(kv.key, valueBuffer(kv), kv.modRevision);
      });
      for (const entry of read) if (entry !== undefined) entries.push(entry);
      const last = page.kvs.at(-1);
      if (!page.more || last === undefined) break;
      key = `${decodeKeyValue(last).key}\0`;
    }
    this.#target.refill(entries, revision);
  }

  /** Follows the store until the watch ends. */
  async #follow(): Promise<'ended' | 'compacted'> {
    this.#isOrdered = await knowsProgress(this.#source.kv, this.#stop.signal);
    const stream = this.#source.kv.watch({ requireLeader: true });
    this.#stream = stream;
    try {
      // Without previous values: the target knows them.
      stream.create(watchOf(this.#source.prefix, this.#target.revision + 1, false));
      if (this.#progressWanted) this.requestProgress();
      for (;;) {
        const responses = await stream.next();
        if (responses === undefined || this.#stop.signal.aborted) return 'ended';
        for (const response of responses) {
          if (response.compactRevision > 0) return 'compacted';
          if (response.canceled) throw new StoreError('WATCH_CANCELED', response.cancelReason);
          if (response.created) this.#createdMs = this.#clock.nowMs();
          await this.#take(response);
          if (this.#stop.signal.aborted) return 'ended';
        }
      }
    } finally {
      this.#stream = undefined;
      stream.close();
    }
  }

  async #take(response: WatchResponse): Promise<void> {
    if (response.events.length > 0) {
      const changes = await changesOf(this.#source, response.events, (key, value, revision) =>
        this.#entryOf(key, value, revision),
      );
      if (this.#stop.signal.aborted) return;
      if (this.#unreadable.size > 0) this.#forgetDeleted(response.events);
      this.#target.apply(changes);
    } else if (this.#isOrdered && !response.created && response.header !== undefined) {
      // Only a response without events tells progress: while a watch catches up, the header is ahead of the events.
      this.#progressWanted = false;
      this.#target.progress(response.header.revision);
    }
  }

  #forgetDeleted(events: readonly Event[]): void {
    for (const { type, kv } of events) {
      if (type === EventType.DELETE && kv !== undefined) this.#unreadable.delete(decodeKeyValue(kv).key);
    }
  }

  /**
   * Undefined for a value that cannot be read: one broken object must not stop the cache of all others. Errors:
   * TransformError, as a missing key concerns many objects, and a list without them would look as if they were deleted.
   */
  #entryOf(key: string, value: Buffer, revision: number): Entry | undefined {
    try {
      const place = this.#source.placeOf(key.slice(this.#source.prefix.length));
      const entry = new Entry(place, revision, this.#source.toServed(value, revision, key));
      this.#unreadable.delete(key);
      return entry;
    } catch (error) {
      if (error instanceof TransformError || isConversionPending(error)) throw error;
      this.#unreadable.add(key);
      this.#onError(`the object at ${key} cannot be read`, error);
      return undefined;
    }
  }
}

/**
 * The changes of [from, upTo] from the store's own history, with the states before them. Undefined: the store has
 * compacted `from`, or there are more than the limit, or the store does not tell where they end. Errors: StoreError.
 */
export async function readStoreHistory(
  { source, clock }: { readonly source: StoreSource; readonly clock: Clock },
  { from, upTo }: { readonly from: number; readonly upTo: number },
  signal: AbortSignal,
): Promise<readonly Change[] | undefined> {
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
  // A watch that is still catching up answers no request for progress: ask until it does.
  const stopAsking = every(clock, CACHE_LIMITS.progressIntervalMs, () => stream.requestProgress());
  const changes: Change[] = [];
  let created = false;
  const read = (key: string, value: Buffer, revision: number): Entry =>
    new Entry(source.placeOf(key.slice(source.prefix.length)), revision, source.toServed(value, revision, key));
  try {
    stream.create(watchOf(source.prefix, from, true));
    stream.requestProgress();
    for (;;) {
      const responses = await stream.next();
      if (responses === undefined) {
        if (isLate || signal.aborted) throw new StoreError('DEADLINE_EXCEEDED');
        throw new StoreError('WATCH_CANCELED', 'the watch ended');
      }
      for (const response of responses) {
        if (response.compactRevision > 0) return undefined;
        if (response.canceled) throw new StoreError('WATCH_CANCELED', response.cancelReason);
        const told = await changesOf(source, response.events, read);
        changes.push(...told.filter((change) => change.revision <= upTo));
        if (changes.length > CACHE_LIMITS.maxStoreHistoryEvents) return undefined;
        created ||= response.created;
        // Progress that is told before the watch exists says nothing about it.
        if (created && changesEnd(response) >= upTo) return changes;
      }
    }
  } finally {
    stopAsking();
    cancelDeadline();
    signal.removeEventListener('abort', close);
    stream.close();
  }
}

/** Everything up to this revision has been told when `response` has been taken. */
function changesEnd(response: WatchResponse): number {
  const last = response.events.at(-1);
  if (last?.kv !== undefined) return decodeKeyValue(last.kv).modRevision;
  return response.created ? 0 : (response.header?.revision ?? 0);
}

async function changesOf(
  source: StoreSource,
  events: readonly Event[],
  read: (key: string, value: Buffer, revision: number) => Entry | undefined,
): Promise<readonly Change[]> {
  const changes = await eachWithConversions(events, (event): Change | undefined => {
    if (event.kv === undefined) return undefined;
    const kv = decodeKeyValue(event.kv);
    const place = source.placeOf(kv.key.slice(source.prefix.length));
    const entry = event.type === EventType.PUT ? read(kv.key, valueBuffer(kv), kv.modRevision) : undefined;
    // An unreadable new state is skipped as if it had not been written.
    if (entry === undefined && event.type === EventType.PUT) return undefined;
    const before = event.prevKv === undefined ? undefined : decodeKeyValue(event.prevKv);
    const previous = before === undefined ? undefined : read(kv.key, valueBuffer(before), before.modRevision);
    return { place, entry, previous, revision: kv.modRevision };
  });
  return changes.filter((change) => change !== undefined);
}

const watchOf = (prefix: string, startRevision: number, prevKv: boolean) => ({
  key: prefix,
  rangeEnd: prefixEnd(prefix),
  startRevision,
  progressNotify: true,
  filters: [],
  prevKv,
  watchId: 0,
  fragment: false,
});
