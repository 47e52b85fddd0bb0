import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../base/prng.ts';
import { undelete } from '../../cli/past/commands.ts';
import { type RevertOptions, revert } from '../../cli/past/revert.ts';
import { type Ref, Site } from './generated/site.ts';
import { mischief, STORIES } from './generated/stories.ts';
import type { Body } from './kit.ts';

// Generates histories, reverts or undeletes, and lets the real controllers judge the plan.
// KEELSON_TEST_REVERT_SEEDS=FIRST-LAST runs other seeds.

const [FIRST = 1, LAST = FIRST] = (process.env['KEELSON_TEST_REVERT_SEEDS'] ?? '1-4').split('-').map(Number);
/** Longer than an autoscaler's period and a Job. */
const SETTLE_MS = 20_000;

type Objects = ReadonlyMap<string, Body>;

const titleOf = ({ kind, namespace = '', name }: Body): string => `${kind}/${namespace}/${name}`;
const nameOf = ({ kind, metadata }: Body): string => titleOf({ kind, ...metadata });
const hasController = ({ metadata }: Body): boolean =>
  metadata.ownerReferences?.some(({ controller }: Body) => controller);

function lostBetween(before: Objects, after: Objects): readonly Body[] {
  return [...before.values()].filter(
    ({ metadata: { uid, deletionTimestamp } }) =>
      !after.has(uid) || after.get(uid).metadata.deletionTimestamp !== deletionTimestamp,
  );
}

/** Returns the objects that the performed steps have announced to delete. */
const namedIn = ({ objects }: Body): readonly string[] =>
  objects
    .filter(({ result, outcome }: Body) => result === 'done' || outcome === 'restored')
    .flatMap((row: Body) => [...(row.action === 'delete' ? [row] : []), ...(row.consequences ?? [])].map(titleOf));

async function run({ cluster: { kubeconfig } }: Site, options: RevertOptions) {
  const shown: string[] = [];
  const { data, text, isComplete } = await revert(
    [],
    { kubeconfig, ...options },
    { show: (part) => void shown.push(part), confirm: async () => true },
  );
  return { data: data as Body, text: [...shown, text].join('\n'), isComplete };
}

async function play(site: Site, random: Prng) {
  await site.create(['Namespace', '', 'shop']);
  const changes = new Map<string, () => Promise<unknown>>();
  for (const [name, story] of Object.entries(STORIES))
    if (random.chance(0.8)) changes.set(name, await story(site, random, name));
  const good = await site.settle(4_000);
  // Those that let much time pass come last.
  const isSlow = (name: string): number => Number(['defined', 'finished', 'scheduled'].includes(name));
  for (const [, change] of [...changes].sort(([a], [b]) => isSlow(a) - isSlow(b))) await change();
  const all = [...(await site.settle(SETTLE_MS)).objects.values()];
  const refs = all
    .filter((one) => one.metadata.namespace === 'shop' && !hasController(one))
    .map(({ kind, metadata }): Ref => [kind, 'shop', metadata.name]);
  for (let i = random.between(0, 4); i > 0; i--) await mischief(site, random, refs);
  return { good, bad: await site.settle(SETTLE_MS) };
}

for (let seed = FIRST; seed <= LAST; seed++) {
  const mode = (['undelete', 'cluster', 'allowed', 'namespace'] as const)[seed % 4];
  test(`seed ${seed}, ${mode}: the controllers delete only what the plan has named`, async (t) => {
    const site = await Site.start(seed);
    t.after(() => site.stop());
    const { good, bad } = await play(site, new Prng(seed));
    const scope = { ...(mode === 'namespace' ? { namespace: 'shop' } : { allNamespaces: true }), deleteCreated: true };
    const isAllowed = mode === 'allowed';
    const { data, text } = await (mode === 'undelete'
      ? undelete(['ns/shop'], { kubeconfig: site.cluster.kubeconfig, at: good.revision, skipExisting: true })
      : run(site, { ...scope, to: good.revision, allowDataLoss: isAllowed, allowCascade: isAllowed }));
    const none = (objects: readonly Body[], what: string, output = text): void =>
      assert.ok(objects.length === 0, `${what}: ${objects.map(nameOf)}\n${output}`);

    const soon = await site.settle(0);
    const started = [...soon.objects.values()].filter(({ metadata }) => !bad.objects.has(metadata.uid));
    none(
      started.filter(({ spec, status }) => spec?.restartPolicy === 'Never' && status.phase !== 'Succeeded'),
      'finished work runs again',
    );
    const { objects } = await site.settle(SETTLE_MS);
    const lost = lostBetween(bad.objects, objects);
    none(
      lost.filter((one) => !namedIn(data).includes(nameOf(one))),
      'gone without notice',
    );
    const own = lost.filter(
      (one) =>
        !['Pod', 'ReplicaSet', 'ControllerRevision', 'Job'].includes(one.kind) && !one.metadata.deletionTimestamp,
    );
    none(
      own.filter(({ metadata }) => metadata.annotations?.['helm.sh/resource-policy']),
      'not kept',
    );
    if (isAllowed) return;
    none(
      lost.filter(({ kind }) => kind === 'PersistentVolume'),
      'destroyed',
    );
    none(
      own.filter(({ metadata }) => good.objects.has(metadata.uid)),
      'older than the point',
    );

    const [, to, until] = /--to (\d+) --until (\d+)/.exec((data as Body).undo ?? '') ?? [];
    if (to === undefined || until === undefined) return;
    const undone = await run(site, { ...scope, to, until });
    const end = (await site.settle(SETTLE_MS)).objects;
    const both = `${text}\n${undone.text}`;
    none(
      lostBetween(objects, end).filter((one) => !namedIn(undone.data).includes(nameOf(one))),
      'gone without notice in the undo',
      both,
    );
    const isBack = ({ metadata: { uid }, status }: Body): boolean =>
      end.has(uid) && (status.phase !== 'Bound' || end.get(uid).status.phase === 'Bound');
    none(
      [...bad.objects.values()].filter((one) => one.kind === 'PersistentVolume' && !isBack(one)),
      'not back',
      both,
    );
  });
}

