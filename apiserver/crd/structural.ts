import type { JSONSchemaProps } from '../api/apiextensions/crd-schema.ts';
import { type FieldError, fieldForbidden, fieldInvalid, fieldRequired } from '../errors.ts';
import { patternError } from '../scheme/patterns.ts';
import { childrenOf, hasProperties, isSet, itemsOf, keywordsOf, propertyOf, someSchema } from './schema-tree.ts';

/**
 * Returns why a schema has no structural form at all, or undefined if it has one. `structuralErrors` only applies to
 * schemas that have one. Source: apiextensions schema/convert.go.
 */
export function unsupportedForm(root: JSONSchemaProps): string | undefined {
  let problem: string | undefined;
  someSchema(root, (schema) => {
    const word = UNSUPPORTED.find((one) => isSet(schema, one) && schema[one] !== '');
    if (word !== undefined) problem = `OpenAPIV3Schema '${word === '$schema' ? 'schema' : word}' is not supported`;
    else if (schema['x-kubernetes-preserve-unknown-fields'] === false)
      problem = "internal error: 'x-kubernetes-preserve-unknown-fields' must be true or undefined";
    else if (Array.isArray(schema.items) && schema.items.length > 0)
      problem = "OpenAPIV3Schema 'items' must be a schema, but is an array";
    return problem !== undefined;
  });
  return problem;
}

const UNSUPPORTED = [
  'id',
  '$schema',
  '$ref',
  'patternProperties',
  'dependencies',
  'additionalItems',
  'definitions',
] as const;

/**
 * Returns the violations of the rules for structural schemas, sorted. Source: apiextensions schema/validation.go and
 * schema/complete.go.
 */
export function structuralErrors(schema: JSONSchemaProps, path: string): readonly FieldError[] {
  const errors: FieldError[] = [];
  checkStructure(schema, 'root', path, errors);
  checkJunctorsDeclared(schema, schema, { declared: path, validated: path }, errors);
  return errors
    .map((error) => ({ error, text: `${error.field}: ${error.message}` }))
    .sort((a, b) => (a.text < b.text ? -1 : Number(a.text > b.text)))
    .map(({ error }) => error);
}

/** Reports whether a schema is structural. */
export const isStructural = (schema: JSONSchemaProps): boolean =>
  unsupportedForm(schema) === undefined && structuralErrors(schema, '').length === 0;

/** Returns the error for a schema whose type does not fit one of its extensions. */
export const wrongType = ({ type = '' }: JSONSchemaProps, path: string, why: string): FieldError =>
  type === '' ? fieldRequired(`${path}.type`, why) : fieldInvalid(`${path}.type`, type, why);

const LEVELS = { root: 'at the root', item: 'for specified array items', field: 'for specified object fields' };
type Level = keyof typeof LEVELS;

const JUNCTORS: ReadonlySet<string> = new Set(['allOf', 'anyOf', 'oneOf', 'not']);

function checkStructure(schema: JSONSchemaProps, level: Level, path: string, errors: FieldError[]): void {
  checkType(schema, level, path, errors);
  checkExtensions(schema, path, errors);
  if (level === 'root' || schema['x-kubernetes-embedded-resource']) checkResourceFields(schema, level, path, errors);
  checkPattern(schema, path, errors);
  for (const { schema: child, keyword, step } of childrenOf(schema)) {
    if (!JUNCTORS.has(keyword)) checkStructure(child, keyword === 'items' ? 'item' : 'field', path + step, errors);
    else if (keyword === 'anyOf' && isIntOrStringPair(schema.anyOf)) continue;
    else if (step === '.allOf[0]' && isIntOrStringPair(child.anyOf))
      checkNested({ ...child, anyOf: undefined }, path + step, errors);
    else checkNested(child, path + step, errors);
  }
}

/** Reports whether an `anyOf` is the long form of int-or-string, the only one that may name types. */
export const isIntOrStringPair = (anyOf: readonly JSONSchemaProps[] | undefined): boolean =>
  anyOf?.length === 2 && anyOf.every((one, i) => one.type === ['integer', 'string'][i] && keywordsOf(one).length === 1);

function checkType(schema: JSONSchemaProps, level: Level, path: string, errors: FieldError[]): void {
  const { type = '' } = schema;
  const mayLackType = schema['x-kubernetes-int-or-string'] || schema['x-kubernetes-preserve-unknown-fields'];
  if (schema['x-kubernetes-embedded-resource'] && type !== 'object')
    errors.push(wrongType(schema, path, 'must be object if x-kubernetes-embedded-resource is true'));
  else if (type === '' && !mayLackType)
    errors.push(fieldRequired(`${path}.type`, `must not be empty ${LEVELS[level]}`));
  if (type === 'array' && itemsOf(schema) === undefined)
    errors.push(fieldRequired(`${path}.items`, 'must be specified'));
  if (level !== 'root') return;
  if (type !== '' && type !== 'object') errors.push(fieldInvalid(`${path}.type`, type, 'must be object at the root'));
  if (isSet(schema, 'additionalProperties'))
    errors.push(fieldForbidden(`${path}.additionalProperties`, 'must not be used at the root'));
}

