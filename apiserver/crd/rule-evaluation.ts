import type { ValidationRule } from '../api/apiextensions/crd-schema.ts';
import { CostExceeded, EvaluationError } from '../cel/errors.ts';
import { CEL_LIMITS } from '../cel/limits.ts';
import { Budget, type Program } from '../cel/program.ts';
import { Optional, type Value, valueFrom } from '../cel/values.ts';
import { type FieldError, type FieldErrorType, fieldInvalid, STATUS_LIMITS } from '../errors.ts';
import { sameJson } from '../patch/json-patch.ts';
import { writeJson } from '../scheme/exact-json.ts';
import { isArray, isObject, type Json, ownOf } from '../scheme/json.ts';
import type { Steps } from '../scheme/steps.ts';
import type { Rule, RuleNode } from './rule-tree.ts';

/**
 * Runs the rules of a CRD on an object. With `ratchets`, a value that has not changed since `old` may fail a rule that
 * does not use oldSelf. All rules of an object share one budget; when it is used up, the object is rejected. Source:
 * apiextensions schema/cel/validation.go.
 */
export function* evaluateRules(
  tree: RuleNode,
  object: Json,
  { old, ratchets = true }: { readonly old?: Json | undefined; readonly ratchets?: boolean } = {},
): Steps<readonly FieldError[]> {
  const run: Evaluation = { budget: new Budget(CEL_LIMITS.objectCost), errors: [], over: false, ratchets };
  yield* visit(
    tree,
    { value: object, old, path: '', unchanged: once(() => old !== undefined && sameJson(object, old)) },
    run,
  );
  return run.errors;
}

interface Evaluation {
  readonly budget: Budget;
  readonly errors: FieldError[];
  readonly ratchets: boolean;
  /** Once set, no further rule is evaluated. */
  over: boolean;
}

interface Place {
  readonly value: Json;
  readonly old: Json | undefined;
  readonly path: string;
  /** Reports whether this value, or the nearest enclosing one with an old value, is unchanged. */
  readonly unchanged: () => boolean;
}

function* visit(node: RuleNode, place: Place, run: Evaluation): Steps<void> {
  const { value, old, path } = place;
  if (value === null || run.over) return;
  if (node.isUntyped) {
    const why = 'rule compiler initialization error: failed to convert to declType for CEL validation rules';
    run.errors.push(fieldInvalid(path, node.schema.type, why));
    run.over = true;
  }
  yield;
  for (const rule of node.rules) {
    const error = evaluate(rule, node, place, run);
    // A rule can fail at no cost.
    if (error !== undefined && run.errors.push(error) > STATUS_LIMITS.maxCauses) run.over = true;
    if (run.over) return;
    yield;
  }
  const below = (child: RuleNode, next: Json, before: Json | undefined, at: string): Steps<void> => {
    const unchanged = before === undefined ? place.unchanged : once(() => sameJson(next, before));
    return visit(child, { value: next, old: before, path: at, unchanged }, run);
  };
  if (isArray(value) && node.items !== undefined) {
    const known = correlated(node, old);
    for (const [i, item] of value.entries()) yield* below(node.items, item, known(item), `${path}[${i}]`);
  }
  if (!isObject(value)) return;
  const before = isObject(old) ? old : {};
  for (const [name, child] of node.properties) {
    const next = ownOf(value, name);
    if (next !== undefined) yield* below(child, next, ownOf(before, name), path === '' ? name : `${path}.${name}`);
  }
  if (node.values === undefined) return;
  for (const [key, item] of Object.entries(value))
    if (item !== undefined) yield* below(node.values, item, ownOf(before, key), `${path}[${key}]`);
}

/** Memoizes the result, because every item of a list checks whether the list has changed. */
function once(compute: () => boolean): () => boolean {
  let known: boolean | undefined;
  return () => (known ??= compute());
}

/** Finds the old item that belongs to an item: only lists of type `map` have keys for it. */
function correlated({ schema }: RuleNode, old: Json | undefined): (item: Json) => Json | undefined {
  const { listType, listMapKeys = [] } = schema;
  if (listType !== 'map' || !isArray(old)) return () => undefined;
  const keyOf = (item: Json): string =>
    writeJson(listMapKeys.map((key) => (isObject(item) ? (item[key] ?? null) : null)));
  const byKey = new Map(old.map((item) => [keyOf(item), item]));
  return (item) => byKey.get(keyOf(item));
}

