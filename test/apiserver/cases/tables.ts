import { isAvailable } from '../../../apiserver/scheme/features.ts';
import type { Release } from '../../../apiserver/scheme/releases.ts';
import { optionalPluginCases } from './admission/optional.ts';
import { placementCases, windowsPlacementCases } from './admission/placement.ts';
import { podAdmissionCases, quotaAdmissionCases } from './admission/pod.ts';
import { baselineCases, namespaceLabelCases, oldRestrictedCases, restrictedCases } from './admission/pod-security.ts';
import { mutatingPolicyCases, validatingPolicyCases } from './admission/policies.ts';
import { mutatingAdmissionPolicyCases } from './admissionregistration/mutating-admission-policy.ts';
import { mutatingAdmissionPolicyBindingCases } from './admissionregistration/mutating-admission-policy-binding.ts';
import { mutatingWebhookConfigurationCases } from './admissionregistration/mutating-webhook-configuration.ts';
import { mutatingReviewRuleCases, validatingReviewRuleCases } from './admissionregistration/review-rules.ts';
import { validatingAdmissionPolicyCases } from './admissionregistration/validating-admission-policy.ts';
import { validatingAdmissionPolicyBindingCases } from './admissionregistration/validating-admission-policy-binding.ts';
import { validatingWebhookConfigurationCases } from './admissionregistration/validating-webhook-configuration.ts';
import { clusterResourceCases } from './apiextensions/cluster-resource.ts';
import { customResourceCases } from './apiextensions/custom-resource.ts';
import { customResourceDefinitionCases } from './apiextensions/custom-resource-definition.ts';
import { definitionRuleCases } from './apiextensions/definition-rules.ts';
import { apiServiceCases } from './apiregistration/api-service.ts';
import { configMapApplyCases } from './apply/config-map.ts';
import { customResourceApplyCases } from './apply/custom-resource.ts';
import { deploymentApplyCases } from './apply/deployment.ts';
import { randomCustomApplyCases, randomDeploymentApplyCases } from './apply/random.ts';
import { controllerRevisionCases } from './apps/controller-revision.ts';
import { daemonSetCases } from './apps/daemon-set.ts';
import { deploymentCases } from './apps/deployment.ts';
import { replicaSetCases } from './apps/replica-set.ts';
import { statefulSetCases } from './apps/stateful-set.ts';
import { autoscalerCases, autoscalerV1Cases, richAutoscalerCases } from './autoscaling/horizontal-pod-autoscaler.ts';
import { cronJobCases } from './batch/cron-job.ts';
import { finishedJobCases, indexedJobCases, jobCases } from './batch/job.ts';
import type { CaseTable } from './case.ts';
import { costCases, functionCases, mistakeCases, valueCases } from './cel/expressions.ts';
import { ruleEffectCases, ruleLimitCases } from './cel/rule-effects.ts';
import { certificateSigningRequestCases, issuedCertificateCases } from './certificates/certificate-signing-request.ts';
import { clusterTrustBundleCases } from './certificates/cluster-trust-bundle.ts';
import { podCertificateRequestCases } from './certificates/pod-certificate-request.ts';
import { leaseCases } from './coordination/lease.ts';
import { collectionCases, customCollectionCases } from './core/collections.ts';
import { configMapCases } from './core/config-map.ts';
import { decodingCases } from './core/decoding.ts';
import { endpointsCases } from './core/endpoints.ts';
import { limitRangeCases } from './core/limit-range.ts';
import { namespaceCases } from './core/namespace.ts';
import { nodeCases } from './core/node.ts';
import { persistentVolumeCases } from './core/persistent-volume.ts';
import { persistentVolumeClaimCases } from './core/persistent-volume-claim.ts';
import { podCases } from './core/pod.ts';
import { podDetailCases } from './core/pod-details.ts';
import { podLegacyCases } from './core/pod-legacy.ts';
import { podTemplateCases } from './core/pod-template.ts';
import { replicationControllerCases } from './core/replication-controller.ts';
import { resourceQuotaCases } from './core/resource-quota.ts';
import { secretCases } from './core/secret.ts';
import { serviceCases } from './core/service.ts';
import { serviceAccountCases } from './core/service-account.ts';
import {
  dualStackServiceCases,
  ipv6ServiceCases,
  onlyIpv6ServiceCases,
  twoFamilyServiceCases,
} from './core/service-families.ts';
import { endpointSliceCases } from './discovery/endpoint-slice.ts';
import { coreEventCases, eventCases } from './events/event.ts';
import { flowSchemaCases } from './flowcontrol/flow-schema.ts';
import { priorityLevelConfigurationCases } from './flowcontrol/priority-level-configuration.ts';
import { ingressCases } from './networking/ingress.ts';
import { ingressClassCases } from './networking/ingress-class.ts';
import { ipAddressCases } from './networking/ip-address.ts';
import { networkPolicyCases } from './networking/network-policy.ts';
import { serviceCidrCases } from './networking/service-cidr.ts';
import { runtimeClassCases } from './node/runtime-class.ts';
import { evictionCases } from './policy/eviction.ts';
import { podDisruptionBudgetCases } from './policy/pod-disruption-budget.ts';
import { newAutoscalerCases, newPodCases, newStatefulSetCases } from './release-1-37.ts';
import { deviceClassCases } from './resource/device-class.ts';
import { deviceTaintRuleCases } from './resource/device-taint-rule.ts';
import { resourceClaimCases } from './resource/resource-claim.ts';
import { resourceClaimTemplateCases } from './resource/resource-claim-template.ts';
import { resourceSliceCases } from './resource/resource-slice.ts';
import { priorityClassCases } from './scheduling/priority-class.ts';
import { csiDriverCases } from './storage/csi-driver.ts';
import { csiNodeCases } from './storage/csi-node.ts';
import { csiStorageCapacityCases } from './storage/csi-storage-capacity.ts';
import { storageClassCases } from './storage/storage-class.ts';
import { volumeAttachmentCases } from './storage/volume-attachment.ts';
import { volumeAttributesClassCases } from './storage/volume-attributes-class.ts';
import { storageVersionMigrationCases } from './storagemigration/storage-version-migration.ts';

