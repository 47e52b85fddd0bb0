import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { apiVersionOf } from '../../apiserver/scheme/decode.ts';
import { encodeEnvelope } from '../../apiserver/scheme/envelope.ts';
import { encryptionOf, unencrypted } from '../../apiserver/store/encryption/encryption.ts';
import { KeyUnavailable } from '../../apiserver/store/encryption/transformer.ts';
import { objectKey } from '../../apiserver/store/keys.ts';
import { builtInResources } from '../../apiserver/store-check/stored-resources.ts';
import { KEPT_LABEL } from '../../history/recovery/effects.ts';
import { type Afterwards, forecastRestore } from '../../history/recovery/forecast.ts';
import type { StoredState } from '../../history/recovery/stored-point.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { consequenceRows } from '../../server/master/recovery/describe-consequences.ts';

type Row = { readonly key: string; readonly value: Buffer };
const DEFINITIONS = [...builtInResources().values()].flat();

/** Returns an object as a kube-apiserver stores it. Its name is `a`, and its UID is its kind. */
function row(kind: string, rest: object = {}, meta: object = {}): Row {
  const definition = DEFINITIONS.find((each) => each.kind === kind) ?? assert.fail(kind);
  const metadata = { name: 'a', namespace: definition.scope === 'Cluster' ? '' : 'a', uid: kind, ...meta };
  const value = Buffer.from(`${JSON.stringify({ kind, apiVersion: apiVersionOf(definition), metadata, ...rest })}\n`);
  return { key: objectKey('/registry', definition, metadata.namespace, metadata.name), value };
}

const stateOf = (rows: readonly Row[], revision = 1): StoredState => ({
  prefix: '/registry',
  transformerOf: unencrypted,
  clock: nodeClock,
  async *read({ key, rangeEnd }) {
    for (const each of rows) if (rangeEnd ? each.key.startsWith(key) : each.key === key) yield { ...each, revision };
  },
});

/** Returns a history as a base has it, or as a log whose segments arrive in reverse order. */
function historyOf(point: readonly Row[], later: readonly Row[], isComplete: boolean): Afterwards {
  const isOld = ({ value }: Row): boolean => point.some((old) => old.value.equals(value));
  const read: Afterwards['histories'][number]['read'] = async (state) => {
    for (const each of later) if (isComplete || !isOld(each)) state.add({ ...each, revision: isOld(each) ? 1 : 3 });
    for (const { key, value } of isComplete ? [] : point)
      if (!later.some((each) => each.value.equals(value))) state.add({ key, revision: 2, value: undefined });
    return { isComplete };
  };
  return { histories: [{ place: 'timeline 1', read }], gap: undefined, dropped: [], release: '1.36' };
}

const ALONE: Afterwards = { histories: [], gap: 'no archive', dropped: [], release: '1.36' };
const GOING = { deletionTimestamp: '2026-01-01T00:00:00Z' };
const ownedBy = (kind: string, apiVersion = 'v1') => ({
  ownerReferences: [{ apiVersion, kind, name: 'a', uid: kind, controller: true }],
});
const claimRef = { namespace: 'a', name: 'a', uid: 'PersistentVolumeClaim' };
const volume = (spec: object = {}): Row =>
  row('PersistentVolume', {
    spec: { persistentVolumeReclaimPolicy: 'Delete', claimRef, csi: { driver: 'd', volumeHandle: 'h' }, ...spec },
  });
