import { type Node, node as nodeShape } from '../../../apiserver/api/core/node.ts';
import { persistentVolume as volumeShape } from '../../../apiserver/api/core/persistent-volume.ts';
import { persistentVolumeClaim as claimShape } from '../../../apiserver/api/core/persistent-volume-claim.ts';
import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { type VolumeAttachment, volumeAttachment } from '../../../apiserver/api/storage/volume-attachment.ts';
import { forEachBounded, isAlreadyThere, unless } from '../../../apiserver/controller-api/calls.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import { keyOf } from '../../../apiserver/controller-api/watches.ts';
import { conflict } from '../../../apiserver/errors.ts';
import { messageOf } from '../../../base/error-message.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import { isNodeReady } from '../core/node-state.ts';
import { attachmentNameOf, byAttachedNode, holdersOf, isDirect, type WantedDisk, wantedOn } from './disks.ts';

interface Shared {
  /**
   * The exclusive disks that are being attached to some node, from before the write until the cache shows the
   * VolumeAttachment. A direct disk stays reserved, because its only record is deleted with the Node.
   */
  readonly reservations: Set<string>;
  readonly forcesDetach: boolean;
}

/** A node as the caches show it. Disks are identified by their ids. */
interface Observed {
  readonly node: Node | undefined;
  readonly wanted: ReadonlyMap<string, WantedDisk>;
  /** False while a Pod's claim or volume is missing, so that the Pod may be using any disk. */
  readonly isComplete: boolean;
  /** The disks in `status.volumesAttached`, which the kubelet may mount. */
  readonly listed: ReadonlySet<string>;
  /** The disks that are or may be attached. A direct one has no VolumeAttachment. */
  readonly held: ReadonlyMap<string, VolumeAttachment | undefined>;
}

/** VolumeAttachments with other names were not created for a kubelet, and are left alone. */
const ATTACHMENT_NAME = /^csi-[0-9a-f]{64}$/;

const versionOf = ({ metadata }: Pod): string => `${metadata.uid}/${metadata.resourceVersion}`;

/**
 * Attaches and detaches the disks of one node. A new leader starts without this state, which delays a forced
 * detach, repeats warnings, and frees the direct disks of deleted nodes.
 *
 * A kubelet adds a disk to `volumesInUse` before it looks for it in `volumesAttached`. A disk is therefore detached
 * only after a write that removed it from the second list while it was missing from the first.
 */
export class NodeDisks {
  readonly #name: string;
  readonly #shared: Shared;
  readonly #reserved = new Set<string>();
  /** The last `volumesInUse`, which outlives the Node. If it was never seen, any disk may be mounted. */
  #mounted: ReadonlySet<string> | undefined;
  #unwantedSinceMs = new Map<string, number>();
  /** The last warning for each version of a Pod, by disk. Not keyed by the object, which the cache may decode again. */
  readonly #warnings = new Map<string, Map<string, string>>();

  constructor(name: string, shared: Shared) {
    this.#name = name;
    this.#shared = shared;
  }

  hasAttachments(tools: Tools): boolean {
    return this.#reserved.size + tools.indexed(volumeAttachment, byAttachedNode, this.#name).length > 0;
  }

