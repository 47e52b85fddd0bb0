import {
  type PersistentVolume,
  persistentVolume as volumeShape,
} from '../../../apiserver/api/core/persistent-volume.ts';
import {
  persistentVolumeClaim as claimShape,
  type PersistentVolumeClaim,
} from '../../../apiserver/api/core/persistent-volume-claim.ts';
import { CLASS_ANNOTATION } from '../../../apiserver/api/core/persistent-volume-kind.ts';
import { selects } from '../../../apiserver/api/meta/label-selector.ts';
import { storageClass as classShape } from '../../../apiserver/api/storage/storage-class.ts';
import type { Index } from '../../../apiserver/controller-api/informer.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import { keyOf, keyText } from '../../../apiserver/controller-api/watches.ts';
import { isAmong } from '../../../apiserver/scheme/lists.ts';
import { amountOf } from '../../scheduler/requests.ts';
import { COMPLETED } from './annotations.ts';

/** The volumes that can serve a claim. Source: component-helpers storage/volume FindMatchingVolume. */

/** Returns the name of the StorageClass, or ''. The beta annotation overrides the field. */
export const classOf = ({ metadata, spec }: PersistentVolume | PersistentVolumeClaim): string =>
  metadata.annotations?.[CLASS_ANNOTATION] ?? spec.storageClassName ?? '';

/** The index of volumes by the key of the claim that they name. */
export const byClaim: Index<PersistentVolume> = ({ spec: { claimRef } }) =>
  claimRef && `${claimRef.namespace ?? ''}/${claimRef.name ?? ''}`;

/** The index of claims by the volume that they name, or ''. */
export const byVolume: Index<PersistentVolumeClaim> = ({ spec }) => spec.volumeName ?? '';

const freeByClass: Index<PersistentVolume> = (volume) =>
  volume.spec.claimRef === undefined && volume.status.phase === 'Available' ? classOf(volume) : undefined;

/** Reports whether the claim has had a volume, possibly in the cluster from which it was restored. */
export const wasBound = ({ metadata }: PersistentVolumeClaim): boolean =>
  metadata.annotations?.[COMPLETED] !== undefined;

/** Reports whether the volume names this claim, and not an earlier one of the same name. */
export function isMeantFor(volume: PersistentVolume, claim: PersistentVolumeClaim): boolean {
  const uid = volume.spec.claimRef?.uid;
  return byClaim(volume) === keyText(keyOf(claim)) && (!uid || uid === claim.metadata.uid);
}

/** Reports whether the claim is bound only when a Pod that uses it has a node. */
export const isDelayed = (tools: Tools, claim: PersistentVolumeClaim): boolean =>
  !claim.spec.volumeName && tools.get(classShape, '', classOf(claim))?.volumeBindingMode === 'WaitForFirstConsumer';

/** Returns a volume that names the claim and fits it. Its class and labels do not matter. */
export const reservedFor = (tools: Tools, claim: PersistentVolumeClaim): PersistentVolume | undefined =>
  tools
    .indexed(volumeShape, byClaim, keyText(keyOf(claim)))
    .find((volume) => isMeantFor(volume, claim) && mismatchOf(volume, claim) === undefined);

/** Returns the free volumes that fit, the smallest first. */
export function volumesFor(tools: Tools, claim: PersistentVolumeClaim): readonly PersistentVolume[] {
  const fitting = tools
    .indexed(volumeShape, freeByClass, classOf(claim))
    .filter(
      (volume) =>
        selects(claim.spec.selector ?? {}, volume.metadata.labels) &&
        mismatchOf(volume, claim) === undefined &&
        !isRequested(tools, volume),
    );
  // Volumes with more access modes than needed are kept for claims that need them, except by the scheduler.
  const isBySize = isDelayed(tools, claim);
  const modes = ({ spec }: PersistentVolume): number => (isBySize ? 0 : (spec.accessModes?.length ?? 0));
  const order = (a: PersistentVolume, b: PersistentVolume): number => (keyOf(a).name < keyOf(b).name ? -1 : 1);
  return fitting.sort((a, b) => modes(a) - modes(b) || sizeOf(a) - sizeOf(b) || order(a, b));
}

/** A claim that names a volume gets it, even if a claim that would take any volume is processed first. */
const isRequested = (tools: Tools, volume: PersistentVolume): boolean =>
  tools
    .indexed(claimShape, byVolume, keyOf(volume).name)
    .some((claim) => wasBound(claim) || (!claim.metadata.deletionTimestamp && mismatchOf(volume, claim) === undefined));

/** Returns why a volume cannot serve a claim. Source: pv_controller.go checkVolumeSatisfyClaim. */
export function mismatchOf(volume: PersistentVolume, claim: PersistentVolumeClaim): string | undefined {
  const own = volume.spec;
  const wanted = claim.spec;
  if (volume.metadata.deletionTimestamp) return `the volume is marked for deletion "${volume.metadata.name}"`;
  if (sizeOf(volume) < amountOf(wanted.resources.requests?.['storage'] ?? '0')) return 'requested PV is too small';
  if (own.claimRef === undefined && classOf(volume) !== classOf(claim)) return 'storageClassName does not match';
  if ((own.volumeAttributesClassName ?? '') !== (wanted.volumeAttributesClassName ?? ''))
    return 'volumeAttributesClassName does not match';
  if ((own.volumeMode ?? 'Filesystem') !== (wanted.volumeMode ?? 'Filesystem')) return 'incompatible volumeMode';
  return (wanted.accessModes ?? []).every((mode) => isAmong(own.accessModes ?? [], mode))
    ? undefined
    : 'incompatible accessMode';
}

const sizeOf = ({ spec }: PersistentVolume): number => amountOf(spec.capacity?.['storage'] ?? '0');
