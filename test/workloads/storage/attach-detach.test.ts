import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { attachDetachController } from '../../../workloads/controllers/storage/attach-detach.ts';
import { claimBindingController } from '../../../workloads/controllers/storage/binding.ts';
import { volumeStateController } from '../../../workloads/controllers/storage/volume-state.ts';
import { type Body, CSI, claim, node, pod, type Storage, storageCluster, volume } from './kit.ts';
import { SOURCES } from './sources.ts';

const ID = 'kubernetes.io/csi/disks.example.com^disk';

/** Starts with the nodes `a` and `b`, and the bound claim `data`. */
async function start(t: TestContext, disk = volume(), forcesDetach = true): Promise<Storage> {
  const s = storageCluster(t, () => [
    claimBindingController,
    volumeStateController,
    attachDetachController({ forcesDetach }),
  ]);
  for (const name of ['a', 'b']) await s.create('node', name, node());
  await s.create('pv', 'data', disk);
  await s.create('pvc', 'data', claim());
  await s.lead();
  return s;
}

/** The disk is mounted on `a` for the Pod `old`, and the Pod `new` waits for it on `b`. */
async function startMoving(t: TestContext, forcesDetach = true): Promise<Storage> {
  const s = await start(t, volume(), forcesDetach);
  await run(s, 'old', 'a');
  await confirm(s);
  await setMounted(s, [ID]);
  await run(s, 'new', 'b');
  return s;
}

const run = (s: Storage, name: string, nodeName: string) => s.create('pod', name, pod(['data'], { nodeName }));
const setMounted = (s: Storage, ids: string[]) =>
  s.change('node', 'a/status', ({ status }) => (status.volumesInUse = ids));
const fail = (s: Storage) => s.change('node', 'a/status', ({ status }) => (status.conditions[0].status = 'Unknown'));
const listed = (s: Storage): unknown =>
  s.list('node').map(({ status }) => status.volumesAttached?.map(({ name }: Body) => name) ?? []);

async function holdersAfter(s: Storage, seconds: number): Promise<string> {
  await s.advance(seconds * 1000);
  return s
    .list('attachment')
    .map(({ spec }) => spec.nodeName)
    .sort()
    .join();
}

async function confirm(s: Storage): Promise<void> {
  for (const { metadata } of s.list('attachment'))
    await s.change('attachment', `${metadata.name}/status`, (draft) => (draft.status = { attached: true }));
}

describe('attaching', () => {
  it('reports the errors of a driver, and lists the disk only after its success', async (t) => {
    const s = await start(t);
    await run(s, 'db', 'a');
    const name = 'csi-c3a9d83397d34f3c2ce3a333c600d2e4a5430e5dab7b5db7bde0d1e75e98d89b';
    await s.change('attachment', `${name}/status`, ({ status }) => (status.attachError = { message: 'busy' }));
    assert.deepEqual(listed(s), [[], []]);
    await confirm(s);
    assert.deepEqual(listed(s), [[ID], []]);
    assert.deepEqual(
      s.events.filter((one) => one.startsWith('db')),
      ['db FailedAttachVolume', 'db SuccessfulAttachVolume'],
    );
    await s.remove('attachment', name);
    assert.deepEqual([await holdersAfter(s, 0), listed(s)], ['a', [[], []]]);
  });

  for (const [mode, holders] of [
    ['ReadWriteOnce', 'a'],
    ['ReadWriteMany', 'a,b'],
  ])
    it(`gives a ${mode} disk that two nodes need at once, through two volumes, to ${holders}`, async (t) => {
      const disk = volume({ ...CSI, accessModes: ['ReadWriteOnce', mode] });
      const s = await start(t, disk);
      await s.create('pv', 'alias', disk);
      await s.create('pvc', 'alias', claim());
      await s.stop();
      await run(s, 'one', 'a');
      await s.create('pod', 'two', pod(['alias'], { nodeName: 'b' }));
      await s.lead();
      assert.equal(await holdersAfter(s, 3), holders);
    });

  it('follows attachRequired', async (t) => {
    const s = await start(t);
    await s.create('driver', CSI.csi.driver, { spec: { attachRequired: false } });
    await run(s, 'db', 'a');
    assert.equal(await holdersAfter(s, 0), '');
    await s.remove('driver', CSI.csi.driver);
    assert.equal(await holdersAfter(s, 0), 'a');
  });

  it('waits until the volume belongs to the claim', async (t) => {
    const s = await start(t);
    await s.create('pvc', 'next', claim({ volumeName: 'data' }));
    await s.create('pod', 'db', pod(['next'], { nodeName: 'a' }));
    assert.equal(await holdersAfter(s, 2), '');
    await s.remove('pvc', 'data');
    await s.change('pv', 'data', ({ spec }) => delete spec.claimRef);
    assert.equal(await holdersAfter(s, 2), 'a');
  });

  for (const [source, id, labels] of SOURCES)
    it(`moves ${id} between nodes`, async (t) => {
      const s = await start(t, volume(source, { labels: { ...labels } }));
      const inline = labels === undefined ? { volumes: [{ name: 'data', ...source }] } : {};
      await s.create('pod', 'old', pod(['data'], { nodeName: 'a', ...inline }));
      await run(s, 'new', 'b');
      await confirm(s);
      assert.deepEqual(listed(s), [[`kubernetes.io/${id}`], []]);
      await s.change('pod', 'old/status', ({ status }) => (status.phase = 'Succeeded'));
      await s.advance(1_000);
      await confirm(s);
      assert.deepEqual(listed(s), [[], [`kubernetes.io/${id}`]]);
    });
});

