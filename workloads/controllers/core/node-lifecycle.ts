import { type Node, type NodeCondition, node as nodeShape, type Taint } from '../../../apiserver/api/core/node.ts';
import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { setPodCondition } from '../../../apiserver/api/core/pod-conditions.ts';
import { SIMULATED } from '../../../apiserver/api/core/simulated-node.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import { forEachBounded, isNotFound, timestamp, unless } from '../../../apiserver/client/calls.ts';
import { type ControllerRecord, defineController, type Tools } from '../../../apiserver/client/record.ts';
import { each } from '../../../apiserver/client/watches.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import { NodeSilence } from './node-silence.ts';
import { isReady } from './pod-state.ts';

/**
 * Notices nodes that are silent, and taints nodes by their conditions, so that Pods leave them and new ones go elsewhere.
 * Source: pkg/controller/nodelifecycle.
 */
export function nodeLifecycleController(clock: Clock): ControllerRecord {
  const silence = new NodeSilence(clock);
  return defineController({
    name: 'node-lifecycle',
    component: 'node-controller',
    watches: [each(nodeShape), silence.watch],
    // Nothing is known of the time before: every node is new, and gets its time again.
    begin: () => silence.forgetAll(),
    async reconcile({ name }, tools) {
      const node = tools.get(nodeShape, '', name);
      if (node === undefined) {
        silence.forget(name);
        return;
      }
      if (!silence.knows(name) && (!isSimulated(node) || silence.size < WORKLOAD_LIMITS.welcomedNodes))
        tools.event(node, {
          type: 'Normal',
          reason: 'RegisteredNode',
          message: `Node ${name} event: Registered Node ${name} in Controller`,
        });
      const ready = node.status.conditions?.find(({ type }) => type === 'Ready');
      const isSilent = silence.isSilent(name, ready?.lastHeartbeatTime ?? '');
      await taint(tools, isSilent && ready?.status !== 'Unknown' ? await giveUp(tools, node) : node);
    },
  });
}

const isSimulated = ({ metadata }: Node): boolean => metadata.labels?.[SIMULATED] !== undefined;

const KNOWN = ['Ready', 'MemoryPressure', 'DiskPressure', 'PIDPressure'];

/** Nothing is known of the node any more, and its Pods are not ready. */
async function giveUp(tools: Tools, node: Node): Promise<Node> {
  const { name } = node.metadata;
  const now = timestamp(tools.clock.wallMs());
  const changed = await tools.update<Node>(
    nodeShape,
    node,
    (draft) => {
      const before = draft.status.conditions ?? [];
      const isNew = before.length === 0;
      const unknown = (type: string): NodeCondition => {
        const old = before.find((one) => one.type === type);
        return {
          type,
          status: 'Unknown',
          lastHeartbeatTime: old?.lastHeartbeatTime ?? draft.metadata.creationTimestamp ?? null,
          lastTransitionTime: old?.status === 'Unknown' ? (old.lastTransitionTime ?? now) : now,
          reason: isNew ? 'NodeStatusNeverUpdated' : 'NodeStatusUnknown',
          message: isNew ? 'Kubelet never posted node status.' : 'Kubelet stopped posting node status.',
        };
      };
      draft.status.conditions = [...before.filter(({ type }) => !KNOWN.includes(type)), ...KNOWN.map(unknown)];
    },
    { subresource: 'status' },
  );
  tools.event(node, { type: 'Normal', reason: 'NodeNotReady', message: `Node ${name} status is now: NodeNotReady` });
  const pods = tools.list(podShape).filter((pod) => pod.spec.nodeName === name && isReady(pod));
  await forEachBounded(pods, WORKLOAD_LIMITS.podConcurrency, (pod) =>
    unless(
      tools.update<Pod>(
        podShape,
        pod,
        ({ status }) => setPodCondition(status, { type: 'Ready', status: 'False' }, now),
        {
          subresource: 'status',
        },
      ),
      isNotFound,
    ),
  );
  return changed;
}

/** The taint that belongs to a condition in a state. */
const TAINTS: readonly (readonly [type: string, status: string, key: string])[] = [
  ['Ready', 'False', 'node.kubernetes.io/not-ready'],
  ['Ready', 'Unknown', 'node.kubernetes.io/unreachable'],
  ['MemoryPressure', 'True', 'node.kubernetes.io/memory-pressure'],
  ['DiskPressure', 'True', 'node.kubernetes.io/disk-pressure'],
  ['PIDPressure', 'True', 'node.kubernetes.io/pid-pressure'],
  ['NetworkUnavailable', 'True', 'node.kubernetes.io/network-unavailable'],
];
const UNSCHEDULABLE = 'node.kubernetes.io/unschedulable';
const OWN = [...TAINTS.map(([, , key]) => key), UNSCHEDULABLE];

async function taint(tools: Tools, node: Node): Promise<void> {
  const now = timestamp(tools.clock.wallMs());
  if (same(taintsOf(node, now), node.spec.taints ?? [])) return;
  await tools.update<Node>(nodeShape, node, (draft) => {
    const taints = taintsOf(draft, now);
    if (taints.length > 0) draft.spec.taints = taints;
    else delete draft.spec.taints;
  });
}

/** Those of others stay; a node that is not ready also loses the Pods that do not stand it. */
function taintsOf({ spec, status }: Node, now: string): Taint[] {
  const keys = TAINTS.filter(([type, state]) =>
    status.conditions?.some((one) => one.type === type && one.status === state),
  );
  const wanted: Taint[] = keys.flatMap(([type, , key]) => [
    { key, effect: 'NoSchedule' },
    ...(type === 'Ready' ? [{ key, effect: 'NoExecute' }] : []),
  ]);
  if (spec.unschedulable === true) wanted.push({ key: UNSCHEDULABLE, effect: 'NoSchedule' });
  const before = spec.taints ?? [];
  const isSame = (a: Taint, b: Taint): boolean => a.key === b.key && a.effect === b.effect;
  const kept = before.filter((one) => !OWN.includes(one.key) || wanted.some((other) => isSame(one, other)));
  const added = wanted.filter((one) => !before.some((other) => isSame(one, other)));
  return [...kept, ...added.map((one) => ({ ...one, timeAdded: now }))];
}
