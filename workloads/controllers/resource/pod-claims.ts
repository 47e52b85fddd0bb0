import type { Pod } from '../../../apiserver/api/core/pod.ts';
import { type ResourceClaim, resourceClaim } from '../../../apiserver/api/resource/resource-claim.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import { findNamed } from '../../lookups.ts';

/** Marks a claim that the scheduler has allocated, and keeps it until its devices are free. */
export const ALLOCATED_FINALIZER = 'resource.kubernetes.io/delete-protection';

export interface PodResourceClaim {
  /** The name in `spec.resourceClaims`. */
  readonly entry: string;
  /** The name of the ResourceClaim; undefined until it is created from its template. */
  readonly name: string | undefined;
  readonly template: string | undefined;
}

/** Returns the ResourceClaims that a Pod needs. A status entry without a claim name means that none is needed. */
export const resourceClaimsOf = ({ spec, status }: Pod): readonly PodResourceClaim[] =>
  (spec.resourceClaims ?? []).flatMap(({ name: entry, resourceClaimName, resourceClaimTemplateName: template }) => {
    const created = findNamed(status.resourceClaimStatuses, entry);
    const name = resourceClaimName ?? created?.resourceClaimName;
    return created !== undefined && name === undefined ? [] : [{ entry, name, template }];
  });

export const isReservedFor = ({ status }: ResourceClaim, { metadata }: Pod): boolean =>
  status.reservedFor?.some(({ uid }) => uid === metadata.uid) === true;

/** Reserves a claim that is being updated for a Pod, if the claim is allocated. */
export function addConsumer(draft: ResourceClaim, pod: Pod): void {
  const { name = '', uid = '' } = pod.metadata;
  if (draft.status.allocation !== undefined && !isReservedFor(draft, pod))
    draft.status.reservedFor = [...(draft.status.reservedFor ?? []), { resource: 'pods', name, uid }];
}

/** Removes reservations from a claim. If none is left, the devices that the scheduler allocated become free. */
export function removeConsumers(tools: Tools, claim: ResourceClaim, uids: readonly string[]): Promise<ResourceClaim> {
  const remove = ({ metadata, status }: ResourceClaim): void => {
    status.reservedFor = (status.reservedFor ?? []).filter(({ uid }) => !uids.includes(uid));
    if (status.reservedFor.length > 0 || !metadata.finalizers?.includes(ALLOCATED_FINALIZER)) return;
    delete status.allocation;
    delete status.devices;
  };
  return tools.update(resourceClaim, claim, remove, { subresource: 'status' });
}
