import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { INJECT_LIMITS } from '../../fault-injection/limits.ts';
import { isAccepted } from '../../fault-search/accept.ts';
import { Baseline } from '../../fault-search/state/baseline.ts';
import type { Json, JsonObject, Snapshot } from '../../fault-search/state/entry.ts';
import { firstRevision } from '../../fault-search/state/revisions.ts';
import { object } from './entries.ts';

type Change = readonly [path: string, usual: Json | undefined, actual: Json | undefined];

const condition = (type: string, status = 'True', message = '') => ({ type, status, message });

const HARMFUL: readonly Change[] = [
  ['spec.size', 1, 2],
  ['data.key', 'a', undefined],
  ['metadata.labels', { app: 'a' }, undefined],
  ['metadata.deletionTimestamp', undefined, '2026-01-01T00:00:00Z'],
  ['status.phase', 'Running', 'Pending'],
  ['status.jobStatus', 'Completed', undefined],
  ['status.proxy', { state: 'ready' }, { state: 'error' }],
  ['status.conditions', [condition('Progressing'), condition('Ready')], [condition('Ready', 'False')]],
  ['status.conditions', [condition('Ready')], undefined],
  ['status.conditions', [condition('Initialized'), condition('Available')], [condition('Initialized')]],
  ['status.readyReplicas', 3, 2],
  ['status.completed', true, undefined],
];
const HARMLESS: readonly Change[] = [
  ['metadata.annotations', { attempts: '1' }, { attempts: '2' }],
  ['status.conditions', [condition('Degraded', 'False')], undefined],
  ['status.restarts', 1, 0],
  ['status.message', 'created', 'updated'],
  ['status.lastUpgrade', { phase: 'Done' }, undefined],
  ['status.history', [{ phase: 'Created' }], [{ phase: 'Failed' }]],
  ['status.conditions', [condition('Progressing', 'False'), condition('Ready')], [condition('Ready')]],
  ['status.conditions', [condition('Ready')], [condition('Ready', 'True', 'again')]],
  ['status.conditions', [condition('Ready')], [condition('Ready', 'False'), condition('Ready')]],
];

function stateOf(changes: readonly Change[], side: 1 | 2, kind = 'App'): Snapshot {
  const parts: Record<string, JsonObject> = {};
  for (const change of changes.filter((one) => one[side] !== undefined)) {
    const [part = '', field = ''] = change[0].split('.');
    parts[part] = { ...parts[part], [field]: change[side] };
  }
  const { metadata, ...rest } = parts;
  return [object(kind, { name: 'a', ...metadata }, rest)];
}

const baselineOf = (runs: readonly Snapshot[]): Baseline =>
  new Baseline(
    runs.map((run) => [run]),
    [],
  );
const compare = (changes: readonly Change[], kind?: string) =>
  baselineOf([stateOf(changes, 1, kind)]).compare(0, stateOf(changes, 2, kind));

describe('the severity of a difference', () => {
  it('is that of the worse one of any two, and none is lost', () => {
    for (const a of [...HARMFUL, ...HARMLESS])
      for (const b of [...HARMFUL, ...HARMLESS].filter((one) => one === a || one[0] !== a[0]))
        assert.deepEqual(
          compare([a, b]).map(({ isWarning = false }) => isWarning),
          [HARMLESS.includes(a) && HARMLESS.includes(b)],
          JSON.stringify([a, b]),
        );
  });

  it('is a warning for an outdated Pod only if a built-in controller made it', () => {
    const found = ['apps/v1', 'example.com/v1'].flatMap((apiVersion) => {
      const owners = [{ apiVersion, kind: 'StatefulSet' }];
      return compare(
        [
          ['metadata.ownerReferences', owners, owners],
          ['spec.image', 'a', 'b'],
        ],
        'Pod',
      );
    });
    assert.deepEqual(
      found.map(({ isWarning }) => isWarning),
      [true, undefined],
    );
  });
});

