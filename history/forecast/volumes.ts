import type { StatefulSet } from '../../apiserver/api/apps/stateful-set.ts';
import type { PersistentVolume } from '../../apiserver/api/core/persistent-volume.ts';
import type { PersistentVolumeClaim } from '../../apiserver/api/core/persistent-volume-claim.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import { isTerminating } from '../undelete/item.ts';
import { isReadable, type Known, type Model, type Removal, versionsOf } from './model.ts';

/** The ways in which controllers destroy volumes. Source: pkg/controller/volume/persistentvolume syncVolume. */

/** Reports whether a volume's data is deleted when it is released. */
export const isReclaimed = ({ spec }: PersistentVolume): boolean => spec.persistentVolumeReclaimPolicy !== 'Retain';

const findClaim = (model: Model, namespace: string, name: string | undefined): Promise<Known | undefined> =>
  model.find({ kind: 'PersistentVolumeClaim', name }, namespace);

/** Returns the volumes that are deleted or recycled with a claim. A binding is first recorded in the volume. */
export async function volumesOfClaim(
  model: Model,
  { object }: Known<PersistentVolumeClaim>,
): Promise<readonly Removal[]> {
  const { volumeName: name } = object.spec;
  const named = name ? await model.find({ kind: 'PersistentVolume', name }, '') : undefined;
  const candidates = named
    ? [named as Known<PersistentVolume>]
    : await model.all<PersistentVolume>('PersistentVolume', '');
  const goesAlong = (volume: PersistentVolume): boolean =>
    volume.spec.claimRef?.uid === object.metadata.uid && (isReclaimed(volume) || isTerminating(volume));
  return candidates
    .filter((one) => !isReadable(one) || versionsOf(one).some(goesAlong))
    .map((target) => ({ target, nature: 'data' }));
}

/** Returns a volume itself if it is written with a policy that reclaims it, and no claim holds it. */
export async function releasedVolume(
  model: Model,
  target: Known<PersistentVolume>,
  next: PersistentVolume,
): Promise<readonly Removal[]> {
  const { namespace = '', name, uid } = next.spec.claimRef ?? {};
  if (!uid || !isReclaimed(next)) return [];
  const claim = await findClaim(model, namespace, name);
  const isHeld =
    claim?.object.metadata?.uid === uid &&
    ((claim.object as PersistentVolumeClaim).spec.volumeName || target.name) === target.name &&
    // A provisioner looks only at the phase, which lags behind a claim that has just come back.
    next.status.phase !== 'Released' &&
    (target.isRestored || !claim.isRestored) &&
    !(await model.isDoomed(claim));
  return isHeld ? [] : [{ target, nature: 'data' }];
}

/** Returns the deleted claims that a Pod keeps in existence. Source: pkg/controller/volume/pvcprotection. */
export async function claimsHeldBy(model: Model, { namespace, object }: Known<Pod>): Promise<readonly Removal[]> {
  const removals: Removal[] = [];
  for (const { persistentVolumeClaim: source } of object.spec.volumes ?? []) {
    const target = source && (await findClaim(model, namespace, source.claimName));
    if (target && isTerminating(target.object)) removals.push({ target });
  }
  return removals;
}

/** Returns the claims that a StatefulSet has created for some of its Pods. */
export async function claimsOfMembers(
  model: Model,
  { spec }: StatefulSet,
  pods: readonly Known[],
): Promise<readonly Known[]> {
  const claims: Known[] = [];
  for (const { namespace, name } of pods) {
    for (const { metadata } of spec.volumeClaimTemplates ?? []) {
      const claim = await findClaim(model, namespace, `${metadata.name}-${name}`);
      if (claim !== undefined) claims.push(claim);
    }
  }
  return claims;
}