const claim = (meta: object = {}): Row => row('PersistentVolumeClaim', { spec: { volumeName: 'a' } }, meta);
const pod = (spec: object, phase = 'Running', meta: object = {}): Row => row('Pod', { spec, status: { phase } }, meta);
const member = (replicas: number, policy: object, meta: object = {}): readonly Row[] => [
  row(
    'StatefulSet',
    {
      spec: {
        replicas,
        persistentVolumeClaimRetentionPolicy: policy,
        volumeClaimTemplates: [{ metadata: { name: 'd' } }],
      },
    },
    meta,
  ),
  pod({}, 'Running', { name: 'a-0', ...ownedBy('StatefulSet', 'apps/v1') }),
  claim({ name: 'd-a-0' }),
  volume({ claimRef: { ...claimRef, name: 'd-a-0' } }),
];
const RETAINED = volume({ persistentVolumeReclaimPolicy: 'Retain' });
const EPHEMERAL = [volume(), claim(ownedBy('Pod')), pod({ nodeName: 'a' })];
const TAINTED = row('Node', { spec: { taints: [{ key: 'broken', effect: 'NoExecute' }] } });
const DONE = { status: { conditions: [{ type: 'Complete', status: 'True' }] } };
const ONCE = { restartPolicy: 'Never' };
const ran = (day: number): Row => row('CronJob', { status: { lastScheduleTime: `2026-01-0${day}T00:00:00Z` } });

const BUILT_IN = { labels: { 'kubernetes.io/bootstrapping': 'rbac-defaults' } };
const HELD = { ...GOING, finalizers: ['a.io/b'] };

function crd(kind: string): Row {
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const versions = [{ name: 'v1', served: true, storage: true, schema }];
  const spec = { group: 'a.io', scope: 'Namespaced', names: { kind, plural }, versions };
  return row('CustomResourceDefinition', { spec, status: { acceptedNames: spec.names } }, { name: `${plural}.a.io` });
}

function custom(kind: string, rest: object = {}, meta: object = {}): Row {
  const metadata = { name: 'a', namespace: 'a', uid: kind, ...meta };
  const value = Buffer.from(JSON.stringify({ apiVersion: 'a.io/v1', kind, metadata, ...rest }));
  return { key: `/registry/a.io/${kind.toLowerCase()}s/a/${metadata.name}`, value };
}

