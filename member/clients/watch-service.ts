import type { Revision } from '../../base/brand.ts';
import { StoreError } from '../../base/store-error.ts';
import { type Clock, DiskError } from '../../io/interfaces.ts';
import type { Claim, MemoryBudget } from '../../io/memory-budget.ts';
import type { WatchCreateRequest, WatchResponse } from '../../proto/gen/etcd.ts';
import type { Applied } from '../../storage/machine/machine.ts';
import type { CatchUp, WatchHub } from '../../watch/hub.ts';
import type { HubStream } from '../../watch/hub-stream.ts';
import { watcherBytes } from '../../watch/watcher.ts';
import type { Replica } from '../apply/replica.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import { maxEventsOf } from '../memory-shares.ts';
import { pause } from './deadline.ts';
import { readHistory } from './history-reader.ts';

const TOO_LARGE = "etcdserver: the previous values of one revision are too large for the member's memory";
const TOO_MANY = "etcdserver: one revision has too many events for the member's memory";

export interface WatchServiceOptions {
  readonly clock: Clock;
  readonly hub: WatchHub;
  readonly replica: Replica;
  readonly budget: MemoryBudget;
  readonly progressIntervalMs: number;
  /** Returns a random number in [0, 1), so that streams are not all notified at once. */
  readonly jitter: () => number;
  readonly onFailure: (error: unknown) => void;
}

/**
 * Drives the watch hub: publishes applied entries, reads history for watchers that are behind, and wakes waiting
 * clients.
 */
export class WatchService {
  readonly #options: WatchServiceOptions;
  readonly #hub: WatchHub;
  readonly #wake = new Map<HubStream, () => void>();
  readonly #claim: Claim;
  #catchingUp = false;
  /** The revision whose previous values did not fit into memory, the number of tries, and the time of the next. */
  #unfit: { readonly revision: number; readonly tries: number; readonly retryAtMs: number } | undefined;
  readonly #tickListeners = new Set<() => void>();
  #stopped = false;

  constructor(options: WatchServiceOptions) {
    this.#options = options;
    this.#hub = options.hub;
    this.#claim = options.budget.claim();
  }

  get hub(): WatchHub {
    return this.#hub;
  }

