import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import fc from 'fast-check';
import type { Change } from '../../../fault-search/suite/change.ts';
import type { Fault, SeenWrite } from '../../../fault-search/suite/fault.ts';
import { search } from '../../../fault-search/suite/search.ts';
import { type Run, type RunRequest, STOPPED, type Suite, type TestResult } from '../../../fault-search/suite/suite.ts';
import type { SearchOptions } from '../../../fault-search/suite/suite-search.ts';
import { type Evidence, outcomeOf } from '../../../fault-search/suite/verdict.ts';

/** For each test, the lines of `c.go` that write. Line 1N belongs to the function N, which line N calls. */
type Writes = Readonly<Record<string, readonly number[]>>;

interface Behavior {
  /** The lines that drop an error, which fails the test after its timeout. */
  readonly drops?: readonly number[];
  readonly fails?: (test: string, run: number, faults: readonly Fault[]) => boolean;
  readonly afterRun?: (run: number) => void;
}

const TIMEOUT_MS = 20_000;
const lineOf = ({ site }: Pick<Fault, 'site'>): number => Number(site.split(':')[1]);
const changeOf = (...lines: number[]): Change => ({
  since: 'main',
  functions: lines.map((line) => ({ name: `f${line}`, file: 'c.go', firstLine: line, lastLine: line })),
});

/** A suite whose tests take a second, and which records its runs. */
class Model implements Suite {
  readonly name = 'pkg';
  readonly runs: Run[] = [];
  readonly #writes: Writes;
  readonly #behavior: Behavior;

  constructor(writes: Writes, behavior: Behavior = {}) {
    this.#writes = writes;
    this.#behavior = behavior;
  }

  mayContain(files: readonly string[]): boolean {
    return files.includes('c.go');
  }

  async run(request: RunRequest): Promise<Run> {
    assert.ok(this.runs.length < 300, 'the search does not end');
    const results: TestResult[] = [];
    const fired: Fault[] = [];
    const dropped: Fault[] = [];
    const names = request.tests?.map(({ name }) => name) ?? Object.keys(this.#writes);
    for (const name of names) {
      const own = this.#writesOf(name).flatMap((write) => faultAt(write, request) ?? []);
      fired.push(...own.slice(0, 5));
      const real = request.controlDelayMs === undefined ? own.slice(0, 5) : [];
      const lost = real.filter((one) => one.kind === 'error' && this.#behavior.drops?.includes(lineOf(one)));
      dropped.push(...lost);
      const test = { name, spec: name, goTest: 'T', group: name };
      const hasPassed = lost.length === 0 && !this.#behavior.fails?.(name, this.runs.length, real);
      const endMs = performance.now() - 1_000;
      const startMs = endMs - (lost.length > 0 ? TIMEOUT_MS : 1_000);
      const isStopped = request.stopsWhen?.({ results, fired, running: { test, startMs } });
      results.push({ test, hasPassed, message: [isStopped ? STOPPED : 'c_test.go:1: no'], startMs, endMs });
      if (request.stopsWhen?.({ results, fired, running: undefined }) || (!hasPassed && request.tests)) break;
    }
    const writes = results.flatMap(({ test }) => this.#writesOf(test.name));
    const isSuccess = results.every(({ hasPassed }) => hasPassed);
    const run = { results, fired, dropped, writes, isSuccess, hasServer: true, serverErrors: [], log: [] };
    this.runs.push(run);
    this.#behavior.afterRun?.(this.runs.length);
    if (request.signal?.aborted) request.onCutShort?.(run);
    request.signal?.throwIfAborted();
    return run;
  }

  #writesOf(test: string): SeenWrite[] {
    return (this.#writes[test] ?? []).map((line, i) => ({
      ...({ test, sender: 'controller', verb: 'update', resource: 'pods', nth: i + 1 } as const),
      site: `/m/c.go:${line}`,
      stack: [`/m/c.go:${line}`, `/m/c.go:${line - 10}`],
      reconcile: `${test} ${i}`,
      isConditional: true,
      isWatched: true,
    }));
  }
}

function faultAt({ test, sender, verb, resource, nth, site, stack }: SeenWrite, { faults, choose }: RunRequest) {
  const planned = faults.find((fault) => fault.test === test && fault.nth === nth);
  return planned ?? choose?.({ test, sender, verb, resource, nth, site, stack });
}

