import type { JSONSchemaProps, ValidationRule } from '../api/apiextensions/crd-schema.ts';
import { WRITTEN } from '../api/gates/written.ts';
import { CEL_LIMITS } from '../cel/limits.ts';
import { type FieldError, fieldForbidden, fieldInvalid, fieldNotSupported, fieldRequired } from '../errors.ts';
import type { JsonObject } from '../scheme/json.ts';
import type { Steps } from '../scheme/steps.ts';
import { isStoredExpression } from '../scheme/stored-expressions.ts';
import { findField } from './field-path.ts';
import { type Rule, type RuleNode, ruleTree } from './rule-tree.ts';
import { hasRules } from './schema-tree.ts';

/** Validates the x-kubernetes-validations of a CRD. Source: apiextensions apis/apiextensions/validation. */

const REASONS = ['FieldValueDuplicate', 'FieldValueForbidden', 'FieldValueInvalid', 'FieldValueRequired'];
const WORD = 'x-kubernetes-validations';

/** Validates the parts of a rule that need not be compiled. */
export function ruleFormErrors(schema: JSONSchemaProps, path: string): readonly FieldError[] {
  return (schema['x-kubernetes-validations'] ?? []).flatMap((rule, i) => {
    const at = `${path}.${WORD}[${i}]`;
    const { message = '', messageExpression: expression = '', fieldPath = '', reason } = rule;
    const text = rule.rule.trim();
    const errors: FieldError[] = [];
    if (text === '') errors.push(fieldRequired(`${at}.rule`, 'rule is not specified'));
    else if (message !== '' && message.trim() === '')
      errors.push(fieldInvalid(`${at}.message`, message, 'must be non-empty if specified'));
    else if (hasBreaks(message.trim()))
      errors.push(fieldInvalid(`${at}.message`, message, 'must not contain line breaks'));
    else if (hasBreaks(text) && message.trim() === '')
      errors.push(fieldRequired(`${at}.message`, 'message must be specified if rule contains line breaks'));
    if (expression !== '' && expression.trim() === '')
      errors.push(fieldRequired(`${at}.messageExpression`, 'messageExpression must be non-empty if specified'));
    if (reason !== undefined && !REASONS.includes(reason))
      errors.push(fieldNotSupported(`${at}.reason`, reason, REASONS));
    if (fieldPath === '') return errors;
    if (fieldPath.trim() === '')
      errors.push(fieldInvalid(`${at}.fieldPath`, fieldPath, 'must be non-empty if specified'));
    if (hasBreaks(fieldPath)) errors.push(fieldInvalid(`${at}.fieldPath`, fieldPath, 'must not contain line breaks'));
    if (findField(schema, fieldPath, { allowsBrackets: true }).problem !== undefined)
      errors.push(fieldInvalid(`${at}.fieldPath`, fieldPath, 'must be a valid path'));
    return errors;
  });
}

const hasBreaks = (text: string): boolean => /[\n\r]/.test(text);

/** Compiles every rule, and rejects those that may cost too much. Skips the schemas at the `broken` paths. */
export function* ruleErrors(
  schema: JSONSchemaProps,
  path: string,
  broken: ReadonlySet<string>,
): Steps<readonly FieldError[]> {
  if (!hasRules(schema)) return [];
  const untyped = untypedRules(schema, path).filter(({ field }) => !broken.has(field.slice(0, -WORD.length - 1)));
  yield;
  const tree = yield* ruleTree(schema, { origin: WRITTEN });
  if (tree === undefined) return untyped;
  const total: Total = { broken, cost: 0, expensive: [], errors: untyped };
  yield* visit(tree, path, 1, undefined, total);
  if (total.cost <= CEL_LIMITS.schemaEstimate) return total.errors;
  const byCost = [...total.expensive].sort((a, b) => b.cost - a.cost).slice(0, 4);
  const part = 'contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema';
  const whole = 'x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema';
  return [
    ...total.errors,
    ...byCost.map(({ at }) => fieldForbidden(at, part)),
    fieldForbidden(path, tooExpensive(whole, total.cost, CEL_LIMITS.schemaEstimate)),
  ];
}

/** Rules need a value whose type is known. */
function untypedRules(schema: JSONSchemaProps, path: string): readonly FieldError[] {
  const { properties = {}, items, additionalProperties: values } = schema;
  const why = 'failed to construct type information for x-kubernetes-validations rules';
  const message = `Internal error: internal error: ${why}: unable to convert structural schema to CEL declarations`;
  return [
    ...(isUntyped(schema) && schema[WORD]?.some(({ rule }) => !isStoredExpression(rule))
      ? [{ type: 'InternalError' as const, field: `${path}.${WORD}`, message }]
      : []),
    ...Object.entries(properties).flatMap(([name, child]) => untypedRules(child, `${path}.properties[${name}]`)),
    ...(items === undefined || Array.isArray(items) ? [] : untypedRules(items, `${path}.items`)),
    ...(typeof values === 'object' ? untypedRules(values, `${path}.additionalProperties`) : []),
  ];
}

