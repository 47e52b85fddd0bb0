import type { JSONSchemaProps } from '../api/apiextensions/crd-schema.ts';
import { type FieldError, fieldForbidden, fieldInvalid, fieldNotSupported } from '../errors.ts';
import { emptyAt } from '../scheme/empty-lists.ts';
import { itemIdentityErrors, listTypeErrors, setItemErrors } from './list-rules.ts';
import { ruleFormErrors } from './rule-errors.ts';
import { type Child, childrenOf, hasProperties, isSet } from './schema-tree.ts';
import { wrongType } from './structural.ts';

/**
 * Rules for one schema that were added after CRDs were released. A stored CRD that breaks one of them may keep breaking
 * it, so that it can still be updated.
 */
export const LATER_RULES = { knownType: unknownTypeErrors, atomicSet: setItemErrors, identity: itemIdentityErrors };
export type LaterRule = keyof typeof LATER_RULES;

/** The result of `checkKeywords`. */
export interface KeywordFindings {
  readonly errors: FieldError[];
  /** Paths of the schemas that have an error in or below them. Their CEL rules are not compiled. */
  readonly broken: Set<string>;
}

/**
 * Validates the keywords of every schema in a tree, structural or not. Source: apiextensions
 * apis/apiextensions/validation, ValidateCustomResourceDefinitionOpenAPISchema.
 */
export function checkKeywords(root: JSONSchemaProps, path: string, waived: ReadonlySet<LaterRule>): KeywordFindings {
  const errors: FieldError[] = [];
  const broken = new Set<string>();
  const add = (found: readonly FieldError[]): void => {
    for (const error of found) errors.push(error);
  };
  const visit = (schema: JSONSchemaProps, place: Place): void => {
    const before = errors.length;
    const later = (rule: LaterRule): void => add(waived.has(rule) ? [] : LATER_RULES[rule](schema, place.path));
    later('knownType');
    add(forbiddenKeywords(schema, place));
    for (const child of childrenOf(schema)) visit(child.schema, placeOf(child, schema, place));
    add(extensionErrors(schema, place.path));
    later('atomicSet');
    add(listTypeErrors(schema, place.path));
    later('identity');
    add(ruleFormErrors(schema, place.path));
    if (errors.length > before) broken.add(place.path);
  };
  visit(root, { path, isRoot: true, inResourceMeta: false, noDefaults: undefined });
  return { errors, broken };
}

interface Place {
  readonly path: string;
  readonly isRoot: boolean;
  /** In apiVersion, kind or metadata of the root or of an embedded resource. */
  readonly inResourceMeta: boolean;
  /** Why defaults are forbidden here, if they are. */
  readonly noDefaults: string | undefined;
}

function placeOf({ keyword, name, step }: Child, parent: JSONSchemaProps, around: Place): Place {
  const place = { ...around, path: around.path + step, isRoot: false };
  if (keyword === 'additionalProperties' && around.inResourceMeta)
    return { ...place, noDefaults: 'inside additionalProperties applying to object metadata' };
  if (keyword !== 'properties' || (name !== 'apiVersion' && name !== 'kind' && name !== 'metadata')) return place;
  if (around.isRoot) return { ...place, inResourceMeta: true, noDefaults: `in top-level ${name}` };
  return parent['x-kubernetes-embedded-resource'] ? { ...place, inResourceMeta: true } : place;
}

const TYPES = ['array', 'boolean', 'integer', 'number', 'object', 'string'];

function unknownTypeErrors({ type = '' }: JSONSchemaProps, path: string): readonly FieldError[] {
  return type === '' || TYPES.includes(type) ? [] : [fieldNotSupported(`${path}.type`, type, TYPES)];
}

const UNSUPPORTED = ['id', 'additionalItems', 'patternProperties', 'definitions', 'dependencies', '$ref'] as const;

function forbiddenKeywords(schema: JSONSchemaProps, place: Place): readonly FieldError[] {
  const errors: FieldError[] = [];
  const forbid = (word: string, why: string): void => void errors.push(fieldForbidden(`${place.path}.${word}`, why));
  if (isSet(schema, 'default') && place.noDefaults !== undefined)
    forbid('default', `must not be set ${place.noDefaults}`);
  for (const word of UNSUPPORTED) if (isSet(schema, word)) forbid(word, `${word} is not supported`);
  if (emptyAt(schema, 'dependencies') !== undefined) forbid('dependencies', 'dependencies is not supported');
  if (schema.type === 'null') forbid('type', 'type cannot be set to null, use nullable as an alternative');
  if (Array.isArray(schema.items) && schema.items.length > 0)
    forbid('items', 'items must be a schema object and not an array');
  if (place.inResourceMeta && schema['x-kubernetes-embedded-resource'])
    forbid('x-kubernetes-embedded-resource', 'must not be used inside of resource meta');
  if (schema.uniqueItems)
    forbid('uniqueItems', 'uniqueItems cannot be set to true since the runtime complexity becomes quadratic');
  if ((schema.additionalProperties ?? true) !== true && hasProperties(schema))
    forbid('additionalProperties', 'additionalProperties and properties are mutual exclusive');
  return errors;
}

function extensionErrors(schema: JSONSchemaProps, path: string): readonly FieldError[] {
  const errors: FieldError[] = [];
  if (schema['x-kubernetes-preserve-unknown-fields'] === false)
    errors.push(fieldInvalid(`${path}.x-kubernetes-preserve-unknown-fields`, false, 'must be true or undefined'));
  const mapType = schema['x-kubernetes-map-type'];
  if (mapType === undefined) return errors;
  if (schema.type !== 'object')
    errors.push(wrongType(schema, path, 'must be object if x-kubernetes-map-type is specified'));
  if (mapType !== 'atomic' && mapType !== 'granular')
    errors.push(fieldNotSupported(`${path}.x-kubernetes-map-type`, mapType, ['atomic', 'granular']));
  return errors;
}
