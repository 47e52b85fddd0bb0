import { BoundedMap } from '../../base/bounded-map.ts';
import type { CancelSignal } from '../../base/cancel.ts';
import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import type { Compare, PutRequest } from '../../proto/gen/etcd.ts';
import { internalError, requestTimedOut } from '../errors.ts';
import type { KubeObject } from '../scheme/json.ts';
import { type Additions, isAt, isResultOf, NO_ADDITIONS } from '../store/compares.ts';
import type { ObjectStore, StoreCall, WriteResult } from '../store/object-store.ts';
import type { CachePool } from './cache-pool.ts';
import type { Charge } from './charge.ts';
import type { ResourceDefinition } from './definition.ts';
import { REGISTRY_LIMITS } from './limits.ts';
import type { ObjectReads } from './object-reads.ts';
import { type QuotaPlace, type QuotaState, QuotaStates, selectionAt } from './quota-states.ts';
import { QuotaTurns } from './quota-turns.ts';
import { bytesForStore } from './stored-form.ts';

const QUOTAS = { group: '', plural: 'resourcequotas' };
const RESOURCE = { group: '', resource: 'resourcequotas' };

/** A write that may be subject to quotas. */
export interface ChargedWrite {
  readonly charge: Charge;
  /** Sends its transaction. With `isShared`, other requests wait for the result. */
  readonly send: (additions: Additions, isShared?: boolean) => Promise<WriteResult>;
  /** Reports whether a result is independent of the quotas: the write was stored, or its object has changed. */
  readonly isFinal: (result: WriteResult) => boolean;
  readonly signal: CancelSignal | undefined;
}

interface Waiting extends ChargedWrite {
  readonly sinceMs: number;
  /** Set once the quotas have been read after its arrival. Only then is a refusal certain. */
  isChecked: boolean;
  readonly resolve: (result: WriteResult | undefined) => void;
  readonly reject: (error: unknown) => void;
}

/** The state that a quota will have after the transactions of a round so far. */
interface Expected extends Pick<QuotaState, 'key' | 'loss'> {
  object: KubeObject;
  condition: Compare;
  isStored: boolean;
}

/** One transaction of a round. */
interface Step {
  readonly write: Waiting;
  readonly compares: readonly Compare[];
  /** The quotas as it leaves them. */
  readonly charged: readonly { readonly object: KubeObject; readonly put: PutRequest }[];
}

/**
 * Stores each write in one transaction with its charge to the ResourceQuotas of its namespace. Two objects must not
 * share a revision, or a watch could not resume between them. Concurrent writes are therefore sent in rounds, without
 * waiting for each other: the first requires the stored quota, and each other the value that the one before it writes.
 * Whatever the order of their arrival, a charge is added to the usage that was checked. The requests in flight bound
 * the queues.
 */
export class QuotaWriter {
  readonly #caches: CachePool;
  readonly #states: QuotaStates;
  readonly #clock: Clock;
  /** By namespace, while it has a round. */
  readonly #queues = new Map<string, Waiting[]>();
  readonly #turns = new BoundedMap<QuotaTurns>(REGISTRY_LIMITS.knownQuotaBytes);
  readonly #lostUpdates = new WeakMap<object, number>();

  constructor(parts: { readonly caches: CachePool; readonly reads: ObjectReads; readonly clock: Clock }) {
    this.#caches = parts.caches;
    this.#states = new QuotaStates(parts.reads);
    this.#clock = parts.clock;
  }

  get store(): ObjectStore {
    return this.#caches.storeOf(QUOTAS);
  }

