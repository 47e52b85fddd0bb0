import assert from 'node:assert/strict';
import { deviceClass } from '../../../../apiserver/api/resource/device-class.ts';
import { deviceTaintRule } from '../../../../apiserver/api/resource/device-taint-rule.ts';
import type { Features } from '../../../../apiserver/scheme/features.ts';
import { Prng } from '../../../../base/prng.ts';
import { allocationOf } from '../../../../workloads/scheduler/devices/allocation.ts';
import { claimedDevices } from '../../../../workloads/scheduler/devices/claims.ts';
import { Inventory } from '../../../../workloads/scheduler/devices/inventory.ts';
import type { Rejection } from '../../../../workloads/scheduler/devices/rejection.ts';
import type { Body } from '../../storage/kit.ts';

export const SEED = Number(process.env['KEELSON_SEED'] ?? 1);
export const DRIVER = 'gpu.example.com';

/** The input of one attempt. */
export interface DeviceCluster {
  readonly nodes: readonly Body[];
  readonly classes: readonly Body[];
  readonly slices: readonly Body[];
  /** The claims of other Pods. */
  readonly allocated: readonly Body[];
  readonly claims: readonly Body[];
}

export type Outcome = { readonly type: 'fit'; readonly allocations: readonly Body[] } | Rejection;

export const times = <T>(length: number, create: (i: number) => T): T[] => Array.from({ length }, (_, i) => create(i));

export const nodeNamed = (name: string): Body => ({ metadata: { name }, spec: {}, status: {} });

/** Returns the only slice of a pool on the node `n`, unless `spec` says otherwise. Devices are named by index. */
export function slice(name: string, devices: readonly object[], spec: object = {}): Body {
  const pool = { name, generation: 1, resourceSliceCount: 1 };
  const named = devices.map((device, i) => ({ name: `d${i}`, ...device }));
  return { metadata: { name }, spec: { driver: DRIVER, nodeName: 'n', pool, devices: named, ...spec } };
}

/** Returns a claim with the requests `r0`, `r1` and so on. A list stands for alternatives. */
export function claim(name: string, requests: readonly object[], more: object = {}): Body {
  const complete = (request: object) => ({
    deviceClassName: 'any',
    allocationMode: 'ExactCount',
    count: 1,
    ...request,
  });
  const named = requests.map((request, i) =>
    Array.isArray(request)
      ? { name: `r${i}`, firstAvailable: request.map((one, j) => ({ name: `s${j}`, ...complete(one) })) }
      : { name: `r${i}`, exactly: complete(request) },
  );
  return { metadata: { namespace: 'default', name }, spec: { devices: { requests: named, ...more } }, status: {} };
}

export const allocatedClaim = (name: string, results: readonly object[]): Body => ({
  ...claim(name, []),
  status: { allocation: { devices: { results: results.map((one) => ({ driver: DRIVER, ...one })) } } },
});

export const selecting = (expression: string) => ({ selectors: [{ cel: { expression } }] });

export const clusterOf = (parts: Partial<DeviceCluster>): DeviceCluster => ({
  nodes: [nodeNamed('n')],
  classes: [{ metadata: { name: 'any' }, spec: {} }],
  slices: [],
  allocated: [],
  claims: [],
  ...parts,
});

export function inventoryOf({ slices, allocated }: Pick<DeviceCluster, 'slices' | 'allocated'>): Inventory {
  const inventory = new Inventory();
  inventory.load(slices, allocated);
  return inventory;
}

/** Starts an attempt for a Pod with the cluster's claims. No time passes, and listing slices or claims fails. */
export function attempt({ classes, claims }: DeviceCluster, features: Features, inventory: Inventory) {
  const tools = {
    features,
    clock: { nowMs: () => 0 },
    list: (shape: unknown) => (shape === deviceTaintRule ? [] : assert.fail('an attempt lists the cluster')),
    get: (shape: unknown, _: string, name: string) =>
      (shape === deviceClass ? classes : claims).find(({ metadata }) => metadata.name === name),
  };
  const resourceClaims = claims.map(({ metadata: { name } }) => ({ name, resourceClaimName: name }));
  const devices = claimedDevices(
    { metadata: {}, spec: { resourceClaims }, status: {} } as never,
    tools as never,
    inventory,
  );
  assert.ok(devices.type === 'claimed');
  return devices;
}

/** Returns the outcome for each node. An error ends an attempt, so the next node gets a new one. */
export function allocate(cluster: DeviceCluster, features: Features, inventory = inventoryOf(cluster)): Outcome[] {
  const tools = { features, random: new Prng(1) };
  let devices = attempt(cluster, features, inventory);
  return cluster.nodes.map((node) => {
    if (devices.rejections.has('error')) devices = attempt(cluster, features, inventory);
    const plan = devices.on(node);
    if (plan.type !== 'fit') return plan;
    const allocations = cluster.claims.map((one) => {
      const choices = plan.choices.filter(({ alternative }) => alternative.claim === one);
      return allocationOf(one, choices, { node, tools });
    });
    return { type: 'fit', allocations };
  });
}
