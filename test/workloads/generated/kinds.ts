import type { Answer } from '../../apiserver/kit/server.ts';

/** An API object as JSON. */
export type Body = Answer['body'];

/** The compared kinds, owners first: their API version, and whether they have a namespace. */
const KINDS = {
  horizontalpodautoscalers: ['autoscaling/v2', true],
  cronjobs: ['batch/v1', true],
  jobs: ['batch/v1', true],
  deployments: ['apps/v1', true],
  replicasets: ['apps/v1', true],
  statefulsets: ['apps/v1', true],
  daemonsets: ['apps/v1', true],
  controllerrevisions: ['apps/v1', true],
  replicationcontrollers: ['v1', true],
  poddisruptionbudgets: ['policy/v1', true],
  resourcequotas: ['v1', true],
  services: ['v1', true],
  endpoints: ['v1', true],
  endpointslices: ['discovery.k8s.io/v1', true],
  pods: ['v1', true],
  resourceclaims: ['resource.k8s.io/v1', true],
  resourceclaimtemplates: ['resource.k8s.io/v1', true],
  persistentvolumeclaims: ['v1', true],
  persistentvolumes: ['v1', false],
  volumeattributesclasses: ['storage.k8s.io/v1', false],
  secrets: ['v1', true],
  configmaps: ['v1', true],
  serviceaccounts: ['v1', true],
  clusterroles: ['rbac.authorization.k8s.io/v1', false],
  certificatesigningrequests: ['certificates.k8s.io/v1', false],
  validatingadmissionpolicies: ['admissionregistration.k8s.io/v1', false],
  servicecidrs: ['networking.k8s.io/v1', false],
  nodes: ['v1', false],
  csinodes: ['storage.k8s.io/v1', false],
  volumeattachments: ['storage.k8s.io/v1', false],
  storageclasses: ['storage.k8s.io/v1', false],
  csidrivers: ['storage.k8s.io/v1', false],
  resourceslices: ['resource.k8s.io/v1', false],
  deviceclasses: ['resource.k8s.io/v1', false],
  priorityclasses: ['scheduling.k8s.io/v1', false],
} as const;

export type Kind = keyof typeof KINDS;
export const ALL_KINDS = Object.keys(KINDS) as readonly Kind[];

/** Returns the path of a collection. An empty namespace selects all. */
export function pathOf(kind: Kind, namespace: string): string {
  const [version, isNamespaced] = KINDS[kind];
  const scope = isNamespaced && namespace !== '' ? `/namespaces/${namespace}` : '';
  return `/${version === 'v1' ? 'api' : 'apis'}/${version}${scope}/${kind}`;
}

/** Returns the namespace of an object's scenario. Names outside namespaces start with it. */
export const scenarioOf = ({ metadata, spec }: Body): string =>
  metadata.namespace ?? (spec?.nodeName ?? metadata.name).split('-')[0];
