/** Finds the volumes whose disks a restored cluster could destroy. It errs towards finding too many. */

import type { StatefulSet } from '../../apiserver/api/apps/stateful-set.ts';
import type { Job } from '../../apiserver/api/batch/job.ts';
import type { PersistentVolume } from '../../apiserver/api/core/persistent-volume.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import { afterWrite, isEvictedFromNode } from '../forecast/after-write.ts';
import { controllerOf, isReadable, type Known, type Model, ownersOf } from '../forecast/model.ts';
import { claimsOfMembers, isReclaimed, releasedVolume } from '../forecast/volumes.ts';
import { isKind } from '../objects.ts';
import type { Difference } from './differences.ts';

type Volume = Known<PersistentVolume>;

interface Search {
  checkTime(): void;
  /** The keys of the objects that count as deleted. */
  readonly stopped?: ReadonlySet<string>;
}

/**
 * Returns those of some volumes that controllers reclaim if they start on the model. It follows each claim up to its
 * owners, and so reads little of a large cluster. Errors: those of the model and of `checkTime`.
 */
export async function findDoomed(
  model: Model,
  volumes: readonly Volume[],
  { checkTime, stopped }: Search,
): Promise<readonly Volume[]> {
  const holders = new Set<Known>();
  for (const { object } of volumes) {
    const { namespace = '', name } = object.spec.claimRef ?? {};
    const claim = name && (await model.find({ kind: 'PersistentVolumeClaim', name }, namespace));
    if (claim) holders.add(claim);
  }
  // The controller may not have given the claims their owner yet.
  const sets = holders.size === 0 ? [] : (await model.all<StatefulSet>('StatefulSet', '')).filter(deletesClaims);
  for (const set of sets) holders.add(set);
  for (const holder of holders) {
    checkTime();
    // The rule of a Pod would repeat that of its owner for each replica.
    const removals = isKind(holder, 'Pod') ? [] : await afterWrite(model, holder, holder.object);
    for (const { target } of removals) model.gone.add(target);
    if (stopped?.has(holder.key) || (await endsByItself(model, holder))) model.gone.add(holder);
    for (const reference of ownersOf(holder.object)) {
      const owner = await model.find(reference, holder.namespace);
      if (owner !== undefined) holders.add(owner);
    }
  }
  for (const set of sets) for (const claim of await claimsDeletedWith(model, set)) model.gone.add(claim);
  const stoppedSets = sets.filter(({ key }) => stopped?.has(key));
  const templates = new Set(stoppedSets.flatMap(claimPrefixesOf));
  for (const holder of holders)
    if (
      isKind(holder, 'PersistentVolumeClaim') &&
      templates.has(`${holder.namespace}/${holder.name.replace(/\d+$/, '')}`)
    )
      model.gone.add(holder);
  const doomed: Volume[] = [];
  for (const volume of volumes)
    if ((await releasedVolume(model, volume, volume.object)).length > 0) doomed.push(volume);
  return doomed;
}

const claimPrefixesOf = ({ namespace, name, object }: Known<StatefulSet>): readonly string[] =>
  (object.spec.volumeClaimTemplates ?? []).map(({ metadata }) => `${namespace}/${metadata.name}-${name}-`);

const deletesClaims = ({ object }: Known<StatefulSet>): boolean =>
  Object.values(object.spec.persistentVolumeClaimRetentionPolicy ?? {}).includes('Delete');

async function endsByItself(model: Model, known: Known): Promise<boolean> {
  if (!isReadable(known)) return false;
  if (isKind(known, 'Job')) return (known.object as Job).spec.ttlSecondsAfterFinished !== undefined;
  return isKind(known, 'Pod') && isEvictedFromNode(model, known.object as Pod);
}

async function claimsDeletedWith(model: Model, set: Known<StatefulSet>): Promise<readonly Known[]> {
  const { spec, metadata } = set.object;
  if (spec.persistentVolumeClaimRetentionPolicy?.whenDeleted !== 'Delete' || !(await model.isDoomed(set))) return [];
  const pods = (await model.all('Pod', set.namespace)).filter(
    ({ object }) => controllerOf(object)?.uid === metadata.uid,
  );
  return claimsOfMembers(model, set.object, pods);
}

/** Returns why a volume's policy at the point no longer says whether its disk may be destroyed, if so. */
export function findLaterUse({ old, last, isDeleted }: Difference<PersistentVolume>): string | undefined {
  if (!isReclaimed(last)) return 'it was retained later';
  // The history may lack the change of policy that preceded the deletion.
  if (isDeleted) return 'its disk may have been saved';
  const uid = last.spec.claimRef?.uid;
  return uid && uid !== old?.spec.claimRef?.uid ? 'another claim has used it since' : undefined;
}

/** Reports whether a claim has later been freed from an owner, with which it would be deleted. */
export const isFreedLater = ({ old = {}, last }: Difference): boolean =>
  ownersOf(old).some(({ uid }) => !ownersOf(last).some((owner) => owner.uid === uid));

/** Reports whether a StatefulSet later retains claims that it deletes at the point. */
export const retainsLater = ({ old, last }: Difference<StatefulSet>): boolean =>
  (['whenDeleted', 'whenScaled'] as const).some(
    (when) =>
      old?.spec.persistentVolumeClaimRetentionPolicy?.[when] === 'Delete' &&
      last.spec.persistentVolumeClaimRetentionPolicy?.[when] !== 'Delete',
  );
