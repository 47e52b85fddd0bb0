import assert from 'node:assert/strict';
import type { Node } from '../../apiserver/api/core/node.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import { deviceClass } from '../../apiserver/api/resource/device-class.ts';
import type { ResourceClaim } from '../../apiserver/api/resource/resource-claim.ts';
import type { ResourceSlice } from '../../apiserver/api/resource/resource-slice.ts';
import type { Tools } from '../../apiserver/controller-api/record.ts';
import { BASELINE_FEATURES } from '../../apiserver/scheme/features.ts';
import { WORKLOAD_LIMITS } from '../../workloads/limits.ts';
import { claimedDevices } from '../../workloads/scheduler/devices/claims.ts';
import { Inventory } from '../../workloads/scheduler/devices/inventory.ts';
import { parseFlags } from '../flags.ts';
import { machineText, thisMachine } from '../report/machine.ts';

const NODE_COUNTS = [100, 1000, 5000];
const WARM_UP_PODS = 20;
const PODS = 40;
const DRIVER = 'gpu.example.com';
const DEVICES = Array.from({ length: 8 }, (_, i) => ({ name: `gpu-${i}`, attributes: { numa: { int: i % 2 } } }));
const CLASS = { metadata: {}, spec: { selectors: [{ cel: { expression: `device.driver == "${DRIVER}"` } }] } };
const CLAIM = { metadata: {}, spec: { devices: { requests: [{ name: 'gpu', exactly: { count: 1 } }] } }, status: {} };
const POD = { metadata: {}, spec: { resourceClaims: [{ name: 'gpu', resourceClaimName: 'gpu' }] }, status: {} } as Pod;

export const DEVICES_HELP = `keelson bench devices: the scheduler's CPU time to find one device for a Pod, without a server

  npm run bench -- devices

Each node has eight devices, half of them allocated. As in the scheduler, up to ${WORKLOAD_LIMITS.comparedNodes} nodes are tried for a Pod.
`;

/** Runs the device benchmark and returns the exit code. `args` is the command line from `devices` on. */
export async function benchDevices(args: readonly string[]): Promise<number> {
  parseFlags(args.slice(1), {}, []);
  process.stdout.write(`${machineText(thisMachine())}\n`);
  cpuMsPerPod(WORKLOAD_LIMITS.comparedNodes); // Otherwise the first row would include the JIT compiler.
  for (const count of NODE_COUNTS)
    process.stdout.write(`${count} nodes: ${cpuMsPerPod(count).toFixed(1)} ms per Pod\n`);
  return 0;
}

function cpuMsPerPod(nodeCount: number): number {
  const names = Array.from({ length: nodeCount }, (_, i) => `node-${i}`);
  const nodes = names.map((name) => ({ metadata: { name }, status: {} }) as Node);
  const slices = names.map(sliceOf);
  const claims = names.flatMap((pool) => DEVICES.slice(0, 4).map(({ name }) => claimOf(pool, name)));
  const inventory = new Inventory();
  inventory.load(slices, claims);
  const tools = {
    features: BASELINE_FEATURES,
    clock: { nowMs: () => 0 },
    get: (shape: unknown) => (shape === deviceClass ? CLASS : CLAIM),
    list: () => [],
  } as unknown as Tools;
  const schedule = (index: number): void => {
    const devices = claimedDevices(POD, tools, inventory);
    const first = (index * WORKLOAD_LIMITS.comparedNodes) % nodeCount;
    for (const node of nodes.slice(first, first + WORKLOAD_LIMITS.comparedNodes))
      assert.ok(devices.type === 'claimed' && devices.on(node).type === 'fit');
    inventory.applyClaim({ now: claimOf(`node-${index}`, 'gpu-4'), before: undefined });
  };
  for (let i = 0; i < WARM_UP_PODS; i++) schedule(i);
  const start = process.cpuUsage();
  for (let i = 0; i < PODS; i++) schedule(WARM_UP_PODS + i);
  const { user, system } = process.cpuUsage(start);
  return (user + system) / 1000 / PODS;
}

function sliceOf(name: string): ResourceSlice {
  const pool = { name, generation: 1, resourceSliceCount: 1 };
  return {
    apiVersion: 'resource.k8s.io/v1',
    kind: 'ResourceSlice',
    metadata: { name },
    spec: { driver: DRIVER, nodeName: name, pool, devices: DEVICES },
  };
}

function claimOf(pool: string, device: string): ResourceClaim {
  const allocation = { devices: { results: [{ request: 'gpu', driver: DRIVER, pool, device }] } };
  return {
    apiVersion: 'resource.k8s.io/v1',
    kind: 'ResourceClaim',
    metadata: { name: `${pool}-${device}` },
    spec: { devices: { requests: [] } },
    status: { allocation },
  };
}