/**
 * Every table of cases, a file for each kind. The answers of a real kube-apiserver stand beside it:
 * `apps/deployment.json`. Those that changed in a later release are in its folder: `1.37/apps/deployment.json`.
 */
export const TABLES: Readonly<Record<string, CaseTable>> = {
  'apiregistration/api-service': apiServiceCases,
  'flowcontrol/flow-schema': flowSchemaCases,
  'flowcontrol/priority-level-configuration': priorityLevelConfigurationCases,
  'apps/controller-revision': controllerRevisionCases,
  'apps/daemon-set': daemonSetCases,
  'apply/config-map': configMapApplyCases,
  'apply/custom-resource': customResourceApplyCases,
  'apply/deployment': deploymentApplyCases,
  'apply/random-custom': randomCustomApplyCases,
  'apply/random-deployment': randomDeploymentApplyCases,
  'admission/baseline': baselineCases,
  'admission/namespace-labels': namespaceLabelCases,
  'admission/optional': optionalPluginCases,
  'admission/placement': placementCases,
  'admission/placement-windows': windowsPlacementCases,
  'admission/pod': podAdmissionCases,
  'admission/quota': quotaAdmissionCases,
  'admission/restricted': restrictedCases,
  'admission/restricted-old': oldRestrictedCases,
  'apps/deployment': deploymentCases,
  'apps/replica-set': replicaSetCases,
  'apps/stateful-set': statefulSetCases,
  'autoscaling/horizontal-pod-autoscaler': autoscalerCases,
  'autoscaling/horizontal-pod-autoscaler-rich': richAutoscalerCases,
  'autoscaling/horizontal-pod-autoscaler-v1': autoscalerV1Cases,
  'apiextensions/cluster-resource': clusterResourceCases,
  'apiextensions/definition-rules': definitionRuleCases,
  'apiextensions/custom-resource': customResourceCases,
  'apiextensions/custom-resource-definition': customResourceDefinitionCases,
  'admission/mutating-policies': mutatingPolicyCases,
  'admission/validating-policies': validatingPolicyCases,
  'cel/costs': costCases,
  'cel/rule-effects': ruleEffectCases,
  'cel/rule-limits': ruleLimitCases,
  'cel/functions': functionCases,
  'cel/mistakes': mistakeCases,
  'cel/values': valueCases,
  'certificates/certificate-signing-request': certificateSigningRequestCases,
  'certificates/certificate-signing-request-issued': issuedCertificateCases,
  'batch/cron-job': cronJobCases,
  'batch/job': jobCases,
  'batch/job-finished': finishedJobCases,
  'batch/job-indexed': indexedJobCases,
  'coordination/lease': leaseCases,
  'core/config-map': configMapCases,
  'core/namespace': namespaceCases,
  'core/secret': secretCases,
  'core/service-account': serviceAccountCases,
  'events/core-event': coreEventCases,
  'events/event': eventCases,
  'core/collections': collectionCases,
  'core/custom-collections': customCollectionCases,
  'core/limit-range': limitRangeCases,
  'core/persistent-volume-claim': persistentVolumeClaimCases,
  'core/persistent-volume': persistentVolumeCases,
  'core/pod': podCases,
  'core/pod-details': podDetailCases,
  'core/pod-legacy': podLegacyCases,
  'core/decoding': decodingCases,
  'core/pod-template': podTemplateCases,
  'core/replication-controller': replicationControllerCases,
  'core/resource-quota': resourceQuotaCases,
  'node/runtime-class': runtimeClassCases,
  'scheduling/priority-class': priorityClassCases,
  'storage/csi-driver': csiDriverCases,
  'storage/csi-node': csiNodeCases,
  'storage/csi-storage-capacity': csiStorageCapacityCases,
  'storage/storage-class': storageClassCases,
  'storage/volume-attachment': volumeAttachmentCases,
  'storage/volume-attributes-class': volumeAttributesClassCases,
  'policy/eviction': evictionCases,
  'policy/pod-disruption-budget': podDisruptionBudgetCases,
  'admissionregistration/mutating-admission-policy': mutatingAdmissionPolicyCases,
  'admissionregistration/mutating-admission-policy-binding': mutatingAdmissionPolicyBindingCases,
  'admissionregistration/mutating-webhook-configuration': mutatingWebhookConfigurationCases,
  'admissionregistration/validating-admission-policy': validatingAdmissionPolicyCases,
  'admissionregistration/validating-admission-policy-binding': validatingAdmissionPolicyBindingCases,
  'admissionregistration/validating-webhook-configuration': validatingWebhookConfigurationCases,
  'resource/device-class': deviceClassCases,
  'resource/resource-claim': resourceClaimCases,
  'resource/resource-claim-template': resourceClaimTemplateCases,
  'resource/resource-slice': resourceSliceCases,
  'core/endpoints': endpointsCases,
  'core/node': nodeCases,
  'core/service': serviceCases,
  'core/service-dual-stack': dualStackServiceCases,
  'core/service-ipv6-alone': onlyIpv6ServiceCases,
  'core/service-ipv6-first': ipv6ServiceCases,
  'core/service-two-families': twoFamilyServiceCases,
  'discovery/endpoint-slice': endpointSliceCases,
  'networking/ingress': ingressCases,
  'networking/ingress-class': ingressClassCases,
  'networking/ip-address': ipAddressCases,
  'networking/network-policy': networkPolicyCases,
  'networking/service-cidr': serviceCidrCases,
  'admissionregistration/mutating-review-rules': mutatingReviewRuleCases,
  'admissionregistration/validating-review-rules': validatingReviewRuleCases,
  'certificates/cluster-trust-bundle': clusterTrustBundleCases,
  'certificates/pod-certificate-request': podCertificateRequestCases,
  'resource/device-taint-rule': deviceTaintRuleCases,
  'storagemigration/storage-version-migration': storageVersionMigrationCases,
  'apps/stateful-set-new': newStatefulSetCases,
  'autoscaling/horizontal-pod-autoscaler-new': newAutoscalerCases,
  'core/pod-new': newPodCases,
};

/** Returns the tables that have recordings of a release, with their names. */
export const tablesOf = (release: Release): readonly (readonly [string, CaseTable])[] =>
  Object.entries(TABLES).filter(([, { since = release }]) => isAvailable({ release, disabledGates: [] }, { since }));
