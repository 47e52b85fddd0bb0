import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freshSeeds } from '../../chaos/seeds/fresh.ts';
import { KEPT_SEEDS } from '../../chaos/seeds/kept.ts';
import { runSeed } from '../../chaos/sim/run-seed.ts';
import { variants } from '../kit/variants.ts';

const FIXED_SEEDS = Array.from({ length: 12 }, (_, i) => i + 1);

const replay = (seed: number): string => `seed ${seed}; replay: npm run sim -- --seed ${seed} --trace`;

test('the same seed gives the same run', async () => {
  const brief = { durationMs: 5000, members: 3, hashed: true };
  const first = await runSeed(7, brief);
  assert.equal((await runSeed(7, brief)).trace, first.trace);
  assert.notEqual((await runSeed(8, brief)).trace, first.trace);
});

test('seeds that once found a bug', async () => {
  for (const { seed, options, story } of KEPT_SEEDS) {
    const report = await runSeed(seed, options);
    assert.deepEqual(report.findings, [], `${replay(seed)}; ${story}`);
  }
});

test('members keep their quorum while the name service fails', async () => {
  for (const seed of variants(FIXED_SEEDS, 2)) {
    const report = await runSeed(seed, { profile: 'name-service' });
    assert.deepEqual(report.findings, [], `${replay(seed)} --profile name-service`);
  }
});

for (const [profile, name] of [
  ['repairs', 'damaged members repair themselves'],
  ['firewalls', 'a member behind a firewall serves in the quorum'],
] as const)
  test(name, async () => {
    for (const seed of variants(FIXED_SEEDS, 2)) {
      const report = await runSeed(seed, { profile });
      assert.deepEqual(report.findings, [], `${replay(seed)} --profile ${profile}`);
    }
  });

test('declared members survive the steps of a chart', async () => {
  for (const seed of variants(FIXED_SEEDS, 4)) {
    const report = await runSeed(seed, { profile: 'declared' });
    assert.deepEqual(report.findings, [], `${replay(seed)} --profile declared`);
  }
});

test('fixed seeds, and before a release fresh seeds of its commit', async () => {
  const seeds = variants([...FIXED_SEEDS, ...freshSeeds(process.cwd(), 200)], 8);
  let acknowledged = 0;
  for (const seed of seeds) {
    const report = await runSeed(seed);
    assert.deepEqual(report.findings, [], replay(seed));
    acknowledged += report.acknowledged;
  }
  assert.ok(acknowledged > 20 * seeds.length, 'the clients got something done');
});