  /**
   * Sends a write until it is stored, or fails for another reason than a quota's usage. Returns undefined if the watch
   * cache is behind. Errors: ApiError; 403 if a quota does not allow the write.
   */
  async write(namespace: string, write: ChargedWrite): Promise<WriteResult | undefined> {
    const { charge, send, signal } = write;
    const resource = this.#definition;
    if (resource === undefined) return send(NO_ADDITIONS);
    const cache = this.#caches.get(resource);
    await cache.ready();
    const sinceMs = this.#clock.nowMs();
    const concerned = () => cache.list(namespace).filter((one) => charge.concerns(one.object()));
    let quotas = concerned();
    for (; quotas.some((one) => this.#awaits({ charge, sinceMs }, one.object())); quotas = concerned()) {
      await sleep(this.#clock, REGISTRY_LIMITS.quotaPollMs);
      if (signal?.aborted) throw requestTimedOut();
    }
    const place = { resource, store: this.store, cache, namespace };
    if (quotas.length === 0) return send({ compares: [selectionAt(place, cache.revision)], puts: [] });
    const job = this.#clock.job?.();
    try {
      return await new Promise((resolve, reject) => {
        const waiting = { ...write, sinceMs, isChecked: false, resolve, reject };
        const queue = this.#queues.get(namespace);
        if (queue !== undefined) queue.push(waiting);
        else void this.#work(place, [waiting]);
      });
    } finally {
      if (job?.isRunning === false) await job.nextSlice();
    }
  }

  /** Stores only the charge of a write to another store. Errors: as for `write`. */
  async chargeApart(namespace: string, charge: Charge, { signal }: StoreCall): Promise<void> {
    const send: ChargedWrite['send'] = (additions, isShared = false) =>
      this.store.apply(additions, { resource: RESOURCE, isShared });
    for (let attempt = 0; attempt < REGISTRY_LIMITS.updateAttempts; attempt++) {
      if ((await this.write(namespace, { charge, send, isFinal: ({ done }) => done, signal }))?.done) return;
      await this.catchUp();
    }
    throw timedOut();
  }

  /** Called when an update has lost a race. If that of a quota keeps losing, the charges pause for it. */
  async noteLoss(
    update: Pick<QuotaPlace, 'namespace'> & { readonly definition: ResourceDefinition },
    attemptMs: number,
  ): Promise<void> {
    if (!update.definition.builtIn || update.definition.plural !== QUOTAS.plural) return;
    const losses = (this.#lostUpdates.get(update) ?? 0) + 1;
    this.#lostUpdates.set(update, losses);
    // After the request, its next attempt still has the state from before it.
    if (losses % (2 * REGISTRY_LIMITS.quotaLosses) === REGISTRY_LIMITS.quotaLosses)
      await new QuotaTurns(this.store, this.#clock, update.namespace).request(3 * attemptMs);
  }

  /** Waits until the watch cache has the stored quotas. Errors: ApiError. */
  async catchUp(): Promise<void> {
    const resource = this.#definition;
    if (resource !== undefined) await this.#caches.get(resource).waitFresh();
  }

  get #definition(): ResourceDefinition | undefined {
    return this.#caches.catalog.lookup(QUOTAS.group, 'v1', QUOTAS.plural);
  }

  #awaits({ charge, sinceMs }: Pick<Waiting, 'charge' | 'sinceMs'>, quota: KubeObject): boolean {
    return charge.awaits(quota) && this.#clock.nowMs() < sinceMs + REGISTRY_LIMITS.quotaCountMs;
  }

  async #work(place: QuotaPlace, queue: Waiting[]): Promise<void> {
    this.#queues.set(place.namespace, queue);
    const turns = this.#turns.get(place.namespace) ?? new QuotaTurns(this.store, this.#clock, place.namespace);
    this.#turns.adopt(place.namespace, turns, TURNS_BYTES);
    let last: Outcome | undefined;
    let size: number = REGISTRY_LIMITS.firstQuotaRound;
    let losses = 0;
    while (queue.length > 0) {
      const writes = queue.splice(0, size);
      const startedMs = this.#clock.nowMs();
      try {
        last = await this.#run(place, turns, { writes, last });
      } catch (error) {
        for (const { reject } of writes) reject(error);
        last = undefined;
        continue;
      }
      const { stored, failed, deferred, hasPaused } = last;
      queue.unshift(...failed, ...deferred);
      // A failure wastes all transactions after it.
      if (failed.length > 0) size = 2 * stored + 1;
      else if (!hasPaused) size = Math.min(2 * size, REGISTRY_LIMITS.quotaRound);
      if (hasPaused) continue;
      losses = stored === 0 && failed.length > 0 ? losses + 1 : 0;
      if (losses < REGISTRY_LIMITS.quotaLosses) continue;
      await turns.request(this.#clock.nowMs() - startedMs);
      losses = 0;
      size = REGISTRY_LIMITS.quotaRound;
    }
    this.#queues.delete(place.namespace);
  }

  /** Sends one round. After a round that has left writes unsettled, it first reads the quotas from the store. */
  async #run(
    place: QuotaPlace,
    turns: QuotaTurns,
    { writes, last }: { readonly writes: readonly Waiting[]; readonly last: Outcome | undefined },
  ): Promise<Outcome> {
    const mustRead = last !== undefined && last.failed.length + last.deferred.length > 0;
    const [{ states, selection }, hasPaused] = await Promise.all([
      mustRead ? this.#states.stored(place) : this.#states.cached(place),
      last !== undefined && last.failed.length > 0 && turns.giveWay(),
    ]);
    if (hasPaused) return { stored: 0, failed: [], deferred: writes, hasPaused };
    if (mustRead) for (const write of writes) write.isChecked = true;
    const blamed = last?.suspect && hasSameQuotas(last.suspect, states) ? last.suspect : undefined;
    blamed?.write.resolve(blamed.result);
    const { steps, deferred } = await this.#plan(
      place,
      writes.filter((write) => write !== blamed?.write),
      states,
    );
    const shared = [selection, turns.conditionAfter(Math.max(0, ...states.map(({ revision }) => revision)))];
    const results = await Promise.all(steps.map((step) => this.#send(step, shared)));
    const failed = steps.filter((_, i) => results[i] !== undefined).map(({ write }) => write);
    const suspect = results[0] && failed[0] && { write: failed[0], result: results[0], states };
    return { stored: steps.length - failed.length, failed, deferred, suspect, hasPaused };
  }

  /** Chains the writes that fit, and settles those that certainly do not. The others wait for the next round. */
  async #plan({ resource }: QuotaPlace, writes: readonly Waiting[], states: readonly QuotaState[]): Promise<Round> {
    const expected = states.map(
      (state): Expected => ({ ...state, condition: isAt(state.key, state.revision), isStored: true }),
    );
    const round: Round = { steps: [], deferred: [] };
    for (const write of writes) {
      const quotas = expected.filter(({ object }) => write.charge.concerns(object));
      if (write.signal?.aborted) write.reject(requestTimedOut());
      else if (this.#clock.nowMs() > write.sinceMs + REGISTRY_LIMITS.quotaWaitMs) write.reject(timedOut());
      else if (quotas.some(({ object }) => this.#awaits(write, object))) write.resolve(undefined);
      else {
        const isCertain = write.isChecked && quotas.every(({ isStored }) => isStored);
        try {
          round.steps.push(await this.#chain(resource, write, quotas));
        } catch (error) {
          if (isCertain) write.reject(error);
          else round.deferred.push(write);
        }
      }
    }
    return round;
  }

  /** Adds a write's charge to the expected states of its quotas. Errors: ApiError, after which they are unchanged. */
  async #chain(resource: ResourceDefinition, write: Waiting, quotas: readonly Expected[]): Promise<Step> {
    const changes: { readonly quota: Expected; readonly object: KubeObject; readonly put: PutRequest }[] = [];
    for (const quota of quotas) {
      const object = write.charge.addTo(quota.object);
      if (object === undefined) continue;
      if (quota.loss !== undefined) throw quota.loss;
      const put = await this.store.putOf(quota.key, bytesForStore(resource, object), RESOURCE);
      changes.push({ quota, object, put });
    }
    const compares = changes.map(({ quota }) => quota.condition);
    for (const { quota, object, put } of changes)
      Object.assign(quota, { object, condition: isResultOf(put), isStored: false });
    return { write, compares, charged: changes };
  }

  /** Settles a step's write, or returns its result if a quota may have caused that. */
  async #send({ write, compares, charged }: Step, shared: readonly Compare[]): Promise<WriteResult | undefined> {
    try {
      const result = await write.send({ compares: compares.concat(shared), puts: charged.map(({ put }) => put) }, true);
      if (!write.isFinal(result)) return result;
      if (result.done)
        for (const { object, put } of charged)
          this.#states.remember({ key: put.key, object, revision: result.revision }, put.value.length);
      write.resolve(result);
    } catch (error) {
      write.reject(error);
    }
    return undefined;
  }
}

const TURNS_BYTES = 256;

interface Round {
  readonly steps: Step[];
  readonly deferred: Waiting[];
}

/** What a round has left to do. */
interface Outcome {
  /** The number of transactions that have settled their write. */
  readonly stored: number;
  readonly failed: readonly Waiting[];
  readonly deferred: readonly Waiting[];
  readonly suspect?: Suspect | undefined;
  /** Whether it has given way to another writer instead. */
  readonly hasPaused: boolean;
}

/** A write that was first in its round and failed, and the quotas that it required. */
interface Suspect {
  readonly write: Waiting;
  readonly result: WriteResult;
  readonly states: readonly QuotaState[];
}

/** If the quotas are as the write required, another of its conditions has failed. */
function hasSameQuotas({ write, states }: Suspect, now: readonly QuotaState[]): boolean {
  const revisionsOf = (all: readonly QuotaState[]): string =>
    all
      .filter(({ object }) => write.charge.concerns(object))
      .map(({ revision }) => revision)
      .join();
  return revisionsOf(states) === revisionsOf(now);
}

const timedOut = (): Error => internalError('resource quota evaluation timed out');
