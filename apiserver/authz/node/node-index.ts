import type { PersistentVolume } from '../../api/core/persistent-volume.ts';
import type { Pod } from '../../api/core/pod.ts';
import type { ResourceSlice } from '../../api/resource/resource-slice.ts';
import type { VolumeAttachment } from '../../api/storage/volume-attachment.ts';
import type { CachedObject, CacheEvent, ResourceCache } from '../../cache/types.ts';
import { referencesOfPod, referencesOfVolume, referenceTo } from './references.ts';

/** The watch caches of the resources that tie objects to nodes; undefined: this server does not serve the resource. */
export interface NodeCaches {
  readonly pods: ResourceCache | undefined;
  readonly persistentVolumes: ResourceCache | undefined;
  readonly volumeAttachments: ResourceCache | undefined;
  readonly resourceSlices: ResourceCache | undefined;
}

interface PodEntry {
  readonly node: string;
  readonly references: readonly string[];
}

/** Which objects the Pods of each node refer to; follows the caches, so that a decision costs no scan. */
export class NodeIndex {
  readonly #caches: NodeCaches;
  readonly #pods = new Map<string, PodEntry>();
  /** For each node, the number of its Pods that hold each reference. */
  readonly #byNode = new Map<string, Map<string, number>>();
  /** Secret to the volumes that need it, `secrets a/b` to `pv1`, and back. */
  readonly #volumesOf = new Map<string, Set<string>>();
  readonly #secretsOf = new Map<string, readonly string[]>();
  readonly #unsubscribe: (() => void)[] = [];

  constructor(caches: NodeCaches) {
    this.#caches = caches;
  }

  /** Resolves when the caches are filled and indexed. Errors: ApiError when one cannot be filled. */
  async start(): Promise<void> {
    await Promise.all(Object.values(this.#caches).map((cache: ResourceCache | undefined) => cache?.ready()));
    this.#follow(this.#caches.pods, (pod, isGone) => this.#takePod(pod, isGone));
    this.#follow(this.#caches.persistentVolumes, (volume, isGone) => this.#takeVolume(volume, isGone));
  }

  close(): void {
    for (const unsubscribe of this.#unsubscribe) unsubscribe();
  }

  /** Reports whether a Pod on the node refers to the object, or needs it for a volume. */
  isNeeded(node: string, resource: string, namespace: string, name: string): boolean {
    if (resource === 'persistentvolumes') return this.#isVolumeNeeded(node, name);
    const reference = referenceTo(resource, namespace, name);
    if (this.#byNode.get(node)?.has(reference)) return true;
    return [...(this.#volumesOf.get(reference) ?? [])].some((volume) => this.#isVolumeNeeded(node, volume));
  }

  /** Reports whether `spec.nodeName` of the object is the node. */
  isOn(
    node: string,
    resource: 'pods' | 'volumeAttachments' | 'resourceSlices',
    namespace: string,
    name: string,
  ): boolean {
    const object = this.#caches[resource]?.get(namespace, name)?.object();
    return (object as Pod | VolumeAttachment | ResourceSlice | undefined)?.spec.nodeName === node;
  }

  #isVolumeNeeded(node: string, name: string): boolean {
    const volume = this.#caches.persistentVolumes?.get('', name)?.object() as PersistentVolume | undefined;
    const claim = volume && referencesOfVolume(volume)?.claim;
    return claim !== undefined && this.#byNode.get(node)?.has(claim) === true;
  }

  #follow(cache: ResourceCache | undefined, take: (object: CachedObject, isGone: boolean) => void): void {
    if (cache === undefined) return;
    const onEvents = (events: readonly CacheEvent[]): void => {
      for (const { type, object } of events) take(object, type === 'DELETED');
    };
    this.#unsubscribe.push(cache.subscribe(onEvents));
    for (const object of cache.listReadable()) take(object, false);
  }

  #takePod(pod: CachedObject, isGone: boolean): void {
    const key = `${pod.namespace}/${pod.name}`;
    const before = this.#pods.get(key);
    if (before !== undefined) this.#count(before, -1);
    this.#pods.delete(key);
    if (isGone) return;
    const object = pod.object() as Pod;
    const { nodeName: node } = object.spec;
    if (!node) return;
    const entry = { node, references: referencesOfPod(object) };
    this.#pods.set(key, entry);
    this.#count(entry, 1);
  }

  #count({ node, references }: PodEntry, change: 1 | -1): void {
    let counts = this.#byNode.get(node);
    if (counts === undefined) this.#byNode.set(node, (counts = new Map()));
    for (const reference of references) {
      const count = (counts.get(reference) ?? 0) + change;
      if (count > 0) counts.set(reference, count);
      else counts.delete(reference);
    }
    if (counts.size === 0) this.#byNode.delete(node);
  }

  #takeVolume(volume: CachedObject, isGone: boolean): void {
    for (const secret of this.#secretsOf.get(volume.name) ?? []) {
      const volumes = this.#volumesOf.get(secret);
      volumes?.delete(volume.name);
      if (volumes?.size === 0) this.#volumesOf.delete(secret);
    }
    this.#secretsOf.delete(volume.name);
    const secrets = isGone ? [] : (referencesOfVolume(volume.object() as PersistentVolume)?.secrets ?? []);
    if (secrets.length === 0) return;
    this.#secretsOf.set(volume.name, secrets);
    for (const secret of secrets) {
      const volumes = this.#volumesOf.get(secret);
      if (volumes === undefined) this.#volumesOf.set(secret, new Set([volume.name]));
      else volumes.add(volume.name);
    }
  }
}
