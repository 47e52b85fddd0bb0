import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import fc from 'fast-check';
import { matchesWord, wordsOf } from '../../base/object-filter.ts';
import { restored } from '../../console/cluster/revert.ts';
import { statusSummary } from '../../console/cluster/status.ts';
import { type Found, treesOf } from '../../console/cluster/tree.ts';
import { versionOf } from '../../console/cluster/version.ts';
import type { TreeNode } from '../../console/page/contract.ts';
import { worstOf } from '../../console/page/health.ts';
import { writesVerdict } from '../../console/page/verdicts.ts';
import { storeState } from '../../console/store/members.ts';
import { changesBetween } from '../../kube-client/objects/changes.ts';
import { lineDiff } from '../../kube-client/objects/line-diff.ts';
import { masked } from '../../kube-client/objects/secrets.ts';
import { EMPTY_STATUS_RESPONSE, type StatusResponse } from '../../proto/gen/etcd.ts';

describe('the difference of two texts', () => {
  it('transforms one into the other', () => {
    const text = fc.array(fc.constantFrom('a', 'b', 'c', ''), { minLength: 1, maxLength: 12 });
    fc.assert(
      fc.property(text, text, (old, now) => {
        const lines = lineDiff(old.join('\n'), now.join('\n'));
        if (lines.some(({ kind }) => kind === 'skipped')) return;
        const side = (left: string): readonly string[] =>
          lines.filter(({ kind }) => kind !== left).map((line) => line.text);
        assert.deepEqual(side('added'), old);
        assert.deepEqual(side('removed'), now);
      }),
      { numRuns: 500 },
    );
  });

  it('keeps distant changes of a long text apart', () => {
    const old = Array.from({ length: 5000 }, (_, i) => `line ${i}`);
    const lines = lineDiff(old.join('\n'), old.with(1, 'x').with(4990, 'y').join('\n'));
    assert.equal(lines.filter(({ kind }) => kind === 'added').length, 2);
  });

  it('omits lines that are far from a change', () => {
    const old = Array.from({ length: 20 }, (_, i) => `line ${i}`);
    const lines = lineDiff(old.join('\n'), old.with(10, 'other').join('\n'));
    assert.deepEqual(
      lines.map(({ kind, text }) => `${kind} ${text}`),
      [
        'skipped 7 lines the same',
        ...['same line 7', 'same line 8', 'same line 9', 'removed line 10', 'added other'],
        ...['same line 11', 'same line 12', 'same line 13', 'skipped 6 lines the same'],
      ],
    );
  });
});

const object = (fields: object, resourceVersion: string, managedFields: object[] = []) => ({
  metadata: { name: 'web', resourceVersion, managedFields },
  ...fields,
});

describe('the changes of a version', () => {
  it('names fields, and items by their names', () => {
    const containers = (image: string, ...more: object[]) => ({
      spec: { containers: [...more, { name: 'web', image }] },
    });
    assert.deepEqual(changesBetween(object(containers('a'), '1'), object(containers('b', { name: 'side' }), '2')), [
      { path: 'spec.containers[side]', after: '{"name":"side"}' },
      { path: 'spec.containers[web].image', before: '"a"', after: '"b"' },
    ]);
  });

  it('names the manager whose entry is new, not those that lost fields', () => {
    const create = { manager: 'create', time: '2026-01-01T00:00:00Z', fieldsV1: { 'f:a': {}, 'f:b': {} } };
    const set = { manager: 'set', operation: 'Update', time: '2026-01-01T00:01:00Z', fieldsV1: { 'f:a': {} } };
    const after = object({ status: { ready: 1 } }, '2', [{ ...create, fieldsV1: { 'f:b': {} } }, set]);
    const { writers, statusOnly } = versionOf(after, object({}, '1', [create]));
    assert.deepEqual(writers, [{ manager: 'set', operation: 'Update', subresource: '', time: set.time }]);
    assert.equal(statusOnly, true);
  });
});

it('a restored version has the identity of the existing object', () => {
  const old = object({ data: { a: '1' } }, '5', [{ manager: 'x' }]);
  const current = { metadata: { name: 'web', uid: 'u', resourceVersion: '9' } };
  assert.deepEqual(restored(old, current), {
    data: { a: '1' },
    metadata: { name: 'web', uid: 'u', resourceVersion: '9' },
  });
});

it('marks objects that are not ready or have failed, but not completed ones', () => {
  const node = (columns: Readonly<Record<string, string>>, ...owned: TreeNode[]): TreeNode => ({
    uid: '',
    kind: '',
    resource: '',
    name: '',
    namespace: '',
    path: '',
    created: '',
    deleting: false,
    events: [],
    owned,
    columns: Object.entries(columns).map(([name, value]) => ({ name, value })),
  });
  for (const [columns, isMarked] of [
    [{ Ready: '1/1', Status: 'Running' }, false],
    [{ Ready: '0/1', Status: 'Pending' }, true],
    [{ Ready: '0/1', Status: 'Completed' }, false],
    [{ Status: 'Running', Completions: '0/1' }, false],
    [{ Status: 'Failed', Completions: '0/1' }, true],
    [{ Status: 'NotReady' }, true],
    [{ Status: 'Pending', Volume: '' }, true],
    [{ Status: 'Active' }, false],
    [{ Ready: 'False' }, true],
    [{ Desired: '3', Current: '3', Ready: '3' }, false],
    [{ Desired: '3', Current: '3', Ready: '0' }, true],
  ] as const) {
    assert.equal(worstOf(node(columns)) > 0, isMarked, JSON.stringify(columns));
    assert.equal(worstOf(node({}, node(columns))) > 0, isMarked);
  }
});

