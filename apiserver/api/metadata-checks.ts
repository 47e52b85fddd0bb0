import type { MetadataChecks } from '../registry/definition.ts';

const BOTH = ['create', 'update'] as const;
const ONLY_CREATE = ['create'] as const;

/** Kinds that validate metadata with apimachinery's rules, which accept finalizers without a domain. */
const GENERIC = { onUpdate: ONLY_CREATE, onStatus: [], finalizersNeedDomain: false } as const;
/** Kinds that leave metadata to the checks that every resource gets. */
const NONE = { onCreate: false, onUpdate: [], onStatus: [], finalizersNeedDomain: false } as const;

const USUAL: MetadataChecks = {
  onCreate: true,
  onUpdate: ['update'],
  onStatus: ['update'],
  finalizersNeedDomain: true,
};

/** The kinds that differ from `USUAL`, by group and kind. Source: Kubernetes apis/<group>/validation. */
const UNUSUAL: Readonly<Record<string, Readonly<Record<string, Partial<MetadataChecks>>>>> = {
  '': {
    ConfigMap: { onUpdate: BOTH },
    Endpoints: { onUpdate: BOTH },
    Event: NONE,
    LimitRange: { onUpdate: ONLY_CREATE },
    Namespace: { onUpdate: BOTH },
    Node: { onUpdate: BOTH },
    PersistentVolume: { onUpdate: ['create', 'create'] },
    PersistentVolumeClaim: { onUpdate: BOTH },
    Pod: { onUpdate: BOTH },
    Secret: { onUpdate: BOTH },
    ServiceAccount: { onUpdate: BOTH },
  },
  'admissionregistration.k8s.io': {
    MutatingAdmissionPolicy: GENERIC,
    MutatingAdmissionPolicyBinding: GENERIC,
    MutatingWebhookConfiguration: GENERIC,
    ValidatingAdmissionPolicy: GENERIC,
    ValidatingAdmissionPolicyBinding: GENERIC,
    ValidatingWebhookConfiguration: GENERIC,
  },
  'apiextensions.k8s.io': { CustomResourceDefinition: { finalizersNeedDomain: false } },
  'apiregistration.k8s.io': { APIService: { onUpdate: BOTH, finalizersNeedDomain: false } },
  apps: { ControllerRevision: { onUpdate: BOTH } },
  batch: { CronJob: { onStatus: [] }, Job: { onUpdate: BOTH } },
  'certificates.k8s.io': { CertificateSigningRequest: { onUpdate: BOTH, onStatus: BOTH } },
  'coordination.k8s.io': { Lease: { finalizersNeedDomain: false } },
  'discovery.k8s.io': { EndpointSlice: { onUpdate: ONLY_CREATE } },
  'flowcontrol.apiserver.k8s.io': {
    FlowSchema: { onUpdate: ONLY_CREATE, onStatus: [] },
    PriorityLevelConfiguration: { onUpdate: ONLY_CREATE, onStatus: [] },
  },
  'networking.k8s.io': { Ingress: { onUpdate: BOTH }, IngressClass: { onUpdate: BOTH }, IPAddress: { onUpdate: BOTH } },
  'node.k8s.io': { RuntimeClass: { onUpdate: BOTH, finalizersNeedDomain: false } },
  policy: { PodDisruptionBudget: NONE },
  'rbac.authorization.k8s.io': {
    ClusterRole: { onUpdate: BOTH },
    ClusterRoleBinding: { onUpdate: BOTH },
    Role: { onUpdate: BOTH },
    RoleBinding: { onUpdate: BOTH },
  },
  'resource.k8s.io': {
    DeviceClass: { onUpdate: BOTH },
    ResourceClaim: { onUpdate: BOTH },
    ResourceClaimTemplate: { onUpdate: BOTH },
  },
  'storage.k8s.io': {
    CSINode: { onUpdate: ONLY_CREATE },
    CSIStorageCapacity: { onUpdate: BOTH },
    StorageClass: { onUpdate: BOTH },
    VolumeAttachment: { onUpdate: ONLY_CREATE, onStatus: ONLY_CREATE },
    VolumeAttributesClass: { onUpdate: BOTH },
  },
};

/** Returns the checks of metadata that a built-in kind runs itself. */
export const metadataChecksOf = ({
  group,
  kind,
}: {
  readonly group: string;
  readonly kind: string;
}): MetadataChecks => ({
  ...USUAL,
  ...UNUSUAL[group]?.[kind],
});
