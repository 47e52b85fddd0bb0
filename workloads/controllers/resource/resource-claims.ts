import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { type ResourceClaim, resourceClaim } from '../../../apiserver/api/resource/resource-claim.ts';
import { resourceClaimTemplate } from '../../../apiserver/api/resource/resource-claim-template.ts';
import { failureOf, isNotFound, unless } from '../../../apiserver/controller-api/calls.ts';
import type { Index } from '../../../apiserver/controller-api/informer.ts';
import { defineController, type Tools } from '../../../apiserver/controller-api/record.ts';
import {
  changesOf,
  each,
  keyOf,
  keyText,
  related,
  relatedInSlices,
} from '../../../apiserver/controller-api/watches.ts';
import { groupBy } from '../../../apiserver/scheme/lists.ts';
import { messageOf } from '../../../base/error-message.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import { findNamed } from '../../lookups.ts';
import { isControlledBy } from '../claim.ts';
import { hasEnded } from '../core/pod-state.ts';
import {
  ALLOCATED_FINALIZER,
  addConsumer,
  isReservedFor,
  type PodResourceClaim,
  removeConsumers,
  resourceClaimsOf,
} from './pod-claims.ts';

/** The life cycle of the ResourceClaims of Pods. Source: pkg/controller/resourceclaim. */

const COMPONENT = 'resource-claim-controller';
const ENTRY = 'resource.kubernetes.io/pod-claim-name';

/** Reports whether a Pod will never run again. */
const isDone = (pod: Pod): boolean => hasEnded(pod) || (Boolean(pod.metadata.deletionTimestamp) && !pod.spec.nodeName);

const neededClaims = (pod: Pod): readonly PodResourceClaim[] =>
  pod.metadata.deletionTimestamp || hasEnded(pod) ? [] : resourceClaimsOf(pod);
const needsClaims = (pod: Pod): boolean => neededClaims(pod).length > 0;
const byNeededClaim: Index<Pod> = (pod) => neededClaims(pod).map(({ name = '' }) => keyText({ ...keyOf(pod), name }));

/** Creates the claims of Pods from their templates, and reserves claims for Pods that have bypassed the scheduler. */
export const claimTemplateController = defineController({
  name: 'resourceclaim-template',
  component: COMPONENT,
  watches: [
    relatedInSlices(podShape, (pod) => (needsClaims(pod) ? [keyOf(pod)] : [])),
    related(resourceClaimTemplate, ({ metadata }, caches) =>
      (caches.of(podShape)?.list(metadata.namespace) ?? []).filter(needsClaims).map(keyOf),
    ),
    changesOf(resourceClaim, (claim, caches, { now, before }) =>
      now === undefined || (now.status.allocation && !before?.status.allocation)
        ? (caches.of(podShape)?.indexed(byNeededClaim, keyText(keyOf(claim))) ?? []).map(keyOf)
        : [],
    ),
  ],
  async reconcile({ namespace, name }, tools) {
    const seen = tools.get(podShape, namespace, name);
    // A claim may seem lost only because it is new, or because the end of its Pod is not cached yet.
    if (seen && missingClaims(tools, seen).some((claim) => claim.name)) await tools.fresh(resourceClaim, podShape);
    const pod = tools.get(podShape, namespace, name);
    if (pod === undefined) return;
    const known = groupBy(tools.controlledBy(resourceClaim, pod), ({ metadata }) => metadata.annotations?.[ENTRY]);
    const created: { name: string; resourceClaimName: string | undefined }[] = [];
    const createAll = async (): Promise<void> => {
      for (const missing of missingClaims(tools, pod)) {
        const claim = known.get(missing.entry)?.[0] ?? (await createClaim(tools, pod, missing));
        if (claim !== undefined) created.push({ name: missing.entry, resourceClaimName: claim.metadata.name });
        // The new status triggers the next call.
        if (created.length === WORKLOAD_LIMITS.claimBurst) return;
      }
    };
    const failure = await failureOf(createAll());
    const record = ({ status }: Pod): void => {
      const others = (status.resourceClaimStatuses ?? []).filter((one) => findNamed(created, one.name) === undefined);
      status.resourceClaimStatuses = [...others, ...created];
    };
    if (created.length > 0) await unless(tools.update(podShape, pod, record, { subresource: 'status' }), isNotFound);
    if (failure !== undefined) throw failure;
    if (pod.spec.nodeName) await reserveAllocated(tools, pod);
  },
});