function evaluate(rule: Rule, node: RuleNode, place: Place, run: Evaluation): FieldError | undefined {
  const { source, program, problem } = rule;
  const { type = '' } = node.schema;
  const fail = (detail: string): FieldError => ({
    type: 'FieldValueInvalid',
    field: place.path || '<nil>',
    message: `Invalid value: ${JSON.stringify(type)}: ${detail}`,
  });
  if (problem !== undefined) return fail(`rule compile error: ${problem}`);
  if (program === undefined) return undefined;
  const usesOld = program.uses.has('oldSelf');
  const optional = source.optionalOldSelf === true;
  if (usesOld && place.old === undefined && !optional) return undefined;
  const variables = variablesOf(node, place, optional);
  const text = shownRule(source);
  const noFurther = 'validation failed due to running out of cost budget, no further validation rules will be run';
  try {
    const result = program.run(variables, run.budget);
    if (run.budget.left < 0) {
      run.over = true;
      return fail(noFurther);
    }
    if (result === true) return undefined;
  } catch (error) {
    if (error instanceof CostExceeded) {
      run.over = true;
      return fail(
        `'${error.message}': no further validation rules will be run due to call cost exceeds limit for rule: ${text}`,
      );
    }
    if (!(error instanceof EvaluationError)) throw error;
    if (error.message.startsWith('no such overload'))
      return fail(
        `'${error.message}': call arguments did not match a supported operator, function or macro signature for rule: ${text}`,
      );
    return fail(`${error.message} evaluating rule: ${text}`);
  }
  if (run.ratchets && !usesOld && place.unchanged()) return undefined;
  return failure(rule, place, messageOf(rule, variables, run));
}

function variablesOf({ type }: RuleNode, { value, old }: Place, optional: boolean): Record<string, Value> {
  const self = valueFrom(value, type);
  if (old === undefined) return optional ? { self, oldSelf: Optional.none } : { self };
  const oldSelf = valueFrom(old, type);
  return { self, oldSelf: optional ? new Optional(oldSelf) : oldSelf };
}

const shownRule = ({ message = '', rule }: ValidationRule): string => message.trim() || rule.trim();

function messageOf({ source, message }: Rule, variables: Record<string, Value>, run: Evaluation): string {
  const made = message === undefined ? undefined : madeMessage(message, variables, run);
  return made ?? (source.message?.trim() || `failed rule: ${shownRule(source)}`);
}

/**
 * Evaluates a message expression. Returns undefined if it fails or yields an invalid message, so that the static
 * message is used.
 */
function madeMessage(message: Program, variables: Record<string, Value>, run: Evaluation): string | undefined {
  try {
    const text = message.run(variables, run.budget);
    const trimmed = typeof text === 'string' ? text.trim() : '';
    const fits = trimmed !== '' && !trimmed.includes('\n') && Buffer.byteLength(trimmed) <= CEL_LIMITS.messageBytes;
    return fits ? trimmed : undefined;
  } catch (error) {
    if (error instanceof EvaluationError || error instanceof CostExceeded) return undefined;
    throw error;
  }
}

const PREFIXES: Readonly<Record<string, string>> = {
  FieldValueForbidden: 'Forbidden',
  FieldValueRequired: 'Required value',
  FieldValueDuplicate: 'Duplicate value',
};

function failure({ source, fieldPath }: Rule, { path, value }: Place, detail: string): FieldError {
  const reason = source.reason || 'FieldValueInvalid';
  const field = [path, fieldPath ?? ''].filter(Boolean).join('.') || '<nil>';
  const type = (PREFIXES[reason] === undefined ? 'FieldValueInvalid' : reason) as FieldErrorType;
  const shown = typeof value === 'object' ? '' : `: ${writeJson(value)}`;
  if (type === 'FieldValueDuplicate') return { type, field, message: `Duplicate value${shown}` };
  if (type !== 'FieldValueInvalid') return { type, field, message: `${PREFIXES[type]}: ${detail}` };
  return { type, field, message: `Invalid value${shown}: ${detail}` };
}
