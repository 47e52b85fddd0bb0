import { type FieldError, fieldInvalid, fieldRequired } from '../errors.ts';
import { decodeTyped, TypeMismatch } from './decode-typed.ts';
import { copyJson } from './defaults.ts';
import { withSortedKeys } from './go-text.ts';
import { isArray, isObject, type Json, type JsonObject, type KubeObject } from './json.ts';
import { objectMeta } from './meta-v1.ts';
import { validateObjectMeta } from './metadata.ts';
import { dns1035Label, pathSegment } from './names.ts';
import { type Schema, shapeOf } from './schema.ts';

/**
 * Complete objects inside custom resources (x-kubernetes-embedded-resource). Source: apiextensions
 * apiserver/schema/objectmeta.
 */

/** An embedded object and its path, ending in a dot. */
interface Embedded {
  readonly object: JsonObject;
  readonly prefix: string;
}

/**
 * Makes metadata of embedded objects conform to its shape, in place; unknown fields are dropped and reported. Errors:
 * TypeMismatch.
 */
export function decodeEmbedded(value: Json, schema: Schema, faults: string[]): void {
  const error = undecodableEmbedded(value, schema, faults);
  if (error !== undefined) throw new TypeMismatch(`${error.field}: ${error.message}`);
}

/** Like `decodeEmbedded`, but returns the first field that cannot be decoded as an error. */
export function undecodableEmbedded(value: Json, schema: Schema, faults: string[]): FieldError | undefined {
  for (const { object, prefix } of embeddedIn(value, schema, '')) {
    for (const name of ['apiVersion', 'kind'])
      if (object[name] !== undefined && typeof object[name] !== 'string')
        return fieldInvalid(prefix + name, object[name], 'must be a string');
    const sent = object['metadata'];
    if (sent === undefined) continue;
    const metadata = copyJson(sent ?? {});
    const found: string[] = [];
    try {
      decodeTyped(metadata, objectMeta, found);
    } catch (error) {
      if (!(error instanceof TypeMismatch)) throw error;
      return fieldInvalid(`${prefix}metadata`, withSortedKeys(sent), error.message);
    }
    object['metadata'] = metadata;
    for (const fault of found) faults.push(fault.replace('unknown field "', () => `unknown field "${prefix}metadata.`));
  }
  return undefined;
}

/** Drops the unknown and ill-typed metadata of embedded objects, which a default or a stored value may have. */
export function repairEmbedded(value: Json, schema: Schema): void {
  for (const { object } of embeddedIn(value, schema, ''))
    if (isObject(object['metadata'])) repairMetadata(object['metadata']);
}

/** Makes metadata conform to its shape, in place. Returns the fields that it has dropped because of their type. */
export function repairMetadata(metadata: JsonObject): readonly string[] {
  if (decodesAsMetadata(metadata)) return [];
  const illTyped = Object.keys(metadata).filter((name) => !decodesAsMetadata({ [name]: metadata[name] }));
  for (const name of illTyped) delete metadata[name];
  decodeTyped(metadata, objectMeta, []);
  return illTyped;
}

function decodesAsMetadata(metadata: JsonObject): boolean {
  try {
    decodeTyped(metadata, objectMeta, []);
    return true;
  } catch (error) {
    if (error instanceof TypeMismatch) return false;
    throw error;
  }
}

/** Validates type and metadata of embedded objects. */
export function embeddedErrors(value: Json, schema: Schema): readonly FieldError[] {
  return embeddedIn(value, schema, '').flatMap(({ object, prefix }) => [
    ...typeErrors(object, prefix),
    ...metadataErrors(object, prefix),
  ]);
}

function typeErrors(object: JsonObject, prefix: string): readonly FieldError[] {
  const errors: FieldError[] = [];
  for (const name of ['apiVersion', 'kind']) {
    const value = object[name];
    const refuse = (why: string): void => {
      errors.push(fieldInvalid(`${prefix}${name}`, value, why));
    };
    if (value === undefined) errors.push(fieldRequired(`${prefix}${name}`, ''));
    else if (typeof value !== 'string') refuse('must be a string');
    else if (value === '') refuse('must not be empty');
    else if (name === 'apiVersion' && value.split('/').length > 2) refuse(`unexpected GroupVersion string: ${value}`);
    else if (name === 'kind') {
      const wrong = dns1035Label(value.toLowerCase());
      if (wrong.length > 0) refuse(`may have mixed case, but should otherwise match: ${wrong.join(',')}`);
    }
  }
  return errors;
}

/** The name may be missing: the object is a template. */
function metadataErrors(object: JsonObject, prefix: string): readonly FieldError[] {
  const { metadata } = object as KubeObject;
  if (metadata === undefined) return [];
  const { name = '', namespace = '' } = metadata;
  const rules = { namespaced: namespace !== '', validateName: pathSegment };
  return validateObjectMeta({ ...metadata, name: name || 'template' }, rules).map((error) => ({
    ...error,
    field: `${prefix}${error.field}`,
  }));
}

function embeddedIn(value: Json, lazy: Schema, path: string, found: Embedded[] = []): readonly Embedded[] {
  if (!mayEmbed(lazy)) return found;
  const schema = shapeOf(lazy);
  if (isArray(value)) {
    const { items } = schema;
    if (items !== undefined) for (const [i, item] of value.entries()) embeddedIn(item, items, `${path}[${i}]`, found);
  }
  if (!isObject(value)) return found;
  const prefix = path === '' ? '' : `${path}.`;
  if (schema.embeddedResource) found.push({ object: value, prefix });
  const { properties, additionalProperties: values } = schema;
  for (const [name, inner] of Object.entries(value)) {
    if (typeof inner !== 'object') continue;
    const known = properties !== undefined && Object.hasOwn(properties, name) ? properties[name] : undefined;
    if (known !== undefined) embeddedIn(inner, known, prefix + name, found);
    else if (typeof values === 'object') embeddedIn(inner, values, `${path}[${name}]`, found);
  }
  return found;
}

const embedding = new WeakMap<Schema, boolean>();

/** Reports whether a schema describes an embedded object, in itself or below. */
function mayEmbed(schema: Schema): boolean {
  if (schema.proto !== undefined) return false;
  let known = embedding.get(schema);
  if (known === undefined) {
    const { embeddedResource = false, properties = {}, items, additionalProperties } = schema;
    const inner = [...Object.values(properties), items, additionalProperties];
    known = embeddedResource || inner.some((one) => typeof one === 'object' && mayEmbed(one));
    embedding.set(schema, known);
  }
  return known;
}
