import type { Node, NodeCondition } from '../../apiserver/api/core/node.ts';
import { same } from '../../apiserver/api/meta/rules.ts';
import { timestamp } from '../../apiserver/controller-api/calls.ts';
import type { New } from '../../apiserver/controller-api/record.ts';
import { type Features, isAvailable } from '../../apiserver/scheme/features.ts';
import { gitVersionOf } from '../../apiserver/version.ts';
import { hostIpOf, podRangeOf } from './addresses.ts';

/** A simulated node of a cluster; `index` counts from 1. */
export interface SimulatedNode {
  /** Overrides the run time of an image's own entry point in a Pod that is expected to end. */
  readonly entryPointMs?: number | undefined;
  readonly name: string;
  readonly index: number;
  /** Whether it is a Node of a fork. Its Pods keep the addresses that they have, and new ones get `hostIP`. */
  readonly isForked?: boolean;
  readonly hostIP?: string | undefined;
}

export const simulatedNodes = (count: number): readonly SimulatedNode[] =>
  Array.from({ length: count }, (_, i) => ({ name: `node-${i + 1}`, index: i + 1 }));

/** The time of a report, and the server whose release the node has. */
interface Moment {
  readonly nowMs: number;
  readonly features: Features;
}

export function nodeObject(simulated: SimulatedNode, moment: Moment): New<Node> {
  const { name, index } = simulated;
  const zone = `zone-${((index - 1) % 3) + 1}`;
  const cidr = podRangeOf(index);
  return {
    metadata: {
      name,
      labels: {
        'simulation.keelson/node': 'simulated',
        'kubernetes.io/hostname': name,
        'kubernetes.io/os': 'linux',
        'kubernetes.io/arch': 'amd64',
        'topology.kubernetes.io/region': 'local',
        'topology.kubernetes.io/zone': zone,
      },
    },
    spec: { podCIDR: cidr, podCIDRs: [cidr] },
    status: nodeStatus(simulated, undefined, moment),
  };
}

const DECLARED_FEATURES = [
  'InPlacePodLevelResourcesVerticalScaling',
  'InPlacePodVerticalScalingInitContainers',
  'RestartAllContainersOnContainerExits',
];
const GATED_FEATURES = ['DRAOptionalNodeOperations', 'InPlacePodVerticalScalingMemoryBackedVolumes'] as const;
const CAPACITY = { cpu: '16', memory: '64Gi', 'ephemeral-storage': '100Gi', pods: '110' };

export function nodeStatus(
  simulated: SimulatedNode,
  before: Node | undefined,
  { nowMs, features }: Moment,
): Node['status'] {
  const { name, index } = simulated;
  const extended = extendedIn(before?.status.capacity);
  return {
    capacity: { ...CAPACITY, ...extended },
    allocatable: { ...CAPACITY, ...extended },
    conditions: healthyConditions(before?.status.conditions ?? [], timestamp(nowMs)),
    addresses: [
      { type: 'InternalIP', address: hostIpOf(index) },
      { type: 'Hostname', address: name },
    ],
    declaredFeatures: isAvailable(features, { gate: 'NodeDeclaredFeatures' })
      ? [...DECLARED_FEATURES, ...GATED_FEATURES.filter((gate) => isAvailable(features, { gate }))].sort()
      : undefined,
    daemonEndpoints: { kubeletEndpoint: { Port: 0 } },
    nodeInfo: {
      machineID: name,
      systemUUID: name,
      bootID: name,
      kernelVersion: 'simulated',
      osImage: 'Keelson simulated node',
      containerRuntimeVersion: 'simulated://1',
      kubeletVersion: gitVersionOf(features.release),
      kubeProxyVersion: '',
      operatingSystem: 'linux',
      architecture: 'amd64',
    },
  };
}

/** Returns huge pages and extended resources, such as `example.com/gpu`, which users advertise in a node's capacity. */
const extendedIn = (amounts: Readonly<Record<string, string>> = {}): Record<string, string> =>
  Object.fromEntries(Object.entries(amounts).filter(([name]) => name.includes('/') || name.startsWith('hugepages-')));

/** Reports whether a node's allocatable resources have yet to follow its capacity. */
export const hasNewResources = ({ status }: Node): boolean =>
  !same(extendedIn(status.capacity), extendedIn(status.allocatable));

/** Reports whether a node last reported under another release. */
export const hasOtherRelease = ({ status }: Node, { release }: Features): boolean =>
  status.nodeInfo.kubeletVersion !== gitVersionOf(release);

const CONDITIONS = [
  ['MemoryPressure', 'False', 'KubeletHasSufficientMemory', 'kubelet has sufficient memory available'],
  ['DiskPressure', 'False', 'KubeletHasNoDiskPressure', 'kubelet has no disk pressure'],
  ['PIDPressure', 'False', 'KubeletHasSufficientPID', 'kubelet has sufficient PID available'],
  ['Ready', 'True', 'KubeletReady', 'kubelet is posting ready status'],
] as const;

/** Returns the conditions that a kubelet without problems reports. */
export const healthyConditions = (before: readonly NodeCondition[], now: string): NodeCondition[] =>
  CONDITIONS.map(([type, status, reason, message]) => {
    const old = before.find((condition) => condition.type === type);
    const lastTransitionTime = old?.status === status ? (old.lastTransitionTime ?? now) : now;
    return { type, status, lastHeartbeatTime: now, lastTransitionTime, reason, message };
  });

/**
 * Reports whether the node must post its status again: it is not ready, or it last did in another period.
 * Periods end at `phaseMs`, so that nodes do not all post together; like condition times, it is in whole seconds.
 */
export function needsHeartbeat(
  { status }: Node,
  { nowMs, everyMs, phaseMs }: { readonly nowMs: number; readonly everyMs: number; readonly phaseMs: number },
): boolean {
  const ready = status.conditions?.find(({ type }) => type === 'Ready');
  const periodOf = (ms: number): number => Math.floor((ms - phaseMs) / everyMs);
  return ready?.status !== 'True' || periodOf(nowMs) !== periodOf(Date.parse(ready.lastHeartbeatTime ?? '') || 0);
}
