import assert from 'node:assert/strict';
import { once } from 'node:events';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Clock } from '../../fault-search/clock.ts';
import type { Fault } from '../../fault-search/fault.ts';
import type { Finding } from '../../fault-search/finding.ts';
import { describeLostLease, type RunOptions } from '../../fault-search/oracle.ts';
import { Search } from '../../fault-search/search.ts';
import { Timeline } from '../../fault-search/timeline.ts';
import type { TrialResult } from '../../fault-search/trial/types.ts';
import { eventually } from '../kit/wait.ts';

describe('the clock of a run', () => {
  for (const [name, tickMs, queuedShare, expectedSeconds, starvation] of [
    ['counts all time on an idle machine', 20, 0, 60, undefined],
    ['leaves out the time for which the cluster is late', 80, 0, 30, undefined],
    ['leaves out the time for which the program waits for a core', 20, 0.5, 30, undefined],
    ['counts a delay of both only once', 80, 0.5, 30, undefined],
    ['gives up if the cluster hardly runs', 1000, 0, 2, /could run for only 1 s of 32 s/],
    ['gives up if the program hardly runs', 20, 0.95, 4, /could run for only/],
    ['gives up after a long stall', 12_000, 0, 0, /stood still for 12 s/],
  ] as const)
    it(name, () => {
      let wallMs = 0;
      const queuedMs = () => new Map(['1', '2'].map((thread) => [thread, queuedShare * wallMs]));
      const clock = new Clock({ wallMs: () => wallMs, queuedMs });
      clock.follow({ pid: 1, exited: new Promise(() => {}) });
      for (; wallMs < 60_000; wallMs += tickMs) clock.now();
      assert.ok(Math.abs(clock.now() / 1000 - expectedSeconds) < 1, String(clock.now()));
      assert.equal(clock.lostMs, wallMs - clock.now());
      assert.match(clock.starvation ?? 'none', starvation ?? /^none$/);
    });

  it('counts short delays of the cluster for a program that sleeps, but not long ones', () => {
    let wallMs = 0;
    const clock = new Clock({ wallMs: () => wallMs, queuedMs: () => new Map() });
    const readings = [20, 300, 5000].map((passedMs) => {
      wallMs += passedMs;
      return clock.nowForSleeper();
    });
    assert.deepEqual(readings, [20, 320, 820]);
  });
});

it('blames a busy machine only for the exit of a program with a Lease, after a long delay', () => {
  for (const kind of ['exited', 'workload-failed'])
    for (const line of ['lease', 'write'] as const)
      for (const lostMs of [1000, 9000]) {
        const timeline = new Timeline();
        timeline.add({ kind: line, source: 'replica-1', text: '' });
        const result = { findings: [{ kind, text: '' }], lostMs, timeline } as unknown as TrialResult;
        assert.equal(describeLostLease(result) !== undefined, kind === 'exited' && line === 'lease' && lostMs > 5000);
      }
});

describe('a finding that awaits its repair', { concurrency: true }, () => {
  const at = { step: 1, by: 'program', verb: 'create', resource: 'secrets', nth: 1 } as const;
  const resultOf = (fired: readonly Fault[], fields: Partial<TrialResult>): TrialResult =>
    ({ fired, step: 1, findings: [], repairs: [], ...fields }) as TrialResult;
  const missing: Finding = { kind: 'missing', subject: 'a', text: 'a is missing' };
  const leaked: Finding = { kind: 'leaked', subject: 'b', text: 'b is leaked' };
  const repair = { findings: [missing], step: 1, afterMs: 61_000 };
  const oracle = {
    jobs: 2,
    hasRoom: true,
    waits: { fullMs: 8, repeatMs: 0, briefMs: 0 },
    trace: { writes: [at], reads: [], watched: new Map(), hasElection: false },
    warnings: [],
    measureRoom: () => sleep(5, true),
    record: async () => undefined,
    control: async () => true,
    learnFrom: async () => {},
  };
  const options = { selectors: ['kill'], seed: 1, shard: { index: 1, count: 1 }, accept: [] } as const;

  for (const [name, end, result, waits] of [
    ['fails only when its own wait ends', { findings: [missing] }, 'failed', [0]],
    ['is repaired although a repetition had it too', { repairs: [repair] }, 'repaired', [0]],
    ['needs a repetition of full length if it changes late', { findings: [missing, leaked] }, 'failed', [0, 8]],
  ] as const)
    it(name, async () => {
      const [waitIsOver, lengths, lines] = [new AbortController(), [] as number[], [] as string[]];
      const run = async (fired: readonly Fault[], { last, onDivergence, onConvergence }: RunOptions = {}) => {
        const early = resultOf(fired, { findings: [missing] });
        if (last !== undefined) {
          lengths.push(last.waitMs);
          return early;
        }
        assert.ok(onDivergence?.(early));
        await once(waitIsOver.signal, 'abort');
        if ('repairs' in end) onConvergence?.(repair);
        return resultOf(fired, end);
      };
      const search = new Search({ ...oracle, run }, (line) => lines.push(line));
      const ended = search.explore({ ...options, runs: 1, keepsGoing: false });
      await eventually('the repetition ends', async () => lines.find((line) => line.includes('ends the same way')), {
        timeoutMs: 60_000,
      });
      assert.deepEqual([search.results.failures.length, search.results.undecided.length], [0, 1]);
      waitIsOver.abort();
      await ended;
      assert.deepEqual(
        [
          search.results.runs.map((one) => one.result),
          search.results.failures.length,
          search.results.repaired.length,
          lengths,
        ],
        [[result], Number(result === 'failed'), Number(result === 'repaired'), waits],
      );
    });

  it('is reported once, even if it also follows an irrelevant fault with further findings', async () => {
    const writes = [at, { ...at, step: 2 }];
    const run = async (planned: readonly Fault[], { last }: RunOptions = {}) => {
      const [cause, later] = writes.map((write): Fault => ({ ...planned[0], at: write }) as Fault);
      assert.ok(cause && later);
      const fired = last !== undefined ? planned : search.results.runs.length === 0 ? [cause] : [cause, later];
      const steps = fired.map((fault) => fault.at.step);
      return resultOf(fired, { findings: steps.includes(1) ? [missing, leaked].slice(0, steps.length) : [] });
    };
    const search: Search = new Search({ ...oracle, trace: { ...oracle.trace, writes }, run }, () => {});
    await search.explore({ ...options, runs: 2, keepsGoing: true });
    assert.deepEqual(
      [search.results.runs.map(({ result }) => result), search.results.failures.map(({ faults }) => faults.length)],
      [['failed', 'failed'], [1]],
    );
    assert.deepEqual(
      search.results.unconfirmed.map(({ findings }) => findings),
      [[leaked]],
    );
  });
});
