import { sentManagers } from '../../apply/managers.ts';
import { ApiError, internalError } from '../../errors.ts';
import { sameJson } from '../../patch/json-patch.ts';
import type { ResourceDefinition } from '../../registry/definition.ts';
import { takeNamespace } from '../../registry/object-meta.ts';
import { applyAllDefaults } from '../../registry/stored-form.ts';
import { applySchemaDefaults, conform, type Decoded, type WantedKind } from '../../scheme/decode.ts';
import type { Json, KubeObject } from '../../scheme/json.ts';
import type { AdmissionRequest } from '../plugin.ts';
import { seenAs } from './matching.ts';

/**
 * Replaces the object of a request by the result of a mutation in the version `seen`. The result is decoded like a
 * request body: it must fit its kind, unknown fields are dropped, and defaults are applied. `isStrict`: an unknown field
 * of a built-in kind is an error. Only the object's own fields are replaced, so a shallow copy keeps its earlier state.
 * Errors: ApiError.
 */
export async function takeMutation(
  request: AdmissionRequest,
  result: Json,
  { seen, isStrict }: { readonly seen: ResourceDefinition; readonly isStrict: boolean },
): Promise<void> {
  const { object, definition, namespace } = request;
  if (object === undefined) return;
  const kind = request.kind ?? seen;
  const { object: decoded, faults } = decode(result, kind, object);
  if (isStrict && kind.builtIn && faults.length > 0) throw internalError(`strict decoding error: ${faults.join(', ')}`);
  if (kind === seen) applyAllDefaults(seen, decoded);
  else applySchemaDefaults(decoded, kind);
  const next = (await seenAs(request, decoded, { from: seen, to: definition })) ?? {};
  if (request.kind === undefined && definition.stored) takeNamespace(definition, next, namespace);
  keepReadableManagers(request, object, next);
  for (const name of Object.keys(object)) if (!Object.hasOwn(next, name)) delete object[name];
  Object.defineProperties(object, Object.getOwnPropertyDescriptors(next));
}

function decode(result: Json, kind: WantedKind, known: KubeObject): Decoded {
  try {
    return conform(result, kind, { known });
  } catch (error) {
    throw error instanceof ApiError ? internalError(error.message) : error;
  }
}

/** A webhook that was built with old API types may damage `managedFields`; the write then keeps the previous ones. */
function keepReadableManagers({ context }: AdmissionRequest, before: KubeObject, after: KubeObject): void {
  const previous = before.metadata?.managedFields;
  const { metadata } = after;
  if (metadata?.managedFields === undefined || sameJson(previous ?? null, metadata.managedFields)) return;
  if (sentManagers(after) !== undefined) return;
  if (previous === undefined) delete metadata.managedFields;
  else metadata.managedFields = previous;
  context.warn(
    '.metadata.managedFields was in an invalid state after admission; this could be caused by an outdated mutating admission controller; please fix your requests: an entry cannot be decoded',
  );
}
