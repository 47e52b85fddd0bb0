import { hash } from 'node:crypto';
import { node as nodeShape } from '../../../apiserver/api/core/node.ts';
import {
  type PersistentVolume,
  persistentVolume as volumeShape,
} from '../../../apiserver/api/core/persistent-volume.ts';
import { persistentVolumeClaim as claimShape } from '../../../apiserver/api/core/persistent-volume-claim.ts';
import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import type { Volume } from '../../../apiserver/api/core/pod-spec/volumes.ts';
import { csiDriver } from '../../../apiserver/api/storage/csi-driver.ts';
import {
  type VolumeAttachment,
  type VolumeAttachmentSpec,
  volumeAttachment,
} from '../../../apiserver/api/storage/volume-attachment.ts';
import type { Index } from '../../../apiserver/controller-api/informer.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import { keyOf } from '../../../apiserver/controller-api/watches.ts';
import { memoize } from '../../lookups.ts';
import { byNode, hasEnded } from '../core/pod-state.ts';
import { type CsiForm, csiFormOf, inlineCsiFormOf } from './migration.ts';
import { claimsOf, isCreatedFor, type PodClaim } from './pod-claims.ts';

/** A volume that a kubelet mounts only when its Node lists it as attached. Source: pkg/volume/{csi,iscsi,fc}. */
export interface Disk {
  /** Its name in a Node's status, which is the same for all volumes that refer to the disk. */
  readonly id: string;
  /** The volume's name, for events. */
  readonly name: string;
  /** Whether it may be attached to only one node. */
  readonly isExclusive: boolean;
  /** Its VolumeAttachment. iSCSI and Fibre Channel disks have none, because the kubelet connects them. */
  readonly request?: Omit<VolumeAttachmentSpec, 'nodeName'>;
}

/** A disk with the Pods that need it on one node. */
export interface WantedDisk extends Disk {
  readonly pods: Set<Pod>;
}

const CSI = 'kubernetes.io/csi/';
const ISCSI = 'kubernetes.io/iscsi/';
const FIBRE_CHANNEL = 'kubernetes.io/fc/';

/** Reports whether a disk is attached by listing it in the Node's status alone. */
export const isDirect = (id: string): boolean => id.startsWith(ISCSI) || id.startsWith(FIBRE_CHANNEL);

/** Returns the name of the VolumeAttachment that a kubelet looks up, or undefined if the disk has no CSI driver. */
export function attachmentNameOf(id: string, nodeName: string): string | undefined {
  if (!id.startsWith(CSI)) return undefined;
  const at = id.indexOf('^');
  return `csi-${hash('sha256', id.slice(at + 1) + id.slice(CSI.length, at) + nodeName)}`;
}

/** The index of VolumeAttachments by the name of their node. */
export const byAttachedNode: Index<VolumeAttachment> = ({ spec }) => spec.nodeName;

/** Returns the disks that the Pods of a node need, by id. `isComplete` is false while one of their claims is unbound. */
export function wantedOn(tools: Tools, nodeName: string): { disks: Map<string, WantedDisk>; isComplete: boolean } {
  const disks = new Map<string, WantedDisk>();
  let isComplete = true;
  for (const pod of tools.indexed(podShape, byNode, nodeName).filter(mayNeedDisks)) {
    const volumes = claimsOf(pod).map((claim) => volumeOf(tools, pod, claim));
    if (volumes.includes(undefined)) isComplete = false;
    for (const disk of [...volumes.map((volume) => volume && diskOf(volume)), ...inlineDisksOf(pod)]) {
      if (disk === undefined) continue;
      if (disk.request && tools.get(csiDriver, '', disk.request.attacher)?.spec.attachRequired === false) continue;
      const wanted = disks.get(disk.id) ?? { ...disk, pods: new Set() };
      wanted.pods.add(pod);
      disks.set(disk.id, wanted);
    }
  }
  return { disks, isComplete };
}

/** Reports whether a Pod has claims or disks, and containers that run or will run. */
export function mayNeedDisks(pod: Pod): boolean {
  return claimsOf(pod).length + inlineDisksOf(pod).length > 0 && mayRun(pod);
}

