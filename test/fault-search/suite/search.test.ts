import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import fc from 'fast-check';
import { type Fault, type SeenWrite, SUITE_KINDS } from '../../../fault-search/suite/fault.ts';
import { replay } from '../../../fault-search/suite/replay.ts';
import { search } from '../../../fault-search/suite/search.ts';
import type { Suite, TestResult } from '../../../fault-search/suite/suite.ts';
import { outcomeOf, type Work } from '../../../fault-search/suite/verdict.ts';

/** What a test of the model has met when it ends. */
interface Moment {
  readonly name: string;
  readonly run: number;
  readonly faults: readonly Fault[];
  readonly isDelayed: boolean;
  readonly before: readonly string[];
}

/** `b` and `c` are in one ordered container. */
const TESTS = ['a', 'b', 'c', 'd'].map((name) => ({ name, spec: name, goTest: 'T', group: name.replace('c', 'b') }));
const UPDATE = { sender: 'controller', verb: 'update', resource: 'pods', site: '', stack: [], reconcile: '' } as const;
const writesOf = (test: string): SeenWrite[] =>
  [1, 2, 3].map((nth) => ({ ...UPDATE, test, nth, isConditional: true, isWatched: true }));

/** Returns a suite whose tests take two faults in a run. `fails` returns undefined to skip one. */
function model(fails: (moment: Moment) => boolean | undefined, writes = writesOf): Suite {
  let run = 0;
  return {
    name: 'pkg',
    mayContain: () => true,
    async run({ tests, faults, controlDelayMs }) {
      assert.ok(++run < 300, 'the search does not end');
      const results: TestResult[] = [];
      const fired: Fault[] = [];
      for (const test of tests ?? TESTS) {
        fired.push(...faults.filter((fault) => fault.test === test.name).slice(0, 2));
        const isDelayed = controlDelayMs !== undefined;
        const before = results.map((result) => result.test.name);
        const hasFailed = fails({ name: test.name, run, faults: isDelayed ? [] : fired, isDelayed, before });
        if (hasFailed !== undefined) results.push({ test, hasPassed: !hasFailed, message: [], startMs: 0, endMs: 0 });
        if (hasFailed && tests !== undefined) break;
      }
      const isSuccess = results.every(({ hasPassed }) => hasPassed);
      return {
        results,
        fired,
        writes: TESTS.flatMap(({ name }) => writes(name)),
        dropped: [],
        hasServer: true,
        serverErrors: [],
        isSuccess,
        log: [],
      };
    },
  };
}

const nameOf = ({ kind, test, nth }: Fault): string => `${kind}@${test}${nth}`;
const has = ({ faults }: Moment, name: string): boolean => faults.map(nameOf).includes(name);
const searchOf = (suite: Suite): Work =>
  search([suite], { selects: () => true, progress: () => {}, onConfirmed: () => {}, keepsGoing: true });

async function verdictOf(work: Work): Promise<string> {
  await work.run();
  const evidence = work.evidence();
  const findings = evidence.findings.map(({ test, cause, faults }) =>
    [test.name, cause, ...faults.map(nameOf)].join(' '),
  );
  return [outcomeOf(evidence), ...findings].join(', ');
}

