import type { Node } from '../../apiserver/api/core/node.ts';
import { type PersistentVolume, persistentVolume as volumeShape } from '../../apiserver/api/core/persistent-volume.ts';
import {
  persistentVolumeClaim as claimShape,
  type PersistentVolumeClaim,
} from '../../apiserver/api/core/persistent-volume-claim.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import { selects } from '../../apiserver/api/meta/label-selector.ts';
import { csiDriver } from '../../apiserver/api/storage/csi-driver.ts';
import { csiStorageCapacity } from '../../apiserver/api/storage/csi-storage-capacity.ts';
import { storageClass as classShape } from '../../apiserver/api/storage/storage-class.ts';
import type { Tools } from '../../apiserver/client/record.ts';
import { isDelayed, reserve, reservedFor, SELECTED_NODE, volumesFor } from '../controllers/storage/binding.ts';
import { claimsOf } from '../controllers/storage/pod-claims.ts';
import type { NodeInfo } from './cluster-view.ts';
import { fitsSelector } from './node-match.ts';
import { amountOf } from './requests.ts';
import { volumeLimitCheck } from './volume-limits.ts';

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
  readonly exceedsLimit?: ((nodeInfo: NodeInfo) => boolean) | undefined;
}

interface DelayedClaim {
  readonly claim: PersistentVolumeClaim;
  readonly volumes: readonly PersistentVolume[];
  /** Returns why its class cannot provision a volume for a node, or undefined if it can. */
  readonly provisionRefusal: (node: Node) => string | undefined;
}

const NONE: ClaimedVolumes = { bound: [], delayed: [], exclusive: [] };

/**
 * Returns the node requirements of a Pod's claims, or a message if it cannot be scheduled anywhere. The message is ''
 * while claims are being bound for the chosen node. Source: pkg/scheduler volumebinding, podHasPVCs and PreFilter.
 */
export function claimedVolumes(pod: Pod, tools: Tools): ClaimedVolumes | string {
  const names = claimsOf(pod);
  if (names.length === 0) return NONE;
  const [bound, delayed]: [PersistentVolume[], DelayedClaim[]] = [[], []];
  const exclusive: string[] = [];
  let [isUnbound, isBinding] = [false, false];
  for (const { name, isEphemeral } of names) {
    const claim = tools.get(claimShape, pod.metadata.namespace ?? '', name);
    if (claim === undefined)
      return isEphemeral
        ? `waiting for ephemeral volume controller to create the persistentvolumeclaim "${name}"`
        : `persistentvolumeclaim "${name}" not found`;
    const { volumeName } = claim.spec;
    if (claim.status.phase === 'Lost')
      return `persistentvolumeclaim "${name}" bound to non-existent persistentvolume "${volumeName}"`;
    if (claim.metadata.deletionTimestamp) return `persistentvolumeclaim "${name}" is being deleted`;
    if (claim.spec.accessModes?.includes('ReadWriteOncePod')) exclusive.push(name);
    const volume = volumeName ? tools.get(volumeShape, '', volumeName) : undefined;
    if (claim.status.phase === 'Bound' && volume !== undefined) bound.push(volume);
    else if (isDelayed(tools, claim)) delayed.push(delayedClaim(tools, claim));
    else if (claim.metadata.annotations?.[SELECTED_NODE] !== undefined) isBinding = true;
    else isUnbound = true;
  }
  if (isUnbound) return 'pod has unbound immediate PersistentVolumeClaims';
  return isBinding ? '' : { bound, delayed, exclusive, exceedsLimit: volumeLimitCheck(pod, tools) };
}

function delayedClaim(tools: Tools, claim: PersistentVolumeClaim): DelayedClaim {
  // It was chosen a moment ago, and is being bound.
  const reserved = reservedFor(tools, claim);
  if (reserved !== undefined) return { claim, volumes: [reserved], provisionRefusal: () => NO_VOLUME };
  return { claim, volumes: volumesFor(tools, claim), provisionRefusal: provisioningOf(tools, claim) };
}

const NO_VOLUME = "node(s) didn't find available persistent volumes to bind";

/** Checks the topologies that a claim's class allows, and the capacity that its driver reports. */
function provisioningOf(tools: Tools, { spec }: PersistentVolumeClaim): DelayedClaim['provisionRefusal'] {
  const { provisioner, allowedTopologies = [] } = tools.get(classShape, '', spec.storageClassName ?? '') ?? {};
  if (provisioner === undefined || provisioner === 'kubernetes.io/no-provisioner') return () => NO_VOLUME;
  const size = amountOf(spec.resources.requests?.['storage'] ?? '0');
  const sufficient = tools.get(csiDriver, '', provisioner)?.spec.storageCapacity
    ? tools
        .list(csiStorageCapacity)
        .filter((one) => one.storageClassName === spec.storageClassName)
        .filter(({ maximumVolumeSize, capacity }) => amountOf(maximumVolumeSize ?? capacity ?? '0') >= size)
    : undefined;
  return ({ metadata: { labels = {} } }) => {
    const isAllowed = allowedTopologies.some(({ matchLabelExpressions = [] }) =>
      matchLabelExpressions.every(({ key, values }) => values?.some((value) => value === labels[key])),
    );
    if (allowedTopologies.length > 0 && !isAllowed) return NO_VOLUME;
    const hasSpace = sufficient?.some(({ nodeTopology }) => selects(nodeTopology, labels)) ?? true;
    return hasSpace ? undefined : 'node(s) did not have enough free storage';
  };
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

const reaches = (node: Node, { spec }: PersistentVolume): boolean => fitsSelector(spec.nodeAffinity?.required, node);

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
export async function bindOn(tools: Tools, delayed: ClaimedVolumes['delayed'], node: Node): Promise<void> {
  for (const [{ claim }, volume] of assign(delayed, node)) {
    if (claim.metadata.annotations?.[SELECTED_NODE] !== undefined) continue;
    if (volume?.spec.claimRef?.uid === claim.metadata.uid) continue;
    if (volume !== undefined) await reserve(tools, volume, claim);
    else
      await tools.update<PersistentVolumeClaim>(claimShape, claim, ({ metadata }) => {
        metadata.annotations = { ...metadata.annotations, [SELECTED_NODE]: node.metadata.name ?? '' };
      });
  }
}
