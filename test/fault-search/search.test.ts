import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { RecordedRequest } from '../../fault-injection/types.d.ts';
import { confirm } from '../../fault-search/confirm.ts';
import { filledRuns, randomRuns, stepOf, systematicRuns, type Trace } from '../../fault-search/explore.ts';
import { describeFault, type Fault, labelOf, parseFault, type Trigger } from '../../fault-search/fault.ts';
import { Leadership } from '../../fault-search/leadership.ts';
import { type PlanOptions, SearchPlan } from '../../fault-search/plan.ts';
import { reduce } from '../../fault-search/reduce.ts';
import { parseFaults } from '../../fault-search/replay-format.ts';
import type { TrialResult } from '../../fault-search/trial/types.ts';
import type { RunRecord } from '../../fault-search/verdict.ts';
import { FAULT_GROUPS, FAULT_KINDS, parseSelectors } from '../../fault-search/vocabulary.ts';
import { key } from './entries.ts';

const write = (step: number, by: Trigger['by'], verb: string, resource: string): Trigger => ({
  step,
  by,
  verb,
  resource,
  nth: 1,
});
const TRACE: Trace = {
  writes: [
    write(1, 'workload', 'create', 'things'),
    write(1, 'program', 'update', 'things'),
    write(1, 'program', 'create', 'secrets'),
    write(1, 'program', 'update', 'things/status'),
    write(2, 'workload', 'delete', 'things'),
    write(2, 'program', 'update', 'things'),
  ],
  reads: [
    write(0, 'program', 'list', 'things'),
    write(1, 'program', 'list', 'pods'),
    write(2, 'program', 'get', 'secrets'),
  ],
  watched: new Map([
    ['things', new Set([1, 2])],
    ['secrets', new Set([1, 2])],
  ]),
  hasElection: true,
};