test('a plan counts what its user may not read, and does not delete what was adopted after the diff', async (t) => {
  const site = await Site.start(0);
  t.after(() => site.stop());
  const [owner, account]: [Ref, Ref] = [
    ['ConfigMap', 'default', 'owner'],
    ['ServiceAccount', 'default', 'private'],
  ];
  const rbac = { apiVersion: 'rbac.authorization.k8s.io/v1', metadata: { name: 'ann', namespace: 'default' } };
  await site.cluster.apply([
    { ...rbac, kind: 'Role', rules: [{ apiGroups: [''], resources: ['configmaps'], verbs: ['*'] }] },
    { ...rbac, kind: 'RoleBinding', roleRef: { kind: 'Role', name: 'ann' }, subjects: [{ kind: 'User', name: 'ann' }] },
  ]);
  await site.create(account);
  const kubeconfig = await site.cluster.kubeconfigOf({ name: 'ann' });
  const options = { kubeconfig, namespace: 'default', to: (await site.settle(0)).revision, deleteCreated: true };
  await site.create(owner);
  const late = await revert([], options, {
    show: () => undefined,
    confirm: () => site.own(account, [owner]).then(() => true),
  });
  assert.match(
    late.text,
    /^changed +configmaps\/owner.*1 object still differs:\nskip.*--allow-cascade.*1 object that you may not read/s,
  );
  assert.doesNotMatch(JSON.stringify(late), /private/);
  assert.equal(late.isComplete, false);
  assert.ok((await run(site, { ...options, allowCascade: true })).isComplete);
  await site.settle(1_000);
  assert.equal(await site.get(account), undefined);
});

test('what has changed outside an object is not taken back', async (t) => {
  const site = await Site.start(0);
  t.after(() => site.stop());
  const { kubeconfig } = site.cluster;
  const policy = (persistentVolumeReclaimPolicy: string) => ({ spec: { persistentVolumeReclaimPolicy } });
  const createVolume = (name: string, source: object, reclaim = 'Delete') =>
    site.create(['PersistentVolume', '', name], {
      spec: { accessModes: ['ReadWriteMany'], capacity: { storage: '1Gi' }, ...policy(reclaim).spec, ...source },
    });
  const csi = (volumeHandle: string) => ({ csi: { driver: 'disks.example.com', volumeHandle } });
  const nfs = { nfs: { server: 'files', path: '/shared' } };
  await createVolume('sibling', csi('e'));
  const volumes: readonly [name: string, source: object, later: string, rival: string, expected: string | RegExp][] = [
    ['plain', csi('a'), 'Delete', '', 'Delete'],
    ['saved', csi('b'), 'Retain', '', 'Retain'],
    ['imported', csi('c'), 'Retain', 'Delete', /"imported-2" has its disk now.*--allow-data-loss/],
    ['shared', nfs, 'Retain', 'Retain', 'Retain'],
    ['twin', csi('e'), 'Delete', '', 'Delete'],
  ];
  for (const [name, source, later, rival, expected] of volumes) {
    const ref: Ref = ['PersistentVolume', '', name];
    await createVolume(name, source);
    const at = (await site.get(ref)).metadata.resourceVersion;
    await site.patch(ref, policy(later));
    await site.remove(ref);
    if (rival !== '') await createVolume(`${name}-2`, source, rival);
    const undeleted = undelete([`pv/${name}`], { kubeconfig, at }).then(() => site.get(ref));
    if (expected instanceof RegExp) await assert.rejects(undeleted, expected);
    else assert.equal((await undeleted).spec.persistentVolumeReclaimPolicy, expected, name);
  }

  const service = (clusterIP?: string, port = 80) => ({ clusterIP, ports: [{ port }] });
  const pod = (nodeName?: string) => ({ nodeName, containers: [{ name: 'c', image: 'c' }] });
  const claim = (storageClassName: string) => ({
    storageClassName,
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '1Gi' } },
  });
  const replaced: readonly [kind: Ref[0], before: object, after: object, field: string, isComplete: boolean][] = [
    ['Service', service('None'), service(), 'clusterIP', false],
    ['Service', service(), service('None'), 'clusterIP', false],
    ['Service', service('None'), service(undefined, 81), 'clusterIP', false],
    ['Service', service(), service(), 'clusterIP', true],
    ['Pod', pod('a'), pod('b'), 'nodeName', false],
    ['PersistentVolumeClaim', claim('fast'), claim('slow'), 'storageClassName', false],
  ];
  for (const [i, [kind, before, after, field, isComplete]] of replaced.entries()) {
    const ref: Ref = [kind, 'default', `replaced-${i}`];
    const grace = kind === 'Pod' && { terminationGracePeriodSeconds: 0 };
    await site.create(ref, { spec: { ...before, ...grace } });
    const to = (await site.get(ref)).metadata.resourceVersion;
    await site.remove(ref);
    await site.create(ref, { spec: { ...after, ...grace } });
    const result = await run(site, { namespace: 'default', to });
    assert.match(result.text, new RegExp(`spec.${field}.* cannot be changed back`));
    assert.equal(result.isComplete, isComplete, result.text);
  }
});
