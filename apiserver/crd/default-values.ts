import type { JSONSchemaProps } from '../api/apiextensions/crd-schema.ts';
import { serves } from '../api/gates/serving.ts';
import { type FieldError, fieldInvalid } from '../errors.ts';
import { copyJson } from '../scheme/defaults.ts';
import { embeddedErrors, undecodableEmbedded } from '../scheme/embedded.ts';
import { withSortedKeys } from '../scheme/go-text.ts';
import type { Json } from '../scheme/json.ts';
import { pruneValue } from '../scheme/prune.ts';
import type { Schema } from '../scheme/schema.ts';
import type { Steps } from '../scheme/steps.ts';
import { valueErrors } from '../scheme/validate.ts';
import { below, NO_FIELD, wordingOf } from '../scheme/value-rules.ts';
import { evaluateRules } from './rule-evaluation.ts';
import { ruleTree } from './rule-tree.ts';
import { schemaOf } from './schema-of.ts';
import { childrenOf, hasRules } from './schema-tree.ts';

/**
 * Validates the defaults of a structural schema against their own schemas. Source: apiextensions
 * schema/defaulting/validation.go.
 */
export function* defaultErrors(
  root: JSONSchemaProps,
  path: string,
  { allowsUnknownFields }: { readonly allowsUnknownFields: boolean },
): Steps<readonly FieldError[]> {
  const errors: (readonly FieldError[])[] = [];
  for (const found of defaultsIn(root, path)) {
    yield;
    if (!allowsUnknownFields && hasUnknownFields(found))
      errors.push([fieldInvalid(found.path, withSortedKeys(found.value), 'must not have unknown fields')]);
    errors.push(yield* contentErrors(found));
  }
  return errors.flat();
}

/** Reports whether a default has a field that its schema would prune. */
export function* hasUnprunedDefaults(root: JSONSchemaProps): Steps<boolean> {
  for (const found of defaultsIn(root, '')) {
    if (hasUnknownFields(found)) return true;
    yield;
  }
  return false;
}

interface Default {
  readonly value: Json;
  readonly props: JSONSchemaProps;
  readonly schema: Schema;
  readonly path: string;
  /** For a default in apiVersion, kind or metadata: returns the smallest resource that has the value at its place. */
  readonly inResource: ((value: Json) => Json) | undefined;
}

/** Converts each schema only when it is reached. kube-apiserver does not look below additionalProperties. */
function* defaultsIn(root: JSONSchemaProps, rootPath: string): Generator<Default> {
  const found: (Omit<Default, 'schema'> & { readonly isResource: boolean })[] = [];
  const visit = (props: JSONSchemaProps, path: string, around: Default['inResource']): void => {
    const isResource = props === root || props['x-kubernetes-embedded-resource'] === true;
    const inResource = isResource ? undefined : around;
    const { default: value } = props;
    if (value !== undefined && value !== null)
      found.push({ value, props, isResource, path: `${path}.default`, inResource });
    for (const { schema, keyword, name = '', step } of childrenOf(props)) {
      if (keyword === 'items') visit(schema, path + step, inResource && ((item) => inResource([item])));
      else if (keyword !== 'properties') continue;
      else if (isResource && ['apiVersion', 'kind', 'metadata'].includes(name))
        visit(schema, path + step, (field) => ({ apiVersion: 'validation/v1', kind: 'Validation', [name]: field }));
      else visit(schema, path + step, inResource && ((field) => inResource({ [name]: field })));
    }
  };
  visit(root, rootPath, undefined);
  for (const { isResource, ...one } of found)
    yield { ...one, schema: { ...schemaOf(one.props), embeddedResource: isResource } };
}

const hasUnknownFields = ({ value, schema, inResource }: Default): boolean =>
  inResource === undefined && pruneValue(copyJson(value), schema).length > 0;

/** Returns the errors of the first check that fails: embedded objects, the schema, CEL rules. */
function* contentErrors(found: Default): Steps<readonly FieldError[]> {
  const { value, props, schema, path } = found;
  const metadata = metadataErrors(found);
  if (metadata.length > 0) return metadata;
  yield;
  const errors = valueErrors(value, withoutIntOrString(schema), undefined, wordingOf(serves));
  if (errors.length > 0) return errors.map((error) => below(path, error));
  yield;
  const tree = hasRules(props) ? yield* ruleTree(props, { isResource: schema.embeddedResource === true }) : undefined;
  if (tree === undefined) return [];
  // A default must pass both as an unchanged value and as a new one.
  const onUpdate = yield* evaluateRules(tree, value, { old: value, ratchets: false });
  return (onUpdate.length > 0 ? onUpdate : yield* evaluateRules(tree, value)).map((error) => inside(path, error));
}

function metadataErrors({ value, schema, path, inResource }: Default): readonly FieldError[] {
  const check = (object: Json, shape: Schema): readonly FieldError[] => {
    const undecodable = undecodableEmbedded(object, shape, []);
    return undecodable === undefined ? embeddedErrors(object, shape) : [undecodable];
  };
  if (inResource === undefined) return check(copyJson(value), schema).map((error) => inside(path, error));
  const texts = check(inResource(copyJson(value)), { embeddedResource: true }).map((e) => `${e.field}: ${e.message}`);
  const all = texts.length === 1 ? texts.join('') : `[${texts.join(', ')}]`;
  return texts.length === 0 ? [] : [fieldInvalid(path, withSortedKeys(value), `must result in valid metadata: ${all}`)];
}

const inside = (path: string, { field, ...error }: FieldError): FieldError => ({
  ...error,
  field: field === NO_FIELD ? path : `${path}${field.startsWith('[') ? '' : '.'}${field}`,
});

/** kube-apiserver does not check that the default of an int-or-string is an integer or a string. */
function withoutIntOrString({ intOrString: _, ...schema }: Schema): Schema {
  const { properties, items, additionalProperties: values } = schema;
  const entries = Object.entries(properties ?? {}).map(([name, one]) => [name, withoutIntOrString(one)] as const);
  return {
    ...schema,
    properties: Object.fromEntries(entries),
    ...(items === undefined ? {} : { items: withoutIntOrString(items) }),
    ...(typeof values === 'object' ? { additionalProperties: withoutIntOrString(values) } : {}),
  };
}