describe('the choice of runs', () => {
  const runs = systematicRuns(TRACE, FAULT_GROUPS);

  it('starts with a kill after a creation, and with a deletion that the watch misses', () => {
    assert.deepEqual(
      runs.slice(0, 2).map((run) => run.map(describeFault)),
      [
        [
          "SIGKILL right after the program's create of secrets in step 1",
          "SIGKILL right after the program's update of things in step 2",
        ],
        [
          "the watch of things stalls from the workload's create of things in step 1, then ends with 410 Gone",
          "the watch of things stalls from the workload's delete of things in step 2, then ends with 410 Gone",
        ],
      ],
    );
  });

  it('hits each write of the program with each fault once, and has one fault per step in a run', () => {
    const own = TRACE.writes.filter(({ by }) => by === 'program');
    for (const kind of ['kill', 'lose-response', 'freeze'])
      assert.deepEqual(
        new Set(
          runs
            .flat()
            .filter((one) => one.kind === kind)
            .map(({ at }) => at),
        ),
        new Set(own),
      );
    assert.equal(new Set(runs.flat().map(describeFault)).size, runs.flat().length);
    for (const run of runs) assert.equal(new Set(run.map(({ at }) => at.step)).size, run.length);
  });

  it('fills free steps, but loses no fault, delays none, and puts no kill after another kind', () => {
    const filled = filledRuns(runs);
    assert.ok(filled.length < runs.length);
    assert.deepEqual(filled.flat().map(describeFault).sort(), runs.flat().map(describeFault).sort());
    for (const [i, run] of filled.entries()) {
      assert.equal(new Set(run.map(stepOf)).size, run.length);
      assert.ok(run.every((fault) => runs.findIndex((one) => one.includes(fault)) >= i));
      assert.doesNotMatch(run.map(({ kind }) => kind).join(), /(?<!kill),kill/);
    }
  });

  it('stalls the watch of a resource that changes only as a side effect', () => {
    assert.ok(
      runs.flat().some((one) => one.kind === 'expire-watch' && one.resource === 'secrets' && one.at.step === 2),
    );
  });

  it('hides a deletion before a change, and a change before a creation', () => {
    const writes = ['create', 'patch', 'delete', 'create'].map((verb, i) => write(i + 1, 'workload', verb, 'things'));
    const faults = systematicRuns({ ...TRACE, writes }, ['watch', 'stale']).flat();
    const skips = faults.filter((one) => one.kind === 'expire-watch' && one.through !== undefined);
    for (const some of [skips, faults.filter(({ kind }) => kind === 'stale-read')])
      assert.deepEqual(
        some.map(({ at }) => at.verb),
        ['delete', 'patch', 'create'],
      );
  });

  it('ends the same watch at most twice in a run', () => {
    const writes = [1, 2, 3, 4, 5].map((step) => write(step, 'workload', 'create', 'things'));
    const expiries = systematicRuns({ ...TRACE, writes }, ['watch'])
      .map((run) => run.filter((one) => one.kind === 'expire-watch' && one.resource === 'things' && !one.through))
      .filter((run) => run.length > 0);
    assert.deepEqual(
      expiries.map((run) => run.length),
      [2, 2, 1],
    );
  });

  it('plans a conflict only for a write that depends on a resourceVersion', () => {
    const writes: readonly Trigger[] = [
      write(1, 'program', 'create', 'things'),
      write(1, 'program', 'patch', 'things'),
      { ...write(1, 'program', 'update', 'things'), isConditional: true },
      write(1, 'program', 'txn', 'keys'),
    ];
    const planned = systematicRuns({ ...TRACE, writes }, ['write']).flat();
    const statusesOf = (at: Trigger) =>
      planned
        .filter((one) => one.at === at)
        .flatMap((one) => (one.kind === 'error' ? one.code : one.kind === 'conflict' ? 409 : []));
    assert.deepEqual(
      writes.map((at) => statusesOf(at).sort().join(' ')),
      ['429 500', '429 500', '409 429 500', '429 500'],
    );
  });

  it('fails reads as a real server can, except the first list of an informer', () =>
    assert.deepEqual(systematicRuns(TRACE, ['read']).flat().map(describeFault), [
      "the program's get of secrets in step 2 fails with 500",
      "the program's list of pods in step 1 fails with 429",
      "the program's get of secrets in step 2 fails with 429",
    ]));

  it('uses only the chosen groups', () => {
    assert.deepEqual(
      new Set(
        systematicRuns(TRACE, ['write'])
          .flat()
          .map(({ kind }) => kind),
      ),
      new Set(['lose-response', 'error']),
    );
  });

  it('uses only the chosen kinds, in all their groups', () => {
    const errors = systematicRuns(TRACE, ['write', 'read'])
      .flat()
      .filter(({ kind }) => kind === 'error');
    assert.deepEqual(systematicRuns(TRACE, ['error']).flat(), errors);
  });

  it('draws the same random runs from the same seed', () => {
    const drawn = (seed: number) => {
      const generator = randomRuns(TRACE, FAULT_GROUPS, seed);
      return Array.from({ length: 10 }, () => generator.next().value);
    };
    assert.deepEqual(drawn(7), drawn(7));
    assert.notDeepEqual(drawn(7), drawn(8));
  });

  it('yields faults that a replay file can hold', () => {
    for (const fault of runs.flat()) assert.deepEqual(parseFault(JSON.parse(JSON.stringify(fault)), 2), fault);
  });

  it('reads the faults of replay files with their former names', () => {
    const at = { step: 1, by: 'program', verb: 'update', resource: 'pods', nth: 1 };
    const resource = 'pods';
    for (const [stored, expected] of [
      [{ kind: 'lost-response' }, { kind: 'lose-response' }],
      [
        { kind: 'reject', status: 403 },
        { kind: 'error', code: 403 },
      ],
      [{ kind: 'reject', status: 409 }, { kind: 'conflict' }],
      [
        { kind: 'hold-watch', resource, ending: 'deliver' },
        { kind: 'delay-watch', resource },
      ],
      [
        { kind: 'hold-watch', resource, ending: 'cut' },
        { kind: 'cut-watch', resource },
      ],
      [
        { kind: 'hold-watch', resource, ending: 'expire', through: at },
        { kind: 'expire-watch', resource, through: at },
      ],
      [
        { kind: 'stale-list', resource },
        { kind: 'stale-read', resource },
      ],
      ...['kill-leader', 'freeze-leader', 'partition-leader', 'restart-all', 'compact'].map((outage) => [
        { kind: 'control-plane', outage },
        { kind: 'control-plane', outage: outage.split('-')[0] },
      ]),
    ])
      assert.deepEqual(
        parseFaults([{ ...stored, at }], 'run', (fault) => parseFault(fault, 1)),
        [{ ...expected, at }],
      );
  });
});