// biome-ignore format: one row a line
const CASES: readonly [name: string, point: readonly Row[], later: readonly Row[] | 'same' | 'unknown', effects: string][] = [
  ['a bound volume', [volume(), claim()], 'same', ''],
  ['a volume without its claim', [volume()], 'unknown', 'volume-kept'],
  ['a recycled volume', [volume({ persistentVolumeReclaimPolicy: 'Recycle' })], 'same', 'volume-kept'],
  ['a retained volume', [RETAINED], 'same', ''],
  ['a terminating claim', [volume(), claim(GOING)], 'same', 'volume-kept deletion-continues'],
  ['a terminating namespace', [volume(), claim(), row('Namespace', {}, GOING)], 'unknown', 'volume-kept deletion-continues'],
  ['a claim whose owner is gone', [volume(), claim(ownedBy('ConfigMap'))], 'same', 'volume-kept'],
  ['a claim of an expiring Job', [volume(), claim(ownedBy('Job', 'batch/v1')), row('Job', { spec: { ttlSecondsAfterFinished: 9 }, ...DONE })], 'same', 'volume-kept'],
  ['an ephemeral claim', [...EPHEMERAL, row('Node')], 'same', ''],
  ['an ephemeral claim on a tainted node', [...EPHEMERAL, TAINTED], 'same', 'volume-kept'],
  ['a StatefulSet at rest', member(1, { whenScaled: 'Delete', whenDeleted: 'Delete' }), 'same', ''],
  ['a StatefulSet that shrinks', member(0, { whenScaled: 'Delete' }), 'same', 'volume-kept'],
  ['a StatefulSet that shrinks and retains', member(0, {}), 'same', ''],
  ['a terminating StatefulSet', member(1, { whenDeleted: 'Delete' }, GOING), 'same', 'volume-kept deletion-continues'],
  ['a StatefulSet that later retained', member(1, { whenScaled: 'Delete' }), member(1, {}), 'volume-kept'],
  ['advice to scale a StatefulSet', member(1, { whenScaled: 'Delete' }), member(0, { whenScaled: 'Delete' }), 'volume-kept work-returns'],
  ['advice to scale one that retains', member(1, {}), member(0, {}), 'work-returns'],
  ['advice to delete a StatefulSet', member(1, { whenDeleted: 'Delete' }), member(1, {}).slice(1), 'volume-kept work-returns'],
  ['advice to delete the owner of a claim', [volume(), claim(ownedBy('Job', 'batch/v1')), row('Job')], 'unknown', 'volume-kept work-unfinished'],
  ['a volume that was retained', [volume(), claim()], [RETAINED, claim()], 'volume-kept'],
  ['a claim that was freed', [volume(), claim(ownedBy('ConfigMap')), row('ConfigMap')], [volume(), claim()], 'volume-kept'],
  ['a volume that was deleted', [volume(), claim()], [], 'volume-kept volume-returns'],
  ['a volume that was created', [], [volume(), claim()], 'volume-forgotten'],
  ['a volume that was bound', [volume({ claimRef: undefined })], [volume(), claim()], 'volume-kept volume-changed'],
  ['a volume that was resized', [volume(), claim()], [volume({ capacity: { storage: '2Gi' } }), claim()], 'volume-changed'],
  ['an attachment', [], [row('VolumeAttachment', { spec: { nodeName: 'a' } })], 'attachment-changed node-ahead'],
  ['a Job that finished', [row('Job')], [row('Job', DONE)], 'work-finished'],
  ['a Job that expired', [row('Job')], [], 'work-withheld'],
  ['a finished Job that expired', [row('Job', DONE)], [], ''],
  ['a Job that was suspended', [row('Job')], [row('Job', { spec: { suspend: true } })], 'work-returns'],
  ['a Job in a snapshot', [row('Job')], 'unknown', 'work-unfinished'],
  ['a CronJob that ran', [ran(1)], [ran(2)], 'work-finished'],
  ['a Pod that finished', [pod(ONCE)], [pod(ONCE, 'Succeeded')], 'work-finished'],
  ['a new Pod', [], [pod({})], 'work-forgotten'],
  ['a new replica', [], [pod({ nodeName: 'a' }, 'Running', ownedBy('ReplicaSet'))], 'pod-replaced node-ahead'],
  ['a stopped Deployment', [row('Deployment')], [row('Deployment', { spec: { replicas: 0 } })], 'work-returns'],
  ['a new node', [], [row('Node')], 'node-forgotten'],
  ['a deleted node', [row('Node')], [], 'node-returns'],
  ['a tainted node', [row('Node')], [TAINTED], 'node-changed'],
  ['a heartbeat', [row('Node')], [row('Node', DONE)], ''],
  ['a deleted binding', [row('ClusterRoleBinding')], [], 'access-returns'],
  ['a removed subject', [row('RoleBinding', { subjects: [{ kind: 'User', name: 'eve' }] })], [row('RoleBinding')], 'access-changed'],
  ['a replaced account', [row('ServiceAccount')], [row('ServiceAccount', {}, { uid: 'new' })], 'token-revoked access-returns'],
  ['a deleted token', [row('Secret', { type: 'bootstrap.kubernetes.io/token' })], [], 'token-withheld'],
  ['a built-in role of a later release', [], [row('ClusterRole', {}, BUILT_IN)], ''],
  ['a built-in role that got a rule', [row('ClusterRole', {}, BUILT_IN)], [row('ClusterRole', { rules: [{ verbs: ['get'] }] }, BUILT_IN)], ''],
  ['a built-in binding that lost a subject', [row('ClusterRoleBinding', { subjects: [{ kind: 'User', name: 'eve' }] }, BUILT_IN)], [row('ClusterRoleBinding', {}, BUILT_IN)], 'access-changed'],
  ["a tenant's role with the label of a built-in one", [row('Role', {}, BUILT_IN)], [], 'access-returns'],
  ['a default account', [], [row('ServiceAccount', {}, { name: 'default' })], ''],
  ['a kubelet of a later release', [row('Node')], [row('Node', { status: { nodeInfo: { kubeletVersion: 'v1.37.0' } } })], 'kubelet-newer node-ahead'],
  ['a changed password', [row('Secret', { data: { a: 'YQ==' } })], [row('Secret')], 'access-changed'],
  ['a deleted policy', [row('NetworkPolicy')], [], 'policy-returns'],
  ['a deleted webhook', [row('MutatingWebhookConfiguration')], [], 'policy-returns'],
  ['a restricted namespace', [row('Namespace')], [row('Namespace', {}, { labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } })], 'access-changed'],
  ['a new namespace', [], [row('Namespace')], 'namespace-forgotten'],
  ['a deleted namespace', [row('Namespace')], [], 'namespace-returns'],
  ['a new Secret', [], [row('Secret')], 'secret-forgotten'],
  ['a new Secret that cannot be read', [], [{ ...row('Secret'), value: Buffer.from('k8s:enc:kms:v2:x:') }], 'secret-forgotten'],
  ['a new CRD with an object', [], [custom('Queue'), crd('Queue')], 'crd-forgotten custom-forgotten'],
  ['a deleted CRD with an object', [crd('Queue'), custom('Queue')], [], 'custom-returns'],
  ["an operator's report", [crd('Queue'), custom('Queue')], [crd('Queue'), custom('Queue', { status: { a: 1 } })], ''],
  ['a rescue', [crd('Queue'), custom('Queue', {}, HELD)], [crd('Queue'), custom('Queue', { spec: { keep: true } }, HELD)], 'deletion-continues custom-changed'],
  ['a rescue that has ended', [crd('Queue'), custom('Queue', {}, HELD)], [crd('Queue')], 'deletion-continues'],
  ['an orphan that an operator finalizes', [crd('Queue'), custom('Queue', {}, { finalizers: ['a.io/b'], ...ownedBy('Secret') })], 'unknown', 'deletion-continues'],
  ['a terminating Service', [row('Service', {}, HELD)], 'same', 'deletion-continues'],
  ['a terminating Pod', [pod({}, 'Running', GOING)], 'same', ''],
  ['a new policy', [], [row('NetworkPolicy')], 'access-forgotten'],
];