  /** The most events that one revision should have. A watcher that comes later can read them from the history. */
  get maxEvents(): number {
    const most = maxEventsOf(this.#options.budget);
    return this.#hub.watcherBytes > 0 ? most : Math.min(most, MEMBER_LIMITS.maxUnwatchedEvents);
  }

  /** Opens a stream. `wake` is called whenever it has responses or has ended. */
  open(wake: () => void): HubStream {
    const { clock, progressIntervalMs, jitter } = this.#options;
    const intervalMs = progressIntervalMs * (1 + jitter() / 10);
    const stream = this.#hub.openStream({ intervalMs, nowMs: clock.nowMs() });
    this.#wake.set(stream, wake);
    return stream;
  }

  create(stream: HubStream, request: WatchCreateRequest): void {
    this.#hub.create(stream, request);
    this.#settle();
  }

  /** Claims the memory of a watcher that is about to be created, and reports whether it fits. */
  admit({ key, rangeEnd }: WatchCreateRequest): boolean {
    return this.#claim.take('connections', watcherBytes(key, rangeEnd));
  }

  /** Rejects a create request with the given reason. */
  refuse(stream: HubStream, reason: string): void {
    this.#hub.refuse(stream, reason);
    this.#settle();
  }

  cancel(stream: HubStream, watchId: number): void {
    this.#hub.cancel(stream, watchId);
    this.#settle();
  }

  requestProgress(stream: HubStream): void {
    this.#hub.requestProgress(stream);
    this.#settle();
  }

  take(stream: HubStream): readonly WatchResponse[] {
    const responses = this.#hub.take(stream);
    this.#settle();
    return responses;
  }

  close(stream: HubStream): void {
    this.#wake.delete(stream);
    this.#hub.closeStream(stream);
  }

  /** Publishes an entry's events. */
  applied(applied: Applied, compactRevision: Revision): void {
    if (applied.outcome.type === 'compact') this.#hub.compacted(compactRevision);
    else if (applied.outcome.type === 'raised') this.#hub.raised(applied.revision);
    // The watchers fall behind, and `#serve` decides which of them can continue.
    if (applied.omittedEvents > 0) this.#hub.reset(applied.revision, compactRevision);
    else if (applied.revision > this.#hub.revision) this.#hub.publish(applied.revision, applied.events);
  }

  /** Wakes waiting clients. Called after a batch is published. */
  flush(): void {
    this.#settle();
  }

  /** Called after a snapshot has replaced the store. */
  reset(revision: Revision, compactRevision: Revision): void {
    // The streams that a fence has stopped may have seen a wrong state, so they must not continue.
    for (const stream of this.#stopped ? this.#wake.keys() : []) {
      stream.endedBy ??= 'CORRUPT';
      this.close(stream);
    }
    this.#stopped = false;
    this.#hub.reset(revision, compactRevision);
    this.#settle();
  }

  tick(): void {
    this.#hub.tick(this.#options.clock.nowMs());
    this.#settle();
    for (const listener of this.#tickListeners) listener();
  }

  /** Calls `listener` at each of the member's ticks, until the returned function is called. */
  onTick(listener: () => void): () => void {
    this.#tickListeners.add(listener);
    return () => void this.#tickListeners.delete(listener);
  }

  /** Wakes every stream for the last time. New ones are served only after `reset`. */
  stop(): void {
    this.#stopped = true;
    for (const wake of this.#wake.values()) wake();
  }

  /** Whether events are no longer delivered. */
  get isStopped(): boolean {
    return this.#stopped;
  }

  #settle(): void {
    this.#claim.set('connections', this.#hub.watcherBytes);
    for (const stream of this.#hub.takeReady()) this.#wake.get(stream)?.();
    if (!this.#catchingUp && !this.#stopped && this.#hub.hasBehind) void this.#catchUp();
  }

  async #catchUp(): Promise<void> {
    this.#catchingUp = true;
    try {
      await this.#catchUpAll();
    } catch (error) {
      this.#stopped = true;
      this.#options.onFailure(error);
    }
    this.#catchingUp = false;
    for (const stream of this.#hub.takeReady()) this.#wake.get(stream)?.();
  }

  async #catchUpAll(): Promise<void> {
    for (;;) {
      const step = this.#hub.catchUp();
      if (step.type === 'idle' || this.#stopped) return;
      // Without memory for more history, the next tick tries again.
      if (step.type === 'read' && !(await this.#serve(step))) return;
      for (const stream of this.#hub.takeReady()) this.#wake.get(stream)?.();
      await pause(this.#options.clock, MEMBER_LIMITS.catchUpPauseMs);
    }
  }

  /** Serves one step, and reports whether there was memory for it. */
  async #serve(step: Extract<CatchUp, { type: 'read' }>): Promise<boolean> {
    const { replica, budget, clock } = this.#options;
    const { from, maxRevisions, maxBytes, prevKv } = step;
    const { machine } = replica;
    let { to } = step;
    while (to > from && machine.countChanges(from, to) > MEMBER_LIMITS.catchUpEvents) to = Math.floor((from + to) / 2);
    if (from >= machine.compactRevision && to === from && machine.countChanges(from, to) > maxEventsOf(budget)) {
      this.#hub.skip(from, { keys: machine.changedKeys(from), cancelReason: TOO_MANY });
      return true;
    }
    const { tries = 0, retryAtMs = 0 } = this.#unfit?.revision === from ? this.#unfit : {};
    if (clock.nowMs() < retryAtMs || !budget.fits('responses', maxBytes)) return false;
    const wantsPrevious = (key: string): boolean => prevKv && this.#hub.wantsPrevious?.(key) === true;
    try {
      const rows = replica.machine.history(from as Revision, to as Revision, maxRevisions);
      const isLastTry = tries >= MEMBER_LIMITS.catchUpRetries;
      const options = { writer: replica.writer, budget, maxBytes, wantsPrevious, isLastTry };
      const { batches, isTooLarge } = await readHistory(rows, options);
      const last = batches.at(-1)?.revision;
      if (last === undefined && rows.length > 0) {
        this.#unfit = { revision: from, tries: tries + 1, retryAtMs: clock.nowMs() + MEMBER_LIMITS.catchUpRetryMs };
        return false;
      }
      if (tries > 0) this.#unfit = undefined;
      const isAll = last === rows.at(-1)?.main && batches.length < maxRevisions;
      this.#hub.compacted(replica.machine.compactRevision);
      const through = isAll ? to : (last ?? to);
      this.#hub.supply(batches, { from, through, prevKv, ...(isTooLarge && { tooLarge: TOO_LARGE }) });
    } catch (error) {
      // After COMPACTED, the hub cancels the watchers that still need this history. Any other error means that the
      // member is stopping, or is fenced for a damaged row.
      if (!(error instanceof StoreError || (error instanceof DiskError && error.code === 'CORRUPT'))) throw error;
      if (error.code === 'COMPACTED') this.#hub.compacted(replica.machine.compactRevision);
      else this.#stopped = true;
    }
    return true;
  }
}
