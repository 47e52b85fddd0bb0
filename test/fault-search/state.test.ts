import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Activity } from '../../fault-search/activity.ts';
import { Repetitions } from '../../fault-search/heartbeats.ts';
import { Redactor } from '../../fault-search/redact.ts';
import { Baseline } from '../../fault-search/state/baseline.ts';
import type { Entry, JsonObject, Snapshot } from '../../fault-search/state/entry.ts';
import { parseIgnoreRule } from '../../fault-search/state/ignore.ts';
import { Timeline } from '../../fault-search/timeline.ts';
import { key, object } from './entries.ts';

const map = (name: string, data: JsonObject = {}, metadata: JsonObject = {}): Entry =>
  object('ConfigMap', { name, ...metadata }, { data });
const generated = (suffix: string, data: JsonObject = {}): Entry => map(`a-${suffix}`, data, { generateName: 'a-' });
const pod = (name: string, podIP: string): Entry => ({
  ...object('Pod', { name, generateName: 'web-' }, { status: { podIP } }),
  allocated: [podIP],
});
const ready = (generation: number, observedGeneration: number): Entry =>
  object('Thing', { name: 't', generation }, { status: { observedGeneration } });
const tainted = ([...keys]: string): Entry =>
  object('Node', { name: 'n' }, { spec: { taints: keys.map((key) => ({ key })) } });
const conditions = (...types: readonly string[]): Entry =>
  object('Thing', { name: 't' }, { status: { conditions: types.map((type) => ({ type })) } });

const day = (days: number): string => new Date(Date.now() + days * 86_400_000).toISOString().slice(0, 10);

function compare([first, second, actual]: readonly Snapshot[], ignore: readonly string[] = []) {
  const rules = ignore.flatMap((text) => parseIgnoreRule(text) ?? assert.fail(text));
  return new Baseline([[first ?? []], [second ?? []]], rules).compare(0, actual ?? []);
}