for (const [name, point, later, expected] of CASES)
  test(`a restore with ${name}: ${expected || 'no effect'}`, async () => {
    for (const isComplete of [true, false]) {
      const afterwards = later === 'unknown' ? ALONE : historyOf(point, later === 'same' ? point : later, isComplete);
      const { effects, unknown, keptVolumes } = await forecastRestore(stateOf(point), afterwards);
      assert.deepEqual(unknown, later === 'unknown' ? ['no archive'] : []);
      assert.equal(effects.map(({ id }) => id).join(' '), expected);
      const kept = keptVolumes.map(({ value }) => JSON.parse(String(value)));
      assert.deepEqual(
        kept.map(({ spec, metadata }) => [spec.persistentVolumeReclaimPolicy, KEPT_LABEL in metadata.labels]),
        expected.includes('volume-kept') ? [['Retain', true]] : [],
      );
    }
  });

const TRACKED = { ...ownedBy('Job', 'batch/v1'), finalizers: ['batch.kubernetes.io/job-tracking'] };
const token = (value: string, meta: object = {}): Row =>
  row('Secret', { type: 'kubernetes.io/service-account-token', data: { token: btoa(value) } }, meta);

// biome-ignore format: one row a line
const CORRECTIONS: readonly [name: string, point: Row, later: readonly Row[], written: RegExp][] = [
  ['a Job that finished', row('Job'), [row('Job', DONE)], /"type":"Complete"/],
  ['a Job that is partly done', row('Job'), [row('Job', { status: { completedIndexes: '0', succeeded: 1 } })], /"completedIndexes":"0"/],
  ['a Job that still runs', row('Job'), [row('Job', { status: { active: 1 } })], /^$/],
  ['a Job that is gone', row('Job'), [], /"suspend":true/],
  ['a Job whose name was used again', row('Job'), [row('Job', DONE, { uid: 'new' })], /"suspend":true/],
  ["a CronJob's Job that is gone", row('Job', {}, ownedBy('CronJob', 'batch/v1')), [], /^deleted$/],
  ['a CronJob that ran', ran(1), [ran(2)], /"lastScheduleTime":"2026-01-02/],
  ['a Pod that finished', pod(ONCE), [pod(ONCE, 'Succeeded')], /"phase":"Succeeded"/],
  ['a Pod that is gone', pod(ONCE), [], /"phase":"Failed"/],
  ['a Pod that always restarts', pod({ restartPolicy: 'Always' }), [], /^$/],
  ["a Job's Pod that is gone", pod(ONCE, 'Running', TRACKED), [], /^deleted$/],
  ["a Job's Pod that was counted", pod(ONCE, 'Succeeded', TRACKED), [pod(ONCE, 'Succeeded')], /^(?!.*job-tracking).*Succeeded/],
  ['a deleted token', token('a'), [], /^deleted$/],
  ['a terminating token', token('a'), [token('a', HELD)], /^deleted$/],
  ['a replaced token', token('a'), [token('b', { uid: 'new' })], /"token":"Yg=="/],
  ['a deleted account', row('ServiceAccount'), [], /"uid":"[0-9a-f-]{36}"/],
  ['a replaced account', row('ServiceAccount'), [row('ServiceAccount', {}, { uid: 'new' })], /"uid":"new"/],
  ['a deleted password', row('Secret'), [], /^$/],
];

for (const [name, old, later, written] of CORRECTIONS)
  test(`a restore corrects ${name} as far as needed, unless the operator declines`, async () => {
    const writtenWith = async (afterwards: Afterwards): Promise<string> => {
      const { corrections, needsPause } = await forecastRestore(stateOf([old]), afterwards);
      assert.equal(needsPause, false);
      return corrections.map(({ value = 'deleted' }) => value.toString()).join();
    };
    for (const isComplete of [true, false])
      assert.match(await writtenWith(historyOf([old], later, isComplete)), written);
    const [own, other] = /secrets|serviceaccounts/.test(old.key) ? [false, true] : [true, false];
    const afterwards = historyOf([old], later, true);
    assert.equal(await writtenWith({ ...afterwards, allowsRerun: own, allowsDeletedTokens: other }), '');
    assert.match(await writtenWith({ ...afterwards, allowsRerun: other, allowsDeletedTokens: own }), written);
  });

test('a copy that never had a token has not deleted it', async () => {
  const read = async () => ({ isComplete: true });
  for (const [forkRevision, count] of [
    [3, 0],
    [4, 1],
  ] as const) {
    const histories = [{ place: 'timeline 2', read, forkRevision }];
    assert.equal((await forecastRestore(stateOf([token('a')], 4), { ...ALONE, histories })).corrections.length, count);
  }
});

test('a snapshot without a later record loses its join tokens, unless the operator declines', async () => {
  const joining = row('Secret', {}, { namespace: 'kube-system', name: 'bootstrap-token-abcdef' });
  const state = stateOf([joining, row('Secret', {}, { namespace: 'kube-system' })]);
  const writesWith = async (more: Partial<Afterwards>) =>
    (await forecastRestore(state, { ...ALONE, ...more })).corrections.map(({ key, value }) => [key, value]);
  assert.deepEqual(await writesWith({ isUnrecorded: true }), [[joining.key, undefined]]);
  assert.deepEqual(await writesWith({ isUnrecorded: true, allowsDeletedTokens: true }), []);
  assert.deepEqual(await writesWith({ isUnread: true }), []);
});

test('the controllers pause if work may have finished in a history that cannot be read', async () => {
  const damaged = { place: 'timeline 1', read: async () => ({ isComplete: false, fault: 'damaged' }) };
  const unknownField = row('Job', { spec: { ofLaterRelease: true } });
  const rows: readonly [point: readonly Row[], Afterwards, needsPause: boolean][] = [
    [[row('Job')], ALONE, false],
    [[row('Job')], { ...ALONE, isUnread: true }, true],
    [[row('Job')], { ...ALONE, isUnread: true, allowsRerun: true }, false],
    [[ran(1)], { ...ALONE, isUnrecorded: true }, true],
    [[row('Job', DONE)], { ...ALONE, isUnread: true }, false],
    [[], { ...ALONE, gap: undefined, histories: [damaged] }, true],
    [[unknownField], historyOf([unknownField], [], true), true],
  ];
  for (const [i, [point, afterwards, expected]] of rows.entries())
    assert.equal((await forecastRestore(stateOf(point), afterwards)).needsPause, expected, `row ${i}`);
});

test('the counts of each kind are those of the two states, and every custom resource is named', async () => {
  const kinds = ['ConfigMap', 'Service', 'Secret', 'Queue', 'Topic'] as const;
  const version = fc.constantFrom(undefined, 'x', 'y');
  const objects = fc.array(fc.record({ kind: fc.constantFrom(...kinds), old: version, last: version }), {
    size: 'medium',
  });
  const isCustom = (kind: string): boolean => kind === 'Queue' || kind === 'Topic';
  await fc.assert(
    fc.asyncProperty(objects, fc.boolean(), async (all, isComplete) => {
      const rowsAt = (when: 'old' | 'last'): readonly Row[] => [
        ...all.flatMap(({ kind, [when]: v }, i) =>
          v === undefined ? [] : [(isCustom(kind) ? custom : row)(kind, {}, { name: `o${i}`, labels: { v } })],
        ),
        ...kinds.filter((kind) => isCustom(kind) && all.some((each) => each.kind === kind && each[when])).map(crd),
      ];
      const point = rowsAt('old');
      const plan = await forecastRestore(stateOf(point), historyOf(point, rowsAt('last'), isComplete));
      assert.deepEqual(plan.unknown, []);
      const named = plan.effects.flatMap(({ objects }) => objects);
      for (const kind of kinds) {
        const differing = all.filter((each) => each.kind === kind && each.old !== each.last);
        const { forgotten = 0, returned = 0, changed = 0 } = plan.kinds.find((each) => each.kind === kind) ?? {};
        assert.deepEqual(
          [forgotten, returned, forgotten + returned + changed],
          [differing.filter(({ old }) => !old).length, differing.filter(({ last }) => !last).length, differing.length],
        );
        if (isCustom(kind)) assert.equal(named.filter((each) => each.kind === kind).length, differing.length);
      }
    }),
    { numRuns: 25 },
  );
});

test('a numerous kind hides no other, and the plan stays short', async () => {
  const many = Array.from({ length: 10_050 }, (_, i) => custom('Queue', {}, { name: `q${i}` }));
  const later = [crd('Queue'), crd('Topic'), ...many, custom('Topic')];
  const plan = await forecastRestore(stateOf([]), historyOf([], later, true));
  const { Objects, Operators = [] } = consequenceRows(plan);
  assert.deepEqual(Objects, [
    'CustomResourceDefinition: 2 forgotten',
    'Queue.a.io: 10050 forgotten',
    'Topic.a.io: 1 forgotten',
  ]);
  assert.equal(plan.effects.at(-1)?.objects.length, 10_000);
  assert.equal(Operators.length, 105);
  assert.ok(Operators.includes('  Topic.a.io a/a'));
});

test('a plan says what each machine keeps', async () => {
  const node = (kubeletVersion: string): Row => row('Node', { status: { nodeInfo: { kubeletVersion } } });
  const spec = {
    nodeName: 'a',
    volumes: ['rw', 'ro'].map((name) => ({ name, hostPath: { path: `/${name}` } })),
    containers: [{ volumeMounts: [{ name: 'rw' }, { name: 'ro', readOnly: true }] }],
  };
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['a'] }];
  const disk = volume({
    local: { path: '/d' },
    nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
  });
  const point = [node('v1.35.0'), pod(spec)];
  const pods = ['b', 'c', 'd'].map((name) => pod(spec, 'Running', { name }));
  const later = [node('v1.36.0'), pod(spec), ...pods, disk];
  const { Nodes } = consequenceRows(await forecastRestore(stateOf(point), historyOf(point, later, true)));
  assert.equal(
    Nodes?.[1],
    '  Node a (programs: kubelet v1.36.0; Pods: a/b, a/c and 1 more; local volumes: /d; host paths: /rw)',
  );
});

