// Compares the scheduler's choice of devices with k8s.io/dynamic-resource-allocation/structured on generated clusters.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { type Features, featuresOf, isAvailable } from '../../../apiserver/scheme/features.ts';
import type { Gate } from '../../../apiserver/scheme/gates.ts';
import { NEWEST_RELEASE, RELEASES } from '../../../apiserver/scheme/releases.ts';
import { NO_FIT } from '../../../workloads/scheduler/devices/rejection.ts';
import { ClusterDraw } from '../../workloads/scheduler/devices/clusters.ts';
import { allocate, type Outcome, SEED, times } from '../../workloads/scheduler/devices/kit.ts';
import { askGo } from '../go/programs.ts';

const CLUSTERS = 250;

/** The gate for each field of the library's `Features`. Admin access is always on, and the other fields are off. */
const GATES = {
  ConsumableCapacity: 'DRAConsumableCapacity',
  DeviceBindingAndStatus: 'DRADeviceBindingConditions',
  DeviceTaints: 'DRADeviceTaints',
  FractionalCapacityRange: 'DRAFractionalCapacityRange',
  ListTypeAttributes: 'DRAListTypeAttributes',
  OptionalNodeOperations: 'DRAOptionalNodeOperations',
  PartitionableDevices: 'DRAPartitionableDevices',
  PrioritizedList: 'DRAPrioritizedList',
} satisfies Record<string, Gate>;

/** The differences in messages, as changes to the library's. */
const REWORDED = [
  // With the pool's name, a Pod's condition would have a sentence for each node.
  [/^.*: asks for all devices, but resource pool \S+/, 'asks for all devices, but a resource pool'],
  // The library has these names in the random order of a map.
  [/both as ("\S+\/\w+") and as ("\w+")/, 'both as $2 and as $1'],
  // Only one of the library's implementations has this prefix.
  [/^claim .*: (device \S+ unsupported attribute value)/, '$1'],
  // The rest repeats this in terms of Go's types.
  [/(could not be converted to bool):.*/, '$1'],
] as const;

interface Response {
  readonly allocations?: readonly object[];
  readonly error?: string;
  readonly isFatal?: boolean;
}

function outcomeOf({ allocations, error, isFatal }: Response): Outcome {
  if (error === undefined) return allocations ? { type: 'fit', allocations } : NO_FIT;
  const message = REWORDED.reduce((text, [from, to]) => text.replace(from, to), error);
  return { type: isFatal ? 'error' : 'unfit', message };
}

/** Drops empty fields, as the encoding of a claim does, and replaces the random IDs of shares. */
const asStored = (outcomes: readonly Outcome[]): unknown =>
  JSON.parse(JSON.stringify(outcomes), (key, value) => {
    if (key === 'shareID') return 'random';
    return typeof value === 'object' && Object.keys(value).length === 0 ? undefined : value;
  });

function goFeatures(features: Features): object {
  const fields = Object.entries(GATES).map(([field, gate]) => [field, isAvailable(features, { gate })]);
  return { AdminAccess: true, ...Object.fromEntries(fields) };
}

const VARIANTS = [
  ...RELEASES.map((release) => [release, featuresOf(release)] as const),
  ['1.36, some of them off', featuresOf('1.36', { DRAPrioritizedList: false, DRAConsumableCapacity: false })] as const,
];

for (const [index, [name, { disabledGates }]] of VARIANTS.entries())
  test(`devices are allocated as by upstream's library with the gates of ${name}`, async (t) => {
    // The library has gates, but cannot emulate an older release.
    const features = { release: NEWEST_RELEASE, disabledGates };
    const firstSeed = (SEED * VARIANTS.length + index) * CLUSTERS;
    const clusters = times(CLUSTERS, (i) => new ClusterDraw(firstSeed + i, features).cluster());
    const requests = clusters.map((cluster) => ({ ...cluster, features: goFeatures(features) }));
    const responses = await askGo<Response[]>('allocator', requests);
    const counts = { fit: 0, unfit: 0, error: 0, elsewhere: 0, exhausted: 0 };
    for (const [i, cluster] of clusters.entries()) {
      const outcomes = allocate(cluster, features);
      const actual = asStored(outcomes);
      const expected = asStored(responses[i]?.map(outcomeOf) ?? []);
      if (!isDeepStrictEqual(actual, expected)) t.diagnostic(JSON.stringify(cluster));
      assert.deepEqual(actual, expected);
      for (const { type } of outcomes) counts[type]++;
    }
    t.diagnostic(JSON.stringify(counts));
    assert.ok(Math.min(counts.fit, counts.unfit, 10 * counts.error) > CLUSTERS / 3, 'each outcome is common');
  });
