import type { Body, Kind } from '../kinds.ts';
import { create, patch, remove, type Write } from '../steps.ts';
import type { Draw, Family, Move } from './draw.ts';
import { createService } from './network.ts';
import { createNode, createNodes, nodeMoves } from './nodes.ts';
import { createBudget, drawPod, LABELS, podMoves, relabel, SELECTOR } from './pods.ts';
import { createStorage, drawClaim } from './storage.ts';

/** Rollouts that are scaled, paused, broken and undone. */
export const deployments: Family = (draw) => {
  const [maxSurge, maxUnavailable] = draw.one([1, 0], [0, 1], [2, 1], ['25%', '25%'], ['100%', 0], [0, '50%']);
  const { setup, moves, change, scale, update } = drawWorkload(draw, 'deployments', {
    replicas: draw.between(1, 4),
    progressDeadlineSeconds: 10_000,
    strategy: draw.maybe({ type: 'Recreate' }) ?? { rollingUpdate: { maxSurge, maxUnavailable } },
    revisionHistoryLimit: draw.maybe(0, 1),
  });
  let paused = false;
  const pause: Move = () => {
    paused = !paused;
    return change({ paused });
  };
  const annotate: Move = () => patch('deployments', 'web', { metadata: { annotations: { note: draw.one('a', 'b') } } });
  return { setup, moves: [...moves, scale, scale, update, update, update, update, pause, annotate, relabel(draw)] };
};

/** ReplicaSets and ReplicationControllers that adopt and release Pods, with a quota that counts them. */
export const replicaSets: Family = (draw) => {
  const [kind, selector] = draw.one(['replicasets', SELECTOR] as const, ['replicationcontrollers', LABELS] as const);
  const { setup, moves, scale } = drawWorkload(draw, kind, { replicas: draw.between(1, 4), selector });
  const cost: Move = () => {
    const annotations = { 'controller.kubernetes.io/pod-deletion-cost': draw.one('-5', '5') };
    return patch('pods', draw.target(), { metadata: { annotations } });
  };
  const stray: Move = () => create('pods', 'stray', drawPod(draw, { schedulerName: 'absent' }));
  const quota: Move = () => create('resourcequotas', 'quota', { spec: { hard: { pods: '50', services: '5' } } });
  return { setup, moves: [...moves, scale, scale, scale, cost, stray, quota, relabel(draw)] };
};

/** Ordered and parallel sets with partitions, start ordinals and claims. */
export const statefulSets: Family = (draw) => {
  const retention = (): Body => ({
    whenDeleted: draw.one('Retain', 'Delete'),
    whenScaled: draw.one('Retain', 'Delete'),
  });
  const updateStrategy: Body = draw.maybe(
    { type: 'OnDelete' },
    { type: 'RollingUpdate' },
    { rollingUpdate: { partition: 1 } },
  );
  // With OnDelete, nothing may depend on the current revision: see exceptions.ts.
  const isRolling = updateStrategy?.type !== 'OnDelete';
  const isOrdered = draw.one(true, false);
  const { setup, moves, change, scale, update } = drawWorkload(draw, 'statefulsets', {
    replicas: draw.between(1, 3),
    serviceName: 'web',
    podManagementPolicy: isOrdered ? 'OrderedReady' : 'Parallel',
    updateStrategy,
    ordinals: draw.maybe({ start: 2 }),
    revisionHistoryLimit: isRolling ? draw.maybe(0, 1) : undefined,
    persistentVolumeClaimRetentionPolicy: retention(),
    volumeClaimTemplates: draw.one(undefined, [{ metadata: { name: 'data' }, spec: drawClaim(draw) }]),
  });
  const own: readonly Move[] = [
    isRolling ? () => change({ updateStrategy: { rollingUpdate: { partition: draw.between(0, 3) } } }) : update,
    () => change({ ordinals: { start: draw.between(0, 2) } }),
    // Keelson deliberately applies a new policy to the claims of unavailable Pods in an ordered set, too.
    isOrdered ? scale : () => change({ persistentVolumeClaimRetentionPolicy: retention() }),
  ];
  return { setup: [createStorage(draw), ...setup], moves: [...moves, ...own, scale, scale, update, update, update] };
};

/** DaemonSets on nodes that come, fail and stop matching. */
export const daemonSets: Family = (draw) => {
  // Upstream updates nodes in random order, so a limit below their number is drawn only when one node matches.
  const isSingle = draw.one(true, false);
  const limit = isSingle ? draw.one(1, '10%') : 3;
  const rollingUpdate = draw.one({ maxUnavailable: limit }, { maxSurge: limit, maxUnavailable: 0 });
  const nodeSelector = { scenario: draw.namespace, disk: 'fast', rack: isSingle ? draw.scoped('rack0') : undefined };
  const { setup, moves, update } = drawWorkload(draw, 'daemonsets', {
    template: drawPod(draw, { nodeSelector, hostNetwork: draw.maybe(true) }),
    updateStrategy: draw.maybe({ type: 'OnDelete' }) ?? { rollingUpdate },
    revisionHistoryLimit: draw.maybe(0, 1),
  });
  const label: Move = () => patch('nodes', draw.target(), { metadata: { labels: { disk: draw.one('fast', 'slow') } } });
  return { setup, moves: [...moves, update, update, update, label, () => createNode(draw, 3), relabel(draw)] };
};

interface Workload extends ReturnType<Family> {
  readonly change: (spec: Body) => Write;
  readonly scale: Move;
  readonly update: Move;
}

function drawWorkload(draw: Draw, kind: Kind, spec: Body): Workload {
  // Two hours make the Pods of the first node ready, but not available.
  const minReadySeconds = draw.maybe(5, 5, 7200);
  const workload = create(kind, 'web', {
    spec: { selector: SELECTOR, template: drawPod(draw), minReadySeconds, ...spec },
  });
  const companions = [createService(draw), createBudget(draw)].filter(() => draw.one(true, false));
  const change = (spec: Body): Write => patch(kind, 'web', { spec });
  let exists = true;
  const removeOrRestore: Move = () => {
    exists = !exists;
    return exists
      ? workload
      : remove(kind, 'web', { propagationPolicy: draw.one('Orphan', 'Foreground', 'Background') });
  };
  const changeOrRestore = (spec: Body): Write => {
    const write = exists ? change(spec) : workload;
    exists = true;
    return write;
  };
  const image = (): string => draw.one('v1', 'v2', 'v3', 'broken');
  return {
    setup: [[...createNodes(draw), ...companions], [workload]],
    moves: [...podMoves(draw), ...nodeMoves(draw), removeOrRestore],
    change: changeOrRestore,
    scale: () => changeOrRestore({ replicas: draw.between(0, 5) }),
    update: () => changeOrRestore({ template: { spec: { containers: [{ name: 'main', image: image() }] } } }),
  };
}
