import {
  type PersistentVolume,
  persistentVolume as volumeShape,
} from '../../../apiserver/api/core/persistent-volume.ts';
import {
  persistentVolumeClaim as claimShape,
  type PersistentVolumeClaim,
} from '../../../apiserver/api/core/persistent-volume-claim.ts';
import { timestamp } from '../../../apiserver/controller-api/calls.ts';
import { defineController, type Tools } from '../../../apiserver/controller-api/record.ts';
import { changesOf, each, keyOf, keyText } from '../../../apiserver/controller-api/watches.ts';
import { BY_CONTROLLER, MIGRATED_TO, PROVISIONED_BY } from './annotations.ts';
import { byClaim, mismatchOf } from './matching.ts';
import { isInTree, successorOf } from './migration.ts';

/** Kept a volume until its in-tree plugin had deleted the disk. */
const IN_TREE_FINALIZER = 'kubernetes.io/pv-controller';

/**
 * Updates the phase of volumes, and releases those whose claims are gone or have another volume. Source:
 * pkg/controller/volume/persistentvolume syncVolume.
 */
export const volumeStateController = defineController({
  name: 'persistentvolume-state',
  component: 'persistentvolume-controller',
  watches: [
    each(volumeShape),
    changesOf(
      claimShape,
      (claim, caches) =>
        caches
          .of(volumeShape)
          ?.indexed(byClaim, keyText(keyOf(claim)))
          .map(keyOf) ?? [],
    ),
  ],
  async reconcile({ name }, tools) {
    const seen = tools.get(volumeShape, '', name);
    if (seen === undefined) return;
    const volume = await migrate(tools, seen);
    if (!volume.spec.claimRef?.uid) return setVolumePhase(tools, volume, { phase: 'Available' });
    const claim = await claimOf(tools, volume);
    if (claim === undefined) return release(tools, volume);
    if (!claim.spec.volumeName) return reportMismatch(tools, volume, claim);
    if (claim.spec.volumeName === name) return setVolumePhase(tools, volume, { phase: 'Bound' });
    const isProvisioned = volume.metadata.annotations?.[PROVISIONED_BY] !== undefined;
    return isProvisioned && volume.spec.persistentVolumeReclaimPolicy === 'Delete'
      ? release(tools, volume)
      : unbind(tools, volume);
  },
});

/** Hands a volume that an in-tree plugin has provisioned to the CSI driver that replaced the plugin. */
async function migrate(tools: Tools, volume: PersistentVolume): Promise<PersistentVolume> {
  const { annotations = {}, finalizers = [] } = volume.metadata;
  const driver = successorOf(annotations[PROVISIONED_BY]);
  const isUnmarked = driver !== undefined && annotations[MIGRATED_TO] !== driver;
  // The finalizer is also obsolete if the disk is to be kept.
  const isObsolete = driver !== undefined || volume.spec.persistentVolumeReclaimPolicy !== 'Delete';
  if (!isUnmarked && !(isObsolete && finalizers.includes(IN_TREE_FINALIZER))) return volume;
  return tools.update(volumeShape, volume, ({ metadata }) => {
    if (isUnmarked) metadata.annotations = { ...metadata.annotations, [MIGRATED_TO]: driver };
    metadata.finalizers = metadata.finalizers?.filter((one) => one !== IN_TREE_FINALIZER);
  });
}

/** A release can delete data, so the store is read whenever the cache contradicts the volume's phase. */
async function claimOf(tools: Tools, volume: PersistentVolume): Promise<PersistentVolumeClaim | undefined> {
  const { namespace = '', name = '', uid } = volume.spec.claimRef ?? {};
  const cached = tools.get(claimShape, namespace, name);
  const isGone = cached?.metadata.uid !== uid;
  const claim = isGone === isReleased(volume) ? cached : await tools.live(claimShape, namespace, name);
  return claim?.metadata.uid === uid ? claim : undefined;
}

const isReleased = ({ status }: PersistentVolume): boolean => status.phase === 'Released' || status.phase === 'Failed';

/** A provisioner deletes its own volumes once they are released, because it knows where the data is. */
async function release(tools: Tools, volume: PersistentVolume): Promise<void> {
  if (!isReleased(volume)) return setVolumePhase(tools, volume, { phase: 'Released' });
  const failure = reclaimFailureOf(volume);
  if (failure === undefined || volume.status.phase === 'Failed') return;
  await setVolumePhase(tools, volume, { phase: 'Failed', message: failure.message });
  tools.event(volume, { type: 'Warning', ...failure });
}

/** Returns why no program will carry out the volume's reclaim policy. */
function reclaimFailureOf({ metadata, spec }: PersistentVolume): { reason: string; message: string } | undefined {
  const { annotations = {}, name } = metadata;
  const policy = spec.persistentVolumeReclaimPolicy;
  if (annotations[MIGRATED_TO]) return undefined;
  if (policy === 'Recycle')
    return { reason: 'VolumeFailedRecycle', message: 'No recycler plugin found for the volume!' };
  const deleter = annotations[PROVISIONED_BY] || spec.csi?.driver;
  if (policy !== 'Delete' || (deleter !== undefined && !isInTree(deleter))) return undefined;
  const message = `error getting deleter volume plugin for volume "${name}": no deletable volume plugin matched`;
  return { reason: 'VolumeFailedDelete', message };
}

function reportMismatch(tools: Tools, volume: PersistentVolume, claim: PersistentVolumeClaim): void {
  const mismatch = mismatchOf(volume, claim);
  if (mismatch === undefined) return;
  const message = `Cannot bind PersistentVolume "${volume.metadata.name}" to claim "${claim.metadata.name}": ${mismatch}`;
  for (const about of [volume, claim]) tools.event(about, { type: 'Warning', reason: 'VolumeMismatch', message });
}

/** Undoes the binding to a claim that got another volume. A user's reservation stays, for the next claim of that name. */
async function unbind(tools: Tools, volume: PersistentVolume): Promise<void> {
  await tools.update(volumeShape, volume, ({ metadata, spec }) => {
    if (spec.claimRef === undefined || spec.claimRef.uid !== volume.spec.claimRef?.uid) return;
    if (metadata.annotations?.[BY_CONTROLLER] === undefined) delete spec.claimRef.uid;
    else {
      delete spec.claimRef;
      delete metadata.annotations[BY_CONTROLLER];
    }
  });
}

/** Sets the phase, unless the volume's claim has changed since `volume` was read. */
export async function setVolumePhase(
  tools: Tools,
  volume: PersistentVolume,
  { phase, message }: { readonly phase: string; readonly message?: string },
): Promise<void> {
  if (volume.status.phase === phase) return;
  const report = ({ spec, status }: PersistentVolume): void => {
    if (status.phase === phase || spec.claimRef?.uid !== volume.spec.claimRef?.uid) return;
    status.phase = phase;
    status.message = message;
    status.lastPhaseTransitionTime = timestamp(tools.clock.wallMs());
  };
  await tools.update(volumeShape, volume, report, { subresource: 'status' });
}
