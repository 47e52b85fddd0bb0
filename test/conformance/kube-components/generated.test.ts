import assert from 'node:assert/strict';
import { it } from 'node:test';
import { FAMILY_NAMES, generate } from '../../workloads/generated/generate.ts';
import { withPair } from '../../workloads/generated/pair.ts';
import { type Outcome, play } from '../../workloads/generated/play.ts';
import { describeDifference } from '../../workloads/generated/report.ts';
import { create, type Scenario } from '../../workloads/generated/steps.ts';
import { COVERED } from '../../workloads/generated/untidy/coverage.ts';
import { generateUntidy, UNTIDY_FAMILIES } from '../../workloads/generated/untidy/generate.ts';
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

/** Untidy scenarios of every family and disturbance. Their outcomes depend on no race, and on no collection of Pods. */
const UNTIDY_SEED = 2;
const UNTIDY = [3, 20, 33, 34, 35, 38, 43, 46, 66, 83, 86, 96, 98, 112, 120, 121, 123];
/** Allows for the start of kube-controller-manager on a busy machine. */
const UNTIDY_WAIT_MS = 90_000;

const untilDisturbed = (scenario: Scenario): Scenario => ({
  ...scenario,
  steps: scenario.steps.slice(0, (scenario.disturbance?.before ?? 0) + 1),
});

/** Returns the objects that a scenario's disturbance met. */
const disturbedIn = ({ scenario, checkpoints }: Outcome): readonly string[] =>
  checkpoints.findLast(({ step }) => step + 1 === scenario.disturbance?.before)?.real ?? [];

it('generated scenarios agree, and a planted difference is noticed', { skip: SKIP, timeout: 600_000 }, async () => {
  const scenarios = FAMILY_NAMES.map((_, number) => shorten(generate(1, number)));
  const untidy = UNTIDY.map((number) => untilDisturbed(generateUntidy(UNTIDY_SEED, number)));
  assert.deepEqual(new Set(untidy.map(({ family }) => family)), new Set(Object.keys(UNTIDY_FAMILIES)));
  const [planted, ...outcomes] = await withPair(
    (pair) =>
      Promise.all([
        play(pair, PLANTED, { waitMs: 0 }),
        ...scenarios.map((one) => play(pair, one)),
        ...untidy.map((one) => play(pair, one, { waitMs: UNTIDY_WAIT_MS })),
      ]),
    [PLANTED_FLAG],
  );
  assert.deepEqual(
    outcomes.flatMap(({ scenario, difference }) =>
      difference ? [scenario.namespace, ...describeDifference(difference)] : [],
    ),
    [],
  );
  const compared = outcomes.flatMap(({ checkpoints }) => checkpoints.flatMap(({ real }) => real)).join();
  for (const text of ['"phase":"Running"', '"phase":"Bound"', '"attached":true'])
    assert.ok(compared.includes(text), text);
  const disturbed = outcomes.flatMap(disturbedIn);
  for (const [controller, pattern] of Object.entries(COVERED))
    assert.ok(
      disturbed.some((object) => pattern.test(object)),
      `no object of ${controller} was disturbed`,
    );
  assert.ok(planted.difference);
  assert.match(describeDifference(planted.difference).join('\n'), /^EndpointSlice wide-RANDOM endpoints: real .*$/);
});