async function searched(
  suites: readonly Suite[],
  options: Partial<SearchOptions> & { keepsGoing?: boolean } = {},
): Promise<Evidence> {
  const quiet = { selects: () => true, progress: () => {}, onConfirmed: () => {}, keepsGoing: false };
  const work = search(suites, { ...quiet, ...options });
  await work.run().catch((error: unknown) => assert.equal(error, options.signal?.reason));
  return work.evidence();
}

const anyLines = fc.array(fc.integer({ min: 11, max: 19 }), { minLength: 1, maxLength: 9 });
const anyWrites = fc.record({ a: anyLines, b: anyLines, c: anyLines });

describe('the order of a search', () => {
  it('tries each line once before any line twice, also across suites', async () => {
    await fc.assert(
      fc.asyncProperty(anyWrites, anyWrites, async (...all) => {
        const tried: string[] = [];
        const suites = all.map((writes, i) => {
          const afterRun = (run: number): void =>
            void tried.push(...(suite.runs[run - 1]?.fired ?? []).map((fault) => `${i} ${lineOf(fault)}`));
          const suite: Model = new Model(writes, { afterRun });
          return suite;
        });
        assert.equal(outcomeOf(await searched(suites)), 'passed');
        const lines = new Set(
          all.flatMap((writes, i) => Object.values(writes).flatMap((some) => some.map((line) => `${i} ${line}`))),
        );
        assert.deepEqual(new Set(tried.slice(0, lines.size)), lines);
      }),
    );
  });

  it('confirms a dropped error with two runs, and stops the second once the test is blocked', async () => {
    const suite = new Model({ a: [11], b: [11, 12] }, { drops: [12] });
    const { findings } = await searched([suite]);
    assert.deepEqual(
      findings.map(({ cause, faults, message }) => [cause, faults.map(lineOf), message]),
      [['fault', [12], ['c_test.go:1: no']]],
    );
    assert.equal(suite.runs.length, 4);
    assert.deepEqual(suite.runs[3]?.results[0]?.message, [STOPPED]);
  });

  it('confirms it as fast if a slow test then waits in another assertion', async () => {
    const model = new Model({ a: [11] }, { drops: [11] });
    const slow = (result: TestResult): TestResult => ({
      ...result,
      startMs: result.hasPassed ? result.endMs - 0.8 * TIMEOUT_MS : result.startMs,
      message: [`c_test.go:${model.runs.length}: no`],
    });
    const run: Suite['run'] = (request) =>
      model.run(request).then((one) => ({ ...one, results: one.results.map(slow) }));
    const { findings } = await searched([{ name: model.name, mayContain: () => true, run }]);
    assert.deepEqual([findings.map(({ cause }) => cause), model.runs.length], [['fault'], 4]);
  });

  it('does not blame a write that is dropped harmlessly for a flaky test', async () => {
    const harmless = (model: Model): Suite => ({
      name: model.name,
      mayContain: () => true,
      run: (request) => model.run(request).then((run) => ({ ...run, dropped: run.fired })),
    });
    for (const period of [2, 3, 4]) {
      const model = new Model({ a: [11] }, { fails: (_, run) => run === 1 || (run > 3 && run % period === 0) });
      const { findings } = await searched([harmless(model)]);
      assert.match(findings.map(({ cause }) => cause).join(), /^(?:flaky|unconfirmed|timing)\b(?!.*fault)/);
    }
  });

  it('reports each finding as soon as it is confirmed', async () => {
    const suite = new Model({ a: [11], b: [12] }, { drops: [11, 12] });
    const atRuns: number[] = [];
    await searched([suite], { keepsGoing: true, onConfirmed: () => atRuns.push(suite.runs.length) });
    assert.deepEqual(atRuns, [4, 7]);
    assert.ok(suite.runs.length > 7);
  });

  it("finishes the investigation of a failure that it has seen before the search's end", async () => {
    for (const last of [2, 3, 4]) {
      const end = new AbortController();
      const afterRun = (run: number): void => void (run === last && end.abort());
      const suite = new Model({ a: [11], b: [12] }, { drops: [11], afterRun });
      assert.equal(outcomeOf(await searched([suite], { signal: end.signal, keepsGoing: true })), 'failed');
      assert.equal(suite.runs.length, 4);
    }
  });
});

