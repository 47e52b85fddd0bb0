// Pins the rules that test/conformance/upstream/allocator.test.ts compares with upstream's library.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { featuresOf } from '../../../../apiserver/scheme/features.ts';
import type { Release } from '../../../../apiserver/scheme/releases.ts';
import type { Body } from '../../storage/kit.ts';
import {
  allocate,
  allocatedClaim,
  claim,
  clusterOf,
  type DeviceCluster,
  DRIVER,
  nodeNamed,
  selecting,
  slice,
} from './kit.ts';

const ALL = { allocationMode: 'All' };
const ADMIN = { adminAccess: true };
const MATCH = { constraints: [{ matchAttribute: `${DRIVER}/a` }] };
const DISTINCT = { constraints: [{ distinctAttribute: `${DRIVER}/a` }] };
const SHARED = { allowMultipleAllocations: true, capacity: { lanes: { value: '4' } } };
const having = (...values: object[]) => values.map((a) => ({ attributes: { a } }));
const where = (rest: string) => selecting(`device.attributes["${DRIVER}"].a${rest}`);
const lanes = (amount: string, name = 'lanes') => ({ capacity: { requests: { [name]: amount } } });
const inUse = (more: object = {}) => [allocatedClaim('other', [{ pool: 'p', device: 'd0', ...more }])];

const asking = (devices: readonly object[], requests: readonly object[], more?: object) => ({
  slices: [slice('p', devices)],
  claims: [claim('c', requests, more)],
});

function allocationOf(parts: Partial<DeviceCluster>, release: Release = '1.38'): Body {
  const [outcome] = allocate(clusterOf(parts), featuresOf(release));
  return outcome?.type === 'fit' ? outcome.allocations[0] : outcome;
}

/** Returns the names of the devices, or the type of the rejection. */
function devicesOf(parts: Partial<DeviceCluster>, release?: Release): string {
  const { type, devices } = allocationOf(parts, release);
  return type ?? devices.results.map(({ device }: Body) => device).join(' ');
}

test('list attributes match by a common value, and are distinct without one', () => {
  const devices = having({ ints: [1, 2] }, { ints: [2, 3] }, { ints: [3, 1] }, { int: 2 }, { strings: ['2'] });
  assert.equal(devicesOf(asking(devices, [{ count: 3 }], MATCH)), 'd0 d1 d3');
  assert.equal(devicesOf(asking(devices, [{ count: 3 }], DISTINCT)), 'd2 d3 d4');
  assert.equal(devicesOf(asking(devices, [{ ...ALL, ...where('.includes(2)') }])), 'd0 d1 d3');
  assert.equal(devicesOf(asking(devices, [{}], MATCH), '1.37'), 'error');
});

test('a device that skips node operations needs a node that declares the feature', () => {
  const parts = { ...asking([], [{}]), slices: [slice('p', [{}], { skipNodeOperations: ['*'] })] };
  const nodes = [{ ...nodeNamed('n'), status: { declaredFeatures: ['DRAOptionalNodeOperations'] } }];
  assert.equal(devicesOf(parts), 'unfit');
  assert.equal(devicesOf({ claims: inUse({ skipNodeOperations: ['*'] }) }), 'unfit');
  assert.deepEqual(allocationOf({ ...parts, nodes }).devices.results[0].skipNodeOperations, ['*']);
});

test("a request for capacity is rounded up by the device's policy", () => {
  const range = { default: '5', validRange: { min: '2', step: '3', max: '8' } };
  const values = { default: '1', validValues: ['1', '4'] };
  const steps = (step: string) => ({ default: '0', validRange: { min: '0', step } });
  for (const [requestPolicy, request, release, expected] of [
    [undefined, {}, '1.37', '2Ki'],
    [undefined, lanes('3Ki'), '1.37', 'unfit'],
    [undefined, lanes('1', 'other'), '1.37', 'unfit'],
    [undefined, lanes('1', `${DRIVER}/lanes`), '1.37', '1'],
    [undefined, { capacity: { requests: { lanes: '1', [`${DRIVER}/lanes`]: '1' } } }, '1.37', 'error'],
    [undefined, lanes('-1'), '1.37', 'error'],
    [undefined, lanes('1'), '1.35', 'error'],
    [range, {}, '1.37', '5'],
    [range, lanes('1'), '1.37', '2'],
    [range, lanes('6'), '1.37', '8'],
    [range, lanes('9'), '1.37', 'unfit'],
    [range, lanes('10E'), '1.37', 'error'],
    [values, lanes('2'), '1.37', '4'],
    [values, lanes('5'), '1.37', 'unfit'],
    [values, { ...lanes('5'), ...ADMIN }, '1.37', undefined],
    [steps('1024'), lanes('1'), '1.37', '1024'],
    [steps('250m'), lanes('1100m'), '1.37', '2'],
    [steps('250m'), lanes('1100m'), '1.38', '1250m'],
  ] as const) {
    const device = { ...SHARED, capacity: { lanes: { value: '2Ki', requestPolicy } } };
    const { type, devices } = allocationOf(asking([device], [request]), release);
    assert.equal(type ?? devices.results[0].consumedCapacity?.lanes, expected, JSON.stringify(request));
  }
});

