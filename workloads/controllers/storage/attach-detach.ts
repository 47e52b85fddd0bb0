import { type Node, node as nodeShape } from '../../../apiserver/api/core/node.ts';
import { persistentVolume as volumeShape } from '../../../apiserver/api/core/persistent-volume.ts';
import { persistentVolumeClaim as claimShape } from '../../../apiserver/api/core/persistent-volume-claim.ts';
import { pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { csiDriver } from '../../../apiserver/api/storage/csi-driver.ts';
import { volumeAttachment } from '../../../apiserver/api/storage/volume-attachment.ts';
import { type ControllerRecord, defineController } from '../../../apiserver/controller-api/record.ts';
import { changesOf, keyOf, related } from '../../../apiserver/controller-api/watches.ts';
import type { NodeSettings } from '../../node-settings.ts';
import { mayNeedDisks } from './disks.ts';
import { NodeDisks } from './node-disks.ts';

/** A kubelet sets this annotation unless it attaches volumes itself. Simulated nodes do not have it. */
const isManaged = ({ metadata }: Node): boolean =>
  metadata.annotations?.['volumes.kubernetes.io/controller-managed-attach-detach'] !== undefined;

/**
 * Attaches the disks that the Pods of each node need, and detaches the others. Unless `forcesDetach` is false, a node
 * that is not ready loses an unneeded disk after `unmountMs` even if it is mounted. Source:
 * pkg/controller/volume/attachdetach.
 */
export function attachDetachController({ forcesDetach }: Pick<NodeSettings, 'forcesDetach'>): ControllerRecord {
  const nodes = new Map<string, NodeDisks>();
  const reservations = new Set<string>();
  return defineController({
    name: 'attachdetach',
    component: 'attachdetach-controller',
    begin: () => {
      nodes.clear();
      reservations.clear();
    },
    watches: [
      related(nodeShape, (node) => (isManaged(node) ? [keyOf(node)] : [])),
      related(volumeAttachment, ({ spec }) => [{ namespace: '', name: spec.nodeName }]),
      changesOf(podShape, (pod) => {
        const name = pod.spec.nodeName ?? '';
        return nodes.has(name) && mayNeedDisks(pod) ? [{ namespace: '', name }] : [];
      }),
      changesOf(csiDriver, () => [...nodes.keys()].map((name) => ({ namespace: '', name }))),
      // Pods are scheduled after their claims are bound, so the few nodes that wait for a claim poll.
      changesOf(claimShape, () => []),
      changesOf(volumeShape, () => []),
    ],
    async reconcile({ name }, tools) {
      const node = tools.get(nodeShape, '', name);
      const disks = nodes.get(name) ?? new NodeDisks(name, { reservations, forcesDetach });
      nodes.set(name, disks);
      if (node === undefined ? disks.hasAttachments(tools) : isManaged(node)) return disks.reconcile(tools);
      disks.endReservations(() => true);
      nodes.delete(name);
    },
  });
}
