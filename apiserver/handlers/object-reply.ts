import { Entry } from '../cache/entry.ts';
import type { CachedObject } from '../cache/types.ts';
import { ApiError } from '../errors.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import { metaOf } from '../registry/object-meta.ts';
import { servedForm, storedApiVersion } from '../registry/stored-form.ts';
import { apiVersionOf } from '../scheme/decode.ts';
import { isObject, type KubeObject } from '../scheme/json.ts';
import { encodeServed } from '../store/served-bytes.ts';
import { documentReply } from './encode.ts';
import { formFor } from './forms.ts';
import type { OutputForm } from './negotiation.ts';
import type { Reply } from './reply.ts';
import { layoutOf, type ResourceCall } from './resource-call.ts';
import { includeObjectOf } from './table.ts';

/**
 * Returns a successful response with one decoded object, in the negotiated form. Errors: ApiError if the object is a
 * failed Status, because clients judge by the HTTP status. Source: endpoints/handlers/finisher.
 */
export function objectReply(call: ResourceCall, status: number, object: KubeObject, output: OutputForm): Reply {
  if (object.kind === 'Status' && object.apiVersion === 'v1' && object['status'] !== 'Success')
    throw new ApiError(Number(object['code'] ?? 500), '', String(object['message'] ?? ''));
  const layout = layoutOf(call, output);
  if (output.as === undefined) return documentReply(status, servedForm(object), layout);
  const form = formFor(unconverted(call.definition), output, includeObjectOf(call.context.query), call.deps);
  return documentReply(status, form.object(entryOf(object)), layout);
}

/** The object is in the definition's own version already. */
const unconverted = (definition: ResourceDefinition): ResourceDefinition =>
  storedApiVersion(definition) === apiVersionOf(definition)
    ? definition
    : { ...definition, storageVersion: definition.version, storageGroup: definition.group };

/** Wraps a decoded object for use in lists and tables. */
export function entryOf(object: KubeObject): CachedObject {
  const whole = isObject(object.metadata) ? object : { ...object, metadata: {} };
  const { namespace = '', name = '', resourceVersion } = metaOf(whole);
  return new Entry({ namespace, name }, Number(resourceVersion ?? 0), encodeServed(whole));
}

/** Responses without metadata (reviews) cannot be shown as tables. */
export const writeForms = (definition: Pick<ResourceDefinition, 'stored'>): ('Table' | 'PartialObjectMetadata')[] =>
  definition.stored ? ['Table', 'PartialObjectMetadata'] : [];