describe('a plan', () => {
  /** Returns the untried faults after all runs, in each of which `fire` selects the faults that occur. */
  function untriedOf(options: Partial<PlanOptions>, fire = (faults: readonly Fault[]) => faults) {
    const plan = new SearchPlan(TRACE, {
      runs: undefined,
      selectors: FAULT_GROUPS,
      seed: 1,
      mixesKinds: true,
      shard: { index: 1, count: 1 },
      ...options,
    });
    const runs: RunRecord[] = [];
    for (let faults = plan.take(); faults !== undefined; faults = plan.take()) {
      const fired = fire(faults);
      const isSystematic = plan.isSystematic(faults);
      runs.push({ number: runs.length + 1, isSystematic, faults: fired, result: 'passed', text: '', durationMs: 0 });
      plan.finish(faults, { fired, step: fired.at(-1)?.at.step ?? 2, inconclusive: undefined });
    }
    return plan.coverage(runs).flatMap(({ untried }) => untried);
  }
  const all = systematicRuns(TRACE, FAULT_GROUPS).flat();

  it('selects each fault by the name that a report prints', () => {
    assert.ok(all.some(({ kind }) => kind === 'control-plane'));
    for (const label of all.map(labelOf)) {
      const selectors = parseSelectors(label.split(':', 1), FAULT_KINDS);
      assert.ok(systematicRuns(TRACE, selectors).flat().map(labelOf).includes(label), label);
    }
  });

  it('gives each fault to one shard', () => {
    const left = [1, 2].flatMap((index) => untriedOf({ shard: { index, count: 2 } }));
    assert.deepEqual(left.map(({ fault }) => describeFault(fault)).sort(), all.map(describeFault).sort());
  });

  it('tries the later faults of a run that ended early', () =>
    assert.deepEqual(
      untriedOf({}, (faults) => faults.slice(0, 1)),
      [],
    ));

  it('says why faults are untried', () => {
    assert.deepEqual(
      untriedOf({ runs: 1, mixesKinds: false }).map(({ reason }) => reason),
      all.slice(2).map(() => 'not reached'),
    );
    assert.deepEqual(
      untriedOf({}, () => []).map(({ reason }) => reason),
      all.map(() => 'did not occur'),
    );
  });
});

describe('confirming a finding', () => {
  const [faults = []] = systematicRuns(TRACE, ['kill']);
  const resultOf = (fired: readonly Fault[], fails: boolean) => {
    const result: Partial<TrialResult> = {
      fired,
      step: 2,
      repairs: [],
      findings: fails ? [{ kind: 'missing', subject: 'a', text: '' }] : [],
    };
    return result as TrialResult;
  };
  for (const jobs of [1, 2])
    for (const [name, cause, isUpheld, expected] of [
      ['that the last fault causes', faults[1], true, [faults[1]]],
      ['that an earlier fault causes', faults[0], true, [faults[0]]],
      ['that a longer wait resolves', undefined, true, undefined],
      ['that the control run has too', faults[1], false, undefined],
    ] as const)
      it(`${name}, with --jobs ${jobs}`, async () => {
        let isCompared = true;
        let confirmed: TrialResult | undefined;
        const run = async (fired: readonly Fault[]) =>
          resultOf(fired, isCompared && fired.some((one) => one === cause));
        const control = async () => {
          isCompared = await Promise.resolve(isUpheld);
          return isUpheld;
        };
        const onConfirmed = (result: TrialResult): void => {
          confirmed = result;
        };
        await confirm(
          { jobs, waits: { fullMs: 8, repeatMs: 4, briefMs: 1 }, run, control },
          { faults, step: 2 },
          {
            signal: new AbortController().signal,
            report: () => {},
            waitMs: 4,
            findings: () => resultOf(faults, true).findings,
            onConfirmed,
          },
        );
        assert.deepEqual(confirmed?.fired, expected);
      });
});

describe('reduction', () => {
  for (const needed of [[4], [1], [1, 4], [2, 3], [1, 2, 3, 4]])
    it(`keeps ${needed.join(' and ')} of four faults`, async () => {
      assert.deepEqual(
        await reduce([1, 2, 3, 4], async (faults) => needed.every((one) => faults.includes(one))),
        needed,
      );
    });

  it('keeps only the last fault although its first trial passed', async () => {
    let trials = 0;
    const fails = async (faults: readonly number[]): Promise<boolean> => ++trials > 1 && faults.includes(4);
    assert.deepEqual(await reduce([1, 2, 3, 4], fails), [4]);
  });
});

