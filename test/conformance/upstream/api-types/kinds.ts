import { betaVersions } from '../../../../apiserver/api/beta-versions.ts';
import { builtInResources } from '../../../../apiserver/api/built-ins.ts';
import { OLD_VERSIONS } from '../../../../apiserver/api/old-versions.ts';
import { olderVersionsOf } from '../../../../apiserver/api/stored-versions/older-versions.ts';
import type { ResourceDefinition } from '../../../../apiserver/registry/definition.ts';
import { apiVersionOf, type WantedKind } from '../../../../apiserver/scheme/decode.ts';
import { BASELINE_FEATURES } from '../../../../apiserver/scheme/features.ts';
import { deleteOptions, status } from '../../../../apiserver/scheme/meta-v1.ts';
import { echoServices } from '../../../apiserver/services.ts';

const KINDS = builtInResources(echoServices);
const bodies: readonly Omit<WantedKind, 'builtIn'>[] = [
  ...KINDS,
  ...OLD_VERSIONS,
  ...betaVersions(KINDS, BASELINE_FEATURES),
  ...KINDS.flatMap(({ subresources }) => subresources).flatMap((part) =>
    part.type !== 'connect' && part.kind?.schema ? { ...part.kind, schema: part.kind.schema } : [],
  ),
  { group: '', version: 'v1', kind: 'DeleteOptions', schema: deleteOptions },
  { group: '', version: 'v1', kind: 'Status', schema: status },
];

/** The types of requests and responses. */
export const SERVED: ReadonlyMap<string, WantedKind> = new Map(
  bodies.map((body) => [`${apiVersionOf(body)} ${body.kind}`, { ...body, builtIn: true }]),
);

/** The older types that a store may contain, with the kinds that they are converted to. */
export const STORED: ReadonlyMap<string, ResourceDefinition> = new Map(
  KINDS.filter(({ version, storageVersion }) => version === storageVersion).flatMap((storage) =>
    [...olderVersionsOf(storage).keys()].map((apiVersion) => [`${apiVersion} ${storage.kind}`, storage] as const),
  ),
);

/** The kinds of all other types, by the reason why they have no round trip, and by `apiVersion`. */
const OTHERS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'never stored, and served only as v1': {
    'apps/v1beta1': 'Scale',
    'apps/v1beta2': 'Scale',
    'extensions/v1beta1': 'Scale',
    'authentication.k8s.io/v1beta1': 'SelfSubjectReview TokenReview',
    'authorization.k8s.io/v1beta1':
      'LocalSubjectAccessReview SelfSubjectAccessReview SelfSubjectRulesReview SubjectAccessReview',
    'events.k8s.io/v1beta1': 'Event',
  },
  'removed before Kubernetes 1.25; a stored object in such a version is reported as unreadable': {
    'apps/v1beta1': 'Deployment DeploymentRollback',
    'extensions/v1beta1': 'DaemonSet Deployment DeploymentRollback',
    'node.k8s.io/v1alpha1': 'RuntimeClass',
    'rbac.authorization.k8s.io/v1alpha1': 'ClusterRole ClusterRoleBinding Role RoleBinding',
  },
  'alpha or beta, and off by default': {
    'authorization.k8s.io/v1alpha1': 'AuthorizationConditionsReview',
    'coordination.k8s.io/v1alpha2': 'LeaseCandidate',
    'coordination.k8s.io/v1beta1': 'LeaseCandidate',
    'internal.apiserver.k8s.io/v1alpha1': 'StorageVersion',
    'lifecycle.k8s.io/v1alpha1': 'Eviction EvictionRequest',
    'resource.k8s.io/v1alpha3': 'ResourcePoolStatusRequest',
    'scheduling.k8s.io/v1alpha3': 'CompositePodGroup PodGroup Workload',
    'scheduling.k8s.io/v1beta1': 'CompositePodGroup PodGroup Workload',
  },
  'exchanged with webhooks, only as JSON': {
    'admission.k8s.io/v1': 'AdmissionReview',
    'admission.k8s.io/v1beta1': 'AdmissionReview',
    'imagepolicy.k8s.io/v1alpha1': 'ImageReview',
  },
  'written by the handlers of discovery and watches, and never the body of a request': {
    'apidiscovery.k8s.io/v2': 'APIGroupDiscovery',
    v1: 'APIGroup APIVersions WatchEvent',
  },
  'query parameters': {
    v1: `CreateOptions GetOptions ListOptions NodeProxyOptions PatchOptions PodAttachOptions PodExecOptions PodLogOptions
      PodPortForwardOptions PodProxyOptions ServiceProxyOptions UpdateOptions`,
  },
  'decoded with the shape of v1': { 'policy/v1beta1': 'Eviction' },
  'internal to Kubernetes': { v1: 'RangeAllocation SerializedReference' },
};

export const UNKNOWN: readonly string[] = Object.values(OTHERS)
  .flatMap((versions) => Object.entries(versions))
  .flatMap(([apiVersion, kinds]) => kinds.split(/\s+/).map((kind) => `${apiVersion} ${kind}`));