describe('the search of a change', () => {
  it('tries the writes that its functions send or cause, no others, and finds their dropped errors', async () => {
    await fc.assert(
      fc.asyncProperty(anyWrites, fc.integer({ min: 1, max: 19 }), fc.boolean(), async (writes, changed, hasBug) => {
        const line = changed < 10 ? changed + 10 : changed;
        const isReached = Object.values(writes).flat().includes(line);
        const suite = new Model(writes, { drops: hasBug ? [line] : [] });
        const evidence = await searched([suite], { change: changeOf(changed) });
        const fired = suite.runs.flatMap((run) => run.fired);
        assert.deepEqual([...new Set(fired.map(lineOf))], isReached ? [line] : []);
        for (const { caller } of fired) assert.equal(caller, changed < 10 ? `/m/c.go:${changed}` : undefined);
        assert.equal(outcomeOf(evidence), isReached && hasBug ? 'failed' : 'passed');
        assert.equal(evidence.leftOut?.touchesNoWrite, !isReached);
        assert.deepEqual(evidence.leftOut?.functionsWithoutWrite, isReached ? [] : [`f${changed} (c.go:${changed})`]);
        if (isReached && hasBug) assert.equal(suite.runs.length, 3);
        for (const { results } of suite.runs.slice(1))
          for (const { test } of results) assert.ok(writes[test.name as 'a'].includes(line));
      }),
    );
  });

  const writes = { a: [11], b: [12], c: [13] };
  const cases: [string, Behavior, boolean, string][] = [
    ['a test without its writes is broken', { drops: [12], fails: (test) => test === 'a' }, false, 'failed: b fault'],
    [
      'a test with its writes is broken',
      { drops: [13], fails: (test) => test === 'b' },
      false,
      'failed: b broken, c fault',
    ],
    ['a test fails once', { fails: (test, run) => test === 'b' && run === 0 }, false, 'incomplete: b unconfirmed'],
    [
      'a test without its writes fails once',
      { fails: (test, run) => test === 'a' && run === 0 },
      false,
      'incomplete: a unconfirmed',
    ],
    ['it keeps going', { drops: [12, 13] }, true, 'failed: b fault, c fault'],
  ];
  for (const [title, behavior, keepsGoing, expected] of cases)
    it(`has the right verdict if ${title}`, async () => {
      const evidence = await searched([new Model(writes, behavior)], { change: changeOf(12, 13), keepsGoing });
      const findings = evidence.findings.map(({ test, cause }) => `${test.name} ${cause}`);
      assert.equal(`${outcomeOf(evidence)}: ${findings.join(', ')}`, expected);
    });

  it("finishes its first run after the search's end, and investigates its failure", async () => {
    for (const [drops, expected] of [
      [[12], 'failed'],
      [[], 'incomplete'],
    ] as const) {
      const end = new AbortController();
      const suite = new Model(writes, { drops, afterRun: () => end.abort() });
      assert.equal(outcomeOf(await searched([suite], { change: changeOf(12), signal: end.signal })), expected);
    }
  });

  it('does not run the whole suite again because a test without faults fails', async () => {
    const suite = new Model(writes, { fails: (test) => test === 'a' });
    const evidence = await searched([suite], { change: changeOf(12) });
    assert.deepEqual([outcomeOf(evidence), evidence.findings.map(({ cause }) => cause)], ['incomplete', ['broken']]);
    assert.deepEqual(
      suite.runs.slice(1).filter(({ results }) => results.length > 1),
      [],
    );
  });

  it('says nothing about its functions if the command ran no suite', async () => {
    const evidence = await searched([], { change: changeOf(12) });
    assert.deepEqual([outcomeOf(evidence), evidence.leftOut?.functionsWithoutWrite], ['error', []]);
  });

  it('does not run a suite without a changed file', async () => {
    const suite = new Model(writes);
    const change = { since: 'main', functions: [{ name: 'f', file: 'other.go', firstLine: 1, lastLine: 99 }] };
    const evidence = await searched([suite], { change });
    assert.deepEqual([outcomeOf(evidence), evidence.leftOut?.suites, suite.runs], ['passed', ['pkg'], []]);
  });

  it('does not pass if no controller writes at all, or if it ends before the first run does', async () => {
    assert.equal(outcomeOf(await searched([new Model({ a: [] })], { change: changeOf(5) })), 'error');
    const options = { change: changeOf(5), signal: AbortSignal.abort() };
    assert.equal(outcomeOf(await searched([new Model(writes)], options)), 'error');
  });
});
