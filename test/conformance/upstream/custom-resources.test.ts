/** Compares CRDs and their objects with the server of k8s.io/apiextensions-apiserver, on generated requests. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Prng } from '../../../base/prng.ts';
import { Comparison } from './custom-resources/comparison.ts';
import { definitions, formats, histories, validation } from './custom-resources/scenarios.ts';
import { type Servers, startServers } from './custom-resources/servers.ts';
import { seeds } from './seeds.ts';

const stops: (() => Promise<unknown>)[] = [];
let servers: Servers;
before(async () => {
  servers = await startServers((stop) => stops.unshift(stop));
});
after(async () => {
  for (const stop of stops) await stop();
});

for (const [name, scenario, count] of [
  ['CRDs are accepted or rejected', definitions, 5],
  ['formats are checked', formats, 1],
  ['objects are pruned, defaulted, validated and ratcheted', validation, 10],
  ['applies and updates change objects and their managers', histories, 8],
] as const)
  for (const seed of seeds(count))
    test(`${name} as upstream does it: seed ${seed}`, async () => {
      const comparison = new Comparison(servers);
      await scenario(comparison, new Prng(seed));
      assert.equal(comparison.unknown.length, 0, JSON.stringify(comparison.unknown[0], undefined, 1));
      assert.ok(comparison.codes.length > comparison.known.length, 'most responses are the same');
    });
