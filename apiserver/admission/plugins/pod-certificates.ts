import type { PodCertificateRequest } from '../../api/certificates/pod-certificate-request.ts';
import { same } from '../../api/meta/rules.ts';
import { type FieldError, fieldForbidden, fieldInvalid, invalid } from '../../errors.ts';
import { changeOf } from '../object-of.ts';
import type { AdmissionPlugin } from '../plugin.ts';
import type { AdmissionServices } from '../services.ts';
import { mayUseSigner } from './certificates.ts';

const REQUESTS = 'podcertificaterequests.certificates.k8s.io';
const MAX_SKEW_MS = 300_000;

/**
 * Only the signer may answer a PodCertificateRequest, with a certificate that begins now. Kubernetes checks both during
 * validation, so no flag disables this. Source: registry/certificates/podcertificaterequest StatusStrategy.
 */
export const podCertificateSigning = ({
  authorizer,
  clock,
}: Pick<AdmissionServices, 'authorizer' | 'clock'>): AdmissionPlugin => ({
  name: 'PodCertificateSigning',
  endpoints: [`${REQUESTS}/status`],
  async validate(request) {
    const change = changeOf<PodCertificateRequest>(request, REQUESTS, ['status']);
    if (change?.old === undefined || same(change.object.status, change.old.status)) return;
    const rejection = (cause: FieldError) => invalid(request.definition, request.name, [cause]);
    const { notBefore } = change.object.status;
    if (notBefore && Math.abs(Date.parse(notBefore) - clock.wallMs()) >= MAX_SKEW_MS) {
      const why = "must be set to within 5 minutes of kube-apiserver's current time";
      throw rejection(fieldInvalid('status.notBefore', notBefore, why));
    }
    const { user } = request.context;
    const { signerName } = change.old.spec;
    if (await mayUseSigner(authorizer, user, { verb: 'sign', signerName })) return;
    const why = `User ${JSON.stringify(user.name)} is not permitted to "sign" for signer ${JSON.stringify(signerName)}`;
    throw rejection(fieldForbidden('spec.signerName', why));
  },
});