/** Returns the claims from templates that were never created, or have been deleted since. */
const missingClaims = (tools: Tools, pod: Pod): readonly PodResourceClaim[] =>
  neededClaims(pod).filter(
    ({ name = '', template }) =>
      template !== undefined && !tools.get(resourceClaim, pod.metadata.namespace ?? '', name),
  );

/** A kubelet starts a Pod only when its claims are reserved for it. */
async function reserveAllocated(tools: Tools, pod: Pod): Promise<void> {
  for (const { name = '', template } of neededClaims(pod)) {
    const claim = tools.get(resourceClaim, pod.metadata.namespace ?? '', name);
    if (!claim?.status.allocation || claim.metadata.deletionTimestamp || isReservedFor(claim, pod)) continue;
    if (template === undefined || isControlledBy(claim, pod))
      await unless(
        tools.update(resourceClaim, claim, (draft) => addConsumer(draft, pod), { subresource: 'status' }),
        isNotFound,
      );
  }
}

async function createClaim(
  tools: Tools,
  pod: Pod,
  { entry, template = '' }: PodResourceClaim,
): Promise<ResourceClaim | undefined> {
  const { namespace = '', name = '', uid = '' } = pod.metadata;
  const warn = (cause: string): undefined =>
    void tools.event(pod, {
      type: 'Warning',
      reason: 'FailedResourceClaimCreation',
      message: `PodResourceClaim ${entry}: ${cause}`,
    });
  const found = tools.get(resourceClaimTemplate, namespace, template)?.spec;
  if (found === undefined)
    return warn(`resource claim template "${template}": resourceclaimtemplate.resource.k8s.io "${template}" not found`);
  const metadata = {
    namespace,
    generateName: `${name}-${entry}-`.slice(0, 57),
    labels: { ...found.metadata.labels },
    annotations: { ...found.metadata.annotations, [ENTRY]: entry },
    ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name, uid, controller: true }],
  };
  try {
    return await tools.create<ResourceClaim>(resourceClaim, { metadata, spec: found.spec });
  } catch (error) {
    warn(messageOf(error));
    throw error;
  }
}

/** Frees the devices of claims whose Pods are done, and deletes the claims that were created for those Pods. */
export const claimReleaseController = defineController({
  name: 'resourceclaim',
  component: COMPONENT,
  watches: [
    each(resourceClaim),
    changesOf(podShape, (pod, caches, { now }) =>
      now === undefined || isDone(now)
        ? [
            ...resourceClaimsOf(pod).map(({ name }) => name),
            ...(caches.of(resourceClaim)?.controlledBy(pod) ?? []).map(({ metadata }) => metadata.name),
          ].flatMap((name) => (name === undefined ? [] : { ...keyOf(pod), name }))
        : [],
    ),
  ],
  async reconcile({ namespace, name }, tools) {
    const claim = tools.get(resourceClaim, namespace, name);
    if (claim !== undefined) await unless(release(tools, claim), isNotFound);
  },
});

async function release(tools: Tools, claim: ResourceClaim): Promise<void> {
  const { namespace = '', finalizers = [], deletionTimestamp, ownerReferences } = claim.metadata;
  const { reservedFor = [], allocation } = claim.status;
  // A Pod that is missing from the cache must really be gone.
  await tools.fresh(podShape);
  const isGone = ({ name, uid }: { readonly name: string; readonly uid: string }): boolean => {
    const pod = tools.get(podShape, namespace, name);
    return pod?.metadata.uid !== uid || isDone(pod);
  };
  const stale = reservedFor
    .filter((one) => !one.apiGroup && one.resource === 'pods' && isGone(one))
    .map(({ uid }) => uid);
  if (stale.length === 0 && reservedFor.length > 0) return;
  const isProtected = finalizers.includes(ALLOCATED_FINALIZER);
  if (stale.length > 0 || (isProtected && deletionTimestamp && allocation !== undefined))
    await removeConsumers(tools, claim, stale);
  // The scheduler adds the finalizer before the allocation, so an unallocated claim keeps it until there is a cause.
  if (isProtected && (stale.length > 0 || deletionTimestamp))
    await tools.update<ResourceClaim>(resourceClaim, claim, ({ metadata, status }) => {
      if (status.allocation === undefined)
        metadata.finalizers = (metadata.finalizers ?? []).filter((one) => one !== ALLOCATED_FINALIZER);
    });
  const owner = ownerReferences?.find(({ kind, controller }) => kind === 'Pod' && controller);
  if (owner !== undefined && !deletionTimestamp && stale.length === reservedFor.length && isGone(owner))
    await tools.remove(resourceClaim, claim);
}
