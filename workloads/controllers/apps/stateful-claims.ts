import { type StatefulSet, statefulSet } from '../../../apiserver/api/apps/stateful-set.ts';
import {
  persistentVolumeClaim as claimShape,
  type PersistentVolumeClaim,
} from '../../../apiserver/api/core/persistent-volume-claim.ts';
import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import { isAlreadyThere, isNotFound, unless } from '../../../apiserver/controller-api/calls.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import { ifServed, keyOf, related, type Watch } from '../../../apiserver/controller-api/watches.ts';
import { copyJson } from '../../../apiserver/scheme/defaults.ts';
import type { Json } from '../../../apiserver/scheme/json.ts';
import type { OwnerReference } from '../../../apiserver/scheme/meta-v1.ts';
import { memoize } from '../../lookups.ts';
import { controllerReference } from '../claim.ts';

/** The claims of a StatefulSet's Pods: one of each template for each number. Source: pkg/controller/statefulset. */

export const claimName = (set: StatefulSet, template: string, ordinal: number): string =>
  `${template}-${set.metadata.name}-${ordinal}`;

export const recordEvent = (tools: Tools, set: StatefulSet, reason: string, message: string): void =>
  tools.event(set, { type: reason.startsWith('Failed') ? 'Warning' : 'Normal', reason, message });

/** Returns the names of a set's claims without their ordinals. */
const claimPrefixesOf = memoize(
  ({ metadata, spec }: StatefulSet) =>
    new Set(spec.volumeClaimTemplates?.map((one) => `${one.metadata.name}-${metadata.name}`)),
);

/** Wakes the sets whose Pods may lack a claim that is gone, or wait for a claim to lose its owner. */
export const lostClaims: Watch = ifServed(
  related(claimShape, ({ metadata: { name = '', namespace } }, caches, { now, before }) =>
    now !== undefined && (before === undefined || same(before.metadata.ownerReferences, now.metadata.ownerReferences))
      ? []
      : (caches.of(statefulSet)?.list(namespace) ?? [])
          .filter((set) => claimPrefixesOf(set).has(name.slice(0, name.lastIndexOf('-'))))
          .map(keyOf),
  ),
);

/**
 * Creates the missing claims of the Pod with this ordinal; `pod` is the existing Pod. The result names a claim that is
 * being deleted, which no Pod may start with.
 */
export async function createClaims(
  tools: Tools,
  set: StatefulSet,
  { ordinal, pod }: { readonly ordinal: number; readonly pod: Pod | undefined },
): Promise<string | undefined> {
  const { namespace = '' } = set.metadata;
  const podName = `${set.metadata.name}-${ordinal}`;
  // A claim is deleted with the Pod that owns it, even if the next Pod has the same name.
  const isOfOther = ({ kind, name, uid }: OwnerReference): boolean =>
    kind === 'Pod' && name === podName && uid !== pod?.metadata.uid;
  let leaving: string | undefined;
  for (const template of set.spec.volumeClaimTemplates ?? []) {
    const name = claimName(set, template.metadata.name ?? '', ordinal);
    const found = tools.get(claimShape, namespace, name);
    if (found?.metadata.deletionTimestamp || found?.metadata.ownerReferences?.some(isOfOther)) leaving = name;
    if (found !== undefined) continue;
    const { metadata, spec } = copyJson(template as Json) as PersistentVolumeClaim;
    const labels = { ...metadata.labels, ...set.spec.selector?.matchLabels };
    const { annotations, finalizers, ownerReferences = [] } = metadata;
    if (goesWithSet(set) && !ownerReferences.some(({ controller }) => controller))
      ownerReferences.push(controllerReference(statefulSet, set));
    const created = await unless(
      tools.create<PersistentVolumeClaim>(claimShape, {
        metadata: { name, namespace, labels, annotations, finalizers, ownerReferences },
        spec,
      }),
      isAlreadyThere,
    );
    const message = `Create Claim ${name} Pod ${podName} in StatefulSet ${set.metadata.name} success`;
    if (created !== undefined) recordEvent(tools, set, 'SuccessfulCreate', message);
  }
  return leaving;
}

const goesWithSet = ({ spec }: StatefulSet): boolean =>
  spec.persistentVolumeClaimRetentionPolicy?.whenDeleted === 'Delete';

/**
 * Sets the owner of a Pod's claims according to the retention policy, which may have changed: the set, or the Pod on a
 * scale-down. `isSurplus` marks a Pod that the set no longer needs.
 */
export async function ownClaims(
  tools: Tools,
  set: StatefulSet,
  { pod, ordinal, isSurplus }: { readonly pod: Pod; readonly ordinal: number; readonly isSurplus: boolean },
): Promise<void> {
  const goesWithPod = isSurplus && set.spec.persistentVolumeClaimRetentionPolicy?.whenScaled === 'Delete';
  const owner = goesWithPod
    ? controllerReference(podShape, pod)
    : goesWithSet(set)
      ? controllerReference(statefulSet, set)
      : undefined;
  const ours = [set.metadata.uid, pod.metadata.uid];
  for (const { metadata } of set.spec.volumeClaimTemplates ?? []) {
    const name = claimName(set, metadata.name ?? '', ordinal);
    const claim = tools.get(claimShape, set.metadata.namespace ?? '', name);
    if (claim === undefined) continue;
    const { ownerReferences = [] } = claim.metadata;
    const others = ownerReferences.filter(({ uid }) => !ours.includes(uid));
    // Another controller's ownership takes precedence.
    const wanted = owner === undefined || others.some(({ controller }) => controller === true) ? [] : [owner];
    if (owner !== undefined && wanted.length === 0 && (isSurplus || pod.status.phase === 'Pending')) {
      const message = `PersistentVolumeClaim ${name} has a conflicting OwnerReference that acts as a managing controller, the retention policy is ignored for this claim`;
      tools.event(set, { type: 'Warning', reason: 'ConflictingController', message });
    }
    const found = ownerReferences.filter(({ uid }) => ours.includes(uid));
    if (same(found, wanted)) continue;
    const change = (draft: PersistentVolumeClaim): void => {
      const left = (draft.metadata.ownerReferences ?? []).filter(({ uid }) => !ours.includes(uid));
      const owners = [...left, ...wanted];
      if (owners.length > 0) draft.metadata.ownerReferences = owners;
      else delete draft.metadata.ownerReferences;
    };
    await unless(tools.update<PersistentVolumeClaim>(claimShape, claim, change), isNotFound);
  }
}