describe('comparing a state with two baseline runs', () => {
  const same = (expected: Snapshot, actual: Snapshot): readonly Snapshot[] => [expected, expected, actual];
  const cases: readonly (readonly [string, readonly Snapshot[], readonly string[]])[] = [
    ['an absent object', same([map('a')], []), ['missing: ConfigMap default/a does not exist']],
    [
      'an additional object',
      same([], [map('a')]),
      ['leaked: ConfigMap default/a exists, but not in the baseline runs'],
    ],
    [
      'a stuck finalizer',
      same([], [map('a', {}, { deletionTimestamp: '2026-01-01T00:00:00Z' })]),
      ['leaked: ConfigMap default/a is stuck in deletion'],
    ],
    [
      'a second generated object',
      same([generated('bcdfg')], [generated('hjklm'), generated('npqrs')]),
      ['duplicated: ConfigMap default/a-* exists 2 times instead of once'],
    ],
    [
      'another value',
      same([map('a', { x: '1' })], [map('a', { x: '2' })]),
      ['different: ConfigMap default/a differs in data.x'],
    ],
    ...['abc', 'acb', 'bac', 'bca', 'cab', 'cba'].map(
      (order) => [`a list in the order ${order}`, [[tainted('abc')], [tainted('bac')], [tainted(order)]], []] as const,
    ),
    [
      'another item in a list whose order varies',
      [[tainted('ab')], [tainted('ba')], [tainted('aa')]],
      ['different: Node default/n differs in spec.taints.1.key'],
    ],
    [
      'a field named __proto__',
      same([map('a')], [map('a', JSON.parse('{"__proto__":"1"}'))]),
      ['different: ConfigMap default/a differs in data.__proto__'],
    ],
    [
      'an outdated status',
      same([ready(1, 1)], [ready(3, 2)]),
      ['different: Thing default/t differs in status.observedGeneration'],
    ],
    ['another generation', same([ready(1, 1)], [ready(3, 3)]), []],
    ['the order of conditions', same([conditions('A', 'B')], [conditions('B', 'A')]), []],
    [
      'times in texts',
      same([map('a', { x: 'at 2026-01-01T00:00:00Z' })], [map('a', { x: 'at 2026-01-01T00:00:07.5+01:00' })]),
      [],
    ],
    ['a date after midnight', same([map(`a-${day(0)}`, { x: day(90) })], [map(`a-${day(1)}`, { x: day(91) })]), []],
    [
      'a date in a version',
      same([map('a', { x: 'db:2024-01-01' })], [map('a', { x: 'db:2024-02-01' })]),
      ['different: ConfigMap default/a differs in data.x'],
    ],
    [
      'mentions of generated names and addresses',
      same(
        [pod('web-bcdfg', '10.0.0.1'), map('a', { x: 'web-bcdfg.svc=10.0.0.1:80' })],
        [pod('web-hjklm', '10.0.0.2'), map('a', { x: 'web-hjklm.svc=10.0.0.2:80' })],
      ),
      [],
    ],
    [
      'the ordinals of a StatefulSet',
      same([pod('web-0', '10.0.0.1')], [pod('web-1', '10.0.0.1')]),
      ['missing: Pod default/web-0 does not exist', 'leaked: Pod default/web-1 exists, but not in the baseline runs'],
    ],
    [
      'generated objects in another order',
      same(
        [generated('bcdfg', { x: '1' }), generated('hjklm', { x: '2' })],
        [generated('bcdfg', { x: '2' }), generated('hjklm', { x: '1' })],
      ),
      [],
    ],
    ['Events', same([], [object('Event', { name: 'e' }, {})]), []],
    [
      'a random value',
      [[map('a', { x: '1', y: '1' })], [map('a', { x: '2', y: '1' })], [map('a', { x: '3', y: '2' })]],
      ['different: ConfigMap default/a differs in data.y'],
    ],
    ['a random key', [[map('a', { p: '1' })], [map('a', { q: '1' })], [map('a', { r: '1' })]], []],
    [
      'a name with a random part',
      [
        [map('job-17'), map('job-x')],
        [map('job-18'), map('job-x')],
        [map('job-29'), map('job-x')],
      ],
      [],
    ],
    [
      'two names with a random part',
      [[map('job-17')], [map('job-18')], [map('job-2'), map('job-3')]],
      ['duplicated: ConfigMap default/job-* exists 2 times instead of once'],
    ],
    [
      'a random namespace',
      ['t-17', 't-28', 't-39'].map((name) => [
        object('Namespace', { name, namespace: '' }, {}),
        map('a', {}, { namespace: name }),
      ]),
      [],
    ],
    ['an object that exists only sometimes', [[map('a')], [], []], []],
    ['an etcd key', same([key('/count', '1')], [key('/count', '2')]), ['different: Key /count differs in value']],
    [
      'keys of a lock queue',
      same(
        [key('/lock/1a2b3c4d5e', '', 0x1a2b3c4d5en)],
        [key('/lock/2a2b3c4d5e', '', 0x2a2b3c4d5en), key('/lock/3a2b3c4d5e', '', 0x3a2b3c4d5en)],
      ),
      [],
    ],
    ['a lost registration', same([key('/services/a', '', 7n)], []), ['missing: Key /services/a does not exist']],
  ];
  for (const [name, snapshots, expected] of cases)
    it(name, () =>
      assert.deepEqual(
        compare(snapshots).map(({ kind, text }) => `${kind}: ${text}`),
        expected,
      ),
    );

  for (const [rule, findings] of [
    ['ConfigMap', 0],
    ['configmaps/a', 0],
    ['*/default/a*:data.x', 0],
    ['ConfigMap:.data', 0],
    ['ConfigMap/b', 1],
    ['Secret', 1],
    ['ConfigMap:data.y', 1],
  ] as const)
    it(`--ignore ${rule}`, () =>
      assert.equal(compare(same([map('a', { x: '1' })], [map('a', { x: '2' })]), [rule]).length, findings));

  it('shows which value of a Secret differs, but not the value or a copy of it', () => {
    const secret = (value: string): Entry => object('Secret', { name: 's' }, { data: { token: btoa(value) } });
    const findings = compare(
      same([secret('first-token')], [secret('second-token'), map('copy', { url: 'db://second-token@host' })]),
    );
    assert.match(findings[0]?.objects?.actual ?? '', /token: •+ \(changed\)/);
    const redactor = new Redactor();
    redactor.note(secret('second-token'));
    const shown = JSON.stringify(findings.map(redactor.finding));
    assert.match(shown, /db:\/\/•+@host/);
    for (const value of ['first-token', 'second-token'])
      assert.ok(!shown.includes(value) && !shown.includes(btoa(value)));
  });
});