describe('a status that lacks something', () => {
  const having = (...types: readonly string[]) => ({ conditions: types.map((type) => condition(type)) });
  for (const [usual, actual, fails] of [
    [having('Ready'), undefined, true],
    [having('Ready'), having(), true],
    [having('Ready'), having('Progressing'), true],
    [having('Sealed'), having('Reconciling'), true],
    [having('Initialized', 'Provisioned'), having('Initialized'), true],
    [{ parents: [having('Accepted')] }, { parents: [] }, true],
    [{ observedGeneration: 2 }, { observedGeneration: 1 }, true],
    [having('Progressing'), undefined, false],
    [having('Resized'), undefined, false],
    [having('Sealed', 'Provisioned'), having('Provisioned'), false],
    [having('BackupCompleted', 'Ready'), having('Ready'), false],
    [{ phase: 'Up', ...having('Applied') }, { phase: 'Up' }, false],
    [{ ...having('Ready'), lastBackup: having('Complete') }, having('Ready'), false],
  ] as const)
    it(`${fails ? 'fails' : 'warns'} with ${JSON.stringify(actual)} for ${JSON.stringify(usual)}`, () => {
      const appWith = (status: Json | undefined): Snapshot => [object('App', { name: 'a', generation: 2 }, { status })];
      const [finding] = baselineOf([appWith(usual)]).compare(0, appWith(actual));
      assert.equal(finding && !finding.isWarning, fails);
    });
});

it('a copy of a resourceVersion is neither a race nor a difference', () => {
  for (const path of ['metadata.annotations', 'spec.source', 'status.seen'])
    for (const copyOf of [String, Number, (revision: number) => `secret/a@${revision}`]) {
      const stateAt = (later: number): Snapshot => stateOf([[path, { v: copyOf(firstRevision() + later) }, 0]], 1);
      const baseline = baselineOf([stateAt(1), stateAt(2)]);
      assert.deepEqual([baseline.varying(), baseline.compare(0, stateAt(INJECT_LIMITS.bumpRevision))], [[], []]);
    }
});

describe('a missing object that step 1 creates', () => {
  const claim = stateOf([], 1, 'PersistentVolumeClaim');
  for (const [name, step, since, isWarning] of [
    ['fails that step', 1, { step: 0, snapshot: [] }, undefined],
    ['fails a step that loses it', 3, { step: 1, snapshot: claim }, undefined],
    ['is a warning if the program never saw that step', 2, { step: 0, snapshot: [] }, true],
    ['stays a warning', 3, { step: 2, snapshot: [] }, true],
  ] as const)
    it(name, () => {
      const findings = new Baseline([[[], claim, claim, claim]], []).compare(step, [], since);
      assert.deepEqual(
        findings.map((one) => [one.kind, one.isWarning]),
        [['missing', isWarning]],
      );
    });
});

describe('baseline runs that differ', () => {
  it('are reported for every kind of change', () => {
    for (const change of [...HARMFUL, ...HARMLESS])
      assert.equal(baselineOf([stateOf([change], 1), stateOf([change], 2)]).races[0]?.kind, 'varies', change[0]);
    assert.equal(baselineOf([[], stateOf([], 1)]).races[0]?.text, 'App default/a exists only in some runs');
  });

  for (const [values, isReported] of [
    [['k3j9x0qa', 'p0w8e7rt'], false],
    [['db://web-bcdfg/x', 'db://web-hjklm/x'], false],
    [[40123, 51877], false],
    [['5f7c9d', '5f7c9d', '6b8d4c'], true],
    [['CrashLoopBackOff', 'Running'], true],
    [['k3j9x0qa', ''], true],
  ] as const)
    it(`are ${isReported ? 'reported' : 'not reported'} for ${values}`, () =>
      assert.equal(
        baselineOf(values.map((value) => stateOf([['data.x', value, value]], 1))).races.length,
        Number(isReported),
      ));
});

describe('--accept with a list of fields', () => {
  const [finding] = compare(HARMFUL.filter(([path]) => /size|conditions/.test(path)).slice(0, 2));
  for (const [fields, expected] of [
    ['spec.size, status.conditions', true],
    ['spec.size, status.conditions.*.status, status.message', true],
    ['metadata.annotations.a, metadata.annotations.b, spec.size and 1 more', true],
    ['spec.size', false],
    ['spec.siz, status.conditions', false],
  ] as const)
    it(fields, () =>
      assert.equal(finding && isAccepted(finding, [`different: App default/a differs in ${fields}`]), expected),
    );
});