test('the writes that a mistaken successor never received are not its changes', async () => {
  const point = [row('ClusterRoleBinding')];
  const read: Afterwards['histories'][number]['read'] = async (state) => {
    state.add({ ...row('Deployment'), revision: 2 });
    state.add({ ...row('Node'), revision: 100 });
    return { isComplete: true };
  };
  const histories = [{ place: 'timeline 2', read, branchRevision: 3 }];
  for (const [revision, expected] of [
    [4, ['node-forgotten']],
    [3, ['node-forgotten', 'access-returns']],
  ] as const) {
    const { effects } = await forecastRestore(stateOf(point, revision), { ...ALONE, histories });
    assert.deepEqual(
      effects.map(({ id }) => id),
      expected,
    );
  }
});

test('a forecast that cannot be made says so, and still protects the volumes', async () => {
  const state = stateOf([volume(), claim()]);
  const fail = (): never => {
    throw new KeyUnavailable('the plugin is down');
  };
  const withoutKms = (resource: string): StoredState => ({
    ...state,
    transformerOf: (of) => (of.resource === resource ? { fromStorage: fail, toStorage: fail } : unencrypted(of)),
  });
  let nowMs = 0;
  const slow: StoredState = {
    ...state,
    clock: { ...nodeClock, nowMs: () => nowMs },
    read(range, revision) {
      if (range.key.includes('claims')) nowMs += 60_000;
      return state.read(range, revision);
    },
  };
  const broken = { ...ALONE, histories: [{ place: 'timeline 1', read: fail }] };
  const rows: readonly [StoredState, Afterwards, effect: string, unknown: RegExp][] = [
    [stateOf([volume()]), broken, 'volume-kept', /timeline 1 could not be examined/],
    [slow, ALONE, 'volume-kept', /claims could not be examined: it takes too long/],
    [withoutKms('persistentvolumeclaims'), ALONE, 'volume-kept', /no archive/],
    [withoutKms('persistentvolumes'), ALONE, 'volume-at-risk', /1 object could not be read/],
    [stateOf([volume({ ofLaterRelease: true })]), ALONE, 'volume-at-risk', /no archive/],
  ];
  for (const [stored, afterwards, effect, expected] of rows) {
    const { effects, unknown, needsPause } = await forecastRestore(stored, afterwards);
    assert.deepEqual(
      [effects.map(({ id }) => id), needsPause],
      [[effect], effect === 'volume-at-risk' || afterwards === broken],
    );
    assert.match(unknown.join(), expected);
  }
});