it("a filter takes kubectl's words", () => {
  const resource = { kind: 'Deployment', group: 'apps', plural: 'deployments', shortNames: ['deploy'] };
  const web = { resource, name: 'web-1', labels: { 'acme.io/app': 'Web', tier: 'front' }, details: ['Running'] };
  const matches = (filter: string): boolean => wordsOf(filter).every((word) => matchesWord(word, web));
  const found = [
    '',
    'eb',
    'deployments',
    'deploy/web',
    'Deployment web',
    'deployments.apps/',
    'acme.io/app=Web,tier=front',
    'run',
  ];
  assert.deepEqual([...found, 'pods', 'svc/web', 'deploy/api', 'tier=f', 'ing', 'web api'].filter(matches), found);
});

it('the status of a crashing Pod has the reason, the exit code and the restarts', () => {
  const state = { waiting: { reason: 'CrashLoopBackOff' } };
  const lastState = { terminated: { exitCode: 137, reason: 'OOMKilled' } };
  const status = {
    containerStatuses: [{ name: 'app', state, lastState, restartCount: 7 }],
    conditions: ['Ready', 'DisruptionTarget'].map((type) => ({ type, status: 'False' })),
  };
  assert.deepEqual(statusSummary(object({ status }, '1')).conditions.map(Object.values), [
    ['Container app', 'CrashLoopBackOff', 'restarts: 7; last exit code 137, OOMKilled', true],
    ['Ready', 'False', '', true],
    ['DisruptionTarget', 'False', '', false],
  ]);
});

it('a member that has just started and knows no leader yet hides none', () => {
  const member = (ID: bigint) => ({ ID, name: `m${ID}`, peerURLs: [], clientURLs: [], isLearner: false });
  const status = (memberId: bigint, leader: bigint): StatusResponse => ({
    ...EMPTY_STATUS_RESPONSE,
    header: { clusterId: 1n, memberId, revision: 9, raftTerm: 3 },
    leader,
    raftTerm: 3,
  });
  const members = [1n, 2n, 3n].map(member);
  assert.equal(storeState(members, [status(1n, 0n), status(2n, 2n), status(3n, 2n)]).leader, 'm2');
  assert.equal(storeState(members, [status(1n, 0n), 'no answer', status(3n, 2n)]).leader, null);
});

it('objects are listed under their owners, and none is lost in an ownership cycle', () => {
  const found = (uid: string, kind: string, ...owners: string[]): Found => ({
    node: {
      uid,
      kind,
      resource: '',
      name: uid,
      namespace: '',
      path: '',
      created: '',
      deleting: false,
      columns: [],
      events: [],
    },
    owners,
  });
  const text = ({ uid, owned }: TreeNode): string =>
    owned.length === 0 ? uid : `${uid}(${owned.map(text).join(' ')})`;
  const trees = treesOf([
    found('p2', 'Pod', 'r'),
    found('p1', 'Pod', 'gone', 'r'),
    found('r', 'ReplicaSet', 'd'),
    found('d', 'Deployment'),
    found('x', 'Ring', 'y'),
    found('y', 'Ring', 'x'),
    found('z', 'Ring', 'y'),
  ]);
  assert.deepEqual(trees.map(text), ['d(r(p1 p2))', 'x', 'y(z)']);
});

it('a removal has no known writer, and a second write within a second has one', () => {
  const alice = { manager: 'alice', time: '2026-01-01T00:00:00Z', fieldsV1: { 'f:data': { 'f:a': {} } } };
  const bob = { manager: 'bob', time: '2026-01-01T00:00:01Z', fieldsV1: { 'f:data': { '.': {}, 'f:c': {} } } };
  const writers = (data: object): readonly string[] =>
    versionOf(object({ data }, '2', [alice, bob]), object({ data: { a: '1', c: '1' } }, '1', [alice, bob])).writers.map(
      ({ manager }) => manager,
    );
  assert.deepEqual(writers({ c: '1' }), []);
  assert.deepEqual(writers({ a: '1', c: '2' }), ['bob']);
});

it('a masked Secret shows which values changed, and none of them', () => {
  const secret = (a: string) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 's', annotations: { 'kubectl.kubernetes.io/last-applied-configuration': a } },
    data: { a, b: 'VALUE' },
  });
  const shown = masked(secret('VALUE2'), secret('VALUE1'));
  assert.doesNotMatch(JSON.stringify(shown), /VALUE/);
  assert.deepEqual(shown['data'], { a: '•••••••• (changed)', b: '••••••••' });
});

it('writes are shown as succeeding only while they do', () => {
  const marks = [
    writesVerdict({ ms: 5 }, 0),
    writesVerdict({ ms: 5 }, 2_000),
    writesVerdict({ ms: 5, error: 'no' }, 0),
  ];
  assert.deepEqual(
    marks.map(({ mark }) => mark),
    ['good', 'bad', 'bad'],
  );
});

it('a change of a long value has its changed lines', () => {
  const config = (word: string) => ({
    metadata: { name: 'a' },
    text: `${'same\n'.repeat(50)}${'x'.repeat(200)}${word}\nend`,
  });
  const [change] = changesBetween(config('old'), config('new'));
  assert.match(String(change?.lines), /^- …x+old,\+ …x+new$/);
  assert.match(`${change?.before} ${change?.after}`, /old.* .*new/);
});
