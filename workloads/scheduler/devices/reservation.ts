import type { Node } from '../../../apiserver/api/core/node.ts';
import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import { type ResourceClaim, resourceClaim } from '../../../apiserver/api/resource/resource-claim.ts';
import { isNotFound, timestamp, unless } from '../../../apiserver/controller-api/calls.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import { conflict } from '../../../apiserver/errors.ts';
import { isAvailable } from '../../../apiserver/scheme/features.ts';
import {
  ALLOCATED_FINALIZER,
  addConsumer,
  isReservedFor,
  removeConsumers,
} from '../../controllers/resource/pod-claims.ts';
import { allocationOf } from './allocation.ts';
import type { Choice } from './assignment.ts';
import type { ClaimedDevices } from './claims.ts';
import { extendedClaimsOf } from './extended.ts';

/** Allocates the claims that have no devices yet, and reserves all for the Pod. Errors: ApiError 409 after a change. */
export async function reserveDevices(
  tools: Tools,
  devices: ClaimedDevices,
  { pod, node, isBinding }: { readonly pod: Pod; readonly node: Node; readonly isBinding: boolean },
): Promise<void> {
  const { claims, on } = devices;
  const plan = on(node);
  if (plan.type !== 'fit') return;
  const choicesOf = (claim: ResourceClaim) => plan.choices.filter(({ alternative }) => alternative.claim === claim);
  for (const claim of claims)
    if (!isReservedFor(claim, pod)) await reserveClaim(tools, claim, { pod, node, own: choicesOf(claim) });
  if (plan.extended === undefined) return;
  const { claim, requestMappings } = plan.extended;
  const stored = claims.includes(claim)
    ? claim
    : await tools.create<ResourceClaim>(resourceClaim, structuredClone(claim));
  if (stored !== claim) await reserveClaim(tools, stored, { pod, node, own: choicesOf(claim) });
  // This field cannot be cleared, so it is set only when the binding follows.
  if (!isBinding) return;
  const record = ({ status }: Pod): void => {
    status.extendedResourceClaimStatus = { resourceClaimName: stored.metadata.name ?? '', requestMappings };
  };
  await tools.update(podShape, pod, record, { subresource: 'status', isBrief: true });
}

async function reserveClaim(
  tools: Tools,
  claim: ResourceClaim,
  { pod, node, own }: { readonly pod: Pod; readonly node: Node; readonly own: readonly Choice[] },
): Promise<void> {
  const isTimed = isAvailable(tools.features, { gate: 'DRADeviceBindingConditions' });
  if (claim.status.allocation === undefined)
    await tools.update<ResourceClaim>(resourceClaim, claim, ({ metadata }) => {
      metadata.finalizers = [...new Set([...(metadata.finalizers ?? []), ALLOCATED_FINALIZER])];
    });
  const reserve = (draft: ResourceClaim): void => {
    const { metadata, status } = draft;
    if (metadata.deletionTimestamp || !same(status.allocation, claim.status.allocation))
      throw conflict(
        { group: 'resource.k8s.io', resource: 'resourceclaims' },
        metadata.name ?? '',
        'the claim has changed',
      );
    status.allocation ??= {
      ...allocationOf(claim, own, { node, tools }),
      allocationTimestamp: isTimed ? timestamp(tools.clock.wallMs()) : undefined,
    };
    addConsumer(draft, pod);
  };
  await tools.update(resourceClaim, claim, reserve, { subresource: 'status' });
}

/** Reports whether an earlier attempt has reserved one of the claims for the Pod. */
export const hasReservation = ({ claims }: ClaimedDevices, pod: Pod): boolean =>
  claims.some((claim) => isReservedFor(claim, pod));

/** Withdraws the reservations of a Pod that fits no node, so that its claims can be allocated elsewhere. */
export async function releaseDevices(tools: Tools, { claims }: ClaimedDevices, pod: Pod): Promise<void> {
  for (const claim of claims)
    if (isReservedFor(claim, pod) || (claim.status.allocation !== undefined && !claim.status.reservedFor?.length))
      await removeConsumers(tools, claim, [pod.metadata.uid ?? '']);
}

/** Returns the claims for extended resources that an earlier attempt has released, or failed to allocate. */
export const staleClaimsOf = (pod: Pod, tools: Tools): readonly ResourceClaim[] =>
  extendedClaimsOf(pod, tools).filter((claim) => !isReservedFor(claim, pod));

/** Deletes such claims. Their requests depend on the node, so they are not used again. */
export async function discardClaims(tools: Tools, claims: readonly ResourceClaim[]): Promise<void> {
  const unprotect = ({ metadata }: ResourceClaim): void => {
    metadata.finalizers = (metadata.finalizers ?? []).filter((one) => one !== ALLOCATED_FINALIZER);
  };
  for (const claim of claims) {
    await unless(tools.update(resourceClaim, claim, unprotect), isNotFound);
    await tools.remove(resourceClaim, claim);
  }
}
