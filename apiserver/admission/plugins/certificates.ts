import { parseCertificateRequest } from '../../../pki/certificate-request.ts';
import type { CertificateSigningRequest } from '../../api/certificates/certificate-signing-request.ts';
import type { ClusterTrustBundle } from '../../api/certificates/cluster-trust-bundle.ts';
import { same } from '../../api/meta/rules.ts';
import type { UserInfo } from '../../request.ts';
import { changeOf, concerns, onlyGarbageCollectionChanged } from '../object-of.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import { refused } from '../refusal.ts';
import type { AdmissionServices } from '../services.ts';

/**
 * Plug-ins that check the approval, signing and subject of CertificateSigningRequests, and the signer of
 * ClusterTrustBundles. Source: plugin/pkg/admission/certificates.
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
    const now = change.object.status;
    const before = change.old?.status;
    if (!same(now.certificate, before?.certificate) || !same(now.conditions, before?.conditions))
      await demand(authorizer, request, 'sign');
  },
});

async function demand(authorizer: Authorizer, request: AdmissionRequest, verb: 'approve' | 'sign'): Promise<void> {
  const { signerName } = (request.oldObject as CertificateSigningRequest).spec;
  if (!(await mayUseSigner(authorizer, request.context.user, { verb, signerName })))
    throw refused(request, `user not permitted to ${verb} requests with signerName ${JSON.stringify(signerName)}`);
}

const BUNDLES = 'clustertrustbundles.certificates.k8s.io';

/** Writing the ClusterTrustBundle of a signer needs the verb `attest` on that signer. */
export const clusterTrustBundleAttest = ({ authorizer }: Pick<AdmissionServices, 'authorizer'>): AdmissionPlugin => ({
  name: 'ClusterTrustBundleAttest',
  endpoints: [BUNDLES],
  async validate(request) {
    const signerName = changeOf<ClusterTrustBundle>(request, BUNDLES)?.object.spec.signerName;
    if (!signerName || onlyGarbageCollectionChanged(request)) return;
    if (!(await mayUseSigner(authorizer, request.context.user, { verb: 'attest', signerName })))
      throw refused(request, `user not permitted to attest for signerName ${JSON.stringify(signerName)}`);
  },
});

/** Reports whether a user has a verb on a signer, or on all signers of its domain. */
export async function mayUseSigner(
  authorizer: Authorizer,
  user: UserInfo,
  { verb, signerName }: { readonly verb: 'approve' | 'attest' | 'sign'; readonly signerName: string },
): Promise<boolean> {
  for (const name of [signerName, `${signerName.split('/')[0]}/*`]) {
    const { decision } = await authorizer.authorize({
      user,
      verb,
      resourceRequest: true,
      path: '',
      namespace: '',
      group: 'certificates.k8s.io',
      version: '*',
      resource: 'signers',
      subresource: '',
      name,
    });
    if (decision === 'allow') return true;
  }
  return false;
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
