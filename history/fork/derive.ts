import type { PersistentVolumeClaim } from '../../apiserver/api/core/persistent-volume-claim.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { PROVISIONER } from '../../workloads/controllers/storage/annotations.ts';

/** Returns the objects that a built-in object implies, as far as it shows their content. New Pods and claims need them. */
export function impliedBy(object: KubeObject): readonly KubeObject[] {
  const all =
    object.kind === 'Pod'
      ? ofPod(object as Pod)
      : object.kind === 'PersistentVolumeClaim'
        ? [ofClaim(object as PersistentVolumeClaim)]
        : [];
  return all.filter(({ metadata }) => metadata?.name);
}

/**
 * Derives the PriorityClass, RuntimeClass and ServiceAccount that a Pod refers to. Admission has copied the values of
 * the classes into the Pod.
 */
function ofPod({ metadata: { namespace }, spec }: Pod): readonly KubeObject[] {
  const { priorityClassName, priority = 0, preemptionPolicy, runtimeClassName, overhead, serviceAccountName } = spec;
  return [
    {
      apiVersion: 'scheduling.k8s.io/v1',
      kind: 'PriorityClass',
      metadata: { name: priorityClassName },
      value: priority,
      preemptionPolicy,
    },
    {
      apiVersion: 'node.k8s.io/v1',
      kind: 'RuntimeClass',
      metadata: { name: runtimeClassName },
      handler: 'derived',
      ...(overhead && { overhead: { podFixed: overhead } }),
    },
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace, name: serviceAccountName } },
  ];
}

function ofClaim({ metadata: { annotations = {} }, spec }: PersistentVolumeClaim): KubeObject {
  const provisioner = annotations[PROVISIONER];
  return {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: provisioner && spec.storageClassName },
    provisioner,
    volumeBindingMode: annotations['volume.kubernetes.io/selected-node'] ? 'WaitForFirstConsumer' : 'Immediate',
  };
}
