import { X509Certificate } from 'node:crypto';
import {
  type CertificateSigningRequest,
  certificateSigningRequest as requestShape,
} from '../../../apiserver/api/certificates/certificate-signing-request.ts';
import { defineController } from '../../../apiserver/controller-api/record.ts';
import { each } from '../../../apiserver/controller-api/watches.ts';

const HOUR_MS = 3_600_000;
/** How long decided and undecided requests are kept. Source: pkg/controller/certificates/cleaner. */
const DECIDED_MS = HOUR_MS;
const OPEN_MS = 24 * HOUR_MS;

/** Deletes requests that are no longer needed. */
export const cleaningController = defineController({
  name: 'certificatesigningrequest-cleaner',
  component: 'certificate-controller',
  watches: [each(requestShape)],
  async reconcile({ namespace, name }, tools) {
    const request = tools.get(requestShape, namespace, name);
    if (request === undefined || request.metadata.deletionTimestamp) return;
    const leftMs = endOf(request) - tools.clock.wallMs();
    if (leftMs > 0) tools.again(leftMs);
    else await tools.remove(requestShape, request);
  },
});

/** Returns the time at which the request is no longer needed. */
function endOf({ metadata, status }: CertificateSigningRequest): number {
  const conditions = status.conditions ?? [];
  if (conditions.length === 0) return Date.parse(metadata.creationTimestamp ?? '') + OPEN_MS;
  const ends = conditions.map(({ type, lastUpdateTime }) => {
    const atMs = Date.parse(lastUpdateTime ?? '');
    return atMs + (type === 'Approved' && !status.certificate ? OPEN_MS : DECIDED_MS);
  });
  return Math.min(...ends, status.certificate ? expiryOf(status.certificate) : Number.POSITIVE_INFINITY);
}

function expiryOf(certificate: string): number {
  try {
    return Date.parse(new X509Certificate(Buffer.from(certificate, 'base64')).validTo);
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}
