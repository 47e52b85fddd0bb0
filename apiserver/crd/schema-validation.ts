import type { CustomResourceDefinitionSpec, JSONSchemaProps } from '../api/apiextensions/crd-schema.ts';
import { type FieldError, fieldForbidden, fieldInvalid } from '../errors.ts';
import type { Steps } from '../scheme/steps.ts';
import { defaultErrors, hasUnprunedDefaults } from './default-values.ts';
import { checkKeywords, LATER_RULES, type LaterRule } from './keyword-rules.ts';
import { MAX_SCHEMA_DEPTH } from './limits.ts';
import { ruleErrors } from './rule-errors.ts';
import { isDeeperThan, isSet, keywordsOf, someSchema } from './schema-tree.ts';
import { isStructural, structuralErrors, unsupportedForm } from './structural.ts';

/** The checks that an update skips because the stored CRD does not pass them either. */
export interface Waivers {
  readonly structural: boolean;
  readonly prunedDefaults: boolean;
  readonly rules: ReadonlySet<LaterRule>;
}

/** A new CRD must pass every check. */
export const NO_WAIVERS: Waivers = { structural: false, prunedDefaults: false, rules: new Set() };

/** Returns the schemas of all versions that have one. */
export const schemasOf = ({ versions }: CustomResourceDefinitionSpec): readonly JSONSchemaProps[] =>
  (versions ?? []).flatMap(({ schema }) => schema?.openAPIV3Schema ?? []);

/** Reports whether any schema of any version passes the test. */
export const specHas = (spec: CustomResourceDefinitionSpec, test: (schema: JSONSchemaProps) => boolean): boolean =>
  schemasOf(spec).some((schema) => someSchema(schema, test));

/** Returns the checks that an update from `old` to `spec` skips. Source: ValidateCustomResourceDefinitionUpdate. */
export function* waiversOf(spec: CustomResourceDefinitionSpec, old: CustomResourceDefinitionSpec): Steps<Waivers> {
  const needsStructure = (schema: JSONSchemaProps): boolean =>
    keywordsOf(schema).some((word) => word === 'default' || /^x-kubernetes-(?!map-type)/.test(word));
  const rules = new Set<LaterRule>();
  for (const rule of Object.keys(LATER_RULES) as LaterRule[]) {
    if (specHas(old, (schema) => LATER_RULES[rule](schema, '').length > 0)) rules.add(rule);
    yield;
  }
  let prunedDefaults = false;
  for (const schema of schemasOf(old)) prunedDefaults ||= yield* hasUnprunedDefaults(schema);
  return {
    structural:
      spec.preserveUnknownFields === true && !schemasOf(old).every(isStructural) && !specHas(spec, needsStructure),
    prunedDefaults,
    rules,
  };
}

/** The inputs of schema validation other than the schema. */
export interface SchemaContext {
  readonly waivers: Waivers;
  /** A version with this schema has the status subresource. */
  readonly hasStatus: boolean;
  /** The stored CRD has the same schema, so its defaults and rules stay valid, even if this release would reject them. */
  readonly isUnchanged: boolean;
}

/**
 * Validates an openAPIV3Schema. Defaults are only checked in a structural schema, and CEL rules only when the defaults
 * are valid, too. Source: apiextensions validateCustomResourceDefinitionValidation.
 */
export function* schemaErrors(
  schema: JSONSchemaProps,
  path: string,
  context: SchemaContext,
): Steps<readonly FieldError[]> {
  yield;
  if (isDeeperThan(schema, MAX_SCHEMA_DEPTH))
    return [fieldForbidden(path, `must not be nested more than ${MAX_SCHEMA_DEPTH} levels deep`)];
  const { waivers, hasStatus, isUnchanged } = context;
  const root = [
    ...(hasStatus ? statusRootErrors(schema, path) : []),
    ...(schema.nullable ? [fieldForbidden(`${path}.nullable`, 'nullable cannot be true at the root')] : []),
  ];
  yield;
  const { errors, broken } = checkKeywords(schema, path, waivers.rules);
  if (waivers.structural) return [...root, ...errors];
  yield;
  const unsupported = unsupportedForm(schema);
  if (unsupported !== undefined)
    return root.length + errors.length > 0 ? [...root, ...errors] : [fieldInvalid(path, '', unsupported)];
  yield;
  let found = structuralErrors(schema, path);
  if (isUnchanged) return [...root, ...found, ...errors];
  yield;
  if (found.length === 0) found = yield* defaultErrors(schema, path, { allowsUnknownFields: waivers.prunedDefaults });
  yield;
  const rules = found.length === 0 ? yield* ruleErrors(schema, path, broken) : [];
  return [...root, ...found, ...errors, ...rules];
}

/** The keywords that keep their meaning when the status is validated alone, with kube-apiserver's names for them. */
const AT_STATUS_ROOT: Readonly<Partial<Record<keyof JSONSchemaProps, string>>> = {
  description: 'Description',
  type: 'Type',
  format: 'Format',
  title: 'Title',
  maximum: 'Maximum',
  exclusiveMaximum: 'ExclusiveMaximum',
  minimum: 'Minimum',
  exclusiveMinimum: 'ExclusiveMinimum',
  maxLength: 'MaxLength',
  minLength: 'MinLength',
  pattern: 'Pattern',
  maxItems: 'MaxItems',
  minItems: 'MinItems',
  uniqueItems: 'UniqueItems',
  multipleOf: 'MultipleOf',
  required: 'Required',
  items: 'Items',
  properties: 'Properties',
  externalDocs: 'ExternalDocs',
  example: 'Example',
  'x-kubernetes-preserve-unknown-fields': 'XPreserveUnknownFields',
  'x-kubernetes-validations': 'XValidations',
};

function statusRootErrors(schema: JSONSchemaProps, path: string): readonly FieldError[] {
  const where = 'at the root of the schema if the status subresource is enabled';
  if (isSet(schema, 'type') && schema.type !== 'object')
    return [fieldInvalid(`${path}.type`, schema.type, `only "object" is allowed as the type ${where}`)];
  if (keywordsOf(schema).every((word) => AT_STATUS_ROOT[word] !== undefined)) return [];
  return [
    fieldInvalid(path, '<schema>', `only [${Object.values(AT_STATUS_ROOT).join(' ')}] fields are allowed ${where}`),
  ];
}
