import assert from 'node:assert/strict';
import { test } from 'node:test';
import { featuresOf } from '../../../../apiserver/scheme/features.ts';
import { NEWEST_RELEASE } from '../../../../apiserver/scheme/releases.ts';
import { Prng } from '../../../../base/prng.ts';
import { Inventory } from '../../../../workloads/scheduler/devices/inventory.ts';
import type { Body } from '../../storage/kit.ts';
import { ClusterDraw } from './clusters.ts';
import { allocate, allocatedClaim, claim, clusterOf, inventoryOf, nodeNamed, SEED, slice, times } from './kit.ts';

const features = featuresOf(NEWEST_RELEASE);

/** Returns everything that a search can read for a node. */
function contentsOf(inventory: Inventory, node: Body): object {
  const { candidates, flaws } = inventory.on(node, features);
  const devices = candidates.map(({ offer, use, counters }) => {
    const left = [...offer.consumes.keys()].map((name) => counters.left(name));
    return { offer, use, left, isOverdrawn: counters.isOverdrawn };
  });
  return { devices, flaws };
}

test('the maintained inventory equals a rebuilt one after every change, and retains nothing in the end', () => {
  const random = new Prng(SEED);
  const inventory = new Inventory();
  const stored = { slices: new Map<string, Body>(), allocated: new Map<string, Body>() };
  const drawn = times(150, () => new ClusterDraw(random.uint32(), features).cluster());
  // The clusters use the same names, so going from one to the next creates, changes and deletes objects.
  for (const cluster of [...drawn, clusterOf({})]) {
    const changes = (['slices', 'allocated'] as const).flatMap((kind) => {
      const wanted = new Map<string, Body>(cluster[kind].map((one) => [one.metadata.name, one]));
      const names = new Set([...stored[kind].keys(), ...wanted.keys()]);
      return [...names].map((name) => ({ kind, name, now: wanted.get(name), order: random.unit() }));
    });
    for (const { kind, name, now } of changes.sort((a, b) => a.order - b.order)) {
      const change = { now, before: stored[kind].get(name) };
      times(random.between(1, 2), () =>
        kind === 'slices' ? inventory.applySlice(change) : inventory.applyClaim(change),
      );
      if (now === undefined) stored[kind].delete(name);
      else stored[kind].set(name, now);
      const rebuilt = inventoryOf({ slices: [...stored.slices.values()], allocated: [...stored.allocated.values()] });
      for (const node of cluster.nodes) assert.deepEqual(contentsOf(inventory, node), contentsOf(rebuilt, node));
    }
    assert.deepEqual(allocate(cluster, features, inventory), allocate(cluster, features));
  }
  assert.ok(inventory.isEmpty);
});

/** Counts the reads of slices and claims while one claim changes and a Pod is tried on one node. */
function readsPerPod(nodeCount: number, poolOf: (i: number) => Body): number {
  let reads = 0;
  const counted = (object: object): Body =>
    new Proxy(object, {
      get(target, key) {
        reads++;
        const value = Reflect.get(target, key);
        return typeof value === 'object' ? counted(value) : value;
      },
    });
  const devicesOf = (i: number) => times(8, (j) => ({ name: `d${i}-${j}` }));
  const using = (i: number, j: number) =>
    counted(allocatedClaim(`c${i}-${j}`, [{ pool: poolOf(i).name, device: `d${i}-${j}` }]));
  const cluster = clusterOf({
    nodes: [nodeNamed('n0')],
    slices: times(nodeCount, (i) => counted(slice(`s${i}`, devicesOf(i), { nodeName: `n${i}`, pool: poolOf(i) }))),
    allocated: times(nodeCount, (i) => using(i, 0)),
    claims: [claim('c', [{ count: 2 }])],
  });
  const inventory = inventoryOf(cluster);
  allocate(cluster, features, inventory);
  reads = 0;
  inventory.applyClaim({ now: using(0, 1), before: undefined });
  assert.equal(allocate(cluster, features, inventory)[0]?.type, 'fit');
  return reads;
}

test('the work for a Pod on a node is independent of the number of nodes, also if they share a pool', () => {
  const own = (count: number) => readsPerPod(count, (i) => ({ name: `p${i}`, generation: 1, resourceSliceCount: 1 }));
  const shared = (count: number) => readsPerPod(count, () => ({ name: 'p', generation: 1, resourceSliceCount: count }));
  assert.equal(own(500), own(5));
  assert.equal(shared(500), shared(5));
});
