import assert from 'node:assert/strict';
import type { PersistentVolume } from '../../../apiserver/api/core/persistent-volume.ts';
import type { PersistentVolumeClaim } from '../../../apiserver/api/core/persistent-volume-claim.ts';
import type { VolumeAttachment } from '../../../apiserver/api/storage/volume-attachment.ts';
import type { Machine } from '../../kit/masters.ts';
import { output } from '../../kit/process.ts';
import type { TrialNode } from '../trial-node.ts';
import { DRIVER } from './node-plugin.ts';

/** A disk is a folder of the node, and its device a link that exists while it is attached. */
export const DISKS = '/var/lib/disks';

/** Does the work of a CSI controller service with its external-provisioner and external-attacher. */
export class CsiController {
  /** The operations so far. */
  readonly log: string[] = [];
  readonly #master: Machine;
  readonly #node: TrialNode;

  constructor(master: Machine, node: TrialNode) {
    this.#master = master;
    this.#node = node;
  }

  /** Acts once on all claims, attachments and volumes. */
  async sync(): Promise<void> {
    const { items } = JSON.parse(await this.#kubectl('get pvc,volumeattachments,pv -o json'));
    for (const item of items) {
      if (item.kind === 'PersistentVolumeClaim') await this.#provision(item);
      else if (item.kind === 'PersistentVolume') await this.#delete(item);
      else await (item.metadata.deletionTimestamp ? this.#detach(item) : this.#attach(item));
    }
  }

  async #provision({ metadata: { name, namespace, uid, annotations }, spec }: PersistentVolumeClaim): Promise<void> {
    if (spec.volumeName || annotations?.['volume.kubernetes.io/storage-provisioner'] !== DRIVER) return;
    const disk = `pvc-${uid}`;
    if ((await this.#node.shell(`test -d ${DISKS}/${disk}`)).code === 0) return;
    await this.#run(`create for ${annotations['volume.kubernetes.io/selected-node']}`, `mkdir -p ${DISKS}/${disk}`);
    const volume = {
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name: disk, annotations: { 'pv.kubernetes.io/provisioned-by': DRIVER } },
      spec: {
        accessModes: spec.accessModes,
        capacity: spec.resources.requests,
        storageClassName: spec.storageClassName,
        persistentVolumeReclaimPolicy: 'Delete',
        claimRef: { name, namespace, uid },
        csi: { driver: DRIVER, volumeHandle: disk },
      },
    };
    await this.#kubectl('create -f -', JSON.stringify(volume));
  }

  async #attach({ metadata: { name }, spec, status }: VolumeAttachment): Promise<void> {
    if (status.attached) return;
    const device = `${DISKS}/${name}`;
    const patch = `patch volumeattachment ${name} --type=merge -p`;
    await this.#kubectl(`${patch} {"metadata":{"finalizers":["${DRIVER}/attacher"]}}`);
    await this.#run('attach', `ln -s ${spec.source.persistentVolumeName} ${device}`);
    const attached = JSON.parse(await this.#kubectl(`get volumeattachment ${name} -o json`));
    attached.status = { attached: true, attachmentMetadata: { device } };
    await this.#kubectl(
      `replace --raw /apis/storage.k8s.io/v1/volumeattachments/${name}/status -f -`,
      JSON.stringify(attached),
    );
  }

  async #detach({ metadata: { name }, spec }: VolumeAttachment): Promise<void> {
    const mounts = await this.#node.shell(`grep ${spec.source.persistentVolumeName} /proc/self/mountinfo`);
    assert.equal(mounts.stdout, '', 'a mounted disk is being detached');
    await this.#run('detach', `rm ${DISKS}/${name}`);
    await this.#kubectl(`patch volumeattachment ${name} --type=merge -p {"metadata":{"finalizers":null}}`);
  }

  async #delete({ metadata: { name }, status }: PersistentVolume): Promise<void> {
    if (status.phase !== 'Released' || (await this.#kubectl('get volumeattachments')).includes(`${name}`)) return;
    await this.#run('delete', `rm -r ${DISKS}/${name}`);
    await this.#kubectl(`delete pv ${name}`);
  }

  async #run(operation: string, command: string): Promise<void> {
    await output(this.#node.shell(command));
    this.log.push(operation);
  }

  #kubectl(args: string, input = ''): Promise<string> {
    return output(this.#master.kubectl(args, { input }));
  }
}
