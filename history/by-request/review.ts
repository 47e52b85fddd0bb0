/** Decides what ordinary requests cannot bring back as it was, and what controllers create again by themselves. */

import type { StatefulSet } from '../../apiserver/api/apps/stateful-set.ts';
import type { PersistentVolume } from '../../apiserver/api/core/persistent-volume.ts';
import type { PersistentVolumeClaim } from '../../apiserver/api/core/persistent-volume-claim.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { Service } from '../../apiserver/api/core/service.ts';
import type { ServiceAccount } from '../../apiserver/api/core/service-account.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { groupBy } from '../../apiserver/scheme/lists.ts';
import { isReclaimed } from '../forecast/volumes.ts';
import { harmText } from '../harms.ts';
import { isKind } from '../objects.ts';
import type { PastQuery } from '../query.ts';
import { VALUES_OMITTED } from '../recording/format.ts';
import type { Harm } from '../reports.ts';
import { accountOf, hasController, hasEnded, type Item, isRoot, settle } from '../undelete/item.ts';
import { isRoutine } from '../undelete/routine.ts';
import { NO_VALUES } from './omissions.ts';
import { isOfProvider } from './provider.ts';

export interface Circumstances {
  readonly query: PastQuery;
  readonly allowed: readonly Harm[];
  /** Whether the cluster is another than the archived one. */
  readonly isOther: boolean;
  /** The last archived revision. */
  readonly archiveEnd: number;
}

/** Settles the items that are not to be written, and notes what the others lose. Errors: ApiError. */
export async function review(items: readonly Item[], circumstances: Circumstances): Promise<void> {
  const { query, isOther } = circumstances;
  const selecting = items.filter((item) => isKind(item, 'Service') && (item.object as Service).spec?.selector);
  const services = new Set(selecting.map(({ namespace, name }) => `${namespace}/${name}`));
  for (const item of items) {
    if (
      item.outcome === 'conflict' &&
      isDefaultAccount(item) &&
      isPristine(await query.objects.at(query.past.now, item))
    )
      Object.assign(item, { todo: 'create', outcome: 'restored', notes: [] });
    if (isOther && item.outcome === 'exists' && isKind(item, 'Namespace') && item.name === 'default')
      item.notes.push('its labels and annotations are not copied');
    if (item.todo !== 'create' && item.outcome !== 'conflict') continue;
    const reason = whyLeftOut(item, services) ?? (isOther ? whyLeftToCluster(item) : undefined);
    if (reason !== undefined) {
      item.notes.length = 0;
      settle(item, 'skipped', reason);
    } else if (item.todo !== 'create') continue;
    else if (item.object.metadata?.annotations?.[VALUES_OMITTED]) settle(item, 'failed', NO_VALUES);
    else item.notes.push(...lossesOf(item));
  }
  await reviewVolumes(items, circumstances);
}

export const isDefaultAccount = (item: Item): boolean => isKind(item, 'ServiceAccount') && item.name === 'default';

/** Reports whether an account is as its controller has created it. */
export function isPristine(object: KubeObject | undefined): boolean {
  const { metadata, imagePullSecrets, automountServiceAccountToken } = (object ?? {}) as Partial<ServiceAccount>;
  return (metadata?.labels ?? metadata?.annotations ?? imagePullSecrets ?? automountServiceAccountToken) === undefined;
}

function whyLeftOut(item: Item, servicesWithSelector: ReadonlySet<string>): string | undefined {
  const { object, namespace, name } = item;
  if (item.fault !== undefined) return undefined;
  if (isKind(item, 'Pod') && hasEnded(object as Pod)) return 'it had ended, and would run again';
  if (isKind(item, 'Job') && isRoutine(item, { ...object, metadata: {} })) return 'it had finished, and would expire';
  const isGenerated =
    (isKind(item, 'Pod', 'EndpointSlice', 'ResourceClaim') && hasController(object)) ||
    (isKind(item, 'Endpoints') && servicesWithSelector.has(`${namespace}/${name}`)) ||
    (isKind(item, 'ConfigMap') && name === 'kube-root-ca.crt') ||
    (isKind(item, 'Lease', 'IPAddress', 'CSIStorageCapacity', 'VolumeAttachment') && !isRoot(item));
  return isGenerated ? 'a controller creates it again' : undefined;
}

/** A namespace stays in conflict, because it may belong to others. */
function whyLeftToCluster(item: Item): string | undefined {
  if (isKind(item, 'Namespace')) return undefined;
  if (item.namespace !== '' && !isRoot(item) && isOfProvider(item, item.object)) return "it is the provider's own";
  const isShared = item.namespace === '' && !isKind(item, 'PersistentVolume');
  return item.outcome === 'conflict' && isShared ? 'this cluster has its own' : undefined;
}

