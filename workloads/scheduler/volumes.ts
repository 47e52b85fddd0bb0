import type { Node } from '../../apiserver/api/core/node.ts';
import { type PersistentVolume, persistentVolume as volumeShape } from '../../apiserver/api/core/persistent-volume.ts';
import {
  persistentVolumeClaim as claimShape,
  type PersistentVolumeClaim,
} from '../../apiserver/api/core/persistent-volume-claim.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import { type Labels, selects } from '../../apiserver/api/meta/label-selector.ts';
import { csiDriver } from '../../apiserver/api/storage/csi-driver.ts';
import { csiStorageCapacity } from '../../apiserver/api/storage/csi-storage-capacity.ts';
import { storageClass as classShape } from '../../apiserver/api/storage/storage-class.ts';
import type { Informers } from '../../apiserver/controller-api/informer.ts';
import type { Tools } from '../../apiserver/controller-api/record.ts';
import { byName } from '../../apiserver/scheme/lists.ts';
import { SELECTED_NODE } from '../controllers/storage/annotations.ts';
import { reserve } from '../controllers/storage/binding.ts';
import { classOf, isDelayed, reservedFor, volumesFor, wasBound } from '../controllers/storage/matching.ts';
import { csiFormOf } from '../controllers/storage/migration.ts';
import { claimsOf, isCreatedFor } from '../controllers/storage/pod-claims.ts';
import { fitsSelector } from './node-match.ts';
import { amountOf } from './requests.ts';
import { type DriverCheck, driverCheckOf } from './volume-limits.ts';

/** A Pod's claims, grouped by the action that the scheduler must take. */
export interface ClaimedVolumes {
  /** Bound volumes, which the node must be able to reach. */
  readonly bound: readonly PersistentVolume[];
  /**
   * Claims that are bound once a node is chosen, with their candidate volumes. Without any, the class provisions one.
   */
  readonly delayed: readonly DelayedClaim[];
  /** The names of the ReadWriteOncePod claims. */
  readonly exclusive: readonly string[];
  readonly checkDrivers?: DriverCheck | undefined;
}

interface DelayedClaim {
  readonly claim: PersistentVolumeClaim;
  readonly volumes: readonly PersistentVolume[];
  /** Whether it already has a volume reserved or a node selected. */
  readonly isUnderWay: boolean;
  /** Returns why its class cannot provision a volume for a node, or undefined if it can. */
  readonly provisionRefusal: (node: Node) => string | undefined;
  /** Returns the free storage that its driver reports for a node, if any. */
  readonly capacityOn?: (node: Node) => string | undefined;
}

/** The UID of the claim for each volume, by name, whose reservation is not in the cache yet. */
export type AssumedVolumes = Map<string | undefined, string | undefined>;

const NONE: ClaimedVolumes = { bound: [], delayed: [], exclusive: [] };

/**
 * Returns the node requirements of a Pod's claims, or a message if it cannot be scheduled anywhere.
 * Source: pkg/scheduler volumebinding, podHasPVCs and PreFilter.
 */
export function claimedVolumes(pod: Pod, tools: Tools, assumed: AssumedVolumes): ClaimedVolumes | string {
  const names = claimsOf(pod);
  if (names.length === 0) return NONE;
  const bound: PersistentVolume[] = [];
  const delayed: DelayedClaim[] = [];
  const { namespace = '' } = pod.metadata;
  const exclusive: string[] = [];
  let isUnbound = false;
  // Several volumes may name one claim.
  for (const { name, isEphemeral } of byName(names).values()) {
    const claim = tools.get(claimShape, namespace, name);
    if (claim === undefined)
      return isEphemeral
        ? `waiting for ephemeral volume controller to create the persistentvolumeclaim "${name}"`
        : `persistentvolumeclaim "${name}" not found`;
    const { volumeName } = claim.spec;
    if (claim.status.phase === 'Lost')
      return `persistentvolumeclaim "${name}" bound to non-existent persistentvolume "${volumeName}"`;
    if (claim.metadata.deletionTimestamp) return `persistentvolumeclaim "${name}" is being deleted`;
    if (isEphemeral && !isCreatedFor(claim, pod))
      return `PVC ${namespace}/${name} was not created for pod ${namespace}/${pod.metadata.name} (pod is not owner)`;
    if (claim.spec.accessModes?.includes('ReadWriteOncePod')) exclusive.push(name);
    if (volumeName && (wasBound(claim) || claim.status.phase === 'Bound')) {
      const volume = tools.get(volumeShape, '', volumeName);
      if (volume === undefined) return `persistentvolume "${volumeName}" not found`;
      bound.push(volume);
    } else if (isDelayed(tools, claim)) delayed.push(delayedClaim(tools, claim, assumed));
    else isUnbound = true;
  }
  if (isUnbound) return 'pod has unbound immediate PersistentVolumeClaims';
  return { bound, delayed, exclusive, checkDrivers: driverCheckOf(pod, tools) };
}