describe('detaching', () => {
  it('waits for the Pod, the kubelet and the driver', async (t) => {
    const s = await startMoving(t);
    const { name } = s.list('attachment')[0].metadata;
    await s.change('attachment', name, ({ metadata }) => (metadata.finalizers = ['example.com/attacher']));
    await s.remove('pod', 'old');
    assert.deepEqual([await holdersAfter(s, 400), listed(s)], ['a', [[ID], []]]);
    await setMounted(s, []);
    assert.deepEqual([await holdersAfter(s, 2), listed(s)], ['a', [[], []]]);
    await s.change('attachment', name, ({ metadata }) => delete metadata.finalizers);
    assert.equal(await holdersAfter(s, 2), 'b');
    assert.deepEqual(
      s.events.filter((one) => one.startsWith('new')),
      ['new FailedAttachVolume'],
    );
  });

  const taints = [{ key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }];
  // biome-ignore format: one case a line
  const cases: readonly (readonly [string, (s: Storage) => Promise<void>, forces: boolean, holders: readonly string[]])[] = [
    ['takes six minutes on a failed node', fail, true, ['a', 'b']],
    ['takes six minutes on a deleted node', (s) => s.remove('node', 'a'), true, ['a', 'b']],
    ['takes six minutes on a node that the leader never saw', (s) => s.remove('node', 'a').then(s.lead), true, ['a', 'b']],
    ['is not forced if that is disabled', fail, false, ['a', 'a']],
    ['does not wait for a node that is out of service', (s) => s.change('node', 'a', ({ spec }) => (spec.taints = taints)), false, ['b', 'b']],
  ];
  for (const [title, strike, forces, holders] of cases)
    it(title, async (t) => {
      const s = await startMoving(t, forces);
      await strike(s);
      assert.equal(await holdersAfter(s, 30), 'a');
      await s.remove('pod', 'old');
      assert.deepEqual([await holdersAfter(s, 350), await holdersAfter(s, 20)], holders);
    });

  it('also waits for a deleted node whose disk has no VolumeAttachment', async (t) => {
    const id = 'kubernetes.io/fc/[a]';
    const s = await start(t, volume({ fc: { wwids: ['a'] } }));
    await run(s, 'old', 'a');
    await setMounted(s, [id]);
    await s.lead();
    await s.remove('node', 'a');
    await s.remove('pod', 'old');
    await s.advance(350_000);
    await run(s, 'new', 'b');
    assert.deepEqual(listed(s), [[]]);
    await s.advance(20_000);
    assert.deepEqual(listed(s), [[id]]);
  });

  it('leaves mounted and foreign disks alone after a hand-over, even without their volumes', async (t) => {
    const s = await startMoving(t);
    await s.stop();
    const spec = { attacher: CSI.csi.driver, nodeName: 'b', source: { persistentVolumeName: 'other' } };
    await s.create('attachment', 'manual', { spec });
    await s.change('node', 'a/status', ({ status }) =>
      status.volumesAttached.push({ name: 'flexvolume-x/y', devicePath: '/dev/y' }),
    );
    const before = [s.list('attachment'), s.list('node')];
    await s.lead();
    await s.remove('pv', 'data');
    await s.lead();
    assert.deepEqual([s.list('attachment'), s.list('node')], before);
  });
});

it('a Pod keeps its disk on a failed node, although the volume was deleted by force', async (t) => {
  const s = await start(t);
  await run(s, 'db', 'a');
  await confirm(s);
  await setMounted(s, [ID]);
  await s.change('pv', 'data', ({ metadata }) => (metadata.finalizers = []));
  await s.remove('pv', 'data');
  await fail(s);
  assert.equal(await holdersAfter(s, 400), 'a');
  await s.remove('pod', 'db');
  assert.equal(await holdersAfter(s, 400), '');
});
