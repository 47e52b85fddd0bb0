import { ApiError, fieldInvalid, invalid } from '../errors.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import { conform, type Decoded, decodingCause } from '../scheme/decode.ts';
import { TypeMismatch } from '../scheme/decode-typed.ts';
import { isObject, type KubeObject } from '../scheme/json.ts';
import { applyPatchRequest } from './apply.ts';
import { checkPlace } from './check-place.ts';
import { APPLY, mediaTypeName, unsupportedMediaType } from './negotiation.ts';
import { objectReply, writeForms } from './object-reply.ts';
import { JSON_PATCH, MERGE_PATCH, type Patch, readPatch, STRATEGIC } from './patch-types.ts';
import type { Reply } from './reply.ts';
import { outputOf, placeOf, type ResourceCall } from './resource-call.ts';
import { viewOf } from './view.ts';
import { hasResourceVersion, writeOptions } from './write-options.ts';

/**
 * Serves PATCH on an object or one of its subresources. On a conflict the patch is applied to the newer object, unless
 * it names a resourceVersion.
 */
export async function patch(call: ResourceCall): Promise<Reply> {
  if (mediaTypeName(call.headers['content-type']) === APPLY) return applyPatchRequest(call);
  const { definition, subresource, deps } = call;
  const output = outputOf(call, { forms: writeForms(definition) });
  const type = patchTypeOf(call);
  const options = writeOptions(call, 'PatchOptions');
  const view = viewOf(call);
  const kind = view.definition;
  const parsed = readPatch(type, await call.body(), options.fieldValidation);
  call.context.audit?.requestObject(parsed.value);
  const { namespace, name } = placeOf(call);
  const { object } = await deps.registry.update(
    definition,
    namespace,
    name,
    (current) => {
      if (current === undefined) throw new ApiError(404, 'NotFound', `${definition.plural} "${name}" not found`);
      const shown = view.read(current);
      const { object: next, faults } = patchedObject(kind, shown, parsed, type);
      if (options.fieldValidation === 'Strict' && faults.length > 0)
        throw badPatch(parsed.shown(shown, kind.schema), `strict decoding error: ${faults.join(', ')}`);
      if (options.fieldValidation === 'Warn') for (const fault of faults) call.context.warn(fault);
      checkPlace(definition, next, { namespace, name });
      return view.write(current, next);
    },
    {
      ...options,
      ...(subresource === undefined ? {} : { subresource: subresource.name }),
      ownsObject: true,
      leavesSpec: isObject(parsed.value) && parsed.value['spec'] === undefined,
      isIdempotent: type !== JSON_PATCH && !hasResourceVersion(parsed.value),
    },
  );
  return objectReply({ ...call, definition: kind }, 200, view.read(object), output);
}

/** Returns the request's patch type. Errors: ApiError 415. */
function patchTypeOf({ definition, headers }: ResourceCall): string {
  const type = mediaTypeName(headers['content-type']);
  const accepted = [JSON_PATCH, MERGE_PATCH, ...(definition.strategicMerge ? [STRATEGIC] : [])];
  if (accepted.includes(type)) return type;
  throw unsupportedMediaType([...accepted, APPLY]);
}

/** Applies a patch and decodes the result. Errors: those of the patch; ApiError 422 when the result is not of the kind. */
function patchedObject(kind: ResourceDefinition, current: KubeObject, patch: Patch, type: string): Decoded {
  const patched = patch.apply(current, kind.schema);
  // kube-apiserver converts the result of a strategic merge into the kind's struct, whatever kind the result names.
  if (type === STRATEGIC && isObject(patched)) {
    for (const field of ['apiVersion', 'kind']) if (typeof patched[field] === 'string') patched[field] = current[field];
  }
  // Without an apiVersion kube-apiserver decodes its internal type, which finds no metadata: the name is missing.
  else if (kind.builtIn && isObject(patched) && (patched['apiVersion'] ?? '') === '') return { object: {}, faults: [] };
  try {
    if (kind.builtIn) patch.checkIntegers(kind.schema);
    return conform(patched, kind, {
      faults: patch.faults,
      known: current,
      sortsUnknown: true,
      isUnstructured: type === STRATEGIC,
    });
  } catch (error) {
    if (!(error instanceof TypeMismatch || (error instanceof ApiError && error.code === 400))) throw error;
    throw badPatch(patch.shown(current, kind.schema), decodingCause(error));
  }
}

const badPatch = (shown: string, why: string): ApiError =>
  invalid({ group: '', kind: '' }, '', [fieldInvalid('patch', shown, why)]);
