import { ApiError, type StatusDetails, type StatusReason } from '../../errors.ts';
import type { Random } from '../../random.ts';
import type { ResourceDefinition } from '../../registry/definition.ts';
import { at, isArray, isObject, type Json, type JsonObject, textAt } from '../../scheme/json.ts';
import type { AdmissionRequest } from '../plugin.ts';
import { seenAs } from './matching.ts';
import { WebhookFailure } from './webhook-client.ts';

/** AdmissionReview of admission.k8s.io. Source: apiserver pkg/admission/plugin/webhook/request/admissionreview.go. */

const OPTIONS = { CREATE: 'CreateOptions', UPDATE: 'UpdateOptions', DELETE: 'DeleteOptions' } as const;

/** The fields of a request that a webhook gets, with the object as `seen` has it; policies know them as `request`. */
export async function requestFields(
  request: AdmissionRequest,
  seen: ResourceDefinition,
  random: Random,
): Promise<JsonObject> {
  const { definition, subresource, namespace, operation, dryRun, context } = request;
  const { user } = context;
  const kindOf = ({ group, version, kind }: ResourceDefinition): JsonObject => ({ group, version, kind });
  const resourceOf = ({ group, version, plural }: ResourceDefinition): JsonObject => ({
    group,
    version,
    resource: plural,
  });
  const name = request.name || (request.object?.metadata?.name ?? '');
  return {
    uid: random.uuid(),
    kind: kindOf(seen),
    resource: resourceOf(seen),
    ...(subresource === '' ? {} : { subResource: subresource }),
    requestKind: kindOf(definition),
    requestResource: resourceOf(definition),
    ...(subresource === '' ? {} : { requestSubResource: subresource }),
    ...(name === '' ? {} : { name }),
    ...(namespace === '' ? {} : { namespace }),
    operation,
    userInfo: {
      username: user.name,
      ...(user.uid === '' ? {} : { uid: user.uid }),
      groups: [...user.groups],
      ...(Object.keys(user.extra).length === 0
        ? {}
        : { extra: Object.fromEntries(Object.entries(user.extra).map(([key, values]) => [key, [...values]])) }),
    },
    object: (await seenAs(request.object, definition, seen)) ?? null,
    oldObject: (await seenAs(request.oldObject, definition, seen)) ?? null,
    dryRun,
    options: operation === 'CONNECT' ? null : optionsOf(request, OPTIONS[operation]),
  };
}

/** CreateOptions, UpdateOptions or DeleteOptions as the client gave them. */
function optionsOf({ dryRun, deletion, context: { query } }: AdmissionRequest, kind: string): JsonObject {
  const options: Record<string, Json> = { kind, apiVersion: 'meta.k8s.io/v1' };
  const add = (name: string, value: Json | undefined): void => {
    if (value !== undefined && value !== null && value !== '') options[name] = value;
  };
  if (deletion !== undefined) {
    add('gracePeriodSeconds', deletion.gracePeriodSeconds);
    add('preconditions', deletion.preconditions && { ...deletion.preconditions });
    add('orphanDependents', deletion.orphanDependents);
    add('propagationPolicy', deletion.propagationPolicy);
  }
  if (dryRun) options['dryRun'] = ['All'];
  if (deletion === undefined) for (const name of ['fieldManager', 'fieldValidation']) add(name, query.get(name));
  return options;
}

export interface ReviewAnswer {
  readonly allowed: boolean;
  readonly patch: Json | undefined;
  readonly warnings: readonly string[];
  readonly status: JsonObject;
  /** For the audit log. */
  readonly notes: Readonly<Record<string, string>>;
}

/** Reads a webhook's answer to the letter. Errors: WebhookFailure. */
export function readReview(
  answer: Json,
  asked: { readonly uid: string; readonly version: string; readonly mutating: boolean },
): ReviewAnswer {
  const invalid = (why: string): WebhookFailure => new WebhookFailure(`received invalid webhook response: ${why}`);
  const response = at(answer, 'response');
  const wanted = `admission.k8s.io/${asked.version}`;
  const found = [textAt(answer, 'apiVersion'), textAt(answer, 'kind')];
  if (asked.version === 'v1' && (found[0] !== wanted || found[1] !== 'AdmissionReview'))
    throw invalid(
      `expected webhook response of admission.k8s.io/v1, Kind=AdmissionReview, got ${found[0]}, Kind=${found[1]}`,
    );
  if (!isObject(response)) throw invalid('webhook response was absent');
  const { uid, allowed, patch, patchType, warnings, status, auditAnnotations } = response;
  if (asked.version === 'v1' && uid !== asked.uid)
    throw invalid(`expected response.uid=${JSON.stringify(asked.uid)}, got ${JSON.stringify(uid ?? '')}`);
  const hasPatch = typeof patch === 'string' && patch !== '';
  if (!asked.mutating && hasPatch) throw invalid('validating webhook may not return response.patch');
  if (!asked.mutating && patchType !== undefined) throw invalid('validating webhook may not return response.patchType');
  if (hasPatch && patchType === undefined && asked.version === 'v1')
    throw invalid('webhook returned response.patch but not response.patchType');
  if (!hasPatch && patchType !== undefined) throw invalid('webhook returned response.patchType but not response.patch');
  if (hasPatch && patchType !== undefined && patchType !== 'JSONPatch')
    throw new WebhookFailure(`unsupported patch type ${JSON.stringify(patchType)}`);
  return {
    allowed: allowed === true,
    patch: hasPatch && allowed === true ? readPatch(patch) : undefined,
    warnings: isArray(warnings) ? warnings.map(String) : [],
    status: isObject(status) ? status : {},
    notes: isObject(auditAnnotations)
      ? Object.fromEntries(Object.entries(auditAnnotations).map(([key, value]) => [key, String(value)]))
      : {},
  };
}

function readPatch(text: string): Json {
  try {
    return JSON.parse(Buffer.from(text, 'base64').toString()) as Json;
  } catch {
    throw new WebhookFailure('received undecodable patch in webhook response');
  }
}

/** The error that the client gets when a webhook refuses its request. */
export function refusal(webhook: string, status: JsonObject): ApiError {
  const denied = `admission webhook ${JSON.stringify(webhook)} denied the request`;
  const [message, reason] = [textAt(status, 'message'), textAt(status, 'reason')];
  const code = typeof status['code'] === 'number' && status['code'] >= 400 ? status['code'] : 400;
  const why = message || reason;
  const text = why === '' ? `${denied} without explanation` : `${denied}: ${why}`;
  const details = isObject(status['details']) ? (status['details'] as StatusDetails) : undefined;
  return new ApiError(code, reason as StatusReason, text, details);
}
