import type { JSONSchemaProps, ValidationRule } from '../api/apiextensions/crd-schema.ts';
import { type Origin, STORED } from '../cel/environment.ts';
import { ExpressionError } from '../cel/errors.ts';
import { compileExpression, type Program } from '../cel/program.ts';
import { asSelf, escapedName, typeOfSchema } from '../cel/schema-types.ts';
import { optionalOf, type Type, typeText } from '../cel/types.ts';
import type { Schema } from '../scheme/schema.ts';
import type { Steps } from '../scheme/steps.ts';
import { findField } from './field-path.ts';
import { schemaOf } from './schema-of.ts';

/** One of x-kubernetes-validations, compiled. */
export interface Rule {
  readonly source: ValidationRule;
  readonly program: Program | undefined;
  readonly message: Program | undefined;
  /** The reason why the rule did not compile. */
  readonly problem?: string;
  readonly messageProblem?: string;
  readonly fieldPath?: string;
}

/** The rules of a schema and of its subschemas, in the shape of the data. */
export interface RuleNode {
  readonly schema: Schema;
  readonly type: Type;
  readonly rules: readonly Rule[];
  /** One of the rules uses oldSelf. */
  readonly usesOld?: boolean;
  readonly properties: ReadonlyMap<string, RuleNode>;
  readonly items: RuleNode | undefined;
  readonly values: RuleNode | undefined;
  /** The schema has rules that cannot be compiled for lack of a type, so no value passes. */
  readonly isUntyped?: true;
}

/** Returns the rule tree, or undefined if there are no rules. `isResource` marks the schema of a whole object. */
export function* ruleTree(
  props: JSONSchemaProps | undefined,
  { isResource = true, origin = STORED } = {},
): Steps<RuleNode | undefined> {
  if (props === undefined) return undefined;
  const schema = schemaOf(props);
  yield;
  return yield* treeOf(props, schema, typeOfSchema(schema, isResource), origin);
}

function* treeOf(
  props: JSONSchemaProps | undefined,
  schema: Schema,
  type: Type | undefined,
  origin: Origin,
): Steps<RuleNode | undefined> {
  // Expressions cannot see this value, so its rules are not run.
  if (props === undefined || type === undefined) return undefined;
  if (props.properties !== undefined) yield;
  const properties = new Map<string, RuleNode>();
  for (const [name, child] of Object.entries(props.properties ?? {})) {
    const childSchema = schema.properties?.[name] ?? {};
    const key = escapedName(name);
    const childType =
      key === undefined ? typeOfSchema(childSchema, childSchema.embeddedResource) : type.fields?.get(key)?.type;
    const node = yield* treeOf(child, childSchema, childType, origin);
    if (node !== undefined) properties.set(name, node);
  }
  const item = Array.isArray(props.items) ? undefined : props.items;
  const items = (yield* treeOf(item, schema.items ?? {}, type.element, origin)) ?? strayItems(item, schema, type);
  const values = typeof props.additionalProperties === 'object' ? props.additionalProperties : undefined;
  const { additionalProperties: valueSchema } = schema;
  const below = typeof valueSchema === 'object' ? yield* treeOf(values, valueSchema, type.value, origin) : undefined;
  const sources = props['x-kubernetes-validations'] ?? [];
  const self = sources.length === 0 ? type : asSelf(type);
  const rules: Rule[] = [];
  for (const source of sources) {
    yield;
    rules.push(compileRule(source, props, self, origin));
  }
  if (rules.length + properties.size === 0 && items === undefined && below === undefined) return undefined;
  const usesOld = rules.some(({ program }) => program?.uses.has('oldSelf'));
  return { schema, type, rules, usesOld, properties, items, values: below };
}

/** The rules of `items` in a schema that is no list have no type. Only a value from an earlier schema reaches them. */
function strayItems(item: JSONSchemaProps | undefined, schema: Schema, type: Type): RuleNode | undefined {
  if (schema.type === 'array' || !item?.['x-kubernetes-validations']?.length) return undefined;
  return {
    schema: schema.items ?? {},
    type,
    rules: [],
    properties: new Map(),
    items: undefined,
    values: undefined,
    isUntyped: true,
  };
}

function compileRule(source: ValidationRule, props: JSONSchemaProps, type: Type, origin: Origin): Rule {
  const oldSelf = source.optionalOldSelf ? optionalOf(type) : type;
  const environment = { ...origin, variables: { self: type, oldSelf } };
  const fieldPath = findField(props, source.fieldPath ?? '', { allowsBrackets: true }).path || undefined;
  const rule = compiled(source.rule, environment, 'bool', '', 'cel expression must evaluate to a bool');
  const { messageExpression: expression = '' } = source;
  const why = 'messageExpression must evaluate to a string';
  const message =
    expression === '' || rule.program === undefined
      ? {}
      : compiled(expression, environment, 'string', 'messageExpression ', why);
  return {
    source,
    program: rule.program,
    message: message.program,
    ...(rule.problem === undefined ? {} : { problem: rule.problem }),
    ...(message.problem === undefined ? {} : { messageProblem: message.problem }),
    ...(fieldPath === undefined ? {} : { fieldPath }),
  };
}

const explained = ({ explanation }: ExpressionError, prefix: string): string =>
  prefix === '' ? explanation : explanation.replace(/^program /, '');

interface Compiled {
  readonly program?: Program;
  readonly problem?: string;
}

function compiled(
  text: string,
  environment: Parameters<typeof compileExpression>[1],
  wanted: string,
  prefix: string,
  otherwise: string,
): Compiled {
  if (text.trim() === '') return {};
  try {
    const program = compileExpression(text, environment);
    return typeText(program.type) === wanted ? { program } : { problem: otherwise };
  } catch (error) {
    if (error instanceof ExpressionError) return { problem: prefix + explained(error, prefix) };
    throw error;
  }
}
