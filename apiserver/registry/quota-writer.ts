import { BoundedMap } from '../../base/bounded-map.ts';
import type { CancelSignal } from '../../base/cancel.ts';
import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import type { Compare, PutRequest } from '../../proto/gen/etcd.ts';
import type { ResourceCache } from '../cache/types.ts';
import { internalError, requestTimedOut } from '../errors.ts';
import type { KubeObject } from '../scheme/json.ts';
import { type Additions, isAt, isNotAfter, isResultOf, NO_ADDITIONS } from '../store/compares.ts';
import type { ObjectStore, StoreCall, WriteResult } from '../store/object-store.ts';
import type { CachePool } from './cache-pool.ts';
import type { Charge } from './charge.ts';
import type { ResourceDefinition } from './definition.ts';
import { REGISTRY_LIMITS } from './limits.ts';
import { markerOf } from './markers.ts';
import type { ObjectReads } from './object-reads.ts';
import { lossOnRewrite } from './rewrite.ts';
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
  /** The names of its quotas, and the condition that it has no others. */
  readonly quotas: readonly string[];
  readonly selection: Compare;
  readonly sinceMs: number;
  /** Set once the quotas have been read after its arrival. Only then is a refusal certain. */
  isChecked: boolean;
  readonly resolve: (result: WriteResult | undefined) => void;
  readonly reject: (error: unknown) => void;
}

/** A state of a quota. */
interface Version {
  readonly object: KubeObject;
  readonly revision: number;
}

/** The state that a quota will have after the transactions of a round so far. */
interface Expected {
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
  readonly #reads: ObjectReads;
  readonly #clock: Clock;
  /** By namespace, while it has a round. */
  readonly #queues = new Map<string, Waiting[]>();
  /** By key: the states that this server has written or read, which the watch cache may still lack. */
  readonly #known = new BoundedMap<Version>(REGISTRY_LIMITS.knownQuotaBytes);