test("a user's name stays text in a plan and in its command", async () => {
  const point = [row('RoleBinding', {}, { name: '$(id)\u001b[2J' })];
  const rows = consequenceRows(await forecastRestore(stateOf(point), historyOf(point, [], true)));
  assert.equal(
    rows['Access']?.[1],
    "  RoleBinding a/$(id)%1B[2J: kubectl delete 'rolebinding/$(id)%1B[2J' -n a --wait=false",
  );
});

test('a volume in encrypted protobuf is kept, and stays encrypted', async () => {
  const providers = [{ aesgcm: { keys: [{ name: 'a', secret: btoa('k'.repeat(32)) }] } }];
  const config = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration' };
  const transformerOf = encryptionOf(JSON.stringify({ ...config, resources: [{ resources: ['*.*'], providers }] }));
  const transformer = transformerOf({ group: '', resource: 'persistentvolumes' });
  const { schema } = DEFINITIONS.find(({ kind }) => kind === 'PersistentVolume') ?? assert.fail();
  const { key, value: json } = volume();
  const value = transformer.toStorage(Buffer.from(encodeEnvelope(JSON.parse(json.toString()), schema)), key);
  const [kept] = (await forecastRestore({ ...stateOf([{ key, value }]), transformerOf }, ALONE)).keptVolumes;
  assert.match(
    transformer.fromStorage(kept?.value ?? assert.fail(), key).value.toString(),
    /"volumeHandle":"h".*"Retain"/,
  );
});
