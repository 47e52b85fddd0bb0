import { X509Certificate } from 'node:crypto';
import {
  type CertificateSigningRequest,
  certificateSigningRequest as requestShape,
} from '../../../apiserver/api/certificates/certificate-signing-request.ts';
import { podCertificateRequest } from '../../../apiserver/api/certificates/pod-certificate-request.ts';
import type { Stored } from '../../../apiserver/controller-api/informer.ts';
import { type ControllerRecord, defineController, type Tools } from '../../../apiserver/controller-api/record.ts';
import { each } from '../../../apiserver/controller-api/watches.ts';
import type { Shape } from '../../../apiserver/scheme/shapes.ts';

const HOUR_MS = 3_600_000;
/** How long decided and undecided requests are kept. Source: pkg/controller/certificates/cleaner. */
const DECIDED_MS = HOUR_MS;
const OPEN_MS = 24 * HOUR_MS;
/** A kubelet has long had its response after this time. */
const POD_REQUEST_MS = HOUR_MS / 4;

/** Deletes CertificateSigningRequests that are no longer needed. */
export const cleaningController = defineController({
  name: 'certificatesigningrequest-cleaner',
  component: 'certificate-controller',
  ...removeAfter(requestShape, neededMs),
});

/** Deletes old PodCertificateRequests, whatever their state. */
export const podRequestCleaningController = defineController({
  name: 'podcertificaterequest-cleaner',
  component: 'podcertificaterequestcleaner',
  ...removeAfter(
    podCertificateRequest,
    (request, { ageMs }) => POD_REQUEST_MS - ageMs(request, request.metadata.creationTimestamp),
  ),
});

function removeAfter<T extends Stored>(
  shape: Shape<T>,
  leftMsOf: (request: T, tools: Tools) => number,
): Pick<ControllerRecord, 'watches' | 'reconcile'> {
  return {
    watches: [each(shape)],
    async reconcile({ namespace, name }, tools) {
      const request = tools.get(shape, namespace, name);
      if (request === undefined || request.metadata.deletionTimestamp) return;
      const leftMs = leftMsOf(request, tools);
      if (leftMs > 0) tools.again(leftMs);
      else await tools.remove(shape, request);
    },
  };
}

/** Returns for how much longer the request is needed. */
function neededMs(request: CertificateSigningRequest, { ageMs, clock }: Tools): number {
  const { conditions = [], certificate } = request.status;
  if (conditions.length === 0) return OPEN_MS - ageMs(request, request.metadata.creationTimestamp);
  const left = conditions.map(
    ({ type, lastUpdateTime }) =>
      (type === 'Approved' && !certificate ? OPEN_MS : DECIDED_MS) - ageMs(request, lastUpdateTime),
  );
  return Math.min(...left, certificate ? expiryOf(certificate) - clock.wallMs() : Number.POSITIVE_INFINITY);
}

function expiryOf(certificate: string): number {
  try {
    return Date.parse(new X509Certificate(Buffer.from(certificate, 'base64')).validTo);
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}
