import { ApiError, type StatusDetails, type StatusReason } from '../../errors.ts';
import { readJson } from '../../scheme/exact-json.ts';
import { isArray, isObject, type Json, type JsonObject, textAt } from '../../scheme/json.ts';
import { status } from '../../scheme/meta-v1.ts';
import { bool, bytes, type Infer, list, map, message, shape, text } from '../../scheme/shapes.ts';
import { decodePart, UndecodableAnswer } from '../../webhooks/decode-answer.ts';
import { WebhookFailure } from './webhook-client.ts';

const admissionResponse = shape('io.k8s.api.admission.v1.AdmissionResponse', 'The decision of a webhook.', {
  uid: text(1, 'The UID of the request.'),
  allowed: bool(2, 'Whether the request may proceed.'),
  status: message(3, status, 'Why the request is denied.', { optional: true }),
  patch: bytes(4, 'Changes to the object.'),
  patchType: text(5, 'The format of the patch.', { optional: true }),
  auditAnnotations: map(6, 'string', 'Annotations for the audit log.'),
  warnings: list(7, 'string', 'Warnings for the client.'),
});

/** The decision of an admission webhook. */
export type AdmissionResponse = Infer<typeof admissionResponse>;

/**
 * Decodes and verifies the response to an AdmissionReview. Errors: WebhookFailure. Source: apiserver
 * pkg/admission/plugin/webhook/request/admissionreview.go.
 */
export function readResponse(
  answer: JsonObject,
  asked: { readonly uid: string; readonly version: string; readonly mutating: boolean },
): AdmissionResponse {
  const invalid = (why: string): WebhookFailure => new WebhookFailure(`received invalid webhook response: ${why}`);
  const response = decodeResponse(answer['response']);
  if (response === undefined) throw invalid('webhook response was absent');
  // v1beta1 promised none of the following.
  if (asked.version !== 'v1') return { ...response, patchType: 'JSONPatch' };
  const { uid = '', patch, patchType } = response;
  if (uid !== asked.uid) throw invalid(`expected response.uid="${asked.uid}", got ${JSON.stringify(uid)}`);
  const wanted = 'admission.k8s.io/v1, Kind=AdmissionReview';
  const found = `${textAt(answer, 'apiVersion') || '/'}, Kind=${textAt(answer, 'kind')}`;
  if (found !== wanted) throw invalid(`expected webhook response of ${wanted}, got ${found}`);
  if (!asked.mutating && patch) throw invalid('validating webhook may not return response.patch');
  if (!asked.mutating && patchType !== undefined) throw invalid('validating webhook may not return response.patchType');
  if (patch && patchType === undefined) throw invalid('webhook returned response.patch but not response.patchType');
  if (!patch && patchType !== undefined) throw invalid('webhook returned response.patchType but not response.patch');
  if (patchType === '') throw invalid('webhook returned invalid response.patchType of ""');
  return response;
}

function decodeResponse(response: Json | undefined): AdmissionResponse | undefined {
  // Go reads bytes from a list of numbers as well as from base64, and Rust's serializers write them that way.
  if (isObject(response) && isArray(response['patch']) && response['patch'].every(isByte))
    response['patch'] = Buffer.from(response['patch'].map(Number)).toString('base64');
  try {
    return decodePart(response, admissionResponse);
  } catch (error) {
    throw error instanceof UndecodableAnswer ? new WebhookFailure(`failed to call webhook: ${error.message}`) : error;
  }
}

const isByte = (value: Json): boolean =>
  value === null || (typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= 255);

/** Returns the operations of a response's patch; `null` and an absent patch have none. Errors: WebhookFailure. */
export function patchOf({ patch, patchType }: AdmissionResponse): Json[] {
  if (!patch) return [];
  const undecodable = (why: string): WebhookFailure =>
    new WebhookFailure(`received undecodable patch in webhook response: ${why}`);
  let operations: Json;
  try {
    operations = readJson(Buffer.from(patch, 'base64').toString()) ?? [];
  } catch {
    throw undecodable('the patch is not JSON');
  }
  if (!isArray(operations) || !operations.every((one) => one === null || isObject(one)))
    throw undecodable('the patch is not a list of operations');
  if (operations.length > 0 && patchType !== 'JSONPatch')
    throw new WebhookFailure(`unsupported patch type ${JSON.stringify(patchType)}`);
  return operations;
}

/** Returns the error for the client whose request a webhook denied. */
export function denialOf(webhook: string, response: AdmissionResponse): ApiError {
  const { message: said = '', reason = '', code = 0, details } = response.status ?? {};
  const denied = `admission webhook ${JSON.stringify(webhook)} denied the request`;
  const why = said || reason;
  return new ApiError(
    // HTTP has no status above 999.
    code >= 400 && code <= 999 ? code : 400,
    reason as StatusReason,
    why === '' ? `${denied} without explanation` : `${denied}: ${why}`,
    details as StatusDetails | undefined,
  );
}
