import { ApiError, badRequest } from '../errors.ts';
import { applyJsonPatch, pointerSteps } from '../patch/json-patch.ts';
import { applyMergePatch } from '../patch/merge-patch.ts';
import { applyStrategicMerge } from '../patch/strategic-merge.ts';
import { type FieldValidation, parseBody } from '../scheme/decode.ts';
import { copyJson } from '../scheme/defaults.ts';
import { isArray, isObject, type Json, type JsonObject, jsonTypeOf, type KubeObject } from '../scheme/json.ts';
import { type Source, sourceValue } from '../scheme/json-source.ts';
import type { ParsedText } from '../scheme/json-text.ts';
import { SCHEME_LIMITS } from '../scheme/limits.ts';
import type { Schema } from '../scheme/schema.ts';
import type { Steps } from '../scheme/steps.ts';
import { checkIntegers, placeBelow, rootPlace, type SchemaPlace } from '../scheme/typed-source.ts';

export const JSON_PATCH = 'application/json-patch+json';
export const MERGE_PATCH = 'application/merge-patch+json';
export const STRATEGIC = 'application/strategic-merge-patch+json';

/** A patch of one of the three types other than server-side apply. */
export interface Patch {
  readonly value: Json;
  /** Repeated and unknown fields of the patch itself. */
  readonly faults: readonly string[];
  /** Returns the patched object, which shares parts with `current` but none with `value`. Errors: ApiError. */
  apply(current: KubeObject, schema: Schema): Json;
  /** Checks the spelling of integers for a built-in kind. Errors: TypeMismatch. */
  checkIntegers(schema: Schema): void;
}

/** Errors: ApiError 400, 413. Source: apiserver endpoints/handlers/patch.go. */
export function* readPatch(
  type: string,
  body: Buffer,
  { fieldValidation, maxValues }: { readonly fieldValidation: FieldValidation; readonly maxValues: number },
): Steps<Patch> {
  const isStrict = fieldValidation !== 'Ignore';
  const undecodable = (why: string): ApiError =>
    badRequest(isStrict && type !== STRATEGIC ? `error decoding patch: ${why}` : why);
  const parsed = yield* parse(body, maxValues, undecodable);
  yield;
  const { value, faults } = parsed;
  const mismatch = (found: Json, into: string): ApiError =>
    undecodable(`json: cannot unmarshal ${jsonTypeOf(found)} into Go ${into}`);
  if (type === JSON_PATCH) {
    const all = isStrict
      ? [...faults, ...operationFaults(value, mismatch)].sort((a, b) => operationOf(a) - operationOf(b))
      : [];
    return {
      value,
      faults: all.map((fault) => `json patch ${fault}`),
      apply: (current) => applyJsonPatch(current, value),
      checkIntegers: (schema) => checkOperations(parsed.source, schema),
    };
  }
  if (value !== null && !isObject(value) && (isStrict || type === STRATEGIC))
    throw mismatch(value, 'value of type map[string]interface {}');
  if (type === STRATEGIC) {
    return {
      value,
      faults,
      apply: (current, schema) => applyStrategicMerge(current, copyJson(value ?? {}) as JsonObject, schema),
      checkIntegers: () => undefined,
    };
  }
  if (!isObject(value) && !isArray(value)) throw badRequest('Invalid JSON Patch');
  return {
    value,
    faults,
    apply: (current) => applyMergePatch(current, value),
    checkIntegers: (schema) => parsed.source && checkIntegers(parsed.source, rootPlace(schema)),
  };
}

/** Returns the index of the JSON patch's operation that a fault names. */
const operationOf = (fault: string): number => Number(/"\[(\d+)\]/.exec(fault)?.[1] ?? 0);

function* parse(body: Buffer, maxValues: number, undecodable: (why: string) => ApiError): Steps<ParsedText> {
  try {
    return yield* parseBody(body, 'json', '', maxValues);
  } catch (error) {
    throw error instanceof ApiError && error.code === 400
      ? undecodable(error.message.replace(/^.*?json parse error: /, ''))
      : error;
  }
}

/** Returns the unknown fields of a JSON patch's operations. Errors: those of `mismatch`. */
function operationFaults(patch: Json, mismatch: (found: Json, into: string) => ApiError): readonly string[] {
  if (patch !== null && !isArray(patch)) throw mismatch(patch, 'value of type []handlers.jsonPatchOp');
  const faults: string[] = [];
  for (const [i, operation] of (patch ?? []).entries()) {
    if (operation !== null && !isObject(operation)) throw mismatch(operation, 'value of type handlers.jsonPatchOp');
    for (const [name, value = null] of Object.entries(operation ?? {})) {
      if (name === 'op' || name === 'path' || name === 'from') {
        if (value !== null && typeof value !== 'string')
          throw mismatch(value, `struct field jsonPatchOp.${name} of type string`);
      } else if (name !== 'value' && faults.length < SCHEME_LIMITS.maxReportedFaults)
        faults.push(`unknown field "[${i}].${name}"`);
    }
  }
  return faults;
}

/** Checks the integers in the values that a JSON patch writes. */
function checkOperations(patch: Source | undefined, schema: Schema): void {
  for (const operation of patch?.type === 'array' ? patch.items : []) {
    const members = new Map(operation.type === 'object' ? operation.members : []);
    const op = members.get('op');
    const path = members.get('path');
    const value = members.get('value');
    if (op === undefined || path === undefined || value === undefined) continue;
    if (sourceValue(op) !== 'add' && sourceValue(op) !== 'replace') continue;
    let place: SchemaPlace | undefined = rootPlace(schema);
    for (const step of pointerSteps(String(sourceValue(path)))) place &&= placeBelow(place, step);
    checkIntegers(value, place);
  }
}
