import type { Job } from '../../api/batch/job.ts';
import type { PersistentVolume } from '../../api/core/persistent-volume.ts';
import type { Pod } from '../../api/core/pod.ts';
import type { Secret } from '../../api/core/secret.ts';
import type { KubeObject } from '../../scheme/json.ts';
import type { Located } from '../objects.ts';
import { isHelmCleanup } from './helm.ts';
import { hasController, hasEnded } from './item.ts';

const always = (): boolean => true;

/** Recognizes, by built-in kind, the objects without a controller that the control plane removes by itself. */
const IS_CLEANED_UP: Readonly<Record<string, (object: KubeObject) => boolean>> = {
  APIService: ({ metadata }) => metadata?.labels?.['kube-aggregator.kubernetes.io/automanaged'] !== undefined,
  CertificateSigningRequest: always,
  ConfigMap: ({ metadata }) => metadata?.name === 'kube-root-ca.crt',
  CSINode: always,
  CSIStorageCapacity: always,
  Endpoints: always,
  IPAddress: always,
  Job: (object) => {
    const { spec, status } = object as Job;
    const isOver = status.conditions?.some((one) => ['Complete', 'Failed'].includes(one.type) && one.status === 'True');
    return spec.ttlSecondsAfterFinished !== undefined && isOver === true;
  },
  Lease: always,
  LeaseCandidate: always,
  // Autoscalers remove Nodes, and a kubelet that still runs registers again.
  Node: always,
  PersistentVolume: (object) => {
    const { spec, status } = object as PersistentVolume;
    return spec.persistentVolumeReclaimPolicy === 'Delete' && status.phase === 'Released';
  },
  Pod: (object) => {
    const pod = object as Pod;
    const isEvicted = pod.status.conditions?.some(
      ({ type, status }) => type === 'DisruptionTarget' && status === 'True',
    );
    return hasEnded(pod) || isEvicted === true;
  },
  PodCertificateRequest: always,
  Secret: (object) =>
    (object as Secret).type === 'bootstrap.kubernetes.io/token' ||
    object.metadata?.labels?.['kubernetes.io/legacy-token-invalid-since'] !== undefined,
  ServiceAccount: ({ metadata }) => metadata?.name === 'default',
  VolumeAttachment: always,
};

/**
 * Reports whether controllers delete such an object in the ordinary course, or create it again at once. The store does
 * not record who deleted an object, so this judges by its state before the deletion began.
 */
export function isRoutine(place: Located, object: KubeObject): boolean {
  const { builtIn, kind } = place.definition;
  return hasController(object) || isHelmCleanup(place, object) || (builtIn && IS_CLEANED_UP[kind]?.(object) === true);
}
