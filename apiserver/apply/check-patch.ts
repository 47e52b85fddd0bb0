import { firstThatFit, STATUS_LIMITS } from '../errors.ts';
import { goSyntax, goText, goTypeOf } from '../scheme/go-values.ts';
import { isArray, isObject, type Json, type JsonObject } from '../scheme/json.ts';
import { type Schema, shapeOf } from '../scheme/schema.ts';
import {
  fieldSchema,
  formBySchema,
  formOf,
  ItemError,
  isAtomic,
  itemElement,
  itemSchema,
  listKeys,
  RAW_EXTENSION,
} from './parts.ts';
import { elementText } from './path-element.ts';

/**
 * Returns the parts of a patch that do not fit the schema, with the messages of kube-apiserver. Source:
 * structured-merge-diff typed/validate.go.
 */
export function patchFaults(schema: Schema, patch: JsonObject): readonly string[] {
  const faults: string[] = [];
  check(schema, patch, '', faults);
  return firstThatFit(faults, (fault) => fault.length);
}

function check(schema: Schema, value: Json, path: string, faults: string[]): void {
  const fault = (text: string): void => {
    faults.push(path === '' ? text : `${path}: ${text}`);
  };
  if (value === null || isFull(faults)) return;
  // These fields of a CRD hold a schema, or a boolean or list in its place, which the decoder checks.
  if (schema.proto?.type.startsWith('json-schema-or-') === true && !isObject(value)) return;
  const wanted = formBySchema(schema);
  const form = formOf(value);
  const isOpen = isUntyped(schema);
  if (!isOpen && wanted === 'map' && form !== 'map') fault(`expected map, got ${goValue(value)}`);
  else if (!isOpen && wanted === 'list' && form !== 'list') fault(`expected list, got ${goValue(value)}`);
  else if (isObject(value) && (isOpen || wanted === 'map')) checkFields(schema, value, path, faults);
  else if (isArray(value) && (isOpen || wanted === 'list')) checkItems(schema, value, path, faults);
  else {
    const why = scalarFault(shapeOf(schema), value);
    if (why !== undefined) fault(why);
  }
}

/** Describing a fault takes much longer than finding none, and a response can list only a few. */
const isFull = (faults: readonly string[]): boolean => faults.length >= STATUS_LIMITS.maxCauses;

function checkFields(schema: Schema, object: JsonObject, path: string, faults: string[]): void {
  for (const [name, value] of Object.entries(object)) {
    if (isFull(faults)) return;
    const of = fieldSchema(schema, name);
    const at = `${path}.${name}`;
    if (of === undefined) faults.push(`${at}: field not declared in schema`);
    else if (value !== undefined) check(inside(schema, of), value, at, faults);
  }
}

function checkItems(schema: Schema, list: readonly Json[], path: string, faults: string[]): void {
  const keys = isAtomic(schema, 'list') ? undefined : (listKeys(schema) ?? []);
  const seen = new Set<string>();
  for (const [i, item] of list.entries()) {
    if (isFull(faults)) return;
    let name = `[${i}]`;
    if (keys !== undefined) {
      try {
        const element = itemElement(schema, keys, item);
        name = elementText(element);
        if (seen.has(element)) faults.push(`${path}: duplicate entries for key ${name}`);
        seen.add(element);
      } catch (error) {
        if (!(error instanceof ItemError)) throw error;
        faults.push(`${path}: element ${i}: ${error.message}`);
        return;
      }
    }
    check(inside(schema, itemSchema(schema)), item, path + name, faults);
  }
}

/** Below a schema that preserves unknown fields, a patch may have them at any depth. They are pruned later. */
const inside = (outer: Schema, inner: Schema): Schema =>
  outer.preserveUnknownFields && inner.name === undefined ? { ...inner, preserveUnknownFields: true } : inner;

/** Reports whether any value is accepted: quantities, times, raw JSON, and values without a schema. */
const isUntyped = (schema: Schema): boolean => {
  const { name, type, properties, additionalProperties } = shapeOf(schema);
  if (name === RAW_EXTENSION) return true;
  return type === undefined && properties === undefined && additionalProperties === undefined;
};

function scalarFault({ type, format }: Schema, value: Json): string | undefined {
  if (type === 'integer' || type === 'number') {
    return typeof value === 'number' || typeof value === 'bigint'
      ? undefined
      : `expected numeric (int or float), got ${goTypeOf(value)}`;
  }
  if (type === 'boolean') return typeof value === 'boolean' ? undefined : `expected boolean, got ${goValue(value)}`;
  if (type === 'string' && (format === undefined || format === 'byte'))
    return typeof value === 'string'
      ? undefined
      : `expected string, got &value.valueUnstructured{Value:${goSyntax(value)}}`;
  return isObject(value) || isArray(value) ? `expected any scalar, got ${goValue(value)}` : undefined;
}

const goValue = (value: Json): string => `&{${goText(value)}}`;
