import {
  type CertificateSigningRequest,
  certificateSigningRequest as requestShape,
} from '../../../apiserver/api/certificates/certificate-signing-request.ts';
import type { ApiClient } from '../../../apiserver/controller-api/api-client.ts';
import { type ControllerRecord, defineController, type Tools } from '../../../apiserver/controller-api/record.ts';
import { each } from '../../../apiserver/controller-api/watches.ts';
import { parseCertificateRequest } from '../../../pki/certificate-request.ts';
import { condition, hasCondition, kubeletClientProblem, SIGNERS } from './requests.ts';

/**
 * Approves the client certificates of kubelets for authorized requesters. Source: pkg/controller/certificates/approver.
 */
export const approvingController = (authorizer: ApiClient['authorizer']): ControllerRecord =>
  defineController({
    name: 'certificatesigningrequest-approving',
    component: 'certificate-controller',
    watches: [each(requestShape)],
    async reconcile({ namespace, name }, tools) {
      const request = tools.get(requestShape, namespace, name);
      if (request === undefined || request.spec.signerName !== SIGNERS.kubeletClient) return;
      if (!isUndecided(request)) return;
      const message = await approvalOf(request, authorizer);
      if (message !== undefined) await approve(tools, request, message);
    },
  });

/** Returns the reason for approving the request, or undefined if it needs manual approval. */
async function approvalOf(
  asked: CertificateSigningRequest,
  authorizer: ApiClient['authorizer'],
): Promise<string | undefined> {
  const { spec } = asked;
  const request = parseCertificateRequest(Buffer.from(spec.request ?? '', 'base64'));
  if ('problem' in request || kubeletClientProblem(request, spec.usages ?? []) !== undefined) return undefined;
  const may = (subresource: string): Promise<boolean> => mayRequest(asked, subresource, authorizer);
  if (spec.username === request.subject.commonName && (await may('selfnodeclient')))
    return 'Auto approving self kubelet client certificate after SubjectAccessReview.';
  return (await may('nodeclient')) ? 'Auto approving kubelet client certificate after SubjectAccessReview.' : undefined;
}

export const isUndecided = (request: CertificateSigningRequest): boolean =>
  !request.status.certificate && !hasCondition(request, 'Approved') && !hasCondition(request, 'Denied');

/** Reports whether the requester may create the subresource that stands for an automatic approval. */
export async function mayRequest(
  { spec }: CertificateSigningRequest,
  subresource: string,
  authorizer: ApiClient['authorizer'],
): Promise<boolean> {
  const { decision } = await authorizer.authorize({
    user: { name: spec.username ?? '', uid: spec.uid ?? '', groups: spec.groups ?? [], extra: spec.extra ?? {} },
    verb: 'create',
    resourceRequest: true,
    namespace: '',
    group: 'certificates.k8s.io',
    version: '*',
    resource: 'certificatesigningrequests',
    subresource,
    name: '',
    path: '',
  });
  return decision === 'allow';
}

/** Adds the condition Approved. Errors: ApiError. */
export async function approve(tools: Tools, request: CertificateSigningRequest, message: string): Promise<void> {
  await tools.update<CertificateSigningRequest>(
    requestShape,
    request,
    ({ status }) => {
      status.conditions = [...(status.conditions ?? []), condition('Approved', 'AutoApproved', message)];
    },
    { subresource: 'approval' },
  );
}