function delayedClaim(tools: Tools, claim: PersistentVolumeClaim, assumed: AssumedVolumes): DelayedClaim {
  const free = volumesFor(tools, claim);
  const reserved =
    reservedFor(tools, claim) ?? free.find(({ metadata }) => assumed.get(metadata.name) === claim.metadata.uid);
  if (reserved !== undefined)
    return { claim, volumes: [reserved], isUnderWay: true, provisionRefusal: () => NO_VOLUME };
  const isUnderWay = claim.metadata.annotations?.[SELECTED_NODE] !== undefined;
  const volumes = isUnderWay ? [] : free.filter(({ metadata }) => !assumed.has(metadata.name));
  return { claim, volumes, isUnderWay, ...provisioningOf(tools, claim) };
}

/** Returns the node for which one of a Pod's volumes is being provisioned, if any. */
export const selectedNodeOf = (pod: Pod, caches: Informers): string | undefined =>
  claimsOf(pod)
    .map(({ name }) => caches.of(claimShape)?.get(pod.metadata.namespace ?? '', name))
    .map((claim) => (claim?.spec.volumeName ? undefined : claim?.metadata.annotations?.[SELECTED_NODE]))
    .find(Boolean);

const NO_VOLUME = "node(s) didn't find available persistent volumes to bind";

/** Checks the topologies that a claim's class allows, and the capacity that its driver reports. */
function provisioningOf(
  tools: Tools,
  claim: PersistentVolumeClaim,
): Pick<DelayedClaim, 'provisionRefusal' | 'capacityOn'> {
  const { provisioner, allowedTopologies = [] } = tools.get(classShape, '', classOf(claim)) ?? {};
  if (provisioner === undefined || provisioner === 'kubernetes.io/no-provisioner')
    return { provisionRefusal: () => NO_VOLUME };
  const size = sizeOf(claim);
  const sufficient = tools.get(csiDriver, '', provisioner)?.spec.storageCapacity
    ? tools
        .list(csiStorageCapacity)
        .filter((one) => one.storageClassName === classOf(claim))
        .filter(({ maximumVolumeSize, capacity }) => amountOf(maximumVolumeSize ?? capacity ?? '0') >= size)
    : undefined;
  const poolFor = (labels: Labels = {}) => sufficient?.find(({ nodeTopology }) => selects(nodeTopology, labels));
  const provisionRefusal = ({ metadata: { labels = {} } }: Node): string | undefined => {
    const isAllowed = allowedTopologies.some(({ matchLabelExpressions = [] }) =>
      matchLabelExpressions.every(({ key, values }) => values?.some((value) => value === labels[key])),
    );
    if (allowedTopologies.length > 0 && !isAllowed) return NO_VOLUME;
    return sufficient === undefined || poolFor(labels) ? undefined : 'node(s) did not have enough free storage';
  };
  return { provisionRefusal, capacityOn: ({ metadata }) => poolFor(metadata.labels)?.capacity };
}

const sizeOf = ({ spec }: PersistentVolumeClaim): number => amountOf(spec.resources.requests?.['storage'] ?? '0');

/**
 * Returns the percentage of storage that the claims leave free on a node, as the mean over their classes. Existing
 * volumes count if there are any, and otherwise the capacity for new ones. Source: pkg/scheduler volumebinding, Score.
 */
export function freeStorageOn({ delayed }: ClaimedVolumes, node: Node): number {
  const choices = [...assign(delayed, node)];
  const hasVolumes = choices.some(([, volume]) => volume !== undefined);
  const classes = new Map<string, { readonly used: number; readonly total: number }>();
  for (const [{ claim, capacityOn }, volume] of choices) {
    const capacity = hasVolumes ? volume?.spec.capacity?.['storage'] : capacityOn?.(node);
    if (capacity === undefined) continue;
    const { used = 0, total = 0 } = classes.get(classOf(claim)) ?? {};
    classes.set(classOf(claim), { used: used + sizeOf(claim), total: amountOf(capacity) + (hasVolumes ? total : 0) });
  }
  let sum = 0;
  for (const { used, total } of classes.values()) if (used < total) sum += 100 - Math.floor((100 * used) / total);
  return classes.size === 0 ? 0 : Math.round(sum / classes.size);
}

