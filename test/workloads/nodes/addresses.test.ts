import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isGlobalUnicast } from '../../../apiserver/api/core/workload-address.ts';
import { endpointIp } from '../../../apiserver/api/meta/ip-rules.ts';
import { hostIpOf, isSimulatedAddress, podIpOf, podRangeOf } from '../../../workloads/nodes/addresses.ts';
import { MAX_NODES } from '../../../workloads/nodes/limits.ts';

test('the addresses of nodes and of their Pods are known by their number', () => {
  const rows = [
    [1, '198.19.0.1', '198.18.1.0/24', '198.18.1.7'],
    [250, '198.19.0.250', '198.18.250.0/24', '198.18.250.7'],
    [251, '198.19.1.1', '254.1.1.0/24', '254.1.1.7'],
    [5_000, '198.19.19.250', '254.19.250.0/24', '254.19.250.7'],
    [10_000, '198.19.39.250', '254.39.250.0/24', '254.39.250.7'],
  ] as const;
  for (const [index, host, range, pod] of rows)
    assert.deepEqual([hostIpOf(index), podRangeOf(index), podIpOf(index, 7)], [host, range, pod], `node ${index}`);
});

test('no two nodes share an address or a range, and every address is valid and known as simulated', () => {
  const seen = new Set<string>();
  for (let index = 1; index <= MAX_NODES; index++) {
    seen.add(podRangeOf(index).replace(/\.0\/24$/, ''));
    seen.add(hostIpOf(index));
    for (const address of [hostIpOf(index), podIpOf(index, 1), podIpOf(index, 254)]) {
      assert.ok(isSimulatedAddress(address), address);
      assert.ok(isGlobalUnicast(address), address);
      assert.deepEqual(endpointIp('ip', address), []);
    }
  }
  assert.equal(seen.size, 2 * MAX_NODES);
  // Ranges are whole networks of 256 addresses: those of Pods and of nodes do not overlap either.
  const nodeNetworks = new Set([...seen].filter((text) => text.startsWith('198.19.')));
  assert.equal(nodeNetworks.size, MAX_NODES);
});

test('addresses of real networks are not mistaken for simulated ones', () => {
  for (const address of [
    '198.17.0.1',
    '198.20.0.1',
    '10.198.18.1',
    '240.0.0.1',
    '254.40.0.1',
    '253.1.1.1',
    '2001:2::1',
  ])
    assert.equal(isSimulatedAddress(address), false, address);
});

test('reserved addresses can be hosts, multicast and broadcast ones cannot', () => {
  const rows = [
    ['223.255.255.254', true],
    ['224.0.0.1', false],
    ['239.1.2.3', false],
    ['240.0.0.1', true],
    ['255.255.255.255', false],
  ] as const;
  for (const [address, wanted] of rows) assert.equal(isGlobalUnicast(address), wanted, address);
});