function isUntyped(schema: JSONSchemaProps): boolean {
  if (schema['x-kubernetes-int-or-string']) return false;
  const inner = schema.type === 'array' ? schema.items : schema.type === 'object' && schema.additionalProperties;
  return !schema.type || (typeof inner === 'object' && !Array.isArray(inner) && isUntyped(inner));
}

interface Total {
  readonly broken: ReadonlySet<string>;
  cost: number;
  readonly expensive: { readonly at: string; readonly cost: number }[];
  readonly errors: FieldError[];
}

/**
 * `times` is the maximum number of occurrences of the data, or undefined if it has no declared bound. `loose` is the
 * enclosing list whose old and new items cannot be matched.
 */
function* visit(
  node: RuleNode,
  path: string,
  times: number | undefined,
  loose: string | undefined,
  total: Total,
): Steps<void> {
  const { schema, type } = node;
  const inside = (most: number | undefined) =>
    times === undefined || most === undefined ? undefined : times * Math.max(0, most);
  if (node.values !== undefined)
    yield* visit(node.values, `${path}.additionalProperties`, inside(schema.maxProperties), loose, total);
  const ofFields = schema.additionalProperties === undefined ? times : inside(schema.maxProperties);
  for (const [name, child] of node.properties)
    yield* visit(child, `${path}.properties[${name}]`, ofFields, loose, total);
  const ordered = schema.listType === 'map' ? loose : (loose ?? path);
  if (node.items !== undefined) yield* visit(node.items, `${path}.items`, inside(schema.maxItems), ordered, total);
  if (total.broken.has(path)) return;
  const count = times ?? Math.floor(CEL_LIMITS.requestBytes / ((type.minBytes ?? 0) + 1));
  for (const [i, rule] of node.rules.entries()) {
    yield;
    checkRule(rule, node, `${path}.${WORD}[${i}]`, count, loose, total);
  }
}

function checkRule(
  rule: Rule,
  { type }: RuleNode,
  at: string,
  count: number,
  loose: string | undefined,
  total: Total,
): void {
  const { source, program, message } = rule;
  const { errors } = total;
  const cost = (program?.estimate(type) ?? 0) * count;
  spend(total, `${at}.rule`, cost, 'estimated rule cost');
  if (rule.problem !== undefined) errors.push(fieldInvalid(`${at}.rule`, goRule(source), rule.problem));
  if (rule.messageProblem !== undefined)
    errors.push(fieldInvalid(`${at}.messageExpression`, goRule(source), rule.messageProblem));
  if (message !== undefined)
    spend(total, `${at}.messageExpression`, message.estimate(type), 'estimated messageExpression cost');
  if (program?.uses.has('oldSelf') === true) {
    const why = `oldSelf cannot be used on the uncorrelatable portion of the schema within ${loose}`;
    if (loose !== undefined) errors.push(fieldInvalid(`${at}.rule`, source.rule, why));
  } else if (source.optionalOldSelf !== undefined) {
    const why = 'may not be set if oldSelf is not used in rule';
    errors.push(fieldInvalid(`${at}.optionalOldSelf`, source.optionalOldSelf, why));
  }
}

function spend(total: Total, at: string, cost: number, name: string): void {
  total.cost += cost;
  if (cost >= CEL_LIMITS.schemaEstimate / 100) total.expensive.push({ at, cost });
  if (cost > CEL_LIMITS.ruleEstimate)
    total.errors.push(fieldForbidden(at, tooExpensive(name, cost, CEL_LIMITS.ruleEstimate)));
}

function tooExpensive(name: string, cost: number, limit: number): string {
  const factor = cost / limit;
  const text = factor > 100 ? 'more than 100x' : factor < 1.5 ? `${factor.toFixed(6)}x` : `${factor.toFixed(1)}x`;
  const advice =
    'try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared';
  return `${name} exceeds budget by factor of ${text} (${advice})`;
}

/** Formats a rule as kube-apiserver does. */
const goRule = (rule: ValidationRule): JsonObject => ({
  Rule: rule.rule,
  Message: rule.message ?? '',
  MessageExpression: rule.messageExpression ?? '',
  Reason: rule.reason ?? null,
  FieldPath: rule.fieldPath ?? '',
  OptionalOldSelf: rule.optionalOldSelf ?? null,
});