/** Returns the reasons why a node cannot use the volumes. Source: pkg/scheduler volumebinding, FindPodVolumes. */
export function volumeRefusals({ bound, delayed }: ClaimedVolumes, node: Node): readonly string[] {
  const reasons = new Set<string | undefined>();
  if (!bound.every((volume) => reaches(node, volume)))
    reasons.add("node(s) didn't match PersistentVolume's node affinity");
  for (const [{ claim, provisionRefusal }, volume] of assign(delayed, node)) {
    const selected = claim.metadata.annotations?.[SELECTED_NODE];
    if (selected !== undefined) reasons.add(selected === node.metadata.name ? undefined : NO_VOLUME);
    else if (volume === undefined) reasons.add(provisionRefusal(node));
  }
  return [...reasons].filter((reason) => reason !== undefined);
}

/** Gives each claim a volume of its own that the node reaches, if there is one. Claims with fewer choices go first. */
function assign(delayed: readonly DelayedClaim[], node: Node): ReadonlyMap<DelayedClaim, PersistentVolume | undefined> {
  const taken = new Set<PersistentVolume | undefined>();
  return new Map(
    [...delayed]
      .sort((a, b) => a.volumes.length - b.volumes.length)
      .map((one) => {
        const volume = one.volumes.find((candidate) => !taken.has(candidate) && reaches(node, candidate));
        taken.add(volume);
        return [one, volume];
      }),
  );
}

function reaches(node: Node, volume: PersistentVolume): boolean {
  const required = volume.spec.nodeAffinity?.required;
  if (fitsSelector(required, node)) return true;
  if (volume.spec.csi !== undefined || csiFormOf(volume) === undefined) return false;
  // In-tree plugins wrote the beta labels into the affinity, and nodes no longer have those.
  const labels = { ...node.metadata.labels };
  for (const [key, current] of LOCATION_LABELS) if (labels[current] !== undefined) labels[key] ??= labels[current];
  return fitsSelector(required, { ...node, metadata: { ...node.metadata, labels } });
}

/** Each label of a volume's location, with the label that replaced it. */
const LOCATION_LABELS = ['zone', 'region'].flatMap((name) => {
  const current = `topology.kubernetes.io/${name}`;
  return [
    [current, current],
    [`failure-domain.beta.kubernetes.io/${name}`, current],
  ] as const;
});

/** Reports whether a node is in the volume's zone and region. Source: pkg/scheduler volumezone. */
export function isInZoneOf({ metadata: { labels = {} } }: Node, volume: PersistentVolume): boolean {
  if (LOCATION_LABELS.every(([key]) => labels[key] === undefined)) return true;
  return LOCATION_LABELS.every(
    ([key, current]) =>
      volume.metadata.labels?.[key]?.split('__').includes(labels[key] ?? labels[current] ?? '') ?? true,
  );
}

/** Starts binding the claims for `node`, to existing or newly provisioned volumes. The Pod is bound once they are. */
export async function bindOn(
  tools: Tools,
  delayed: ClaimedVolumes['delayed'],
  { node, assumed }: { readonly node: Node; readonly assumed: AssumedVolumes },
): Promise<void> {
  const choices = [...assign(delayed, node)].filter(([{ isUnderWay }]) => !isUnderWay);
  for (const [{ claim }, volume] of choices)
    if (volume !== undefined) assumed.set(volume.metadata.name, claim.metadata.uid);
  // Another Pod with the same claim may have selected a node since the cache was read.
  const select = ({ metadata }: PersistentVolumeClaim): void => {
    metadata.annotations = { [SELECTED_NODE]: node.metadata.name ?? '', ...metadata.annotations };
  };
  try {
    for (const [{ claim }, volume] of choices)
      await (volume === undefined ? tools.update(claimShape, claim, select) : reserve(tools, volume, claim));
    if (choices.some(([, volume]) => volume !== undefined)) await tools.fresh(volumeShape);
  } finally {
    for (const [, volume] of choices) assumed.delete(volume?.metadata.name);
  }
}
