import type { Body } from './kinds.ts';

/** Removes fields of a kind that are not compared, from a copy of the object. */
export const EXCEPTIONS: Readonly<Record<string, (object: Body) => void>> = {
  Pod({ spec, status }) {
    // The message counts the nodes of all scenarios at the time of the last attempt.
    delete status.conditions?.find(({ type }: Body) => type === 'PodScheduled')?.message;
    // The eviction of a Pod races with its deletion by its controller, which increments the generation.
    delete status.conditions?.find(({ type }: Body) => type === 'DisruptionTarget')?.observedGeneration;
    // Whether an attempt has failed depends on a race between the scheduler and the creation or binding of claims.
    if (spec.nodeName === undefined && spec.volumes !== undefined) delete status.conditions;
    // Upstream makes no attempt while a ResourceClaim is missing. Keelson reports that as the reason.
    if (spec.nodeName === undefined && spec.resourceClaims !== undefined) delete status.conditions;
    // Version 1.34 nominates no node for a Pod that waits for its volumes.
    if (spec.volumes !== undefined) delete status.nominatedNodeName;
  },
  Job(job) {
    // The counts of a deleted Job depend on a race with the garbage collector.
    if (job.metadata.deletionTimestamp) delete job.status;
  },
  Deployment({ spec, status }) {
    // Before its new Pods exist, Recreate reports progress only if it has seen the old ones go in several steps.
    if (spec.strategy.type === 'Recreate' && status.replicas === undefined)
      status.conditions = status.conditions?.filter(({ type }: Body) => type !== 'Progressing');
    // The first new Pods count as progress only if a status was written before they existed.
    const created = status.conditions?.find(({ reason }: Body) => reason === 'NewReplicaSetCreated');
    if (created === undefined || status.updatedReplicas === undefined) return;
    created.reason = 'ReplicaSetUpdated';
    created.message = created.message.replace(/^Created new replica set (.*)/, 'ReplicaSet $1 is progressing.');
  },
  StatefulSet({ spec, status }) {
    // Version 1.34 never completes an update with OnDelete; upstream has fixed that since.
    if (spec.updateStrategy.type !== 'OnDelete') return;
    delete status.currentRevision;
    delete status.currentReplicas;
  },
  DaemonSet(set) {
    // Upstream stops counting the Pods of a set that is being deleted.
    if (set.metadata.deletionTimestamp) delete set.status;
  },
  EndpointSlice({ metadata, endpoints }) {
    // Upstream loses it when it reuses a mirrored slice.
    delete metadata.generateName;
    // Upstream leaves an empty or mirrored slice without an owner until its addresses change. Keelson does not wait.
    if (!endpoints?.length || metadata.labels['endpointslice.kubernetes.io/managed-by'].includes('mirroring'))
      delete metadata.ownerReferences;
  },
  ResourceClaim({ metadata }) {
    // Version 1.34 sets it; later ones do not.
    delete metadata.ownerReferences?.[0].blockOwnerDeletion;
  },
  HorizontalPodAutoscaler({ status }) {
    // Keelson names the missing APIService.
    delete status.conditions?.find(({ reason }: Body) => reason === 'FailedGetResourceMetric')?.message;
  },
};
