import assert from 'node:assert/strict';
import { it } from 'node:test';
import { FAMILY_NAMES, generate } from '../../workloads/generated/generate.ts';
import { withPair } from '../../workloads/generated/pair.ts';
import { play } from '../../workloads/generated/play.ts';
import { describeDifference } from '../../workloads/generated/report.ts';
import { create, type Scenario } from '../../workloads/generated/steps.ts';
import { SKIP } from './kit.ts';

/** Makes the real controller mirror fewer addresses than Keelson's does. Generated subsets stay below it. */
const PLANTED_FLAG = '--mirroring-max-endpoints-per-subset=5';
const addresses = [1, 2, 3, 4, 5, 6].map((i) => ({ ip: `203.0.113.${i}` }));
const writes = [
  create('services', 'wide', { spec: { ports: [{ port: 80 }] } }),
  create('endpoints', 'wide', { subsets: [{ addresses, ports: [{ port: 80 }] }] }),
];
const PLANTED: Scenario = { family: 'planted', namespace: 'planted', steps: [{ writes, rounds: 0 }] };

/** Returns the beginning of a scenario, without node failures, which take half a minute. */
function shorten(scenario: Scenario): Scenario {
  const steps = scenario.steps.slice(0, 3).filter(({ writes }) => writes[0]?.kind !== 'nodes' || writes.length > 1);
  return { ...scenario, steps: steps.map((step) => ({ ...step, rounds: 1 })) };
}

it('generated scenarios agree, and a planted difference is noticed', { skip: SKIP, timeout: 400_000 }, async () => {
  const scenarios = FAMILY_NAMES.map((_, number) => shorten(generate(1, number)));
  const [planted, ...outcomes] = await withPair(
    (pair) => Promise.all([play(pair, PLANTED, { waitMs: 0 }), ...scenarios.map((one) => play(pair, one))]),
    [PLANTED_FLAG],
  );
  assert.deepEqual(
    outcomes.flatMap(({ difference }) => (difference ? describeDifference(difference) : [])),
    [],
  );
  const compared = outcomes.flatMap(({ checkpoints }) => checkpoints.flatMap(({ real }) => real)).join();
  for (const text of ['"phase":"Running"', '"phase":"Bound"', '"attached":true'])
    assert.ok(compared.includes(text), text);
  assert.ok(planted.difference);
  assert.match(describeDifference(planted.difference).join('\n'), /^EndpointSlice wide-RANDOM endpoints: real .*$/);
});