function checkExtensions(schema: JSONSchemaProps, path: string, errors: FieldError[]): void {
  if (schema['x-kubernetes-int-or-string']) {
    for (const word of ['x-kubernetes-preserve-unknown-fields', 'x-kubernetes-embedded-resource'] as const)
      if (schema[word])
        errors.push(fieldInvalid(`${path}.${word}`, true, 'must be false if x-kubernetes-int-or-string is true'));
  }
  if (!schema['x-kubernetes-embedded-resource']) return;
  if (isSet(schema, 'additionalProperties')) {
    const why = 'must not be used if x-kubernetes-embedded-resource is set';
    errors.push(fieldForbidden(`${path}.additionalProperties`, why));
  }
  if (!schema['x-kubernetes-preserve-unknown-fields'] && !hasProperties(schema)) {
    const why =
      'must not be empty if x-kubernetes-embedded-resource is true without x-kubernetes-preserve-unknown-fields';
    errors.push(fieldRequired(`${path}.properties`, why));
  }
}

const RESOURCE_FIELD_TYPES = { kind: 'string', apiVersion: 'string', metadata: 'object' };

/** A schema cannot change the types of apiVersion, kind and metadata, at the root or in an embedded resource. */
function checkResourceFields(schema: JSONSchemaProps, level: Level, path: string, errors: FieldError[]): void {
  for (const [name, type] of Object.entries(RESOURCE_FIELD_TYPES)) {
    const property = propertyOf(schema, name);
    if (property !== undefined && property.type !== type)
      errors.push(fieldInvalid(`${path}.properties[${name}].type`, property.type ?? '', `must be ${type}`));
  }
  const metadata = propertyOf(schema, 'metadata');
  if (level === 'root' && metadata !== undefined && !restrictsOnlyNames(metadata)) {
    const why = 'must not specify anything other than name and generateName, but metadata is implicitly specified';
    errors.push(fieldForbidden(`${path}.properties[metadata]`, why));
  }
}

const restrictsOnlyNames = (metadata: JSONSchemaProps): boolean =>
  keywordsOf(metadata).every((word) => word === 'type' || word === 'default' || word === 'properties') &&
  Object.keys(metadata.properties ?? {}).every((name) => name === 'name' || name === 'generateName');

function checkPattern({ pattern = '' }: JSONSchemaProps, path: string, errors: FieldError[]): void {
  const why = pattern === '' ? undefined : patternError(pattern);
  if (why !== undefined)
    errors.push(fieldInvalid(`${path}.pattern`, pattern, `must be a valid regular expression, but isn't: ${why}`));
}

/** The keywords that declare structure, and the word that the error uses for their unset state. */
const STRUCTURE: Readonly<Partial<Record<keyof JSONSchemaProps, string>>> = {
  type: 'empty',
  title: 'empty',
  description: 'empty',
  default: 'undefined',
  additionalProperties: 'undefined',
  nullable: 'false',
  'x-kubernetes-preserve-unknown-fields': 'false',
  'x-kubernetes-embedded-resource': 'false',
  'x-kubernetes-int-or-string': 'false',
  'x-kubernetes-list-map-keys': 'empty',
  'x-kubernetes-list-type': 'undefined',
  'x-kubernetes-map-type': 'undefined',
  'x-kubernetes-validations': 'empty',
};

/** Schemas below allOf, anyOf, oneOf and not may only validate values, not declare their structure. */
function checkNested(schema: JSONSchemaProps, path: string, errors: FieldError[]): void {
  for (const word of keywordsOf(schema)) {
    // `additionalProperties: false` only validates.
    if (STRUCTURE[word] !== undefined && (word !== 'additionalProperties' || schema[word] !== false))
      errors.push(fieldForbidden(`${path}.${word}`, `must be ${STRUCTURE[word]} to be structural`));
  }
  if (propertyOf(schema, 'metadata') !== undefined)
    errors.push(fieldForbidden(`${path}.properties[metadata]`, 'must not be specified in a nested context'));
  checkPattern(schema, path, errors);
  for (const { schema: child, keyword, step } of childrenOf(schema))
    if (keyword !== 'additionalProperties') checkNested(child, path + step, errors);
}

/** The path of the schema that declares a value, and the path below a junctor that validates it. */
interface Paths {
  readonly declared: string;
  readonly validated: string;
}

/** Each property and item that the root's junctors validate must be declared. Deeper junctors are not checked. */
function checkJunctorsDeclared(rules: JSONSchemaProps, shape: JSONSchemaProps, at: Paths, errors: FieldError[]): void {
  for (const { schema, keyword, step } of childrenOf(rules))
    if (JUNCTORS.has(keyword)) checkDeclared(schema, shape, { ...at, validated: at.validated + step }, errors);
}

function checkDeclared(rules: JSONSchemaProps, shape: JSONSchemaProps, at: Paths, errors: FieldError[]): void {
  checkJunctorsDeclared(rules, shape, at, errors);
  for (const { schema, keyword, name = '', step } of childrenOf(rules)) {
    if (keyword !== 'items' && keyword !== 'properties') continue;
    const known = keyword === 'items' ? itemsOf(shape) : propertyOf(shape, name);
    const below = { declared: at.declared + step, validated: at.validated + step };
    if (known !== undefined) checkDeclared(schema, known, below, errors);
    else errors.push(fieldRequired(below.declared, `because it is defined in ${below.validated}`));
  }
}