  constructor(parts: { readonly caches: CachePool; readonly reads: ObjectReads; readonly clock: Clock }) {
    this.#caches = parts.caches;
    this.#reads = parts.reads;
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
    const selection = isNotAfter(markerOf(this.store.prefix, { resource, namespace, name: '' }) ?? '', cache.revision);
    if (quotas.length === 0) return send({ compares: [selection], puts: [] });
    const job = this.#clock.job?.();
    try {
      return await new Promise((resolve, reject) => {
        const names = quotas.map(({ name }) => name);
        const waiting = { ...write, quotas: names, selection, sinceMs, isChecked: false, resolve, reject };
        const queue = this.#queues.get(namespace);
        if (queue !== undefined) queue.push(waiting);
        else void this.#work({ resource, cache, namespace }, [waiting]);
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

  async #work(place: Place, queue: Waiting[]): Promise<void> {
    this.#queues.set(place.namespace, queue);
    let size: number = REGISTRY_LIMITS.firstQuotaRound;
    let mustRead = false;
    /** A write that was first in its round and failed, and the revisions of the quotas that it required. */
    let suspect: Suspect | undefined;
    while (queue.length > 0) {
      const writes = queue.splice(0, size);
      try {
        const versions = await this.#versionsOf(place, writes, mustRead);
        if (suspect !== undefined && isSameRevisions(suspect, versions)) {
          writes.splice(writes.indexOf(suspect.write), 1);
          suspect.write.resolve(suspect.result);
        }
        const { steps, deferred } = await this.#plan(place, writes, versions);
        const results = await Promise.all(steps.map((step) => this.#send(step)));
        const failed = steps.filter((_, i) => results[i] !== undefined).map(({ write }) => write);
        const [result] = results;
        suspect = result && failed[0] && { write: failed[0], result, versions };
        queue.unshift(...failed, ...deferred);
        mustRead = failed.length + deferred.length > 0;
        // A failure wastes all transactions after it.
        if (failed.length > 0) size = 2 * (steps.length - failed.length) + 1;
        else size = Math.min(2 * size, REGISTRY_LIMITS.quotaRound);
      } catch (error) {
        for (const { reject } of writes) reject(error);
        suspect = undefined;
      }
    }
    this.#queues.delete(place.namespace);
  }

  /** Returns the newest known state of the writes' quotas, by name. A deleted one is left out. */
  async #versionsOf(place: Place, writes: readonly Waiting[], mustRead: boolean): Promise<Versions> {
    const { resource, cache, namespace } = place;
    const versions = new Map<string, Version>();
    const load = async (name: string): Promise<void> => {
      const key = this.#reads.keyOf(resource, namespace, name);
      const known = mustRead ? undefined : this.#known.get(key);
      if (known !== undefined && known.revision >= (cache.get(namespace, name)?.resourceVersion ?? Infinity))
        return void versions.set(name, known);
      const cached = mustRead ? undefined : this.#reads.cached(resource, namespace, name);
      const stored = cached ?? (await this.store.get(key, { resource: RESOURCE, isShared: true })).value;
      if (stored === undefined) return this.#known.delete(key);
      const decoded = await this.#reads.decodeForWrite(resource, stored);
      const loss = lossOnRewrite(resource, decoded.object, decoded);
      if (loss !== undefined) throw loss;
      const version = { object: decoded.object, revision: stored.revision };
      versions.set(name, version);
      this.#remember(key, version, stored.value.length);
    };
    await Promise.all([...new Set(writes.flatMap(({ quotas }) => quotas))].map(load));
    if (mustRead) for (const write of writes) write.isChecked = true;
    return versions;
  }

  /** Chains the writes that fit, and settles those that certainly do not. The others wait for the next round. */
  async #plan({ resource, namespace }: Place, writes: readonly Waiting[], versions: Versions): Promise<Round> {
    const expected = new Map<string, Expected>();
    for (const [name, { object, revision }] of versions) {
      const condition = isAt(this.#reads.keyOf(resource, namespace, name), revision);
      expected.set(name, { object, condition, isStored: true });
    }
    const round: Round = { steps: [], deferred: [] };
    for (const write of writes) {
      const quotas = write.quotas
        .flatMap((name) => expected.get(name) ?? [])
        .filter(({ object }) => write.charge.concerns(object));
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
      const put = await this.store.putOf(quota.condition.key, bytesForStore(resource, object), RESOURCE);
      changes.push({ quota, object, put });
    }
    const compares = [write.selection, ...changes.map(({ quota }) => quota.condition)];
    for (const { quota, object, put } of changes)
      Object.assign(quota, { object, condition: isResultOf(put), isStored: false });
    return { write, compares, charged: changes };
  }

  /** Settles a step's write, or returns its result if a quota may have caused that. */
  async #send({ write, compares, charged }: Step): Promise<WriteResult | undefined> {
    try {
      const result = await write.send({ compares, puts: charged.map(({ put }) => put) }, true);
      if (!write.isFinal(result)) return result;
      if (result.done)
        for (const { object, put } of charged)
          this.#remember(put.key, { object, revision: result.revision }, put.value.length);
      write.resolve(result);
    } catch (error) {
      write.reject(error);
    }
    return undefined;
  }

  #remember(key: string, version: Version, storedBytes: number): void {
    this.#known.adopt(key, version, DECODED_SIZE * storedBytes);
  }
}

/** A decoded object takes about this many times the size of its JSON. */
const DECODED_SIZE = 4;

interface Place {
  readonly resource: ResourceDefinition;
  readonly cache: ResourceCache;
  readonly namespace: string;
}

type Versions = ReadonlyMap<string, Version>;

interface Round {
  readonly steps: Step[];
  readonly deferred: Waiting[];
}

interface Suspect {
  readonly write: Waiting;
  readonly result: WriteResult;
  readonly versions: Versions;
}

/** If the quotas are as the write required, another of its conditions has failed. */
const isSameRevisions = ({ write, versions }: Suspect, now: Versions): boolean =>
  write.quotas.every((name) => versions.get(name)?.revision === now.get(name)?.revision);

const timedOut = (): Error => internalError('resource quota evaluation timed out');