test('stored shares count under either name, and never add capacity', () => {
  for (const [devices, consumedCapacity, requests, expected] of [
    [[SHARED], { [`${DRIVER}/lanes`]: '3' }, [lanes('2')], 'unfit'],
    [[SHARED], { lanes: '-4' }, [lanes('4'), lanes('4')], 'unfit'],
    [[SHARED, SHARED], { lanes: '4' }, [ALL], 'unfit'],
    [[SHARED], { lanes: '4' }, [ADMIN], 'd0'],
    [[{}, {}], {}, [{}], 'd1'],
  ] as const)
    assert.equal(
      devicesOf({ ...asking(devices, requests), allocated: inUse({ shareID: '1', consumedCapacity }) }),
      expected,
    );
});

test('requests are allocated or fail as in kube-scheduler', () => {
  const tainted = [{ taints: [{ key: 'k', value: 'v', effect: 'NoSchedule' }] }];
  const twice = [{ attributes: { [`${DRIVER}/a`]: { int: 1 }, a: { int: 2 } } }];
  const builds = having({ version: '1.0.0+a' }, { version: '1.0.0+b' });
  for (const [why, parts, expected] of [
    ['a device once in a claim', asking([{}, {}], [ADMIN, {}]), 'd0 d1'],
    ['build metadata', asking(builds, [{ count: 2 }], MATCH), 'd0 d1'],
    ['a version compared with a string', asking(builds, [where(' == "1.0.0"')]), 'error'],
    ['the qualified name', asking(twice, [where(' == 1')]), 'd0'],
    ['a toleration without a key', asking(tainted, [{ tolerations: [{ operator: 'Equal', value: 'v' }] }]), 'd0'],
    ['a faulty device that is not reached', asking([...builds, {}], [{ count: 2, ...where(' != 1') }]), 'd0 d1'],
    ['too many devices', asking([{}], [{ count: 33 }]), 'error'],
    ['all devices against a constraint', asking(having({ int: 1 }, { int: 2 }), [ALL], MATCH), 'error'],
  ] as const)
    assert.equal(devicesOf(parts), expected, why);
  assert.equal(devicesOf(asking([{ bindsToNode: true }, ...tainted], [{}]), '1.35'), 'd1', 'gates that are off');
});

test('a pool is judged by the slices that reach the node', () => {
  const part = (nodeName: string, generation: number, resourceSliceCount: number) =>
    slice(nodeName, [{}], { nodeName, pool: { name: 'p', generation, resourceSliceCount } });
  for (const [slices, expected] of [
    [[part('n', 1, 2), part('m', 1, 2)], 'd0'],
    [[part('n', 1, 1), part('m', 2, 2)], 'd0'],
    [[part('n', 1, 2), part('m', 2, 1)], 'unfit'],
  ] as const)
    assert.equal(devicesOf({ ...asking([], [{}]), slices }), expected);
});

test('a pool with a negative or overdrawn counter gets no further partitions', () => {
  const sharedCounters = [{ name: 's', counters: { x: { value: '1' }, y: { value: '1' } } }];
  const using = (name: string, value: string) => ({
    consumesCounters: [{ counterSet: 's', counters: { [name]: { value } } }],
  });
  const outcomes = ['1', '2', '-1'].map((value) => {
    const slices = [slice('p', [using('x', value), using('y', '1')], { sharedCounters })];
    return devicesOf({ ...asking([], [{}]), slices, allocated: inUse() });
  });
  assert.deepEqual(outcomes, ['d1', 'unfit', 'unfit']);
});

test('pools of two drivers with the same name have separate counters', () => {
  const part = { consumesCounters: [{ counterSet: 's', counters: { x: { value: '1' } } }] };
  const pool = { name: 'p', generation: 1, resourceSliceCount: 1 };
  const sliceOf = (driver: string, value: string) =>
    slice(driver, [part], { driver, pool, sharedCounters: [{ name: 's', counters: { x: { value } } }] });
  for (const [value, request, expected] of [
    ['1', { count: 2 }, 'd0 d0'],
    ['1', ALL, 'd0 d0'],
    ['0', { count: 2 }, 'unfit'],
  ] as const) {
    const slices = [sliceOf(DRIVER, '1'), sliceOf('z.example.com', value)];
    assert.equal(devicesOf({ ...asking([], [request]), slices }), expected);
  }
});

test('an allocation has each node requirement once, and from 1.37 no list of all requests', () => {
  const term = (operator: string) => ({ matchExpressions: [{ key: 'rack', operator }], matchFields: [] });
  const devices = [[term('DoesNotExist')], [term('Exists'), term('DoesNotExist')]].map((nodeSelectorTerms) => ({
    nodeSelector: { nodeSelectorTerms },
  }));
  const slices = [slice('p', devices, { nodeName: undefined, perDeviceNodeSelection: true })];
  const parts = { slices, claims: [claim('c', [{ count: 2 }], { config: [{ requests: ['r0'] }] })] };
  assert.deepEqual(allocationOf(parts).nodeSelector.nodeSelectorTerms, [term('DoesNotExist')]);
  assert.deepEqual(allocationOf(parts, '1.36').devices.config[0].requests, ['r0']);
  assert.equal(allocationOf(parts, '1.37').devices.config[0].requests, undefined);
  assert.equal(allocationOf(asking([], [], { config: [{}] })).devices.config.length, 1);
});