describe('data loss', () => {
  const secret = (password: string): Entry => object('Secret', { name: 's' }, { data: { password: btoa(password) } });
  const copies = (password: string, copy = password): Snapshot => [
    secret(password),
    map('a', { url: `db://${copy}@db` }),
  ];
  const born = (kind: string, createRevision: number): Snapshot => [
    { ...object(kind, { name: 'a' }, {}), createRevision },
  ];
  const kept = (value: string) => [copies(value), copies(value)];
  const identity = (id: string): Snapshot => [map('a', { id }), object('App', { name: 'a' }, { status: { id } })];
  const address = (host: number): Snapshot => [
    { ...object('Pod', { name: 'a' }, {}), allocated: [`10.0.0.${host}`] },
    map('a', { url: `db://10.0.0.${host}:5432` }),
  ];
  const identities = (value: string) => [identity(value), identity(value)];
  const lives = (kind: string, last: number) => () => [born(kind, 1), born(kind, last)];

  for (const [name, usual, [before = [], after = []], expected] of [
    ['another password', kept, kept('third-value'), []],
    ['a copy that differs', kept, [[], copies('third-value', 'other-value')], ['diverged: ConfigMap default/a']],
    ['an empty password', kept, [[], copies('')], ['different: Secret default/s']],
    [
      'a new password',
      kept,
      [copies('third-value'), copies('other-value')],
      ['regenerated: Secret default/s', 'warning: regenerated: ConfigMap default/a'],
    ],
    [
      'the address of a new Pod',
      (value: string) => [address(value.length), address(value.length)],
      [address(1), address(2)],
      [],
    ],
    ['an identity that stays', identities, identities('third-value'), []],
    [
      'a new identity',
      identities,
      [identity('third-value'), identity('other-value')],
      ['warning: regenerated: ConfigMap default/a', 'warning: regenerated: App default/a'],
    ],
    [
      'a usual rotation',
      (value: string) => [copies(`old-${value}`), copies(value)],
      [copies('third-value'), copies('other-value')],
      [],
    ],
    [
      'a new claim',
      lives('PersistentVolumeClaim', 1),
      lives('PersistentVolumeClaim', 2)(),
      ['deleted: PersistentVolumeClaim default/a'],
    ],
    ['a claim that is always replaced', lives('PersistentVolumeClaim', 2), lives('PersistentVolumeClaim', 3)(), []],
    ['a new Pod', lives('Pod', 1), lives('Pod', 2)(), ['warning: deleted: Pod default/a']],
    ['an old Pod', lives('Pod', 2), lives('Pod', 1)(), ['warning: kept: Pod default/a']],
  ] as const)
    it(name, () => {
      const baseline = new Baseline([usual('first-value'), usual('second-value')], []);
      const findings = baseline.compare(1, after, { step: 0, snapshot: before });
      assert.deepEqual(
        findings.map(({ kind, subject, isWarning }) => `${isWarning ? 'warning: ' : ''}${kind}: ${subject}`),
        expected,
      );
    });
});

describe('changes that are no work', () => {
  const holding = (x: string | number | undefined) => map('a', { x }, { uid: 'a' });
  const lock = (record: string) =>
    map('a', {}, { annotations: { 'control-plane.alpha.kubernetes.io/leader': record } });
  for (const [name, before, after, changes] of [
    ['a renewed time', holding('2026-01-01T00:00:00Z'), holding('2026-01-01T00:00:01Z'), 0],
    ['a renewed Unix time', holding(Date.now()), holding(Date.now() + 500), 0],
    ['a lock', lock('{"leaderTransitions":1}'), lock('{"leaderTransitions":2}'), 0],
    ['but not a first time', holding(undefined), holding('2026-01-01T00:00:00Z'), 1],
    ['but not a size', holding(2 ** 30), holding(2 ** 32), 1],
  ] as const)
    it(name, () => {
      const activity = new Activity(new Timeline(), []);
      activity.noteChange({ before, after, revision: 2 });
      assert.equal(activity.changes, changes);
    });

  for (const [periodMs, expected] of [
    [4000, ['data.count']],
    [50, []],
  ] as const)
    it(`a counter that changes every ${periodMs} ms`, () => {
      const [repetitions, entry] = [new Repetitions(), map('a')];
      for (const atMs of [0, 1, 2]) repetitions.note(entry, 'data.phase', atMs);
      for (let atMs = 3; atMs < 30_000; atMs += periodMs) repetitions.note(entry, 'data.count', atMs);
      assert.deepEqual(
        repetitions.heartbeats(30_000).map(({ path }) => path),
        expected,
      );
    });
});
