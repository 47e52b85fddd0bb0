import { parseCertificateRequest } from '../../../pki/certificate-request.ts';
import type { CertificateSigningRequest } from '../../api/certificates/certificate-signing-request.ts';
import { same } from '../../api/meta/rules.ts';
import { changeOf, concerns } from '../object-of.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import { refused } from '../refusal.ts';
import type { AdmissionServices } from '../services.ts';

/**
 * Plug-ins that check the approval, signing and subject of CertificateSigningRequests. Source:
 * plugin/pkg/admission/certificates.
 */

const REQUESTS = 'certificatesigningrequests.certificates.k8s.io';

type Authorizer = AdmissionServices['authorizer'];

/** Approving needs the verb `approve` on the signer: the right to write /approval alone is not enough. */
export const certificateApproval = ({ authorizer }: Pick<AdmissionServices, 'authorizer'>): AdmissionPlugin => ({
  name: 'CertificateApproval',
  endpoints: [`${REQUESTS}/approval`],
  async validate(request) {
    if (request.operation !== 'UPDATE' || !concerns(request, REQUESTS, ['approval'])) return;
    await demand(authorizer, request, 'approve');
  },
});

/** Issuing a certificate, or reporting a failure, needs the verb `sign` on the signer. */
export const certificateSigning = ({ authorizer }: Pick<AdmissionServices, 'authorizer'>): AdmissionPlugin => ({
  name: 'CertificateSigning',
  endpoints: [`${REQUESTS}/status`],
  async validate(request) {
    const change = changeOf<CertificateSigningRequest>(request, REQUESTS, ['status']);
    if (request.operation !== 'UPDATE' || change === undefined) return;
    const [now, before] = [change.object.status, change.old?.status];
    if (!same(now.certificate, before?.certificate) || !same(now.conditions, before?.conditions))
      await demand(authorizer, request, 'sign');
  },
});

/** Requires the verb on the stored signer, or on all signers of its domain. */
async function demand(authorizer: Authorizer, request: AdmissionRequest, verb: 'approve' | 'sign'): Promise<void> {
  const { signerName: signer } = (request.oldObject as CertificateSigningRequest).spec;
  for (const name of [signer, `${signer.split('/')[0]}/*`]) {
    const { decision } = await authorizer.authorize({
      ...{ user: request.context.user, verb, resourceRequest: true, path: '', namespace: '' },
      ...{ group: 'certificates.k8s.io', version: '*', resource: 'signers', subresource: '', name },
    });
    if (decision === 'allow') return;
  }
  throw refused(request, `user not permitted to ${verb} requests with signerName ${JSON.stringify(signer)}`);
}

const CLIENT_SIGNER = 'kubernetes.io/kube-apiserver-client';

/** Rejects requests for client certificates of the group system:masters, which may do everything. */
export const certificateSubjectRestriction: AdmissionPlugin = {
  name: 'CertificateSubjectRestriction',
  endpoints: [REQUESTS],
  async validate(request) {
    const spec = changeOf<CertificateSigningRequest>(request, REQUESTS)?.object.spec;
    if (request.operation !== 'CREATE' || spec?.signerName !== CLIENT_SIGNER) return;
    const parsed = parseCertificateRequest(Buffer.from(spec.request ?? '', 'base64'));
    if ('problem' in parsed) throw refused(request, `failed to parse CSR: ${parsed.problem}`);
    if (parsed.subject.organizations.includes('system:masters'))
      throw refused(request, `use of ${CLIENT_SIGNER} signer with system:masters group is not allowed`);
  },
};
