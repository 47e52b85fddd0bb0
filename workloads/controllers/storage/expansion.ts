import { persistentVolume as volumeShape } from '../../../apiserver/api/core/persistent-volume.ts';
import {
  persistentVolumeClaim as claimShape,
  type PersistentVolumeClaim,
} from '../../../apiserver/api/core/persistent-volume-claim.ts';
import { defineController } from '../../../apiserver/controller-api/record.ts';
import { changesOf, keyOf, related } from '../../../apiserver/controller-api/watches.ts';
import { amountOf } from '../../scheduler/requests.ts';
import { RESIZER } from './annotations.ts';
import { csiFormOf } from './migration.ts';

/** Hands a claim that has grown to the resizer of its CSI driver. Source: pkg/controller/volume/expand. */
export const expansionController = defineController({
  name: 'persistentvolume-expander',
  component: 'volume_expand',
  watches: [
    related(claimShape, (claim, _, { now, before }) =>
      pendingSizeOf(now) > pendingSizeOf(before) ? [keyOf(claim)] : [],
    ),
    changesOf(volumeShape, () => []),
  ],
  async reconcile({ namespace, name }, tools) {
    await tools.fresh(volumeShape);
    const claim = tools.get(claimShape, namespace, name);
    if (claim === undefined || pendingSizeOf(claim) === 0) return;
    const volume = tools.get(volumeShape, '', claim.spec.volumeName ?? '');
    if (volume === undefined || volume.spec.claimRef?.uid !== claim.metadata.uid) return;
    // A resizer recognizes the CSI volumes of its driver without the annotation.
    const driver = volume.spec.csi === undefined ? csiFormOf(volume)?.csi.driver : undefined;
    if (driver !== undefined) {
      const assign = ({ metadata }: PersistentVolumeClaim): void => {
        metadata.annotations = { ...metadata.annotations, [RESIZER]: driver };
      };
      await tools.update(claimShape, claim, assign, { subresource: 'status' });
    }
    const message = 'waiting for an external controller to expand this PVC';
    tools.event(claim, { type: 'Normal', reason: 'ExternalExpanding', message });
  },
});

/** Returns the size to which a bound claim has yet to grow, or 0. */
function pendingSizeOf(claim: PersistentVolumeClaim | undefined): number {
  if (claim?.status.phase !== 'Bound') return 0;
  const size = amountOf(claim.spec.resources.requests?.['storage'] ?? '0');
  return size > amountOf(claim.status.capacity?.['storage'] ?? '0') ? size : 0;
}
