import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { Prng } from '../../base/prng.ts';
import { conclude } from '../../fault-search/conclusion.ts';
import { type Fault, identityOf, type Trigger } from '../../fault-search/fault.ts';
import type { Finding } from '../../fault-search/finding.ts';
import type { RunOptions } from '../../fault-search/oracle.ts';
import { Search } from '../../fault-search/search.ts';
import { TIMED_OUT } from '../../fault-search/session.ts';
import type { TrialResult } from '../../fault-search/trial/types.ts';

type RunFunction = (faults: readonly Fault[], options?: RunOptions) => Promise<TrialResult>;

const findings: readonly Finding[] = [{ kind: 'missing', subject: 'a', text: 'a is missing' }];
const writes = ['secrets', 'pods'].map(
  (resource): Trigger => ({ step: 1, by: 'program', verb: 'create', resource, nth: 1 }),
);
const resultOf = (fired: readonly Fault[], fields: Partial<TrialResult> = {}): TrialResult =>
  ({ fired, step: 1, findings: [], repairs: [], ...fields }) as TrialResult;

/** Searches two kills, one run at a time. */
async function searchWith(run: RunFunction, runs: number) {
  const oracle = {
    jobs: 1,
    hasRoom: false,
    waits: { fullMs: 8, repeatMs: 4, briefMs: 1 },
    trace: { writes, reads: [], watched: new Map(), hasElection: false },
    warnings: [],
    measureRoom: () => turn(true),
    record: async () => undefined,
    control: async () => true,
    learnFrom: async () => undefined,
    run,
  };
  const search = new Search(oracle, () => undefined);
  const error: unknown = await search
    .explore({ selectors: ['kill'], seed: 1, shard: { index: 1, count: 1 }, accept: [], runs, keepsGoing: true })
    .catch((thrown: unknown) => thrown);
  const { results } = search;
  return {
    ...results,
    ...conclude({ ...results, durationMs: 0 }, { error, undecided: results.undecided, runsLeft: 0 }),
  };
}

it('counts only decided faults, and passes only if all are, whatever happens to its runs', async () => {
  const outcomes = new Set<string>();
  for (let seed = 1; seed <= 500; seed++) {
    const random = new Prng(seed);
    const passed = new Set<string>();
    let hasOpenFinding = false;
    let wasCutShort = false;
    const run: RunFunction = async (faults, { last, onDivergence, onOverload } = {}) => {
      if (last !== undefined) return resultOf(faults);
      const start = random.pick(['quiet', 'quiet', 'waiting', 'overloaded', 'waiting and overloaded']);
      if (start.includes('waiting')) await onDivergence?.(resultOf(faults, { findings }));
      if (start.includes('overloaded')) onOverload?.(resultOf(faults, { findings }));
      const end = random.pick(['pass', 'pass', 'pass', 'timeout', 'rare', 'inconclusive', 'absent']);
      if (end === 'pass') {
        for (const fault of faults) passed.add(identityOf(fault));
        return resultOf(faults);
      }
      hasOpenFinding ||= end === 'rare' || start.includes('overloaded');
      wasCutShort = end === 'timeout' && start !== 'quiet';
      if (end === 'timeout') throw TIMED_OUT;
      return end === 'absent' ? resultOf([]) : resultOf(faults, end === 'rare' ? { findings } : { inconclusive: end });
    };
    const { outcome, coverage } = await searchWith(run, random.between(1, 2));
    outcomes.add(outcome);
    assert.equal(coverage[0]?.tried, passed.size, `seed ${seed}`);
    assert.equal(outcome === 'passed', passed.size === writes.length && !hasOpenFinding, `seed ${seed}`);
    if (wasCutShort) assert.equal(outcome, 'error', `seed ${seed}`);
  }
  assert.deepEqual([...outcomes].sort(), ['error', 'incomplete', 'passed']);
});

it('keeps the finding of an overloaded run whose repetition lacks the fault', async () => {
  let count = 0;
  const { outcome, unconfirmed, coverage } = await searchWith(async (faults, options) => {
    if (++count > 1) return resultOf(faults);
    options?.onOverload?.(resultOf(faults, { findings }));
    return resultOf([]);
  }, 3);
  assert.deepEqual([outcome, unconfirmed.length, coverage[0]?.tried], ['incomplete', 1, 2]);
});

it('reports the same finding once for each write that causes it', async () => {
  const { failures } = await searchWith(async (faults) => resultOf(faults, { findings }), 4);
  assert.deepEqual(
    failures.map(({ faults }) => faults.map(({ at }) => at.resource)),
    [['secrets'], ['pods']],
  );
});
