import type { JSONSchemaProps } from '../api/apiextensions/crd-schema.ts';

/** A schema inside another one. */
export interface Child {
  readonly schema: JSONSchemaProps;
  /** The keyword that holds it. */
  readonly keyword: keyof JSONSchemaProps;
  /** The key, when the keyword holds a map. */
  readonly name?: string;
  /** Its path relative to the parent, as field errors write it: `.properties[spec]`. */
  readonly step: string;
}

/** Returns the schemas directly inside a schema, in the order in which kube-apiserver validates them. */
export function childrenOf(parent: JSONSchemaProps): readonly Child[] {
  const children: Child[] = [];
  for (const keyword of holdersOf(parent)) {
    const held = parent[keyword];
    if (typeof held !== 'object') continue;
    if (Array.isArray(held)) {
      for (const [i, schema] of held.entries()) children.push({ schema, keyword, step: `.${keyword}[${i}]` });
    } else if (keyword === 'properties' || keyword === 'definitions' || keyword === 'dependencies') {
      for (const [name, schema] of Object.entries(parent[keyword] ?? {}))
        if (!Array.isArray(schema)) children.push({ schema, keyword, name, step: `.${keyword}[${name}]` });
    } else children.push({ schema: held, keyword, step: `.${keyword}` });
  }
  return children;
}

const KEYWORDS = [
  'additionalProperties',
  'properties',
  'not',
  'allOf',
  'oneOf',
  'anyOf',
  'definitions',
  'items',
  'dependencies',
] as const;
type Holder = (typeof KEYWORDS)[number];
const HOLDERS: ReadonlySet<string> = new Set(KEYWORDS);

/** Returns the KEYWORDS that a schema may have. Most have one or none, and looking up an absent property is slow. */
function holdersOf(schema: JSONSchemaProps): readonly Holder[] {
  const found: Holder[] = [];
  for (const keyword in schema) if (HOLDERS.has(keyword)) found.push(keyword as Holder);
  return found.length > 1 ? KEYWORDS : found;
}

/** Reports whether a schema, or any schema inside it, passes the test. Stops at the first one that does. */
export const someSchema = (schema: JSONSchemaProps, test: (schema: JSONSchemaProps) => boolean): boolean =>
  test(schema) || childrenOf(schema).some((child) => someSchema(child.schema, test));

/** Reports whether a schema, or any schema inside it, has CEL rules. */
export const hasRules = (schema: JSONSchemaProps): boolean =>
  someSchema(schema, (one) => isSet(one, 'x-kubernetes-validations'));

/** Reports whether schemas are nested more than `levels` deep. */
export const isDeeperThan = (schema: JSONSchemaProps, levels: number): boolean =>
  levels < 0 || childrenOf(schema).some((child) => isDeeperThan(child.schema, levels - 1));

/** Returns the schema of all items; undefined for the unsupported form with a list of schemas. */
export const itemsOf = ({ items }: JSONSchemaProps): JSONSchemaProps | undefined =>
  typeof items === 'object' && !Array.isArray(items) ? items : undefined;

/** Returns the schema of a declared property. */
export const propertyOf = ({ properties }: JSONSchemaProps, name: string): JSONSchemaProps | undefined =>
  properties !== undefined && Object.hasOwn(properties, name) ? properties[name] : undefined;

/** Reports whether a schema declares any property. */
export const hasProperties = (schema: JSONSchemaProps): boolean => isSet(schema, 'properties');

/** Reports whether a keyword has an effect. An empty list or map of schemas, names or rules has none. */
export function isSet(schema: JSONSchemaProps, keyword: keyof JSONSchemaProps): boolean {
  const value = schema[keyword];
  if (value === undefined || value === null) return false;
  if (SET_WHEN_PRESENT.has(keyword)) return true;
  return typeof value === 'object' ? Object.keys(value).length > 0 : value !== '' && value !== false;
}

const SET_WHEN_PRESENT: ReadonlySet<keyof JSONSchemaProps> = new Set([
  '$ref',
  'additionalItems',
  'additionalProperties',
  'default',
  'example',
  'externalDocs',
  'items',
  'not',
  'x-kubernetes-list-type',
  'x-kubernetes-map-type',
  'x-kubernetes-preserve-unknown-fields',
] as const);

/** Returns the keywords of a schema that have an effect. */
export const keywordsOf = (schema: JSONSchemaProps): readonly (keyof JSONSchemaProps)[] =>
  (Object.keys(schema) as (keyof JSONSchemaProps)[]).filter((keyword) => isSet(schema, keyword));
