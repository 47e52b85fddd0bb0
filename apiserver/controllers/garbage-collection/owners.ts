import { BoundedMap } from '../../../base/bounded-map.ts';
import { isNotFound, unless } from '../../controller-api/calls.ts';
import type { ControllerServices } from '../../controller-runner/controller.ts';
import { warnAbout } from '../../controller-runner/event-recorder.ts';
import { CONTROLLER_LIMITS } from '../../controller-runner/limits.ts';
import type { ResourceDefinition } from '../../registry/definition.ts';
import type { KubeObject } from '../../scheme/json.ts';
import { FOREGROUND_FINALIZER, type OwnerReference, ownershipOf, servedUid } from './ownership.ts';
import { type FollowedResources, namespaceIn } from './resources.ts';

/**
 * The state of an owner reference's target. `solid`: it exists and stays; `waiting`: it is being deleted in the
 * foreground; `absent`: it does not exist; `impossible`: a cluster-scoped object refers to a namespaced one.
 */
export type OwnerState = 'solid' | 'waiting' | 'absent' | 'impossible';

/** Thrown if the owner's kind is not served, so that its state is unknown. */
export class UnknownKind extends Error {
  override readonly name = 'UnknownKind';
}

/** The location that a reference points to. An owner is in its dependent's namespace, or cluster-scoped. */
interface Place {
  readonly definition: ResourceDefinition;
  readonly namespace: string;
}

/** An undelete brings a UID back, so an absence only holds for dependents that were written until `revision`. */
interface Absence {
  readonly revision: number;
  /** Whether the UID exists in another namespace. */
  readonly isElsewhere: boolean;
}

/** The object that refers to an owner, as of the revision that wrote it. */
interface Referrer {
  readonly key: string;
  readonly uid: string;
  readonly revision: number;
}

/** Determines which owners exist. It uses the watch caches, and confirms with the store that an owner is gone. */
export class Owners {
  readonly #services: ControllerServices;
  readonly #resources: FollowedResources;
  /** Owners known to be absent: UIDs, and locations that do not hold a UID. */
  readonly #absent = new BoundedMap<Absence>(CONTROLLER_LIMITS.absentOwnersBytes);
  /** The newest revision of any object that was observed. */
  #revision = 0;

  constructor(services: ControllerServices, resources: FollowedResources) {
    this.#services = services;
    this.#resources = resources;
  }

  /** Records that the object with this UID existed at a revision. */
  seen(uid: string, revision: number): void {
    this.#revision = Math.max(this.#revision, revision);
    this.#absent.delete(uid);
  }

  /** Records that the object with this UID was deleted. */
  gone(uid: string, revision = this.#revision): void {
    this.#absent.set(uid, { revision, isElsewhere: false });
  }

  /** Forgets which owners are gone, so that the store is read again. */
  forget(): void {
    this.#absent.clear();
  }

  /** Reports whether the caches hold the owner. */
  isSeen(owner: OwnerReference, dependent: string): boolean {
    const place = this.#placeOf(owner, dependent);
    const cached = place && this.#resources.cacheOf(place.definition)?.get(place.namespace, owner.name);
    return cached?.remember('metadata.uid', ({ bytes }) => servedUid(bytes)) === owner.uid;
  }

  /** Returns the state of a reference's target. Errors: UnknownKind; ApiError of the store. */
  async stateOf(owner: OwnerReference, referrer: Referrer): Promise<OwnerState> {
    const { key: dependent, uid: dependentUid, revision } = referrer;
    const place = this.#placeOf(owner, dependent);
    if (place?.definition.scope === 'Namespaced' && place.namespace === '') {
      if (this.#isElsewhere(owner, place)) await this.#report(owner, dependent, dependentUid);
      return 'impossible';
    }
    const deleted = this.#absent.get(owner.uid);
    if (deleted !== undefined && (place === undefined || revision <= deleted.revision)) return 'absent';
    if (place === undefined) throw new UnknownKind(`${owner.apiVersion} ${owner.kind}`);
    const { definition, namespace } = place;
    const cache = this.#resources.cacheOf(definition);
    cache?.checkReadable(namespace, owner.name);
    const cached = cache?.get(namespace, owner.name);
    // Thousands of references may name one large object, so it is read only once.
    if (cached !== undefined && this.isSeen(owner, dependent))
      return cached.remember('deletion', ({ bytes }) => ownershipOf(bytes).deletion ?? '') === 'foreground'
        ? 'waiting'
        : 'solid';
    const id = [owner.uid, owner.apiVersion, owner.kind, namespace, owner.name].join(' ');
    let absence = this.#absent.get(id);
    if (absence === undefined || revision > absence.revision) {
      const readAfter = Math.max(this.#revision, revision);
      const live = await unless(this.#services.registry.get(definition, namespace, owner.name), isNotFound);
      if (live !== undefined && live.metadata?.uid === owner.uid) return isWaiting(live) ? 'waiting' : 'solid';
      absence = { revision: readAfter, isElsewhere: this.#isElsewhere(owner, place) };
      this.#absent.set(id, absence);
    }
    if (absence.isElsewhere) await this.#report(owner, dependent, dependentUid);
    return 'absent';
  }

  #placeOf({ apiVersion, kind }: OwnerReference, dependent: string): Place | undefined {
    const definition = this.#resources.kind(apiVersion, kind);
    if (definition === undefined) return undefined;
    const namespace = definition.scope === 'Namespaced' ? namespaceIn(dependent) : '';
    return { definition, namespace };
  }

  #isElsewhere({ uid, name }: OwnerReference, { definition, namespace }: Place): boolean {
    const namespaces = this.#resources.kind('v1', 'Namespace');
    const cache = this.#resources.cacheOf(definition);
    if (definition.scope === 'Cluster' || namespaces === undefined || cache === undefined) return false;
    return (this.#resources.cacheOf(namespaces)?.listReadable() ?? []).some((other) => {
      const found = other.name === namespace ? undefined : cache.get(other.name, name);
      return found !== undefined && servedUid(found.bytes) === uid;
    });
  }

  async #report(owner: OwnerReference, dependent: string, uid: string): Promise<void> {
    const found = this.#resources.find(dependent);
    if (found === undefined) return;
    const { definition, namespace, name } = found;
    const reference = `[${owner.apiVersion}/${owner.kind}, namespace: ${namespace}, name: ${owner.name}, uid: ${owner.uid}]`;
    await warnAbout(this.#services, {
      about: { definition, namespace, name, uid },
      component: 'garbage-collector-controller',
      reason: 'OwnerRefInvalidNamespace',
      message: `ownerRef ${reference} does not exist in namespace ${JSON.stringify(namespace)}`,
    });
  }
}

const isWaiting = ({ metadata }: KubeObject): boolean =>
  metadata?.deletionTimestamp !== undefined && metadata.finalizers?.includes(FOREGROUND_FINALIZER) === true;