function lossesOf(item: Item): readonly string[] {
  if (isKind(item, 'Pod') && (item.object as Pod).spec.ephemeralContainers)
    return ['it lacks its ephemeral containers'];
  if (accountOf(item, item.object) !== undefined) return ['it gets a new token, which its users need'];
  const isBalanced = isKind(item, 'Service') && (item.object as Service).spec.type === 'LoadBalancer';
  return isBalanced ? ['its load balancer is provisioned again, and may get another address'] : [];
}

/** A volume with the policy Delete takes its disk along. Its claim, or the claim's StatefulSet, would get an empty one. */
async function reviewVolumes(items: readonly Item[], circumstances: Circumstances): Promise<void> {
  const { query, allowed, isOther, archiveEnd } = circumstances;
  const volumes = new Map(items.filter((item) => isKind(item, 'PersistentVolume')).map((item) => [item.name, item]));
  for (const volume of volumes.values()) {
    const object = volume.object as PersistentVolume;
    if (volume.todo !== 'create' || !isReclaimed(object)) continue;
    volume.notes.length = 0;
    const last = isOther ? await query.objects.at({ ...query.past.now, revision: archiveEnd }, volume) : undefined;
    if (last?.metadata?.uid === volume.uid && last.metadata.deletionTimestamp === undefined) {
      object.spec.persistentVolumeReclaimPolicy = 'Retain';
      volume.notes.push(
        'it returns with the reclaim policy Retain, because the recorded cluster may still use its disk',
      );
    } else settle(volume, 'skipped', 'its reclaim policy was Delete, so its disk is gone');
  }
  for (const claim of items) {
    const spec = isKind(claim, 'PersistentVolumeClaim') && (claim.object as Partial<PersistentVolumeClaim>).spec;
    if (claim.todo !== 'create' || !spec || !spec.volumeName || (await isAvailable(query, claim, volumes))) continue;
    const cause = `its volume "${spec.volumeName}" is gone or has another claim`;
    if (allowed.includes('empty-claims')) {
      delete spec.volumeName;
      claim.notes.push(`${cause}, so it is empty`);
    } else skip(claim, cause);
  }
  for (const [set, claims] of claimsOfSets(items)) {
    const lost = claims.find(({ verdict }) => verdict?.harms?.includes('empty-claims'));
    if (lost !== undefined) skip(set, `its claim "${lost.name}" does not return`);
  }
}

/** Returns the claims of each StatefulSet that is to be created. It would replace those that it does not find. */
export function claimsOfSets(items: readonly Item[]): ReadonlyMap<Item, readonly Item[]> {
  const claims = items.filter((item) => isKind(item, 'PersistentVolumeClaim'));
  const byStem = groupBy(claims, ({ namespace, name }) => `${namespace}/${name.replace(/-\d+$/, '')}`);
  const claimsOf = ({ namespace, name, object }: Item): readonly Item[] =>
    ((object as StatefulSet).spec.volumeClaimTemplates ?? []).flatMap(
      ({ metadata }) => byStem.get(`${namespace}/${metadata.name}-${name}`) ?? [],
    );
  return new Map(
    items.filter((item) => item.todo === 'create' && isKind(item, 'StatefulSet')).map((set) => [set, claimsOf(set)]),
  );
}

function skip(item: Item, cause: string): void {
  item.verdict = { harms: ['empty-claims'] };
  settle(item, 'skipped', `${cause}, so ${harmText('empty-claims')}`);
}

/** Reports whether a claim's volume returns, or still waits for it. */
async function isAvailable(query: PastQuery, claim: Item, volumes: ReadonlyMap<string, Item>): Promise<boolean> {
  const { objects, past } = query;
  const name = (claim.object as PersistentVolumeClaim).spec.volumeName ?? '';
  if (volumes.get(name)?.todo === 'create') return true;
  const place = objects.locate(await objects.resource({ group: '', resource: 'persistentvolumes' }), '', name);
  const volume = (await objects.at(past.now, place)) as PersistentVolume | undefined;
  if (volume?.spec === undefined || volume.metadata.deletionTimestamp !== undefined) return false;
  return volume.spec.claimRef === undefined || isReservedFor(volume, claim);
}

/** An interrupted undelete has left only the claim's name in the volume. */
export function isReservedFor({ spec: { claimRef } }: PersistentVolume, claim: Item): boolean {
  return (
    claimRef?.namespace === claim.namespace && claimRef.name === claim.name && (claimRef.uid || claim.uid) === claim.uid
  );
}
