import { assert } from '../base/assert.ts';
import type { ResponseHeader, WatchCreateRequest, WatchResponse } from '../proto/gen/etcd.ts';
import type { GroupDelivery } from './delivery.ts';
import { Groups } from './groups.ts';

import { HubStream, type Watcher } from './hub-stream.ts';
import { checkedWatchLimits, WATCH_LIMITS, type WatchLimits } from './limits.ts';
import { RecentEvents } from './recent-events.ts';
import { eventsResponse, NO_WATCH_ID, type ResponseFields, response } from './responses.ts';
import {
  type PreparedEvent,
  preparedEvent,
  type RevisionEvents,
  type WatchEvent,
  withoutPrevKv,
} from './watch-event.ts';
import { newWatcher, watcherBytes } from './watcher.ts';

/** The driver's next step for the watchers that are behind. */
export type CatchUp =
  /** Every watcher is synced or waiting for its client to read. */
  | { readonly type: 'idle' }
  /** Yield to other work, then call again. */
  | { readonly type: 'more' }
  /** Read the events of [from, to] from the backend, within the limits, and pass them to `supply`. */
  | {
      readonly type: 'read';
      readonly from: number;
      readonly to: number;
      readonly maxRevisions: number;
      readonly maxBytes: number;
      /** Whether any watcher needs previous values. */
      readonly prevKv: boolean;
    };

export interface WatchHubOptions {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  /** The store's current revision. Publishing starts with the next one. */
  readonly revision: number;
  readonly compactRevision: number;
  readonly limits?: WatchLimits;
}

/** Statistics for metrics. */
export interface WatchHubStats {
  readonly streams: number;
  readonly watchers: number;
  /** Watchers that are behind ("slow" in etcd's metrics). */
  readonly behind: number;
  readonly recentBytes: number;
  /** Events queued in outboxes. */
  readonly pendingEvents: number;
}

/**
 * Manages all watchers of a member. The driver reports changes (`publish`, `compacted`, `supply`, `tick`), the hub
 * fills the streams' outboxes, and `takeReady` returns the streams with responses to read. The hub is pure: time is an
 * argument, and no method blocks.
 *
 * Consecutively published revisions are offered together, in one response per watcher. Every other operation flushes
 * them first.
 *
 * Invariants: a watcher is offered every revision from its start exactly once and in order. It is in exactly one of
 * `#synced` (offered everything up to `revision` except `#published`), `#behind`, and its stream's `stalled`.
 */
export class WatchHub {
  readonly #limits: WatchLimits;
  readonly #clusterId: bigint;
  readonly #memberId: bigint;
  readonly #streams = new Set<HubStream>();
  readonly #synced = new Groups();
  readonly #behind = new Set<Watcher>();
  /** The watchers that want previous values, synced or not. */
  readonly #withPrevious = new Groups();
  readonly #wantsPrevious = (key: string): boolean => this.#withPrevious.covers(key);
  #ready = new Set<HubStream>();
  /** Streams whose progress request is waiting for the store to reach a watcher's start revision. */
  readonly #early = new Set<HubStream>();
  #recent: RecentEvents;
  /** Events of the newest revisions, not yet offered to the synced watchers. */
  #published: PreparedEvent[] = [];
  #publishedBytes = 0;
  #revision: number;
  #compactRevision: number;
  #watcherCount = 0;
  #watcherBytes = 0;
  #raftTerm = 0;
  #header: ResponseHeader;

  constructor(options: WatchHubOptions) {
    this.#limits = checkedWatchLimits(options.limits ?? WATCH_LIMITS);
    this.#clusterId = options.clusterId;
    this.#memberId = options.memberId;
    this.#revision = options.revision;
    this.#compactRevision = options.compactRevision;
    this.#recent = new RecentEvents(options.revision, this.#limits);
    this.#header = this.#makeHeader(options.revision);
  }

  get revision(): number {
    return this.#revision;
  }

  /** The estimated memory of the watchers, without their outboxes. */
  get watcherBytes(): number {
    return this.#watcherBytes;
  }

  /** Whether `catchUp` has work: a watcher is behind and not stalled. */
  get hasBehind(): boolean {
    return this.#behind.size > 0;
  }

  /** Reports whether a watcher wants the previous value of a key. Undefined if none wants any. */
  get wantsPrevious(): ((key: string) => boolean) | undefined {
    return this.#withPrevious.size === 0 ? undefined : this.#wantsPrevious;
  }

