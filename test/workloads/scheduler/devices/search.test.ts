import assert from 'node:assert/strict';
import { test } from 'node:test';
import { featuresOf } from '../../../../apiserver/scheme/features.ts';
import { NEWEST_RELEASE } from '../../../../apiserver/scheme/releases.ts';
import { Prng } from '../../../../base/prng.ts';
import {
  allocate,
  claim,
  clusterOf,
  type DeviceCluster,
  DRIVER,
  nodeNamed,
  SEED,
  selecting,
  slice,
  times,
} from './kit.ts';

const MATCH = { matchAttribute: `${DRIVER}/group` };
const DISTINCT = { distinctAttribute: `${DRIVER}/group` };
const group = (int: number, size: number): object[] => times(size, () => ({ attributes: { group: { int } } }));
const where = (condition: string) => selecting(`device.attributes["${DRIVER}"].group ${condition}`);
const typesOf = (parts: Partial<DeviceCluster>) =>
  allocate(clusterOf(parts), featuresOf(NEWEST_RELEASE)).map(({ type }) => type);
const counters = (value: number) => ({ slots: { value: `${value}` } });

interface Problem {
  readonly devices: readonly object[];
  readonly claims: readonly object[];
  readonly sharedCounters?: readonly object[];
}

/** Each has devices for exactly `size`, claims for `count`, and too many combinations to try them all. */
const PROBLEMS: Record<string, (size: number, count: number) => Problem> = {
  'one group among smaller ones': (size, count) => ({
    devices: [...times(6, (i) => group(i, size - 1)).flat(), ...group(9, size)],
    claims: [claim('c', [{ count }], { constraints: [MATCH] })],
  }),
  'one group for many requests': (size, count) => ({
    devices: [...group(0, size - 1), ...group(1, size)],
    claims: [
      claim(
        'c',
        times(count, () => ({})),
        { constraints: [MATCH] },
      ),
    ],
  }),
  'a group that an earlier claim must leave': (size, count) => ({
    devices: [...group(0, size), ...times(size, (i) => group(i + 1, 2)).flat()],
    claims: [claim('a', [{ count: 2 * size }]), claim('b', [{ count }], { constraints: [MATCH] })],
  }),
  'a group for each of two claims': (size, count) => ({
    devices: [...group(0, size + 3), ...group(1, size - 1), ...group(2, size)],
    claims: [
      claim('a', [{ count: 8 }]),
      ...['b', 'c'].map((name) => claim(name, [{ count }], { constraints: [MATCH] })),
    ],
  }),
  'devices that a later selector needs': (size, count) => ({
    devices: times(3, (i) => group(i, size)).flat(),
    claims: [claim('a', [{ count: size }, { count: size, ...where('< 2') }]), claim('b', [{ count, ...where('< 1') }])],
  }),
  'a group for requests with and without admin access': (size, count) => ({
    devices: [...group(0, size), ...times(20, (i) => group(i + 1, 1)).flat()],
    claims: [
      claim('a', [{ count: 8 }]),
      claim('b', [{ adminAccess: true }, { count: count - 1 }], { constraints: [MATCH] }),
    ],
  }),
  'distinct groups': (size, count) => ({
    devices: times(size, (i) => group(i, 4)).flat(),
    claims: [claim('c', [{ count: count - 3 }, { count: 3, ...where('< 3') }], { constraints: [DISTINCT] })],
  }),
  'the last alternative': (size, count) => ({
    devices: times(4, (i) => group(i, size)).flat(),
    claims: [claim('c', [[{ count: 2 ** 40 }, { count: count + 2 }, { count }]], { constraints: [MATCH] })],
  }),
  'small partitions after large ones': (size, count) => ({
    sharedCounters: times(size, (i) => ({ name: `card${i}`, counters: counters(2) })),
    devices: times(size, (i) =>
      [2, 1, 1].map((n) => ({ consumesCounters: [{ counterSet: `card${i}`, counters: counters(n) }] })),
    ).flat(),
    claims: [claim('c', [{ count: size + count }])],
  }),
  'shares of devices': (size, count) => ({
    devices: times(size, () => ({ allowMultipleAllocations: true, capacity: counters(5) })),
    claims: times(size + count, (i) => claim(`c${i}`, [{ capacity: { requests: { slots: '2' } } }])),
  }),
};

for (const [name, problemOf] of Object.entries(PROBLEMS))
  test(`the search finds ${name} in any order, and proves that one more device does not fit`, () => {
    const random = new Prng(SEED);
    for (const orderOf of [(i: number) => i, (i: number) => -i, ...times(4, () => () => random.unit())]) {
      const size = random.between(10, 15);
      const types = [size, size + 1].flatMap((count) => {
        const { devices, claims, sharedCounters } = problemOf(size, count);
        const ranked = devices.map((device, i) => ({ device, order: orderOf(i) })).sort((a, b) => a.order - b.order);
        const ordered = ranked.map(({ device }) => device);
        return typesOf({ slices: [slice('p', ordered, { sharedCounters })], claims });
      });
      assert.deepEqual(types, ['fit', 'unfit'], `size ${size}`);
    }
  });

test('a search that reaches its limit says so, and the next node is still tried', () => {
  // Eight disjoint pairs among 15 values do not exist, which only trying them shows.
  const pairs = times(15, (a) => times(a, (b) => ({ attributes: { group: { ints: [a, b] } } }))).flat();
  const slices = [slice('hard', pairs), slice('easy', times(8, (i) => group(i, 1)).flat(), { nodeName: 'm' })];
  const claims = [claim('c', [{ count: 8 }], { constraints: [DISTINCT] })];
  assert.deepEqual(typesOf({ nodes: ['n', 'm'].map(nodeNamed), slices, claims }), ['exhausted', 'fit']);
});

test('a Pod with thousands of requests does not overflow the stack', () => {
  const slices = [slice('p', [{ allowMultipleAllocations: true }])];
  const requests = times(32, () => ({}));
  const types = [32, 200].flatMap((count) =>
    typesOf({ slices, claims: times(count, (i) => claim(`c${i}`, requests)) }),
  );
  assert.deepEqual(types, ['fit', 'exhausted']);
});
