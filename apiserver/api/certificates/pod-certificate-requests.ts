import { column, nameColumn } from '../columns.ts';
import { defineKind, ONLY_STATUS, statusOf } from '../define-kind.ts';
import { immutable } from '../meta/rules.ts';
import { podCertificateRequest, podCertificateRequestSpec } from './pod-certificate-request.ts';
import { validateRequestSpec } from './pod-certificate-rules.ts';
import { decisionOf, validateResponse } from './pod-certificate-status-rules.ts';

/**
 * PodCertificateRequest. `admission/plugins/pod-certificates.ts` has the rules that need the user or the time. Source:
 * Kubernetes certificates.k8s.io/v1, registry/certificates/podcertificaterequest.
 */
export const podCertificateRequests = defineKind(podCertificateRequest, {
  plural: 'podcertificaterequests',
  scope: 'Namespaced',
  availability: { gate: 'PodCertificateRequest' },
  // Their `pkixPublicKey` and `proofOfPossession` have no place in v1, and are treated as unknown fields.
  olderVersions: { v1alpha1: {}, v1beta1: {} },
  undelete: { isRoutine: () => true },
  subresources: [statusOf(podCertificateRequest, { ...ONLY_STATUS, validate: validateResponse })],
  fieldSelectors: {
    'spec.signerName': ({ spec }) => spec.signerName ?? '',
    'spec.podName': ({ spec }) => spec.podName ?? '',
    'spec.nodeName': ({ spec }) => spec.nodeName ?? '',
  },
  strategy: { allowUnconditionalUpdate: false },
  definition: { rejectsNamespaceSelector: true, textFields: ['spec.signerName', 'spec.podName', 'spec.nodeName'] },
  validate: ({ spec }) => validateRequestSpec(spec),
  validateUpdate: (next, old) => immutable(next.spec, old.spec, 'spec', podCertificateRequestSpec),
  columns: [
    nameColumn,
    column('PodName', 'Pod that mounts the certificate.', ({ spec }) => spec.podName),
    column('ServiceAccountName', 'ServiceAccount of the Pod.', ({ spec }) => spec.serviceAccountName),
    column('NodeName', 'Node of the Pod.', ({ spec }) => spec.nodeName),
    column('SignerName', 'Signer that should issue the certificate.', ({ spec }) => spec.signerName),
    column('State', 'Pending, Issued, Denied or Failed.', ({ status }) => decisionOf(status) ?? 'Pending'),
    column(
      'UnverifiedUserAnnotations',
      "Information from the Pod's author for the signer.",
      ({ spec: { unverifiedUserAnnotations: all = {} } }) =>
        Object.keys(all)
          .sort()
          .map((key) => `${key}=${all[key]}`)
          .join(',') || '<none>',
    ),
  ],
});
