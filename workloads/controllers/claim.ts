import { selects } from '../../apiserver/api/meta/label-selector.ts';
import { forEachBounded, isNotFound, unless } from '../../apiserver/controller-api/calls.ts';
import type { Stored } from '../../apiserver/controller-api/informer.ts';
import type { Tools } from '../../apiserver/controller-api/record.ts';
import { conflict } from '../../apiserver/errors.ts';
import type { LabelSelector, OwnerReference } from '../../apiserver/scheme/meta-v1.ts';
import type { Shape } from '../../apiserver/scheme/shapes.ts';
import { WORKLOAD_LIMITS } from '../limits.ts';

/** Returns the reference by which `owner` controls an object. */
export function controllerReference<O extends Stored>(shape: Shape<O>, { metadata }: O): OwnerReference {
  const { group = '', version = '', kind = '' } = shape.groupVersionKinds?.[0] ?? {};
  return {
    apiVersion: group === '' ? version : `${group}/${version}`,
    kind,
    name: metadata.name ?? '',
    uid: metadata.uid ?? '',
    controller: true,
    blockOwnerDeletion: true,
  };
}

/** Reports whether `owner` controls the object. */
export const isControlledBy = ({ metadata }: Stored, owner: Stored): boolean =>
  metadata.ownerReferences?.some(({ controller, uid }) => controller === true && uid === owner.metadata.uid) === true;

/**
 * Returns the dependents of `owner` that its selector selects. Those without a controller are adopted, those that are
 * no longer selected are released. Source: pkg/controller/controller_ref_manager.go.
 */
export async function claim<O extends Stored, D extends Stored>(
  tools: Tools,
  ownerShape: Shape<O>,
  owner: O,
  wanted: {
    readonly shape: Shape<D>;
    readonly selector: LabelSelector | undefined | null;
    /** Objects that may be adopted or released; default: all. */
    readonly mayChangeOwner?: (object: D) => boolean;
    /** A further condition besides the selector, for adopting and for keeping an object. */
    readonly isMember?: (object: D) => boolean;
    /** Added to an object in the write that adopts it. */
    readonly finalizer?: string;
  },
): Promise<D[]> {
  const { shape, selector, mayChangeOwner = () => true, isMember = () => true } = wanted;
  const matches = (object: D): boolean => selects(selector, object.metadata.labels) && isMember(object);
  const { namespace = '', name = '', uid, deletionTimestamp } = owner.metadata;
  const claimed: D[] = [];
  const strays: D[] = [];
  for (const object of tools.controlledBy(shape, owner)) {
    if (matches(object)) claimed.push(object);
    else if (mayChangeOwner(object)) strays.push(object);
  }
  if (deletionTimestamp) return claimed;
  if (strays.length > 0)
    await forEachBounded(strays, WORKLOAD_LIMITS.podConcurrency, (stray) =>
      unless(
        tools.update<D>(shape, stray, (draft) => release(draft, owner)),
        isNotFound,
      ),
    );
  const orphans = tools
    .orphans(shape, namespace)
    .filter((object) => matches(object) && !object.metadata.deletionTimestamp && mayChangeOwner(object));
  if (orphans.length === 0) return claimed;
  // The cache may not show yet that the owner is being deleted, in which case adopted objects would be deleted with it.
  // The call must end here, or it would replace the objects that the deletion has orphaned.
  const live = await tools.live(ownerShape, namespace, name);
  if (live === undefined || live.metadata.uid !== uid || live.metadata.deletionTimestamp)
    throw conflict({ group: '', resource: ownerShape.name ?? '' }, name, 'it has just been deleted');
  await forEachBounded(orphans, WORKLOAD_LIMITS.podConcurrency, async (orphan) => {
    const adopted = await unless(
      tools.update<D>(shape, orphan, (draft) => adopt(draft, controllerReference(ownerShape, owner), wanted.finalizer)),
      isNotFound,
    );
    if (adopted !== undefined && isControlledBy(adopted, owner)) claimed.push(adopted);
  });
  return claimed;
}

/** Adopts an object, provided that it still has no controller. */
function adopt({ metadata }: Stored, reference: OwnerReference, finalizer: string | undefined): void {
  const references = metadata.ownerReferences ?? [];
  if (references.some(({ controller }) => controller === true)) return;
  metadata.ownerReferences = [...references.filter(({ uid }) => uid !== reference.uid), reference];
  if (finalizer !== undefined && !metadata.deletionTimestamp)
    metadata.finalizers = [...new Set(metadata.finalizers).add(finalizer)];
}

function release({ metadata }: Stored, owner: Stored): void {
  const left = (metadata.ownerReferences ?? []).filter(({ uid }) => uid !== owner.metadata.uid);
  if (left.length > 0) metadata.ownerReferences = left;
  else delete metadata.ownerReferences;
}