describe('the search in a suite', () => {
  const cases: [string, string, (moment: Moment) => boolean | undefined, string][] = [
    ['always passes', 'd', () => false, 'passed'],
    ['always fails', 'd', () => true, 'incomplete, d broken'],
    ['passes only once', 'd', ({ run }) => run > 1, 'incomplete, d flaky'],
    ['fails in every other run', 'a', ({ run }) => run % 2 === 0, 'incomplete, a flaky'],
    ['fails once', 'd', ({ run }) => run === 2, 'incomplete, d unconfirmed error@d1 error@d2'],
    ['is skipped after the first run', 'd', ({ run }) => (run > 1 ? undefined : false), 'incomplete'],
    [
      'needs a fast controller',
      'd',
      (at) => at.isDelayed || has(at, 'conflict@d1'),
      'incomplete, d timing conflict@d1',
    ],
    [
      'needs two faults',
      'd',
      (at) => has(at, 'conflict@d1') && has(at, 'conflict@d2'),
      'failed, d fault conflict@d1 conflict@d2',
    ],
    ['checks the work of an earlier spec', 'c', (at) => has(at, 'conflict@b1'), 'failed, c fault conflict@b1'],
    [
      'cannot run alone',
      'd',
      (at) => !at.before.includes('a') || has(at, 'conflict@d1'),
      'failed, d fault conflict@d1',
    ],
  ];
  for (const [title, name, fails, expected] of cases)
    it(`judges a test that ${title}`, async () => {
      assert.equal(await verdictOf(searchOf(model((at) => at.name === name && fails(at)))), expected);
    });

  it('finds each single fault, and replays it until the bug is fixed', async () => {
    for (const kind of SUITE_KINDS)
      for (const nth of kind.endsWith('watch') ? [1] : [1, 2, 3]) {
        const suite = model((at) => has(at, `${kind}@b${nth}`));
        const work = searchOf(suite);
        assert.equal(await verdictOf(work), `failed, b fault ${kind}@b${nth}`);
        const [finding = assert.fail()] = work.evidence().findings;
        assert.equal(await verdictOf(replay([suite], finding)), `failed, b fault ${kind}@b${nth}`);
        assert.equal(await verdictOf(replay([model(() => false)], finding)), 'passed');
        assert.equal(await verdictOf(replay([model(() => true)], finding)), 'error, b broken');
        const racy = model((at) => at.isDelayed || at.faults.length > 0);
        assert.equal(await verdictOf(replay([racy], finding)), `incomplete, b timing ${kind}@b${nth}`);
        assert.equal(await verdictOf(replay([model(() => undefined)], finding)), 'error');
      }
  });

  it('finds and replays the fault that fails a check after all tests', async () => {
    const passing = model(() => false);
    const run: Suite['run'] = async (request) => {
      const result = await passing.run(request);
      const leaks = request.controlDelayMs === undefined && result.fired.map(nameOf).includes('conflict@b2');
      return { ...result, isSuccess: !leaks };
    };
    const work = searchOf({ ...passing, run });
    const expected = 'failed, (the end of the suite) fault conflict@b2';
    assert.equal(await verdictOf(work), expected);
    const [finding = assert.fail()] = work.evidence().findings;
    assert.equal(await verdictOf(replay([{ ...passing, run }], finding)), expected);
    assert.equal(await verdictOf(replay([passing], finding)), 'passed');
  });

  it('neither passes nor blames a fault if the machine is busy for some runs', async () => {
    const span = fc.integer({ min: 1, max: 9 });
    await fc.assert(
      fc.asyncProperty(span, span, async (first, count) => {
        const suite = model(({ run }) => run >= first && run < first + count);
        assert.match(await verdictOf(searchOf(suite)), /^(incomplete|error)/);
      }),
    );
  });

  it('never passes if it is cut short', async () => {
    for (let last = 0; last < 12; last++) {
      const work = searchOf(model((at) => (at.run > last ? assert.fail('stopped') : has(at, 'conflict@a1'))));
      await assert.rejects(work.run(), /stopped/);
      assert.equal(outcomeOf(work.evidence()), last === 2 || last === 3 ? 'incomplete' : 'error');
    }
  });

  it('counts the finished tests of a run that is cut short', async () => {
    const whole = model((at) => has(at, 'error@d1'));
    const run: Suite['run'] = async (request) => {
      const part = await whole.run(request);
      if (request.faults.length === 0 && request.tests === undefined) return part;
      request.onCutShort?.(part);
      return assert.fail('stopped');
    };
    const work = searchOf({ ...whole, run });
    await assert.rejects(work.run(), /stopped/);
    assert.equal(work.evidence().faults.tried, 6);
    assert.equal(work.evidence().findings[0]?.cause, 'undecided');
  });

  it('says what to do if only the tests write', async () => {
    const ofTest = (test: string): SeenWrite[] => writesOf(test).map((write) => ({ ...write, sender: 'test' }));
    const work = searchOf(model(() => false, ofTest));
    assert.equal(await verdictOf(work), 'error');
    assert.match(work.evidence().notes.join(), /no controller's write was seen.*ctrl.NewManager/);
  });
});
