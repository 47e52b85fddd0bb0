import type { Body } from '../kinds.ts';
import { create, patch, remove, type Write } from '../steps.ts';
import type { Draw, Family, Move } from './draw.ts';
import { createNodes, HOSTNAME, nodeMoves, powerOff } from './nodes.ts';
import { behave, drawPod } from './pods.ts';

/** Creates a CSI driver that is named after the scenario, and a class. */
export function createStorage(
  draw: Draw,
  { provisioner = draw.namespace, attachRequired = false } = {},
): readonly Write[] {
  const volumeBindingMode = draw.one('Immediate', 'WaitForFirstConsumer');
  const storageClass = { provisioner, volumeBindingMode, reclaimPolicy: draw.one('Delete', 'Retain') };
  return [
    create('csidrivers', draw.namespace, { spec: { attachRequired } }),
    create('storageclasses', draw.scoped('class'), storageClass),
  ];
}

/** Returns the spec of a claim of the scenario's class. */
export const drawClaim = (draw: Draw): Body => ({
  storageClassName: draw.scoped('class'),
  accessModes: [draw.maybe('ReadWriteMany', 'ReadWriteMany', 'ReadWriteOncePod') ?? 'ReadWriteOnce'],
  resources: { requests: { storage: `${draw.between(1, 3)}Gi` } },
});

/** One claim that is created, used, deleted and restored among volumes that may or may not suit it. */
export const claims: Family = (draw) => {
  let [volumes, pods] = [0, 0];
  // Keelson deliberately binds a restored claim to a volume that names it without a UID, so the two never meet.
  const isRestored = draw.one(true, false, false);
  const addVolume = (): Write => createVolume(draw, volumes++, { isRestored });
  const addPod: Move = () => create('pods', `pod${pods++}`, drawPod(draw, { volumes: [useClaim('data')] }));
  // Upstream serves waiting claims in random order, so only one competes for the volumes.
  let exists = true;
  const toggle: Move = () => {
    exists = !exists;
    return exists ? createClaim(draw, { isRestored }) : remove('persistentvolumeclaims', 'data');
  };
  const moves: readonly Move[] = [
    () => remove('pods', draw.target()),
    () => remove('persistentvolumes', draw.target()),
    () => patch('persistentvolumes', draw.target(), { spec: { claimRef: null } }),
  ];
  const storage = createStorage(draw, { provisioner: draw.one(draw.namespace, 'kubernetes.io/no-provisioner') });
  return {
    setup: [[...createNodes(draw), ...storage, addVolume(), addVolume()], [createClaim(draw, { isRestored })]],
    moves: [...moves, addVolume, addPod, addPod, toggle, toggle, toggle],
  };
};

function createClaim(draw: Draw, { isRestored }: { readonly isRestored: boolean }): Write {
  const { storageClassName, ...spec } = drawClaim(draw);
  const volumeName = draw.scoped(`volume${draw.between(0, 2)}`);
  const variants: readonly Body[] = [
    { spec: { storageClassName } },
    { spec: { storageClassName, volumeMode: draw.maybe('Block') } },
    { spec: { storageClassName, selector: { matchLabels: { tier: 'gold' } } } },
    { spec: { storageClassName, volumeName } },
    { annotations: { 'volume.beta.kubernetes.io/storage-class': storageClassName } },
  ];
  const restored = {
    spec: { storageClassName, volumeName },
    annotations: { 'pv.kubernetes.io/bind-completed': 'yes' },
  };
  const { annotations, spec: rest } = isRestored ? restored : draw.one(...variants);
  return create('persistentvolumeclaims', 'data', { metadata: { annotations }, spec: { ...spec, ...rest } });
}

function createVolume(draw: Draw, number: number, { isRestored }: { readonly isRestored: boolean }): Write {
  const name = draw.scoped(`volume${number}`);
  const matchExpressions = [{ key: HOSTNAME, operator: 'In', values: [draw.scoped(draw.one('node0', 'node1'))] }];
  const reserved = { namespace: draw.namespace, name: number === 0 && !isRestored ? 'data' : 'other' };
  const spec = {
    storageClassName: draw.scoped('class'),
    capacity: { storage: `${draw.between(1, 4) * 1024 + number}Mi` },
    accessModes: draw.one(['ReadWriteOnce'], ['ReadWriteOnce', 'ReadWriteMany']),
    persistentVolumeReclaimPolicy: draw.maybe('Delete'),
    volumeMode: draw.maybe('Block', 'Filesystem'),
    claimRef: draw.maybe(reserved),
    nodeAffinity: draw.maybe({ required: { nodeSelectorTerms: [{ matchExpressions }] } }),
    csi: { driver: draw.namespace, volumeHandle: name },
  };
  return create('persistentvolumes', name, { metadata: { labels: { tier: draw.one('gold', 'silver') } }, spec });
}

const useClaim = (claimName: string): Body => ({ name: 'disk', persistentVolumeClaim: { claimName } });

/** Pods that share and hand over attached volumes while their node fails. */
export const attachments: Family = (draw) => {
  let count = 0;
  const addPod = (): Write => {
    const ephemeral = { name: 'disk', ephemeral: { volumeClaimTemplate: { spec: drawClaim(draw) } } };
    const volumes = [draw.one(useClaim('data'), useClaim('data'), ephemeral)];
    const nodeSelector = { scenario: draw.namespace, [HOSTNAME]: draw.maybe(draw.scoped('node1')) };
    return create('pods', `pod${count++}`, drawPod(draw, { volumes, nodeSelector }));
  };
  const drivers = ['node0', 'node1'].map((nodeID) =>
    create('csinodes', draw.scoped(nodeID), { spec: { drivers: [{ name: draw.namespace, nodeID }] } }),
  );
  const taints = [{ key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }];
  const outage = [[patch('nodes', draw.scoped('node0'), { spec: { taints } }), powerOff(draw)]];
  const shutDown: Move = () => outage.pop() ?? addPod();
  const removePod: Move = () => remove('pods', draw.target(), { gracePeriodSeconds: draw.maybe(0) });
  return {
    setup: [
      [...createNodes(draw), ...drivers, ...createStorage(draw, { attachRequired: true })],
      [create('persistentvolumeclaims', 'data', { spec: drawClaim(draw) })],
      [addPod()],
    ],
    moves: [
      addPod,
      addPod,
      removePod,
      removePod,
      behave(draw, '0'),
      ...(draw.maybe([shutDown, shutDown]) ?? nodeMoves(draw)),
    ],
  };
};
