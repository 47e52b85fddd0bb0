import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { claimBindingController } from '../../../workloads/controllers/storage/binding.ts';
import { expansionController } from '../../../workloads/controllers/storage/expansion.ts';
import { volumeStateController } from '../../../workloads/controllers/storage/volume-state.ts';
import { CSI, claim, type Storage, storageCluster, volume } from './kit.ts';

const RESTORED = claim({ volumeName: 'v' }, { 'pv.kubernetes.io/bind-completed': 'yes' });
const NFS = { nfs: { server: 'localhost', path: '/' } };
const EBS = { awsElasticBlockStore: { volumeID: 'vol-1' } };
const DELETE = { persistentVolumeReclaimPolicy: 'Delete' };
const LARGE = { resources: { requests: { storage: '2Gi' } } };
const madeBy = (provisioner: string) => ({ annotations: { 'pv.kubernetes.io/provisioned-by': provisioner } });
const reserved = (ref: object = {}) => ({ ...CSI, claimRef: { namespace: 'default', name: 'c', ...ref } });

/** Starts with the volume `v` and the claim `c`. */
async function start(t: TestContext, v: object | undefined, c: object): Promise<Storage> {
  const s = storageCluster(t, () => [volumeStateController, claimBindingController, expansionController]);
  if (v !== undefined) await s.create('pv', 'v', v);
  await s.create('pvc', 'c', c);
  await s.lead();
  return s;
}

/** Returns the phases of the volumes and then of the claims, by name. */
const phases = (s: Storage): string => [...s.list('pv'), ...s.list('pvc')].map(({ status }) => status.phase).join(' ');

describe('the binder', () => {
  // biome-ignore format: one case a line
  const pairs: readonly (readonly [string, object | undefined, object, phases: string, event?: string])[] = [
    ['a restored claim and its free volume', volume(), RESTORED, 'Bound Bound'],
    ['a restored claim and its reserved volume', volume(reserved()), RESTORED, 'Bound Bound'],
    ['a restored claim and the volume of its predecessor', volume(reserved({ uid: 'old' })), RESTORED, 'Released Lost', 'ClaimMisbound'],
    ['a restored claim and the volume of another namespace', volume(reserved({ namespace: 'x' })), RESTORED, 'Available Lost', 'ClaimMisbound'],
    ['a restored claim without a volume', undefined, RESTORED, 'Lost', 'ClaimLost'],
    ['a reserved volume of another class', volume(reserved()), claim({ storageClassName: 'x' }), 'Bound Bound'],
    ['a reserved volume that is too small', volume(reserved()), claim(LARGE), 'Available Pending'],
    ['a reserved volume whose claim names another', volume(reserved()), claim({ volumeName: 'x' }), 'Available Pending'],
    ['a named volume that is too small', volume(), claim({ ...LARGE, volumeName: 'v' }), 'Available Pending', 'VolumeMismatch'],
    ['a named volume of another claim', volume(reserved({ name: 'x' })), claim({ volumeName: 'v' }), 'Available Pending', 'FailedBinding'],
    ['a pair that names each other', volume(reserved()), claim({ ...LARGE, volumeName: 'v' }), 'Bound Bound'],
  ];
  for (const [title, v, c, wanted, event] of pairs)
    it(`leaves ${title} ${wanted}`, async (t) => {
      const s = await start(t, v, c);
      assert.equal(phases(s), wanted);
      if (event !== undefined) assert.ok(s.events.includes(`c ${event}`), s.events.join());
    });

  it('gives a returning volume to its lost claim, and not to one that is first in line', async (t) => {
    const s = await start(t, volume(), claim());
    await s.remove('pv', 'v');
    assert.deepEqual((await s.get('pvc', 'c')).status, { phase: 'Lost' });
    await s.stop();
    await s.create('pvc', 'a', claim());
    await s.create('pv', 'v', volume());
    await s.lead();
    assert.equal(phases(s), 'Bound Pending Bound');
  });

  // biome-ignore format: one case a line
  const released: readonly (readonly [string, object, string])[] = [
    ['is retained', volume(NFS), 'Released'],
    ['a CSI driver deletes', volume({ ...CSI, ...DELETE }), 'Released'],
    ['its provisioner deletes', volume({ ...NFS, ...DELETE }, madeBy('example.com/nfs')), 'Released'],
    ['was migrated', volume({ ...EBS, ...DELETE }, madeBy('kubernetes.io/aws-ebs')), 'Released'],
    ['nothing can delete', volume({ ...NFS, ...DELETE }), 'Failed'],
    ['is to be recycled', volume({ ...NFS, persistentVolumeReclaimPolicy: 'Recycle' }), 'Failed'],
  ];
  for (const [title, v, wanted] of released)
    it(`marks an unused volume that ${title} as ${wanted}`, async (t) => {
      const s = await start(t, v, claim());
      await s.remove('pvc', 'c');
      assert.equal(phases(s), wanted);
    });

  it('frees or releases further volumes of a bound claim', async (t) => {
    const s = await start(t, volume(), claim());
    const spec = reserved({ uid: (await s.get('pvc', 'c')).metadata.uid });
    await s.create('pv', 'x', volume(spec, { annotations: { 'pv.kubernetes.io/bound-by-controller': 'yes' } }));
    await s.create('pv', 'y', volume(spec));
    await s.create('pv', 'z', volume({ ...spec, ...DELETE }, madeBy(CSI.csi.driver)));
    assert.equal(phases(s), 'Bound Available Available Released Bound');
    assert.deepEqual(
      s.list('pv').map((one) => one.spec.claimRef?.name),
      ['c', undefined, 'c', 'c'],
    );
  });

  it('asks the successor of the provisioner that the beta annotation selects', async (t) => {
    const s = await start(t, undefined, claim({}, { 'volume.beta.kubernetes.io/storage-class': 'old' }));
    await s.create('class', 'old', { provisioner: 'kubernetes.io/gce-pd' });
    const { annotations } = (await s.get('pvc', 'c')).metadata;
    assert.equal(annotations['volume.kubernetes.io/storage-provisioner'], 'pd.csi.storage.gke.io');
  });

  it('leaves the expansion and deletion of an in-tree volume to its CSI driver', async (t) => {
    const s = await start(
      t,
      volume(EBS, { ...madeBy('kubernetes.io/aws-ebs'), finalizers: ['kubernetes.io/pv-controller'] }),
      claim(),
    );
    await s.change('pvc', 'c', ({ spec }) => Object.assign(spec, LARGE));
    await s.change('pv', 'v', ({ spec }) => (spec.capacity.storage = '2Gi'));
    const [{ metadata: own }, { metadata, status }] = [await s.get('pv', 'v'), await s.get('pvc', 'c')];
    assert.deepEqual([own.annotations['pv.kubernetes.io/migrated-to'], own.finalizers], ['ebs.csi.aws.com', undefined]);
    assert.deepEqual(
      [metadata.annotations['volume.kubernetes.io/storage-resizer'], status.capacity.storage],
      ['ebs.csi.aws.com', '1Gi'],
    );
  });

  it('reports the size of a file system that has yet to grow', async (t) => {
    const annotations = { 'volume.alpha.kubernetes.io/pre-resize-capacity': '500Mi' };
    const s = await start(t, volume(CSI, { annotations }), claim());
    assert.equal((await s.get('pvc', 'c')).status.capacity.storage, '500Mi');
  });
});