  get stats(): WatchHubStats {
    let stalled = 0;
    let pendingEvents = 0;
    for (const stream of this.#streams) {
      stalled += stream.stalled.size;
      pendingEvents += stream.pendingEvents;
    }
    return {
      streams: this.#streams.size,
      watchers: this.#watcherCount,
      behind: this.#behind.size + stalled,
      recentBytes: this.#recent.bytes,
      pendingEvents,
    };
  }

  /** Sets the term for subsequent response headers. */
  setRaftTerm(term: number): void {
    this.#offerPublished();
    this.#raftTerm = term;
    this.#header = this.#makeHeader(this.#revision);
  }

  /** Opens a stream. Idle watchers that request progress notifications receive one every `intervalMs`. */
  openStream(progress: { readonly intervalMs: number; readonly nowMs: number }): HubStream {
    const stream = new HubStream(this.#limits, {
      intervalMs: progress.intervalMs,
      dueMs: progress.nowMs + progress.intervalMs,
    });
    this.#streams.add(stream);
    return stream;
  }

  /** Closes a stream and discards its watchers and queued responses. */
  closeStream(stream: HubStream): void {
    this.#offerPublished();
    for (const watcher of stream.watchers.values()) this.#detach(watcher);
    stream.watchers.clear();
    this.#streams.delete(stream);
    this.#ready.delete(stream);
    this.#early.delete(stream);
  }

  /** Creates a watcher. The `created` response precedes any event; on rejection it also has `canceled` and a reason. */
  create(stream: HubStream, request: WatchCreateRequest): void {
    this.#offerPublished();
    const watcher = newWatcher(stream, request, this.#revision);
    if ('refused' in watcher) {
      this.refuse(stream, watcher.refused);
      return;
    }
    stream.watchers.set(watcher.id, watcher);
    if (watcher.shape.prevKv) this.#withPrevious.add(watcher);
    this.#watcherCount++;
    this.#watcherBytes += watcherBytes(watcher.start, watcher.end);
    this.#answer(stream, { watchId: watcher.id, created: true });
    if (watcher.next > this.#revision) this.#addSynced(watcher);
    else this.#addBehind(watcher);
  }

  /** Rejects a create request with the given reason. */
  refuse(stream: HubStream, cancelReason: string): void {
    this.#offerPublished();
    this.#answer(stream, { watchId: NO_WATCH_ID, created: true, canceled: true, cancelReason });
  }

  /** Cancels a watcher and queues a confirmation. As in etcd, an unknown id gets no response. */
  cancel(stream: HubStream, watchId: number): void {
    this.#offerPublished();
    const watcher = stream.watchers.get(watchId);
    if (watcher === undefined) return;
    this.#drop(watcher);
    this.#answer(stream, { watchId, canceled: true });
    this.#answerProgress(stream);
  }

  /**
   * Requests one response with watch id -1, sent once every watcher of the stream is synced and the store has reached
   * its start revision. A stream without watchers gets no response.
   */
  requestProgress(stream: HubStream): void {
    this.#offerPublished();
    stream.progressRequested = stream.watchers.size > 0;
    this.#answerProgress(stream);
  }

  /** Removes and returns all queued responses, which lets the stream's stalled watchers catch up. */
  take(stream: HubStream): readonly WatchResponse[] {
    this.#offerPublished();
    const responses = stream.drain();
    this.#ready.delete(stream);
    for (const watcher of stream.stalled) this.#behind.add(watcher);
    stream.stalled.clear();
    this.#answerProgress(stream);
    return responses;
  }

  /** Returns the streams that have received responses, or ended, since the last call. */
  takeReady(): readonly HubStream[] {
    this.#offerPublished();
    if (this.#ready.size === 0) return [];
    const ready = [...this.#ready];
    this.#ready = new Set();
    return ready;
  }

  /** Publishes the events of the next revision. Consecutive revisions are batched before they are offered. */
  publish(revision: number, events: readonly WatchEvent[]): void {
    assert(revision === this.#revision + 1, 'revisions are published one after the other');
    this.#revision = revision;
    this.#recent.add(revision, events);
    if (this.#synced.size > 0) {
      for (const event of events) {
        const prepared = preparedEvent(revision, event);
        this.#published.push(prepared);
        this.#publishedBytes += prepared.sizeBytes;
      }
    }
    // Flush immediately if a progress request may be waiting for this revision.
    if (this.#publishedBytes >= this.#limits.togetherBytes || this.#early.size > 0) this.#offerPublished();
  }

  #offerPublished(): void {
    if (this.#header.revision !== this.#revision) this.#header = this.#makeHeader(this.#revision);
    const published = this.#published;
    const first = published[0];
    if (first !== undefined) {
      this.#published = [];
      this.#publishedBytes = 0;
      for (const [group, delivery] of this.#synced.match(published, this.#limits.fragmentBytes)) {
        for (const watcher of group.watchers) {
          if (watcher.next > this.#revision) continue;
          if (watcher.stream.hasRoom && delivery.isCompleteFor(watcher)) this.#send(watcher, delivery, this.#header);
          else this.#fallBehind(watcher, first.revision);
        }
      }
    }
    for (const stream of this.#early) this.#answerProgress(stream);
  }

  /**
   * Records a compaction. `catchUp` cancels the watchers that still need history before `revision`. The others get a
   * progress notification if they want any, so that they can resume however their stream ends.
   */
  compacted(revision: number): void {
    this.#offerPublished();
    if (revision <= this.#compactRevision) return;
    this.#compactRevision = revision;
    for (const stream of this.#streams) for (const watcher of stream.watchers.values()) this.#notifyProgress(watcher);
  }

  /** Called when the store has skipped to `revision` and is compacted there. Only watchers that start later remain. */
  raised(revision: number): void {
    this.reset(revision, revision);
    for (const stream of this.#streams)
      for (const watcher of stream.watchers.values()) if (!watcher.synced) this.#cancelCompacted(watcher);
  }

  /** Called after a snapshot has replaced the store. Watchers then catch up from the backend. */
  reset(revision: number, compactRevision: number): void {
    assert(revision >= this.#revision || this.#streams.size === 0, 'a snapshot must not lower the revision');
    this.#offerPublished();
    const offered = this.#revision + 1;
    for (const stream of this.#streams) {
      for (const watcher of stream.watchers.values()) {
        if (!watcher.synced) continue;
        this.#removeSynced(watcher);
        watcher.next = Math.max(watcher.next, offered);
        if (watcher.next > revision) this.#addSynced(watcher);
        else this.#addBehind(watcher);
      }
    }
    this.#revision = revision;
    this.#compactRevision = compactRevision;
    this.#header = this.#makeHeader(revision);
    this.#recent = new RecentEvents(revision, this.#limits);
    for (const stream of this.#early) this.#answerProgress(stream);
  }

  /** Serves watchers that are behind from the events in memory, and returns the driver's next step. */
  catchUp(): CatchUp {
    this.#offerPublished();
    for (let step = 0; step < this.#limits.catchUpSteps; step++) {
      this.#settle();
      const from = this.#lowestNext();
      if (from === undefined) return { type: 'idle' };
      const slice = this.#recent.slice(from, {
        maxRevisions: this.#limits.catchUpRevisions,
        maxBytes: this.#limits.catchUpBytes,
      });
      if (slice === undefined) return this.#read(from, this.#recent.firstRevision - 1);
      const unserved = this.#deliverHistory(slice.events, { from: 0, through: slice.through, prevKv: true });
      if (unserved.length > 0) return this.#read(this.#lowestNext() ?? from, slice.through);
    }
    return { type: 'more' };
  }

  /**
   * Delivers events read from the backend: all of revisions [from, through], in order, with previous values if
   * `prevKv`. Without previous values it skips watchers that need them, which may have been created during the read.
   * With `tooLarge`, the empty previous values cannot be loaded, and the watchers that need them are cancelled with that
   * reason. They also get a compact revision: clientv3 drops a cancellation without one, and with one its users list again.
   */
  supply(
    batches: readonly RevisionEvents[],
    range: { readonly from: number; readonly through: number; readonly prevKv: boolean; readonly tooLarge?: string },
  ): void {
    this.#offerPublished();
    this.#settle();
    const events = batches.flatMap((batch) => batch.events.map((event) => preparedEvent(batch.revision, event)));
    const unserved = this.#deliverHistory(events, { ...range, through: Math.min(range.through, this.#revision) });
    if (range.tooLarge !== undefined)
      for (const watcher of unserved)
        this.#end(watcher, { cancelReason: range.tooLarge, compactRevision: range.through + 1 });
    this.#settle();
  }

  /**
   * Moves the watchers that are behind past a revision whose events cannot be loaded. Those whose range overlaps the
   * least to the greatest of its `keys` are cancelled, as in `supply`.
   */
  skip(revision: number, why: { readonly keys: readonly [string, string]; readonly cancelReason: string }): void {
    const [least, greatest] = why.keys;
    this.#offerPublished();
    for (const watcher of [...this.#behind].filter(({ next }) => next === revision)) {
      if (watcher.start > greatest || watcher.end <= least) watcher.next++;
      else this.#end(watcher, { cancelReason: why.cancelReason, compactRevision: revision + 1 });
    }
    this.#settle();
  }

  /** Asserts the class invariants for all watchers. Used by tests and the simulator. */
  check(): void {
    const synced = this.#synced.check();
    const all = new Set<Watcher>();
    for (const stream of this.#streams) {
      let behindCount = 0;
      for (const [id, watcher] of stream.watchers) {
        all.add(watcher);
        assert(watcher.id === id && watcher.stream === stream, 'a watcher belongs to its stream');
        const places = [synced.has(watcher), this.#behind.has(watcher), stream.stalled.has(watcher)];
        assert(places.filter(Boolean).length === 1, 'a watcher is synced, behind or stalled');
        assert(watcher.synced === synced.has(watcher), 'the synced flag matches the synced set');
        if (watcher.synced) continue;
        behindCount++;
        assert(watcher.next <= this.#revision + 1, 'a watcher that is behind must not be past the next revision');
      }
      assert(behindCount === stream.behindCount, 'behindCount matches the watchers that are behind');
      for (const watcher of stream.stalled) assert(all.has(watcher), 'a stalled watcher belongs to its stream');
    }
    for (const watcher of [...synced, ...this.#behind]) assert(all.has(watcher), 'a watcher has an open stream');
    assert(all.size === this.#watcherCount, 'watchers are counted');
    const withPrevious = [...all].filter(({ shape }) => shape.prevKv);
    assert(withPrevious.length === this.#withPrevious.check().size, 'watchers that want previous values are indexed');
    for (const stream of [...this.#ready, ...this.#early]) assert(this.#streams.has(stream), 'a stream is open');
    assert(this.#compactRevision <= this.#revision, 'the compact revision must not exceed the current revision');
  }

  /** Sends the progress notifications that are due at `nowMs`. */
  tick(nowMs: number): void {
    this.#offerPublished();
    for (const stream of this.#streams) {
      if (nowMs < stream.progressDueMs) continue;
      stream.progressDueMs = nowMs + stream.progressIntervalMs;
      for (const watcher of stream.watchers.values()) {
        if (!watcher.hasSentEvents) this.#notifyProgress(watcher);
        watcher.hasSentEvents = false;
      }
    }
  }

  #notifyProgress({ stream, id, progressNotify, synced, startRevision }: Watcher): void {
    if (progressNotify && synced && stream.hasRoom && startRevision <= this.#revision)
      this.#push(stream, response(this.#header, { watchId: id }), 0);
  }

  /** Returns the watchers that stay behind because an event lacks its previous value. */
  #deliverHistory(
    events: readonly PreparedEvent[],
    { from, through, prevKv }: { readonly from: number; readonly through: number; readonly prevKv: boolean },
  ): readonly Watcher[] {
    const header = this.#makeHeader(through);
    const unserved: Watcher[] = [];
    const groups = new Groups();
    const offered = [...this.#behind].filter(
      ({ next, shape }) => next <= through && next >= from && (prevKv || !shape.prevKv),
    );
    for (const watcher of offered) groups.add(watcher);
    // The value before an event at the compact revision is compacted, even if memory still has it.
    const visible = events.map((event) => (event.revision > this.#compactRevision ? event : withoutPrevKv(event)));
    const deliveries = groups.match(visible, this.#limits.fragmentBytes);
    for (const watcher of offered) {
      if (!watcher.stream.hasRoom) {
        this.#stall(watcher);
        continue;
      }
      const group = groups.groupOf(watcher);
      const delivery = group && deliveries.get(group);
      if (delivery?.isCompleteFor(watcher) === false) {
        unserved.push(watcher);
        continue;
      }
      if (delivery !== undefined) this.#send(watcher, delivery, header);
      watcher.next = through + 1;
    }
    return unserved;
  }

  #send(watcher: Watcher, delivery: GroupDelivery, header: ResponseHeader): void {
    for (const batch of delivery.batchesFor(watcher)) {
      this.#push(watcher.stream, eventsResponse(header, watcher.id, batch), batch.sizeBytes);
      watcher.hasSentEvents = true;
    }
  }

  /** Cancels watchers whose history was compacted, and marks those that have caught up as synced. */
  #settle(): void {
    for (const watcher of [...this.#behind]) {
      if (watcher.next < this.#compactRevision) this.#cancelCompacted(watcher);
      else if (watcher.next > this.#revision) {
        this.#behind.delete(watcher);
        watcher.stream.behindCount--;
        this.#addSynced(watcher);
        this.#answerProgress(watcher.stream);
      }
    }
  }

  #cancelCompacted(watcher: Watcher): void {
    this.#end(watcher, { compactRevision: this.#compactRevision });
  }

  #end(watcher: Watcher, why: { readonly compactRevision: number; readonly cancelReason?: string }): void {
    this.#drop(watcher);
    // As in etcd, the header has revision 0, because this response implies no progress.
    const header = { ...this.#header, revision: 0 };
    const { id: watchId, stream } = watcher;
    this.#answer(stream, { header, watchId, canceled: true, ...why });
    this.#answerProgress(watcher.stream);
  }

  #lowestNext(): number | undefined {
    let lowest: number | undefined;
    for (const watcher of this.#behind) {
      if (!watcher.stream.hasRoom) this.#stall(watcher);
      else if (lowest === undefined || watcher.next < lowest) lowest = watcher.next;
    }
    return lowest;
  }

  #read(from: number, to: number): CatchUp {
    let prevKv = false;
    for (const watcher of this.#behind) prevKv ||= watcher.shape.prevKv;
    const { catchUpRevisions: maxRevisions, catchUpBytes: maxBytes } = this.#limits;
    return { type: 'read', from, to, maxRevisions, maxBytes, prevKv };
  }

  #addSynced(watcher: Watcher): void {
    watcher.synced = true;
    this.#synced.add(watcher);
  }

  #removeSynced(watcher: Watcher): void {
    watcher.synced = false;
    this.#synced.remove(watcher);
  }

  #addBehind(watcher: Watcher): void {
    watcher.stream.behindCount++;
    this.#behind.add(watcher);
  }

  #fallBehind(watcher: Watcher, next: number): void {
    this.#removeSynced(watcher);
    watcher.next = Math.max(watcher.next, next);
    this.#addBehind(watcher);
    if (!watcher.stream.hasRoom) this.#stall(watcher);
  }

  #stall(watcher: Watcher): void {
    this.#behind.delete(watcher);
    watcher.stream.stalled.add(watcher);
  }

  #drop(watcher: Watcher): void {
    this.#detach(watcher);
    watcher.stream.watchers.delete(watcher.id);
  }

  #detach(watcher: Watcher): void {
    if (watcher.shape.prevKv) this.#withPrevious.remove(watcher);
    this.#watcherCount--;
    this.#watcherBytes -= watcherBytes(watcher.start, watcher.end);
    if (watcher.synced) {
      this.#removeSynced(watcher);
    } else {
      watcher.stream.behindCount--;
      this.#behind.delete(watcher);
      watcher.stream.stalled.delete(watcher);
    }
  }

  #answerProgress(stream: HubStream): void {
    if (!stream.progressRequested || stream.behindCount > 0 || stream.hasUnreadProgress) return;
    for (const { startRevision } of stream.watchers.values()) {
      if (startRevision <= this.#revision) continue;
      this.#early.add(stream); // never report a revision before a watcher's start revision (etcd #20221)
      return;
    }
    this.#early.delete(stream);
    stream.progressRequested = false;
    if (stream.watchers.size > 0) this.#push(stream, response(this.#header, { watchId: NO_WATCH_ID }), 0);
  }

  #answer(stream: HubStream, fields: ResponseFields): void {
    if (stream.endedBy !== undefined) return;
    stream.pushAnswer(response(this.#header, fields));
    this.#ready.add(stream);
  }

  #push(stream: HubStream, message: WatchResponse, sizeBytes: number): void {
    if (stream.endedBy !== undefined) return;
    stream.push(message, sizeBytes);
    this.#ready.add(stream);
  }

  #makeHeader(revision: number): ResponseHeader {
    return { clusterId: this.#clusterId, memberId: this.#memberId, revision, raftTerm: this.#raftTerm };
  }
}