  async reconcile(tools: Tools): Promise<void> {
    let observed = this.#observe(tools);
    if (this.#detachable(tools, observed).size > 0) {
      // A disk may seem unneeded only because one cache is behind another.
      await tools.fresh(nodeShape, podShape, claimShape, volumeShape);
      observed = this.#observe(tools);
    }
    const { node, wanted, held } = observed;
    const versions = new Set([...wanted.values()].flatMap(({ pods }) => [...pods].map(versionOf)));
    for (const version of this.#warnings.keys()) if (!versions.has(version)) this.#warnings.delete(version);
    const leaving = this.#detachable(tools, observed);
    for (const id of held.keys()) if (isDirect(id)) this.#reserve(id);
    this.endReservations((id) =>
      held.has(id) ? !isDirect(id) || leaving.has(id) : node === undefined || !wanted.has(id),
    );
    // The next call forgets a deleted node.
    if (node === undefined && !this.hasAttachments(tools)) tools.again(0);
    const missing = node === undefined ? [] : [...wanted.values()].filter(({ id }) => !held.has(id));
    const coming = missing.filter((disk) => this.#acquire(tools, disk));
    for (const disk of wanted.values()) {
      const error = held.get(disk.id)?.status.attachError;
      if (error !== undefined) this.#warnOfFailure(tools, disk, error.message ?? '');
    }
    await this.#writeStatus(tools, observed, { coming, leaving });
    const writes = [
      ...[...leaving].flatMap((id) => held.get(id) ?? []).map((one) => () => tools.remove(volumeAttachment, one)),
      ...coming.map((disk) => () => this.#attach(tools, disk)),
    ];
    await forEachBounded(writes, WORKLOAD_LIMITS.attachmentConcurrency, (write) => write());
  }

  /** Ends this node's reservations of the disks for which `isOver` returns true. */
  endReservations(isOver: (id: string) => boolean): void {
    for (const id of [...this.#reserved].filter(isOver)) {
      this.#reserved.delete(id);
      this.#shared.reservations.delete(id);
    }
  }

  #observe(tools: Tools): Observed {
    const node = tools.get(nodeShape, '', this.#name);
    if (node !== undefined) this.#mounted = new Set(node.status.volumesInUse);
    const { disks: wanted, isComplete } = wantedOn(tools, this.#name);
    if (!isComplete) tools.again(WORKLOAD_LIMITS.waitingDiskMs);
    const listed = new Set(node?.status.volumesAttached?.map(({ name }) => name));
    // The name of an attachment identifies a mounted disk even if its PersistentVolume is gone.
    const known = new Set([...wanted.keys(), ...listed, ...(this.#mounted ?? [])]);
    const ids = new Map([...known].map((id) => [attachmentNameOf(id, this.#name), id]));
    const held = new Map<string, VolumeAttachment | undefined>(
      [...(node === undefined ? this.#reserved : listed)].filter(isDirect).map((id) => [id, undefined]),
    );
    for (const attachment of tools.indexed(volumeAttachment, byAttachedNode, this.#name)) {
      const { name } = keyOf(attachment);
      if (ATTACHMENT_NAME.test(name)) held.set(ids.get(name) ?? name, attachment);
    }
    const unwanted = [...held.keys()].filter((id) => !wanted.has(id) && !held.get(id)?.metadata.deletionTimestamp);
    this.#unwantedSinceMs = new Map(unwanted.map((id) => [id, this.#unwantedSinceMs.get(id) ?? tools.clock.nowMs()]));
    return { node, wanted, isComplete, listed, held };
  }

  /** Returns the unneeded disks that are unmounted, or whose node is taken for dead. */
  #detachable(tools: Tools, { node, isComplete }: Observed): ReadonlySet<string> {
    const isShutDown = node?.spec.taints?.some(({ key }) => key === 'node.kubernetes.io/out-of-service');
    const mayForce = this.#shared.forcesDetach && isComplete && (node === undefined || !isNodeReady(node));
    const detachable = new Set<string>();
    for (const [id, sinceMs] of this.#unwantedSinceMs) {
      const leftMs = sinceMs + WORKLOAD_LIMITS.unmountMs - tools.clock.nowMs();
      if (this.#mounted?.has(id) === false || isShutDown || (mayForce && leftMs <= 0)) detachable.add(id);
      else if (mayForce) tools.again(leftMs);
    }
    return detachable;
  }

  /** Returns false if the disk is exclusive and another node has it. */
  #acquire(tools: Tools, disk: WantedDisk): boolean {
    if (!disk.isExclusive) return true;
    if (holdersOf(tools, disk.id).every((name) => name === this.#name) && this.#reserve(disk.id)) return true;
    const why = "Volume is already exclusively attached to one node and can't be attached to another";
    this.#warn(tools, disk, `Multi-Attach error for volume "${disk.name}" ${why}`);
    tools.again(WORKLOAD_LIMITS.waitingDiskMs);
    return false;
  }

  #reserve(id: string): boolean {
    if (this.#shared.reservations.has(id)) return this.#reserved.has(id);
    this.#shared.reservations.add(id);
    this.#reserved.add(id);
    return true;
  }

  /** Lists the disks that the kubelet may mount. Errors: ApiError 409 if the Node has changed and a disk is leaving. */
  async #writeStatus(
    tools: Tools,
    { node, wanted, listed, held }: Observed,
    { coming, leaving }: { readonly coming: readonly WantedDisk[]; readonly leaving: ReadonlySet<string> },
  ): Promise<void> {
    const isUsable = (id: string): boolean => {
      const attachment = held.get(id);
      if (attachment === undefined) return attachmentNameOf(id, this.#name) === undefined;
      return attachment.status.attached && !attachment.metadata.deletionTimestamp;
    };
    const added = [...coming, ...[...wanted.values()].filter(({ id }) => held.has(id))].filter(
      ({ id }) => !listed.has(id) && isUsable(id),
    );
    const kept = node?.status.volumesAttached?.filter(({ name }) => !leaving.has(name) && isUsable(name)) ?? [];
    if (node === undefined || (added.length === 0 && kept.length === (node.status.volumesAttached?.length ?? 0)))
      return;
    const list = ({ metadata, status }: Node): void => {
      if (leaving.size > 0 && metadata.resourceVersion !== node.metadata.resourceVersion)
        throw conflict({ group: '', resource: 'nodes' }, this.#name, 'a volume may be in use again');
      status.volumesAttached = [...kept, ...added.map(({ id }) => ({ name: id, devicePath: '' }))];
    };
    await tools.update(nodeShape, node, list, { subresource: 'status', isBrief: true });
    for (const { name, pods } of added) {
      const message = `AttachVolume.Attach succeeded for volume "${name}" `;
      for (const pod of pods) tools.event(pod, { type: 'Normal', reason: 'SuccessfulAttachVolume', message });
    }
  }

  async #attach(tools: Tools, disk: WantedDisk): Promise<void> {
    if (disk.request === undefined) return;
    const metadata = { name: attachmentNameOf(disk.id, this.#name) };
    try {
      await unless(
        tools.create(volumeAttachment, { metadata, spec: { ...disk.request, nodeName: this.#name } }),
        isAlreadyThere,
      );
    } catch (error) {
      this.#warnOfFailure(tools, disk, messageOf(error));
      throw error;
    }
  }

  #warnOfFailure(tools: Tools, disk: WantedDisk, why: string): void {
    this.#warn(tools, disk, `AttachVolume.Attach failed for volume "${disk.name}" : ${why}`);
  }

  #warn(tools: Tools, { id, pods }: WantedDisk, message: string): void {
    for (const pod of pods) {
      const warnings = this.#warnings.get(versionOf(pod)) ?? new Map<string, string>();
      if (warnings.get(id) !== message) tools.event(pod, { type: 'Warning', reason: 'FailedAttachVolume', message });
      this.#warnings.set(versionOf(pod), warnings.set(id, message));
    }
  }
}
