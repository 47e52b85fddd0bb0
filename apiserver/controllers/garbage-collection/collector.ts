import { Pacer } from '../../../io/pacer.ts';
import type { CachedObject } from '../../cache/types.ts';
import { forEachBounded, isConflict, isNotFound, unless } from '../../controller-api/calls.ts';
import type { Controller, ControllerServices } from '../../controller-runner/controller.ts';
import { CONTROLLER_LIMITS } from '../../controller-runner/limits.ts';
import { WorkQueue } from '../../controller-runner/work-queue.ts';
import type { DeleteOptions } from '../../registry/registry.ts';
import type { JsonObject, KubeObject } from '../../scheme/json.ts';
import { isAmong } from '../../scheme/lists.ts';
import { type Dependent, Dependents } from './dependents.ts';
import { type OwnerState, Owners, UnknownKind } from './owners.ts';
import {
  FOREGROUND_FINALIZER,
  ORPHAN_FINALIZER,
  type OwnerReference,
  type Ownership,
  ownershipOf,
} from './ownership.ts';
import { FollowedResources, namespaceIn, type ObjectListener } from './resources.ts';

/**
 * Deletes objects whose owners are gone, and completes deletions that wait for dependents (`foreground`) or leave them
 * behind (`orphan`). It does not use `defineController`, which watches statically known kinds; this controller walks a
 * graph of objects of all kinds, including those of CRDs. Source: Kubernetes pkg/controller/garbagecollector.
 */
export function garbageCollection(services: ControllerServices): Controller {
  return {
    name: 'garbage-collection',
    async start() {
      const collector = new GarbageCollector(services);
      try {
        await collector.start();
      } catch (error) {
        await collector.close();
        throw error;
      }
      return () => collector.close();
    },
  };
}

/**
 * Invariant: an object is queued whenever its own deletion, or that of an owner or a dependent, may allow its removal.
 * Every write is conditional on the UID and version that the decision was based on, so a stale decision changes
 * nothing.
 */
class GarbageCollector implements ObjectListener {
  readonly #services: ControllerServices;
  readonly #resources: FollowedResources;
  readonly #dependents = new Dependents();
  readonly #owners: Owners;
  readonly #queue: WorkQueue;
  /** Objects that wait for their dependents to be deleted, from UID to key. */
  readonly #waiting = new Map<string, string>();
  /** Objects with an owner of a kind that is not served. They are rechecked when the kinds change. */
  readonly #unknown = new Set<string>();
  #isFilled = false;

