import type { JSONSchemaProps } from '../api/apiextensions/crd-schema.ts';
import { type FieldError, fieldForbidden, fieldInvalid, fieldNotSupported, fieldRequired } from '../errors.ts';
import { emptyAt } from '../scheme/empty-lists.ts';
import { itemsOf, propertyOf } from './schema-tree.ts';
import { wrongType } from './structural.ts';

/** Validates the list types of one schema. Source: apiextensions apis/apiextensions/validation. */

const LIST_TYPE = 'x-kubernetes-list-type';
const MAP_KEYS = 'x-kubernetes-list-map-keys';
const LIST_TYPES = ['atomic', 'set', 'map'];

/** Returns the errors of x-kubernetes-list-type and x-kubernetes-list-map-keys that no CRD is exempt from. */
export function listTypeErrors(schema: JSONSchemaProps, path: string): readonly FieldError[] {
  const { [LIST_TYPE]: listType, [MAP_KEYS]: keys = [] } = schema;
  const at = `${path}.${LIST_TYPE}`;
  const errors: FieldError[] = [];
  if (listType !== undefined && schema.type !== 'array')
    errors.push(wrongType(schema, path, `must be array if ${LIST_TYPE} is specified`));
  if (listType !== undefined && !LIST_TYPES.includes(listType))
    errors.push(fieldNotSupported(at, listType, LIST_TYPES));
  if (listType === 'map') return errors.concat(mapListErrors(schema, keys, path));
  const why = `must be map if ${MAP_KEYS} is non-empty`;
  if (keys.length > 0) errors.push(listType === undefined ? fieldRequired(at, why) : fieldInvalid(at, listType, why));
  return errors;
}

function mapListErrors(schema: JSONSchemaProps, keys: readonly string[], path: string): readonly FieldError[] {
  const errors: FieldError[] = [];
  const when = `if ${LIST_TYPE} is map`;
  const whenParent = `if parent array's ${LIST_TYPE} is map`;
  const items = itemsOf(schema);
  if (keys.length === 0) errors.push(fieldRequired(`${path}.${MAP_KEYS}`, `must not be empty ${when}`));
  if ((schema.items ?? emptyAt(schema, 'items')) === undefined)
    return [...errors, fieldRequired(`${path}.items`, `must have a schema ${when}`)];
  if (items === undefined)
    return [...errors, fieldInvalid(`${path}.items`, schema.items, `must only have a single schema ${when}`)];
  if (items.type !== 'object')
    return [...errors, fieldInvalid(`${path}.items.type`, items.type ?? '', `must be object ${whenParent}`)];
  // Both errors print all keys, so each is reported once.
  if (keys.some((key) => propertyOf(items, key) === undefined))
    errors.push(fieldInvalid(`${path}.${MAP_KEYS}`, keys, 'entries must all be names of item properties'));
  for (const key of keys) {
    const type = propertyOf(items, key)?.type;
    // kube-apiserver prints the type of the item, not of the key.
    if (type === 'array' || type === 'object')
      errors.push(
        fieldInvalid(`${path}.items.properties[${key}].type`, 'object', `must be a scalar type ${whenParent}`),
      );
  }
  if (new Set(keys).size < keys.length)
    errors.push(fieldInvalid(`${path}.${MAP_KEYS}`, keys, 'must not contain duplicate entries'));
  return errors;
}

/** Returns an error if the items of a set are not atomic. */
export function setItemErrors(schema: JSONSchemaProps, path: string): readonly FieldError[] {
  const items = itemsOf(schema);
  if (schema[LIST_TYPE] !== 'set' || schema.type !== 'array' || items === undefined) return [];
  const why = `must be atomic as item of a list with ${LIST_TYPE}=set`;
  if (items.type === 'array' && (items[LIST_TYPE] ?? 'atomic') !== 'atomic')
    return [fieldInvalid(`${path}.items.${LIST_TYPE}`, items[LIST_TYPE], why)];
  // kube-apiserver prints the list type here, too.
  if (items.type === 'object' && items['x-kubernetes-map-type'] !== 'atomic')
    return [fieldInvalid(`${path}.items.x-kubernetes-map-type`, items[LIST_TYPE], why)];
  return [];
}

/** Returns errors if an item of a set or map list, or one of its keys, can be null or absent. */
export function itemIdentityErrors(schema: JSONSchemaProps, path: string): readonly FieldError[] {
  const { [LIST_TYPE]: listType, [MAP_KEYS]: keys = [] } = schema;
  const items = itemsOf(schema);
  if (items === undefined || (listType !== 'set' && listType !== 'map')) return [];
  const errors: FieldError[] = [];
  if (items.nullable)
    errors.push(fieldForbidden(`${path}.items.nullable`, `cannot be nullable when ${LIST_TYPE} is ${listType}`));
  const required = new Set(items.required);
  for (const key of listType === 'map' ? keys : []) {
    const property = propertyOf(items, key);
    const at = `${path}.items.properties[${key}]`;
    const because = `this property is in ${MAP_KEYS}, so it`;
    if (property !== undefined && !required.has(key) && property.default === undefined)
      errors.push(fieldRequired(`${at}.default`, `${because} must have a default or be a required property`));
    if (property?.nullable) errors.push(fieldForbidden(`${at}.nullable`, `${because} cannot be nullable`));
  }
  return errors;
}