/** Reports whether a Pod has containers that run or will run. */
export function mayRun(pod: Pod): boolean {
  if (hasEnded(pod)) return false;
  if (!pod.metadata.deletionTimestamp) return true;
  const { initContainerStatuses = [], containerStatuses = [], ephemeralContainerStatuses = [] } = pod.status;
  return [...initContainerStatuses, ...containerStatuses, ...ephemeralContainerStatuses].some(
    ({ state }) => state.terminated === undefined && state.waiting === undefined,
  );
}

/** A claim can name any volume, so the volume must name the claim too. */
function volumeOf(tools: Tools, pod: Pod, { name, isEphemeral }: PodClaim): PersistentVolume | undefined {
  const claim = tools.get(claimShape, keyOf(pod).namespace, name);
  if (claim?.status.phase !== 'Bound' || (isEphemeral && !isCreatedFor(claim, pod))) return undefined;
  const volume = tools.get(volumeShape, '', claim.spec.volumeName ?? '');
  return volume?.spec.claimRef?.uid === claim.metadata.uid ? volume : undefined;
}

const diskOf = memoize((volume: PersistentVolume): Disk | undefined => {
  const { name } = keyOf(volume);
  const form = csiFormOf(volume);
  if (form !== undefined) return csiDiskOf(name, form, { persistentVolumeName: name });
  const id = directIdOf(volume.spec);
  return id === undefined ? undefined : { id, name, isExclusive: isExclusive(volume.spec.accessModes) };
});

const inlineDisksOf = ({ metadata, spec }: Pod): readonly Disk[] =>
  (spec.volumes ?? []).flatMap((volume) => {
    const form = inlineCsiFormOf(volume, metadata.namespace);
    if (form !== undefined)
      return csiDiskOf(volume.name, form, { inlineVolumeSpec: { ...form, volumeMode: 'Filesystem' } });
    const id = directIdOf(volume);
    return id === undefined ? [] : { id, name: volume.name, isExclusive: false };
  });

const csiDiskOf = (name: string, { csi, accessModes }: CsiForm, source: VolumeAttachmentSpec['source']): Disk => ({
  id: csiIdOf(csi),
  name,
  isExclusive: isExclusive(accessModes),
  request: { attacher: csi.driver, source },
});

const isExclusive = (accessModes: readonly string[] = []): boolean =>
  !accessModes.some((mode) => mode.endsWith('Many'));

const csiIdOf = ({ driver, volumeHandle }: CsiForm['csi']): string => `${CSI}${driver}^${volumeHandle}`;

function directIdOf({ iscsi, fc }: Volume | PersistentVolume['spec']): string | undefined {
  if (iscsi !== undefined) return `${ISCSI}${iscsi.targetPortal}:${iscsi.iqn}:${iscsi.lun}`;
  if (fc?.targetWWNs?.length) return `${FIBRE_CHANNEL}[${fc.targetWWNs.join(' ')}]:${fc.lun}`;
  return fc?.wwids && `${FIBRE_CHANNEL}[${fc.wwids.join(' ')}]`;
}

/** Returns the nodes to which a disk is attached, or may be: an attachment counts from its creation until it is gone. */
export function holdersOf(tools: Tools, id: string): readonly string[] {
  if (isDirect(id))
    return tools
      .list(nodeShape)
      .filter(({ status }) => status.volumesAttached?.some(({ name }) => name === id))
      .map((node) => keyOf(node).name);
  const sources = [id, ...tools.indexed(volumeShape, byDisk, id).map((volume) => keyOf(volume).name)];
  return sources
    .flatMap((source) => tools.indexed(volumeAttachment, bySource, source))
    .map(({ spec }) => spec.nodeName);
}

const byDisk: Index<PersistentVolume> = (volume) => diskOf(volume)?.id;

const bySource: Index<VolumeAttachment> = ({ spec: { source } }) =>
  source.inlineVolumeSpec?.csi ? csiIdOf(source.inlineVolumeSpec.csi) : source.persistentVolumeName;