  constructor(services: ControllerServices) {
    this.#services = services;
    this.#resources = new FollowedResources(services, this);
    this.#owners = new Owners(services, this.#resources);
    this.#queue = new WorkQueue((key) => this.#process(key), {
      clock: services.clock,
      counts: services.queues?.of('garbage-collection'),
      namespaceOf: namespaceIn,
      concurrency: CONTROLLER_LIMITS.deletionConcurrency,
      onFailure: (key, error) => services.onError(`garbage collection of ${key}`, error),
    });
  }

  async start(): Promise<void> {
    await this.#resources.start();
    this.#isFilled = true;
    await new Pacer(this.#services.clock).each([...this.#dependents.all()], (dependent) => {
      // An object that was deleted or changed in the meantime was handled by its event.
      if (this.#dependents.get(dependent.key) === dependent) this.#checkOwners(dependent);
    });
  }

  async close(): Promise<void> {
    await this.#resources.close();
    await this.#queue.close();
  }

  observe(key: string, object: CachedObject): void {
    const { uid, owners, deletion } = ownershipOf(object.bytes);
    this.#owners.seen(uid, object.resourceVersion);
    const before = this.#dependents.set(key, uid, owners);
    if (before !== undefined) this.#release(before.owners);
    if (deletion === 'foreground') this.#waiting.set(uid, key);
    if (deletion === 'foreground' || deletion === 'orphan') this.#queue.add(key);
    const dependent = this.#dependents.get(key);
    if (this.#isFilled && dependent !== undefined && deletion === undefined) this.#checkOwners(dependent);
  }

  vanished(key: string, uid: string, revision?: number): void {
    this.#waiting.delete(uid);
    this.#owners.gone(uid, revision);
    if (this.#dependents.get(key)?.uid === uid) this.#release(this.#dependents.delete(key)?.owners ?? []);
    if (this.#dependents.get(key) === undefined) this.#unknown.delete(key);
    for (const dependent of this.#dependents.of(uid)) this.#queue.add(dependent.key);
  }

  reloaded(): void {
    this.#owners.forget();
  }

  kindsChanged(): void {
    for (const key of this.#unknown) this.#queue.add(key);
    this.#unknown.clear();
  }

  /** Queues an object, unless all its owners are known to exist. */
  #checkOwners({ key, owners }: Dependent): void {
    const isHeld = owners.every((owner) => this.#owners.isSeen(owner, key) && !this.#waiting.has(owner.uid));
    if (!isHeld) this.#queue.add(key);
  }

  /** Releases the owners that were waiting for one of their dependents. */
  #release(owners: readonly OwnerReference[]): void {
    for (const { uid } of owners) {
      const key = this.#waiting.get(uid);
      if (key !== undefined && !this.#dependents.isBlocked(uid)) this.#queue.add(key);
    }
  }

  async #process(key: string): Promise<void> {
    const found = this.#resources.find(key);
    const object = found?.cache.get(found.namespace, found.name);
    if (object === undefined) return;
    const state = ownershipOf(object.bytes);
    try {
      if (state.deletion === 'orphan') await this.#orphan(key, state);
      else if (state.deletion === 'foreground') await this.#finishForeground(key, state);
      else if (state.deletion === undefined && state.owners.length > 0)
        await this.#collect(key, state, object.resourceVersion);
    } catch (error) {
      if (error instanceof UnknownKind) {
        if (this.#dependents.get(key) !== undefined) this.#unknown.add(key);
      } else if (isConflict(error)) this.#queue.addAfter(key, CONTROLLER_LIMITS.changedRetryMs);
      else if (!isNotFound(error)) throw error;
    }
  }

  /** Deletes an object without owners, or takes the references away that hold nothing. */
  async #collect(key: string, state: Ownership, revision: number): Promise<void> {
    const { uid, owners } = state;
    const states = new Map<OwnerReference, OwnerState>();
    for (const owner of owners) states.set(owner, await this.#owners.stateOf(owner, { key, uid, revision }));
    const inState = (wanted: OwnerState): readonly OwnerReference[] =>
      owners.filter((owner) => states.get(owner) === wanted);
    // A cluster-wide object cannot belong to a namespaced one: it is left alone, whatever else it refers to.
    if (inState('impossible').length > 0) return;
    const waiting = inState('waiting');
    if (inState('solid').length > 0) {
      const idle = [...waiting, ...inState('absent')].map((owner) => owner.uid);
      if (idle.length > 0) await this.#removeOwners(key, uid, idle);
      return;
    }
    const preconditions = { uid, resourceVersion: String(revision) };
    const dependents = this.#dependents.of(uid);
    if (waiting.length === 0 || dependents.size === 0)
      return this.#delete(key, { propagationPolicy: policyOf(state), preconditions });
    // A dependent that is itself waiting may wait for this object. This object breaks the cycle.
    if ([...dependents].some((dependent) => this.#waiting.has(dependent.uid))) {
      await this.#changeOwners(key, uid, (owner) => ({ ...owner, blockOwnerDeletion: false }));
      return this.#delete(key, { propagationPolicy: 'Foreground', preconditions: { uid } });
    }
    return this.#delete(key, { propagationPolicy: 'Foreground', preconditions });
  }

  async #delete(key: string, options: DeleteOptions): Promise<void> {
    const found = this.#resources.find(key);
    if (found !== undefined)
      await this.#services.registry.delete(found.definition, found.namespace, found.name, options);
  }

  /** Frees all dependents of an object, then the object. */
  async #orphan(key: string, { uid }: Ownership): Promise<void> {
    // A just-created dependent must be orphaned too, or it would be deleted with its owner.
    await this.#resources.waitComplete(namespaceIn(key));
    await forEachBounded([...this.#dependents.of(uid)], CONTROLLER_LIMITS.deletionConcurrency, (dependent) =>
      unless(this.#removeOwners(dependent.key, dependent.uid, [uid]), isNotFound),
    );
    await this.#removeFinalizer(key, uid, ORPHAN_FINALIZER);
  }

  /** Lets an object go whose blocking dependents are gone; else sees to it that they go. */
  async #finishForeground(key: string, { uid }: Ownership): Promise<void> {
    if (!this.#dependents.isBlocked(uid)) await this.#resources.waitComplete(namespaceIn(key));
    if (!this.#dependents.isBlocked(uid)) return this.#removeFinalizer(key, uid, FOREGROUND_FINALIZER);
    for (const dependent of this.#dependents.of(uid))
      if (!this.#waiting.has(dependent.uid)) this.#queue.add(dependent.key);
  }

  #removeOwners(key: string, uid: string, owners: readonly string[]): Promise<void> {
    return this.#changeOwners(key, uid, (owner) => (isAmong(owners, String(owner['uid'])) ? undefined : owner));
  }

  #changeOwners(key: string, uid: string, change: (owner: JsonObject) => JsonObject | undefined): Promise<void> {
    return this.#update(key, uid, (metadata) => {
      const references = (metadata['ownerReferences'] ?? []) as JsonObject[];
      const ownerReferences = references.map(change).filter((owner) => owner !== undefined);
      const { ownerReferences: _, ...others } = metadata;
      return ownerReferences.length === 0 ? others : { ...others, ownerReferences };
    });
  }

  #removeFinalizer(key: string, uid: string, name: string): Promise<void> {
    return this.#update(key, uid, (metadata) => {
      const finalizers = ((metadata['finalizers'] ?? []) as string[]).filter((finalizer) => finalizer !== name);
      const { finalizers: _, ...others } = metadata;
      return finalizers.length === 0 ? others : { ...others, finalizers };
    });
  }

  /** Changes the metadata of an object, unless another one has taken its name. */
  async #update(key: string, uid: string, change: (metadata: JsonObject) => JsonObject): Promise<void> {
    const found = this.#resources.find(key);
    if (found === undefined) return;
    await this.#services.registry.update(found.definition, found.namespace, found.name, (current): KubeObject => {
      const metadata = current?.metadata ?? {};
      return metadata['uid'] === uid ? { ...current, metadata: change(metadata) } : { ...current };
    });
  }
}

/** Returns the propagation policy that an object's finalizers already request. */
function policyOf({ finalizers }: Ownership): NonNullable<DeleteOptions['propagationPolicy']> {
  if (finalizers.includes(ORPHAN_FINALIZER)) return 'Orphan';
  return finalizers.includes(FOREGROUND_FINALIZER) ? 'Foreground' : 'Background';
}
