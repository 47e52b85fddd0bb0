import type { Job } from '../../apiserver/api/batch/job.ts';
import type { PersistentVolume } from '../../apiserver/api/core/persistent-volume.ts';
import type { PersistentVolumeClaim } from '../../apiserver/api/core/persistent-volume-claim.ts';
import type { Service } from '../../apiserver/api/core/service.ts';
import { isAlreadyThere, isConflict, isNotFound, unless } from '../../apiserver/controller-api/calls.ts';
import { ApiError } from '../../apiserver/errors.ts';
import { copyObject, metaOf } from '../../apiserver/registry/object-meta.ts';
import { isArray, isObject, type Json, type JsonObject, type KubeObject } from '../../apiserver/scheme/json.ts';
import { ownersOf } from '../forecast/model.ts';
import { isKind, type PastObjects } from '../objects.ts';
import { addressChanges } from '../undelete/addresses.ts';
import { hasHadUid, type Item, isTerminating, isUnfinished, settle, UNFINISHED_MANAGER } from '../undelete/item.ts';
import { REQUEST_LIMITS } from './limits.ts';
import { admissionNote, isSuspendedAtFirst, manifestOf, releaseRejected, soleManagerOf, statusOf } from './manifest.ts';
import type { Placed, Requests } from './requests.ts';
import { isDefaultAccount, isPristine, isReservedFor } from './review.ts';
import { rewriteUids } from './uids.ts';

/**
 * The requests that bring back one object. It is created by `UNFINISHED_MANAGER` unless one request suffices, and the
 * last request replaces that with its own managers. Methods fail as those of `Requests`.
 */
export class ObjectWriter {
  /** The new UIDs by the archived ones. */
  readonly uids = new Map<string, string>();
  readonly #requests: Requests;
  readonly #objects: PastObjects;
  /** The last known state of each unfinished item. */
  readonly #stored = new Map<Item, KubeObject>();

  constructor(requests: Requests, objects: PastObjects) {
    this.#requests = requests;
    this.#objects = objects;
  }