describe('leadership', () => {
  const request = (user: string, fields: Partial<RecordedRequest>): RecordedRequest => ({
    id: 1,
    user,
    api: 'kubernetes',
    master: 0,
    atMs: Date.now(),
    verb: 'update',
    isWrite: true,
    code: 200,
    faults: [],
    group: '',
    resource: 'leases',
    subresource: '',
    namespace: 'default',
    name: 'lock',
    ...fields,
  });

  for (const [name, writer, afterMs, expected] of [
    ['the new leader', 'b', 60_000, undefined],
    ['the old leader, with a request that was on its way', 'a', 0, undefined],
    ['the old leader', 'a', 60_000, 'a sent "update things default/x" while b was the leader'],
  ] as const)
    it(`a write by ${name} after a failover`, () => {
      const leadership = new Leadership();
      const atMs = Date.now() + afterMs;
      for (const user of ['a', 'b']) leadership.noteRequest(request(user, {}), { needsLead: false });
      leadership.noteRequest(request(writer, { resource: 'things', name: 'x', atMs }), { needsLead: true });
      assert.equal(leadership.checkLeases()?.text, expected);
    });

  it("a standby's write fails only if it is effective, unusual, and not delayed by a fault", () => {
    for (let bits = 0; bits < 8; bits++) {
      const [isEffective, isUsual, mayBeLate = false] = [1, 2, 4].map((bit) => (bits & bit) !== 0);
      const leadership = new Leadership();
      const sent = request('a', { resource: 'things', name: 'x', atMs: Date.now() + 60_000 });
      if (isUsual) leadership.noteRequest(sent, { needsLead: true, isStarting: true });
      const usual = leadership.unelectedWrites;
      for (const user of ['a', 'b']) leadership.noteRequest(request(user, {}), { needsLead: false });
      leadership.noteRequest(sent, { needsLead: true, mayBeLate });
      if (isEffective) leadership.effective.add(sent.id);
      const finding = leadership.checkLeases(usual);
      assert.equal(finding && !finding.isWarning, isUsual ? undefined : isEffective && !mayBeLate, String(bits));
    }
  });

  it("a standby's write also fails if it loses the race with the leader's", () => {
    const leadership = new Leadership();
    for (const user of ['a', 'b']) leadership.noteRequest(request(user, {}), { needsLead: false });
    const lost = request('a', { resource: 'things', atMs: Date.now() + 60_000, code: 409, isConditional: true });
    leadership.noteRequest(lost, { needsLead: true });
    const { kind, isWarning } = leadership.checkLeases() ?? {};
    assert.deepEqual([kind, isWarning], ['two-leaders', undefined]);
  });

  it('a Lease that the program takes only for its work is no election, so a kill does not release it', () => {
    const leadership = new Leadership();
    leadership.noteRequest(request('b', { verb: 'get', isWrite: false }), { needsLead: false, isStarting: true });
    for (const name of ['lock', 'node-1']) leadership.noteRequest(request('a', { name }), { needsLead: false });
    assert.deepEqual([leadership.electionsOf('a'), leadership.electionsOf('b')], [['default/lock'], []]);
  });

  for (const [writer, expected] of [
    ['b', undefined],
    ['a', 'a sent "put /data" while b was the leader'],
  ] as const)
    it(`an etcd write by ${writer} after the lock went from a to b`, () => {
      const leadership = new Leadership();
      const [first, second] = [key('/lock/aaaaaaaaaa', '', 1n, 1), key('/lock/bbbbbbbbbb', '', 2n, 2)];
      for (const [user, revision] of [
        ['a', 1],
        ['b', 2],
        [writer, 4],
      ] as const)
        leadership.noteRequest(request(user, { api: 'etcd', verb: 'put', resource: '', namespace: '', revision }), {
          needsLead: true,
        });
      leadership.noteChange({ before: undefined, after: first, revision: 1 });
      leadership.noteChange({ before: undefined, after: second, revision: 2 });
      leadership.noteChange({ before: first, after: undefined, revision: 3 });
      leadership.noteChange({ before: undefined, after: key('/data', '', 0n, 4), revision: 4 });
      assert.equal(leadership.checkKeys()?.text, expected);
    });
});
