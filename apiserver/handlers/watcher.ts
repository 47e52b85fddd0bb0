import { Cancellation, type CancelSignal } from '../../base/cancel.ts';
import type { Random } from '../../base/random.ts';
import type { Clock } from '../../io/interfaces.ts';
import { Pacer } from '../../io/pacer.ts';
import { untilAborted } from '../../io/timers.ts';
import type { CachedObject, CacheEvent, PastEvents, ResourceCache } from '../cache/types.ts';
import { wholeBatches } from '../cache/whole-objects.ts';
import { expired } from '../errors.ts';
import { WATCH_EXPIRED } from '../store/store-failure.ts';
import type { Chosen } from './chosen.ts';
import { coalesce } from './encode.ts';
import { HANDLER_LIMITS } from './limits.ts';
import { freshen } from './list.ts';
import type { WatchStart } from './list-options.ts';
import { rejectOtherGeneration } from './other-generation.ts';
import type { Sink } from './reply.ts';
import { narrowestTerm, type Selection } from './selection.ts';
import { atBookmarkTimes } from './watch-bookmarks.ts';
import { retryDuringElection, streamError } from './watch-errors.ts';
import { bookmarkLine, burstOf, type EventForm, errorLine, eventLine, stateLine, visible } from './watch-events.ts';

export interface WatcherOptions {
  readonly cache: ResourceCache;
  readonly clock: Clock;
  readonly random: Random;
  readonly selection: Selection;
  readonly form: EventForm;
  readonly start: WatchStart;
  /** Returns the selected objects, as of the cache's revision or a later one. */
  readonly readState: () => Promise<Pick<Chosen, 'objects' | 'revision'>>;
  readonly bookmarks: boolean;
  readonly timeoutMs: number;
  /** Aborted when the watch must end early: the server stops, or has lost its quorum. */
  readonly signal: CancelSignal;
  /** Reports whether the store is known to be unreachable, so that the last bookmark does not wait for it. */
  readonly isCutOff: () => boolean;
  readonly onSent: (events: number) => void;
  /** Called when the initial state has been sent. Missed events follow afterwards. */
  readonly onBegun?: () => void;
}

const INITIAL_EVENTS_END = { 'k8s.io/initial-events-end': 'true' };

/**
 * One watch. It holds no queue of its own, only a position in the history that all watchers share: events go straight
 * from the cache to the socket; while the socket is full the position does not advance, and afterwards it catches up
 * from the history. A watcher that falls behind the start of the history is terminated. Invariant: every visible event
 * up to `#position` has been written, and none after it.
 */
export class Watcher {
  readonly #options: WatcherOptions;
  readonly #sink: Sink;
  readonly #end = new Cancellation();
  readonly #finish = (): void => this.#end.abort();
  #position = 0;
  /** Equal for watchers that receive identical events. */
  readonly #sight: string;
  /** True while events may be written as they arrive: the position is that of the cache and the socket is writable. */
  #live = false;
  /** Whether the client has the whole state, and waits only for changes. */
  #hasState: boolean;
  #hasSentEvents = false;
  /** The revision of the previous bookmark. */
  #bookmarked: number | undefined;
  /** While the watch ends, it waits first for its cache, and then for its client. */
  #ending: 'refreshing' | 'refreshed' | undefined;
  #cancelEnding: (() => void) | undefined;

  constructor(options: WatcherOptions, sink: Sink) {
    this.#options = options;
    this.#sink = sink;
    this.#hasState = options.start.after !== undefined;
    const { apiVersion, namespace, label, field, shard } = options.selection;
    this.#sight = JSON.stringify([options.form.key, apiVersion, namespace, label, field, shard]);
  }

