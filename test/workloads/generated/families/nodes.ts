import { POWER_OFF } from '../heartbeats.ts';
import type { Body } from '../kinds.ts';
import { create, patch, patchStatus, type Write } from '../steps.ts';
import type { Draw, Move } from './draw.ts';

export const HOSTNAME = 'kubernetes.io/hostname';

const HEALTHY = [
  { type: 'Ready', status: 'True', reason: 'KubeletReady' },
  ...['MemoryPressure', 'DiskPressure', 'PIDPressure'].map((type) => ({ type, status: 'False' })),
].map((condition) => ({ ...condition, lastHeartbeatTime: '2019-01-01T00:00:00Z' }));

/** Creates a ready node. Each has its own zone, so that no eviction waits for the zone's rate limit. */
export function createNode(draw: Draw, number: number, { cpu = 64, taints, conditions = HEALTHY }: Body = {}): Write {
  const name = draw.scoped(`node${number}`);
  const topology = { [HOSTNAME]: name, 'topology.kubernetes.io/zone': name, rack: draw.scoped(`rack${number % 2}`) };
  return create('nodes', name, {
    metadata: {
      labels: { scenario: draw.namespace, disk: 'fast', ...topology },
      annotations: { 'volumes.kubernetes.io/controller-managed-attach-detach': 'true' },
    },
    spec: { taints },
    status: {
      capacity: { cpu: String(cpu), memory: `${cpu}Gi`, pods: '110' },
      conditions,
    },
  });
}

/** Creates the first node again. Upstream remembers the heartbeat of a deleted node, so it needs another. */
export const registerAgain = (draw: Draw): Write =>
  createNode(draw, 0, { conditions: HEALTHY.map((one) => ({ ...one, lastHeartbeatTime: '2019-06-01T00:00:00Z' })) });

/** Creates a node and a spare one, which the scheduler avoids. Between equal nodes it would choose at random. */
export const createNodes = (draw: Draw): readonly Write[] => [
  createNode(draw, 0),
  createNode(draw, 1, { taints: [{ key: 'spare', effect: 'PreferNoSchedule' }] }),
];

/** Ends the heartbeats of the first node. */
export const powerOff = (draw: Draw): Write =>
  patchStatus('nodes', draw.scoped('node0'), { conditions: [{ type: 'Ready', reason: POWER_OFF }] });

function powerOn(draw: Draw): Write {
  // Any change of this time counts as a heartbeat.
  const lastHeartbeatTime = new Date(Date.UTC(2020, 0, 1, 0, draw.between(0, 1e6))).toISOString();
  return patchStatus('nodes', draw.scoped('node0'), {
    conditions: HEALTHY.map((one) => ({ ...one, lastHeartbeatTime })),
  });
}

/** Returns moves by which the first node fails, is drained or recovers. */
export function nodeMoves(draw: Draw): readonly Move[] {
  const name = draw.scoped('node0');
  const report = (type: string, status: string): Write =>
    patchStatus('nodes', name, { conditions: [{ type, status }] });
  const taint = (key: string, effect: string): Write => patch('nodes', name, { spec: { taints: [{ key, effect }] } });
  const cordon = (unschedulable: boolean): Write => patch('nodes', name, { spec: { unschedulable } });
  const untaint = patch('nodes', name, { spec: { taints: null } });
  // One trouble at a time, because a patch replaces all taints, including those of the node controller.
  let recovery: Write | undefined;
  const toggle: Move = () => {
    const [write, undo] =
      recovery !== undefined
        ? [recovery]
        : draw.one(
            [report('Ready', 'False'), report('Ready', 'True')] as const,
            [powerOff(draw), powerOn(draw)] as const,
            [report('DiskPressure', 'True'), report('DiskPressure', 'False')] as const,
            [taint('repair', draw.one('NoExecute', 'NoExecute', 'NoSchedule')), untaint] as const,
            [cordon(true), cordon(false)] as const,
          );
    recovery = undo;
    return write;
  };
  return [toggle, toggle];
}
