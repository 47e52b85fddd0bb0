import type { ResourceDefinition } from '../../registry/definition.ts';
import type { JsonObject } from '../../scheme/json.ts';
import { horizontalPodAutoscalersV1 } from '../autoscaling/v1-autoscalers.ts';
import { OLD_VERSIONS } from '../old-versions.ts';
import { crdV1beta1 } from './apiextensions.ts';
import { priorityLevelV1beta2, priorityLevelV1beta3 } from './flowcontrol.ts';
import { ingressV1beta1 } from './networking.ts';
import { claimTemplateV1beta1, claimV1beta1, sliceV1alpha3, sliceV1beta1 } from './resource.ts';
import type { StoredVersion } from './stored-version.ts';

/** The version differs from the current one only in its name. */
const SAME: StoredVersion = {};

/** A version that can also be served has its shape and conversion already. */
function served({ schema, convert, storageVersion }: ResourceDefinition): StoredVersion {
  return { schema, upgrade: (object) => convert?.(object, storageVersion) ?? object };
}

/** Webhooks that were stored before these fields existed get the defaults of v1beta1, not those of v1. */
const webhooksV1beta1: StoredVersion = {
  upgrade(object) {
    for (const webhook of (object['webhooks'] ?? []) as JsonObject[]) {
      webhook['failurePolicy'] ??= 'Ignore';
      webhook['matchPolicy'] ??= 'Exact';
      webhook['sideEffects'] ??= 'Unknown';
      webhook['timeoutSeconds'] ??= 30;
      webhook['admissionReviewVersions'] ??= ['v1beta1'];
    }
    return object;
  },
};

const ADMISSION_POLICIES = {
  MutatingAdmissionPolicy: SAME,
  MutatingAdmissionPolicyBinding: SAME,
  ValidatingAdmissionPolicy: SAME,
  ValidatingAdmissionPolicyBinding: SAME,
};
const DEVICES = { DeviceClass: SAME, ResourceClaim: claimV1beta1, ResourceClaimTemplate: claimTemplateV1beta1 };
const STORAGE = { CSIStorageCapacity: SAME, VolumeAttachment: SAME, VolumeAttributesClass: SAME };

/**
 * The older versions that a store may contain, by apiVersion and kind. A kube-apiserver stores a kind in its beta
 * version until one release after it became stable, and never rewrites an object on its own. So a cluster also holds
 * versions from before its last upgrades.
 */
export const STORED_VERSIONS: Readonly<Record<string, Readonly<Record<string, StoredVersion>>>> = {
  'admissionregistration.k8s.io/v1alpha1': ADMISSION_POLICIES,
  'admissionregistration.k8s.io/v1beta1': {
    ...ADMISSION_POLICIES,
    MutatingWebhookConfiguration: webhooksV1beta1,
    ValidatingWebhookConfiguration: webhooksV1beta1,
  },
  'apiextensions.k8s.io/v1beta1': { CustomResourceDefinition: crdV1beta1 },
  'apiregistration.k8s.io/v1beta1': { APIService: SAME },
  'apps/v1beta1': { ControllerRevision: SAME, StatefulSet: SAME },
  'apps/v1beta2': { ControllerRevision: SAME, DaemonSet: SAME, Deployment: SAME, ReplicaSet: SAME, StatefulSet: SAME },
  'autoscaling/v1': { HorizontalPodAutoscaler: served(horizontalPodAutoscalersV1) },
  'autoscaling/v2beta2': { HorizontalPodAutoscaler: SAME },
  'certificates.k8s.io/v1beta1': { CertificateSigningRequest: SAME },
  'coordination.k8s.io/v1beta1': { Lease: SAME },
  'extensions/v1beta1': { Ingress: ingressV1beta1, NetworkPolicy: SAME, ReplicaSet: SAME },
  'flowcontrol.apiserver.k8s.io/v1beta1': { FlowSchema: SAME, PriorityLevelConfiguration: priorityLevelV1beta2 },
  'flowcontrol.apiserver.k8s.io/v1beta2': { FlowSchema: SAME, PriorityLevelConfiguration: priorityLevelV1beta2 },
  'flowcontrol.apiserver.k8s.io/v1beta3': { FlowSchema: SAME, PriorityLevelConfiguration: priorityLevelV1beta3 },
  'networking.k8s.io/v1alpha1': { IPAddress: SAME, ServiceCIDR: SAME },
  'networking.k8s.io/v1beta1': { IPAddress: SAME, Ingress: ingressV1beta1, IngressClass: SAME, ServiceCIDR: SAME },
  'node.k8s.io/v1beta1': { RuntimeClass: SAME },
  'rbac.authorization.k8s.io/v1beta1': { ClusterRole: SAME, ClusterRoleBinding: SAME, Role: SAME, RoleBinding: SAME },
  'resource.k8s.io/v1alpha3': { ...DEVICES, ResourceSlice: sliceV1alpha3 },
  'resource.k8s.io/v1beta1': { ...DEVICES, ResourceSlice: sliceV1beta1 },
  'resource.k8s.io/v1beta2': {
    DeviceClass: SAME,
    ResourceClaim: SAME,
    ResourceClaimTemplate: SAME,
    ResourceSlice: SAME,
  },
  'scheduling.k8s.io/v1beta1': { PriorityClass: SAME },
  'storage.k8s.io/v1alpha1': STORAGE,
  'storage.k8s.io/v1beta1': { ...STORAGE, CSIDriver: SAME, CSINode: SAME, StorageClass: SAME },
  // batch, discovery.k8s.io and policy.
  ...Object.fromEntries(OLD_VERSIONS.map((old) => [`${old.group}/${old.version}`, { [old.kind]: served(old) }])),
};