  /** Resolves when the watch is over. Errors are reported in the stream, because its headers have been sent. */
  async run(): Promise<void> {
    const { cache, clock, random, bookmarks, signal, timeoutMs } = this.#options;
    const stop = this.#end;
    const conclude = (): void => void this.#conclude();
    const ends = [
      [this.#sink.closed, this.#finish],
      [signal, conclude],
      [cache.closed, conclude],
    ] as const;
    for (const [source, end] of ends) {
      if (source.aborted) end();
      source.addEventListener('abort', end, { once: true });
    }
    const deadlineMs = clock.nowMs() + timeoutMs;
    const cancel = clock.after(timeoutMs, conclude);
    let unsubscribe: (() => void) | undefined;
    try {
      await this.#begin(stop);
      this.#hasState = true;
      this.#options.onBegun?.();
      await this.#replayStoreHistory(stop);
      unsubscribe = cache.subscribe(
        (events) => this.#takeOrEnd(events),
        (reason, reached) => (reason === undefined ? this.#endAt(reached) : this.#fail(reason)),
        narrowestTerm(this.#options.selection),
      );
      await this.#catchUp(stop);
      if (bookmarks) await atBookmarkTimes(() => this.#bookmark(), { clock, random, deadlineMs, stop });
      await untilAborted(stop);
    } catch (error) {
      this.#fail(error);
    } finally {
      unsubscribe?.();
      cancel();
      this.#cancelEnding?.();
      for (const [source, end] of ends) source.removeEventListener('abort', end);
    }
  }

  /**
   * Ends a watch whose client can resume. The cache of a quiet resource may be minutes behind the store's revision, so
   * events continue until the cache is current and the client has them all, or until the deadline.
   */
  async #conclude(): Promise<void> {
    const { bookmarks, cache, clock, isCutOff } = this.#options;
    // A closed cache has no history from which a watcher could catch up.
    if (!bookmarks || isCutOff() || (cache.closed.aborted && !this.#live)) return this.#endAt(cache.revision);
    if (this.#ending !== undefined || this.#end.aborted) return;
    this.#ending = 'refreshing';
    this.#cancelEnding = clock.after(HANDLER_LIMITS.bookmarkWaitMs, () => this.#endAt(cache.revision));
    await cache.refresh(HANDLER_LIMITS.bookmarkWaitMs);
    this.#ending = 'refreshed';
    this.#endIfCurrent();
  }

  #endIfCurrent(): void {
    if (this.#ending === 'refreshed' && this.#live) this.#endAt(this.#options.cache.revision);
  }

  /**
   * Ends the watch with its last bookmark. The cache has passed on all events up to `reached`. A watcher that is behind
   * may have written a part of its backlog, so its last event is its position. One that has written nothing repeats its
   * start, because client-go takes a short watch without events for a failure, and lists again.
   */
  #endAt(reached: number): void {
    const { after } = this.#options.start;
    const unmoved = after === undefined || this.#hasSentEvents ? undefined : Math.max(this.#position, after);
    const revision = this.#live ? Math.max(this.#position, reached) : unmoved;
    if (revision !== undefined && revision !== this.#bookmarked) this.#writeBookmark(revision);
    this.#live = false;
    this.#finish();
  }

  /** Sets the position, and writes the initial state if there is one. */
  async #begin(stop: CancelSignal): Promise<void> {
    const { cache, clock, start, form } = this.#options;
    const { after } = start;
    await freshen(cache, start.atLeast, clock);
    if (after !== undefined) {
      await retryDuringElection(() => rejectOtherGeneration(cache, after), clock, stop);
      this.#position = after;
      return;
    }
    const none = { objects: [], revision: cache.revision };
    const { objects, revision: at } = start.initialState ? await this.#options.readState() : none;
    this.#position = at;
    await this.#writeObjects(objects, (object) => stateLine(object, form), stop);
    this.#options.onSent(objects.length);
    if (start.endBookmark) await this.#write([bookmarkLine(form, at, INITIAL_EVENTS_END)], stop);
  }

  /** Writes the events of a resumed watch that predate the cache's window or this server's start. */
  async #replayStoreHistory(stop: CancelSignal): Promise<void> {
    const { cache, clock, start, selection } = this.#options;
    const { after } = start;
    if (after === undefined || cache.countSince(after) !== undefined) return;
    const read = async (): Promise<PastEvents> => {
      // A restore between two attempts can move the cache's window back.
      if (cache.countSince(after) !== undefined) throw expired(WATCH_EXPIRED);
      return cache.storeHistory(after, narrowestTerm(selection), selection.one);
    };
    const { events, upTo } = await retryDuringElection(read, clock, stop);
    await this.#writeEvents(events, stop);
    this.#position = upTo;
    // Otherwise a client whose servers keep failing before their first bookmark needs more history each time.
    if (!this.#writeBookmark(upTo)) await this.#drained();
  }

  async #catchUp(stop: CancelSignal): Promise<void> {
    await this.#replayHistory(stop);
    this.#endIfCurrent();
  }

  /** Replays the history from the position to the present, then goes live. */
  async #replayHistory(stop: CancelSignal): Promise<void> {
    const { cache, selection } = this.#options;
    while (!stop.aborted) {
      const count = cache.countSince(this.#position);
      if (count === undefined) throw expired(WATCH_EXPIRED);
      // A short backlog is taken in one step, or a watcher that has to wait for time slices could trail forever.
      if (count <= HANDLER_LIMITS.liveBacklogEvents) {
        this.#live = true;
        return this.#take(cache.since(this.#position) ?? []);
      }
      const { revision } = cache;
      await this.#writeEvents(await cache.concerning(narrowestTerm(selection), this.#position), stop);
      this.#position = revision;
    }
  }

  /** Called by the cache with new events. One that cannot be encoded ends the watch, so that none is skipped. */
  #takeOrEnd(events: readonly CacheEvent[]): void {
    try {
      this.#take(events);
    } catch (error) {
      this.#fail(error);
    }
  }

  #take(events: readonly CacheEvent[]): void {
    if (!this.#live) return;
    const first = events[0];
    const last = events.at(-1);
    if (first === undefined || last === undefined || last.resourceVersion <= this.#position) return;
    // Watchers that are up to date receive the same bytes.
    const fresh =
      first.resourceVersion > this.#position ? events : events.filter((e) => e.resourceVersion > this.#position);
    const write = (): number => this.#writeBurst(fresh, last.resourceVersion);
    if (this.#options.clock.job?.()?.runNow(write) ?? write() >= 0) return;
    this.#live = false;
    this.#writeInSlices(fresh, last.resourceVersion).catch((error: unknown) => this.#fail(error));
  }

  /** Writes events up to a revision in one piece, and returns its size, or -1 if they are too large for that. */
  #writeBurst(events: readonly CacheEvent[], revision: number): number {
    const { selection, form, onSent } = this.#options;
    const burst = burstOf(events, selection, form, this.#sight);
    if (burst === undefined) return -1;
    this.#position = revision;
    if (burst.count === 0) return 0;
    this.#hasSentEvents = true;
    onSent(burst.count);
    if (!this.#sink.write(burst.bytes)) this.#pause();
    return burst.bytes.length;
  }

  /** Writes events that are large, or whose user has many watches, without delaying the cache's other watchers. */
  async #writeInSlices(events: readonly CacheEvent[], revision: number): Promise<void> {
    await new Pacer(this.#options.clock).pause();
    await this.#writeEvents(events, this.#end);
    this.#position = revision;
    await this.#catchUp(this.#end).catch(this.#finish);
  }

  /** Ends the watch with an error, after which the client must list again. */
  #fail(error: unknown): void {
    if (this.#end.aborted) return;
    this.#live = false;
    this.#sink.write(errorLine(this.#options.form, streamError(error, { hasState: this.#hasState }).toStatus()));
    this.#finish();
  }

  /** Pauses while the socket is full. Once it drains, the missed events are written. */
  #pause(): void {
    this.#live = false;
    this.#drained()
      .then(() => this.#catchUp(this.#end))
      .catch(this.#finish);
  }

  async #bookmark(): Promise<void> {
    const { cache } = this.#options;
    await cache.refresh(HANDLER_LIMITS.bookmarkWaitMs);
    if (!this.#live) return;
    this.#position = Math.max(this.#position, cache.revision);
    if (!this.#writeBookmark(this.#position)) this.#pause();
  }

  /** Returns false if the socket is full. */
  #writeBookmark(revision: number): boolean {
    const { bookmarks, form } = this.#options;
    if (!bookmarks || this.#end.aborted) return true;
    this.#bookmarked = revision;
    return this.#sink.write(bookmarkLine(form, revision));
  }

  async #writeEvents(events: readonly CacheEvent[], stop: CancelSignal): Promise<void> {
    const { clock, selection, form, onSent } = this.#options;
    const objects: CachedObject[] = [];
    const encoders: ((whole: CachedObject) => Buffer)[] = [];
    await new Pacer(clock).each(events, (event) => {
      const seen = visible(event, selection);
      if (seen === undefined) return;
      objects.push(seen.object);
      encoders.push((object) => eventLine({ type: seen.type, object }, form, seen.object.isSummary ? object : event));
    });
    this.#hasSentEvents ||= objects.length > 0;
    onSent(objects.length);
    await this.#writeObjects(objects, (object, index) => [encoders[index]?.(object) as Buffer], stop);
  }

  /** Writes a line for each object. A batch from the store is written in one piece, so that all of it counts as unsent. */
  async #writeObjects(objects: readonly CachedObject[], lineOf: LineOf, stop: CancelSignal): Promise<void> {
    const pacer = new Pacer(this.#options.clock);
    let written = 0;
    for await (const batch of wholeBatches(objects, pacer)) {
      const loaded: Buffer[] = [];
      for (const parts of coalesce(linesOf(batch.objects, written, lineOf))) {
        if (stop.aborted) return;
        if (batch.isLoaded) loaded.push(...parts);
        else await this.#write(parts, stop);
        if (pacer.isDue()) await pacer.pause();
      }
      if (batch.isLoaded) await this.#write(loaded, stop);
      written += batch.objects.length;
    }
  }

  async #write(parts: readonly Buffer[], stop: CancelSignal): Promise<void> {
    if (!stop.aborted && !this.#sink.writeParts(parts)) await this.#drained();
  }

  /** Ends the watch of a client that takes nothing any more. */
  async #drained(): Promise<void> {
    const cancel = this.#options.clock.after(HANDLER_LIMITS.stalledWatchMs, () => this.#sink.destroy());
    try {
      await this.#sink.drained();
    } finally {
      cancel();
    }
  }
}

type LineOf = (whole: CachedObject, index: number) => readonly Buffer[];

function* linesOf(objects: readonly CachedObject[], first: number, lineOf: LineOf): Generator<readonly Buffer[]> {
  for (const [index, object] of objects.entries()) yield lineOf(object, first + index);
}
