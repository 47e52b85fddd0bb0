import { Pacer } from '../../io/pacer.ts';
import { applyPatch } from '../apply/apply-patch.ts';
import { ApiError, badRequest, conflict } from '../errors.ts';
import { managedView, writerOf } from '../registry/managed-fields.ts';
import { groupResource } from '../registry/object-meta.ts';
import {
  conform,
  decodingCause,
  type FieldValidation,
  parseBody,
  type WantedKind,
  warningsOf,
} from '../scheme/decode.ts';
import { copyJson, dropNulls } from '../scheme/defaults.ts';
import { isObject, jsonTypeOf, type KubeObject, textAt } from '../scheme/json.ts';
import type { ParsedText } from '../scheme/json-text.ts';
import { pacedWithConversions } from '../scheme/remote-conversion.ts';
import { usesUnservedFields, writableKind } from '../scheme/served-shapes.ts';
import type { Steps } from '../scheme/steps.ts';
import { checkPlace } from './check-place.ts';
import { checkNotTerminating } from './create.ts';
import { objectReply, writeForms } from './object-reply.ts';
import { flag } from './query.ts';
import { readBody } from './read-body.ts';
import type { Reply } from './reply.ts';
import { outputOf, placeOf, type ResourceCall } from './resource-call.ts';
import { viewOf } from './view.ts';
import { hasResourceVersion, writeOptions } from './write-options.ts';

/** Serves PATCH with a server-side apply. An object that does not exist is created. */
export async function applyPatchRequest(call: ResourceCall): Promise<Reply> {
  const { definition, subresource, deps } = call;
  const output = outputOf(call, { forms: writeForms(definition) });
  const options = writeOptions(call, 'PatchOptions');
  const force = flag(call.context.query, 'force') === true;
  const shown = viewOf(call);
  const view = managedView(definition, subresource);
  const kind = deps.registry.managedKind(definition, subresource);
  const { patch, faults } = await readBody(call, readPatch);
  call.context.audit?.requestObject(patch);
  call.onSent?.(patch);
  const { namespace, name } = placeOf(call);
  let mayCreate = false;
  const change = async (stored: KubeObject | undefined): Promise<KubeObject> => {
    if (stored === undefined && !mayCreate) {
      checkNew(call, name, patch);
      await call.authorizeCreate();
      checkNotTerminating(definition, name);
      mayCreate = true;
    }
    const live = stored === undefined ? undefined : view.read(stored);
    const applier = { ...writerOf(options, deps.clock.wallMs()), force };
    const pacer = new Pacer(deps.clock);
    // With the served shape, a field of another release is reported as undeclared.
    const isForeign = definition.builtIn && usesUnservedFields(patch, kind.schema, deps.features);
    const checked = isForeign ? { ...kind, schema: writableKind(shown.wanted, deps.features, live).schema } : kind;
    const applied = await pacedWithConversions(() => applyPatch(checked, live, copyJson(patch), applier), pacer);
    reportFaults(call, faults, options.fieldValidation);
    const object = decodeApplied(applied, shown.wanted, { live, patch });
    if (pacer.isDue()) await pacer.pause();
    checkPlace(definition, object, { namespace, name });
    return stored === undefined ? object : view.write(stored, object);
  };
  const { object, created } = await deps.registry.update(definition, namespace, name, change, {
    ...options,
    ...(subresource === undefined ? {} : { subresource: subresource.name }),
    allowCreate: subresource === undefined,
    isApplied: true,
    ownsObject: true,
    isIdempotent: !hasResourceVersion(patch),
  });
  return objectReply({ ...call, definition: shown.definition }, created ? 201 : 200, shown.read(object), output);
}

/** Parses an apply patch. Errors: ApiError 400, 413. */
function* readPatch(
  body: Buffer,
  maxValues: number,
): Steps<{ readonly patch: KubeObject; readonly faults: readonly string[] }> {
  let parsed: ParsedText;
  try {
    parsed = yield* parseBody(body, 'yaml', '', maxValues);
  } catch (error) {
    if (error instanceof ApiError && error.code === 400) {
      const why = error.message.replace(/^.*?json parse error: /, '');
      throw badRequest(`error decoding YAML: error converting YAML to JSON: ${why}`);
    }
    throw error;
  }
  if (parsed.value === null) return { patch: {}, faults: [] };
  if (!isObject(parsed.value)) {
    const found = jsonTypeOf(parsed.value);
    const why = `json: cannot unmarshal ${found} into Go value of type map[string]interface {}`;
    throw badRequest(`error decoding YAML: error unmarshaling JSON: while decoding JSON: ${why}`);
  }
  return { patch: parsed.value, faults: parsed.faults };
}

/** Errors: ApiError 400; for a built-in kind 500, as kube-apiserver reports a value that does not fit its Go type. */
function decodeApplied(
  applied: KubeObject,
  wanted: WantedKind,
  { live, patch }: { readonly live: KubeObject | undefined; readonly patch: KubeObject },
): KubeObject {
  // Validation rejects the other applied nulls.
  if (!wanted.builtIn) dropNulls(applied, wanted.schema, 'untyped');
  try {
    return conform(applied, wanted, { ...(live && { known: live }), isUnstructured: true }).object;
  } catch (error) {
    if (!(error instanceof ApiError) || !wanted.builtIn) throw error;
    const type = `${wanted.group}/${wanted.version}, Kind=${wanted.kind}`;
    const what = `${textAt(patch, 'metadata', 'namespace')}/${textAt(patch, 'metadata', 'name')}; ${type}`;
    const why = `unable to convert unstructured object to ${type}: ${decodingCause(error)}`;
    throw new ApiError(500, '', `failed to convert new object (${what}) to proper version: ${why}`);
  }
}

/** Checks that a new object carries no identity. Errors: ApiError 409. */
function checkNew({ definition }: ResourceCall, name: string, patch: KubeObject): void {
  const uid = textAt(patch, 'metadata', 'uid');
  if (uid === '') return;
  const why = `uid mismatch: the provided object specified uid ${uid}, and no existing object was found`;
  throw conflict(groupResource(definition), name, why);
}

/** Names that the patch has twice. Errors: ApiError 400 with Strict. */
function reportFaults({ context }: ResourceCall, faults: readonly string[], fieldValidation: FieldValidation): void {
  if (faults.length === 0 || fieldValidation === 'Ignore') return;
  const text = `error strict decoding YAML: error converting YAML to JSON: ${faults.join(', ')}`;
  if (fieldValidation === 'Strict') throw badRequest(text);
  for (const warning of warningsOf(faults)) context.warn(warning);
}