  /** Creates an item. With `isHeld`, it gets no owners yet, and stays unfinished until `finish`. */
  async create(item: Item, { isHeld }: { readonly isHeld: boolean }): Promise<void> {
    const object = manifestOf(item);
    if (!isHeld && item.owners.length > 0) metaOf(object).ownerReferences = structuredClone([...item.owners]);
    rewriteUids(object, this.uids);
    if (isKind(item, 'PersistentVolumeClaim')) await this.#reserveVolume(item);
    const sole = isHeld || statusOf(item) !== undefined ? undefined : soleManagerOf(item);
    const stored = await this.#post(item, object, sole ?? UNFINISHED_MANAGER);
    if (stored === undefined) return settle(item, 'conflict', 'another object has this name now');
    this.uids.set(item.uid, stored.metadata?.uid ?? '');
    if (isKind(item, 'Service')) item.notes.push(...addressChanges(item.object as Service, stored as Service));
    note(item, admissionNote(item, object, stored));
    item.todo = sole === undefined || isUnfinished(stored) ? 'finish' : 'nothing';
    if (item.todo === 'nothing') return;
    this.#stored.set(item, stored);
    await (isHeld ? this.#writeStatus(item) : this.finish(item));
  }

  /** Writes an item's status, owners and field managers. */
  async finish(item: Item): Promise<void> {
    await this.#writeStatus(item);
    const archived = copyObject(item.object);
    rewriteUids(archived, this.uids);
    const managedFields = metaOf(archived).managedFields?.filter(({ manager }) => manager !== UNFINISHED_MANAGER) ?? [];
    if (isSuspendedAtFirst(item)) {
      const spec = { suspend: (item.object as Job).spec.suspend ?? false };
      await this.#update(item, async (current) =>
        (current as Job).spec.suspend === spec.suspend
          ? current
          : this.#requests.patch(item, { spec }, { manager: UNFINISHED_MANAGER }),
      );
    }
    await this.#update(item, (current) => {
      const ownerReferences = mergedOwners(ownersOf(archived), current);
      const { uid = '', resourceVersion = '' } = current.metadata ?? {};
      const metadata = {
        uid,
        // An empty list would leave the managers as they are.
        managedFields: managedFields.length > 0 ? managedFields : [{}],
        labels: namingOwners(archived.metadata?.labels, archived),
        annotations: namingOwners(archived.metadata?.annotations, archived),
        ...(ownerReferences && { resourceVersion, ownerReferences }),
      };
      return this.#requests.patch(item, { metadata });
    });
    this.#stored.delete(item);
    item.todo = 'nothing';
  }

  /**
   * Removes some deleted owners from an object that the garbage collector has not reached yet. Reports whether it had
   * any, or returns `gone` if the collector was first.
   */
  async detach(item: Item, owners: ReadonlySet<string>): Promise<boolean | 'gone'> {
    return repeating(async () => {
      const current = await this.#requests.current(item);
      if (current === undefined) return 'gone';
      const { uid = '', resourceVersion = '' } = current.metadata ?? {};
      const ownerReferences = ownersOf(current).filter((owner) => !owners.has(owner.uid));
      if (ownerReferences.length === ownersOf(current).length) return false;
      const patching = this.#requests.patch(item, { metadata: { uid, resourceVersion, ownerReferences } });
      return (await unless(patching, isNotFound)) === undefined ? 'gone' : true;
    });
  }

  /** Gives a detached object its restored owners. */
  async attach(item: Item): Promise<void> {
    const restored = item.owners.flatMap((owner) => {
      const uid = this.uids.get(owner.uid);
      return uid === undefined ? [] : [{ ...owner, uid }];
    });
    await this.#update(item, async (current) => {
      const { uid = '', resourceVersion = '' } = current.metadata ?? {};
      const ownerReferences = mergedOwners(restored, current);
      return ownerReferences
        ? this.#requests.patch(item, { metadata: { uid, resourceVersion, ownerReferences } })
        : current;
    });
    this.#stored.delete(item);
  }

  /** Returns the stored object, or undefined if another one has its name. */
  async #post(item: Item, object: KubeObject, manager: string): Promise<KubeObject | undefined> {
    try {
      return await this.#requests.create({ ...item, object }, { manager });
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      // A Service's address is checked before its name, so it may be taken by an unconfirmed attempt.
      const isTaken = isAlreadyThere(error) || (isKind(item, 'Service') && [422, 500].includes(error.code));
      const current = isTaken ? await this.#requests.current(item) : undefined;
      if (current === undefined) {
        if (isKind(item, 'Service') && releaseRejected(object as Service, error))
          return this.#post(item, object, manager);
        throw error;
      }
      if (hasHadUid(current, item.uid)) return current;
      if (!isDefaultAccount(item) || !isPristine(current)) return undefined;
      // A server records no manager for an object that has none.
      const metadata = { ...object.metadata, managedFields: item.object.metadata?.managedFields ?? [] };
      return this.#requests.patch(item, { ...object, metadata }, { manager });
    }
  }

  /** Leaves only the claim's name in its volume, so that the binder joins the two as soon as the claim exists. */
  async #reserveVolume(claim: Item): Promise<void> {
    const name = (claim.object as PersistentVolumeClaim).spec.volumeName;
    if (!name) return;
    const definition = await this.#objects.resource({ group: '', resource: 'persistentvolumes' });
    const place: Placed = { definition, namespace: '', name, object: { apiVersion: 'v1' } };
    await repeating(async () => {
      const volume = (await this.#requests.current(place)) as PersistentVolume | undefined;
      if (!volume?.spec.claimRef?.uid || !isReservedFor(volume, claim)) return;
      const metadata = { resourceVersion: volume.metadata.resourceVersion ?? '' };
      await this.#requests.patch(place, { metadata, spec: { claimRef: { uid: null, resourceVersion: null } } });
    });
  }

  async #writeStatus(item: Item): Promise<void> {
    const archived = statusOf(item);
    if (archived === undefined) return;
    await this.#update(item, async (current) => {
      const { uid = '', resourceVersion = '', generation = 1, managedFields = [] } = current.metadata ?? {};
      const writers = managedFields.flatMap(({ subresource, manager }) => (subresource === 'status' ? [manager] : []));
      if (writers.includes(UNFINISHED_MANAGER)) return current;
      if (writers.length > 0 && !item.definition.builtIn) {
        note(item, `its status is not restored, because ${writers[0]} has written a new one`);
        return current;
      }
      const { status } = copyObject({ status: archived });
      renumber(status, { from: item.object.metadata?.generation, to: generation });
      const patch = { metadata: { uid, resourceVersion }, status: status ?? {} };
      rewriteUids(patch, this.uids);
      return this.#requests.patch(item, patch, { subresource: 'status', manager: UNFINISHED_MANAGER });
    });
  }

  /** Changes the object that an item has become. */
  #update(item: Item, change: (current: KubeObject) => Promise<KubeObject>): Promise<void> {
    return repeating(async () => {
      const current = this.#stored.get(item) ?? (await this.#requests.current(item));
      this.#stored.delete(item);
      if (current === undefined || !hasHadUid(current, item.uid) || isTerminating(current))
        throw new ApiError(410, 'Gone', 'it was deleted again during the undelete');
      this.#stored.set(item, await change(current));
    });
  }
}

/** Repeats a read and its conditional write while others get in between. */
async function repeating<T>(work: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await work();
    } catch (error) {
      if (!isConflict(error) || attempt >= REQUEST_LIMITS.updateAttempts) throw error;
    }
  }
}

/** Adds a note to an item, unless the plan has it already. */
export function note({ notes }: Item, text: string | undefined): void {
  if (text !== undefined && !notes.includes(text)) notes.push(text);
}

/** Returns the owners of an object with the archived ones, or undefined if it has them all. An adoption stays. */
function mergedOwners(archived: ReturnType<typeof ownersOf>, current: KubeObject): JsonObject[] | undefined {
  const present = ownersOf(current);
  const isAdopted = present.some(({ controller }) => controller);
  const missing = archived.filter(
    ({ uid, controller }) => !present.some((owner) => owner.uid === uid) && !(controller && isAdopted),
  );
  return missing.length === 0 ? undefined : [...present, ...missing];
}

/** Returns the entries with the UID of an owner, which was not known when its dependent was created. */
function namingOwners(map: Readonly<Record<string, string>> | undefined, object: KubeObject): JsonObject {
  const uids = new Set(ownersOf(object).map(({ uid }) => uid));
  return Object.fromEntries(Object.entries(map ?? {}).filter(([, value]) => uids.has(value)));
}

/** A generation starts again, so a status that was current names the new one, and an outdated one none. */
function renumber(value: Json | undefined, generations: { readonly from: unknown; readonly to: number }): void {
  if (isObject(value) && typeof value['observedGeneration'] === 'number')
    value['observedGeneration'] = value['observedGeneration'] === generations.from ? generations.to : 0;
  if (isObject(value) || isArray(value)) for (const inner of Object.values(value)) renumber(inner, generations);
}
