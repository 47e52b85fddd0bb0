/** Volumes whose disks a provisioner outside the cluster destroys according to their reclaim policy. */

import type { PersistentVolume } from '../../apiserver/api/core/persistent-volume.ts';
import type { PersistentVolumeClaim } from '../../apiserver/api/core/persistent-volume-claim.ts';
import type { Box } from './lab.ts';
import { callApi, type Life } from './life.ts';

const VOLUMES = '/api/v1/persistentvolumes';
const CLAIMS = '/api/v1/namespaces/default/persistentvolumeclaims';
const SIZE = { storage: '1Gi' };

/** Deletes a claim by mistake, and retains its volume in time. Reports whether all of that was acknowledged. */
export async function rescueVolume(life: Life): Promise<boolean> {
  const box = life.prng.pick(life.hosts);
  const name = `disk-${life.nextNumber()}`;
  const accessModes = ['ReadWriteOnce'];
  const create = <T>(path: string, spec: object) =>
    callApi<T>(life, box, { method: 'POST', path, body: { metadata: { name }, spec: { accessModes, ...spec } } });
  const claim = await create<PersistentVolumeClaim>(CLAIMS, { resources: { requests: SIZE }, volumeName: name });
  const volume =
    claim &&
    (await create<PersistentVolume>(VOLUMES, {
      capacity: SIZE,
      csi: { driver: 'disks.example.com', volumeHandle: name },
      claimRef: { namespace: 'default', name, uid: claim.metadata.uid },
      persistentVolumeReclaimPolicy: 'Delete',
    }));
  // Its finalizer keeps the claim, as while a Pod still uses it.
  const deleted =
    volume && (await callApi<PersistentVolumeClaim>(life, box, { method: 'DELETE', path: `${CLAIMS}/${name}` }));
  if (!deleted) return false;
  await life.pause(5000);
  const body = { spec: { persistentVolumeReclaimPolicy: 'Retain' } };
  const patch = { method: 'PATCH', contentType: 'application/merge-patch+json', body };
  if (!(await callApi(life, box, { ...patch, path: `${VOLUMES}/${name}` }))) return false;
  life.rescued.push({ name, revision: Number(deleted.metadata.resourceVersion), epoch: life.epoch });
  return true;
}

/** Fails the life if a box serves a state in which the provisioner destroys a rescued disk. */
export async function checkVolumes(life: Life, box: Box): Promise<void> {
  for (const { name } of life.rescued) {
    const volume = await callApi<PersistentVolume>(life, box, { path: `${VOLUMES}/${name}` });
    if (volume?.spec.persistentVolumeReclaimPolicy !== 'Delete') continue;
    const claims = await callApi<{ items: readonly PersistentVolumeClaim[] }>(life, box, { path: CLAIMS });
    if (claims?.items.every(({ metadata }) => metadata.name !== name || metadata.deletionTimestamp))
      life.lab.fail(`${box.name} lets the provisioner destroy the rescued volume ${name}`);
  }
}
