import type { ValidationRule } from '../api/apiextensions/crd-schema.ts';
import { CostExceeded, EvaluationError, InvalidData } from '../cel/errors.ts';
import { CEL_LIMITS } from '../cel/limits.ts';
import { Budget } from '../cel/program.ts';
import { Optional, type Value, valueFrom } from '../cel/values.ts';
import { type FieldError, type FieldErrorType, fieldInvalid, goQuoted, STATUS_LIMITS } from '../errors.ts';
import { writeJson } from '../scheme/exact-json.ts';
import { isArray, isObject, type Json, ownOf } from '../scheme/json.ts';
import type { Steps } from '../scheme/steps.ts';
import { isUnchanged, oldItems } from '../scheme/validate.ts';
import type { Rule, RuleNode } from './rule-tree.ts';

/**
 * Runs the rules of a CRD on an object. With `ratchets`, a value that has not changed since `old` may fail a rule that
 * does not use oldSelf. All rules of an object share one budget; when it is used up, the object is rejected. Source:
 * apiextensions schema/cel/validation.go.
 */
export function* evaluateRules(
  tree: RuleNode,
  object: Json,
  { old, ratchets = true, warn }: Options = {},
): Steps<readonly FieldError[]> {
  const run: Evaluation = {
    budget: new Budget(CEL_LIMITS.objectCost),
    errors: [],
    over: false,
    ratchets,
    warn,
    warnings: 0,
  };
  yield* visit(
    tree,
    {
      value: object,
      old,
      path: '',
      unchanged: once(() => old !== undefined && isUnchanged({ value: object, schema: tree.schema, old })),
    },
    run,
  );
  return run.errors;
}

interface Options {
  readonly old?: Json | undefined;
  readonly ratchets?: boolean;
  /** Called for each failure that is tolerated because the value has not changed. */
  readonly warn?: ((text: string) => void) | undefined;
}

interface Evaluation extends Pick<Options, 'warn'> {
  warnings: number;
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
    // The old object was converted to the request's version, so these two always seem unchanged.
    const isType = at === 'apiVersion' || at === 'kind';
    const unchanged =
      before === undefined
        ? place.unchanged
        : once(() => !isType && isUnchanged({ value: next, schema: child.schema, old: before }));
    return visit(child, { value: next, old: before ?? undefined, path: at, unchanged }, run);
  };
  if (isArray(value) && node.items !== undefined) {
    const known = oldItems(node.schema, old);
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
  const text = shownRule(source);
  try {
    const result = program.run(variablesOf(node, place, optional), run.budget);
    if (run.budget.left < 0) {
      run.over = true;
      return fail(`validation ${OUT_OF_BUDGET}`);
    }
    if (result === true) return undefined;
  } catch (error) {
    if (run.budget.left < 0) {
      run.over = true;
      return fail(`validation ${OUT_OF_BUDGET}`);
    }
    // Otherwise, a rule that reads such a value from oldSelf would reject every update of the object.
    if (error instanceof InvalidData && run.ratchets && place.unchanged()) return undefined;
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
  const isTolerated = run.ratchets && !usesOld && place.unchanged();
  if (isTolerated && run.warnings++ >= STATUS_LIMITS.maxCauses) return undefined;
  const message = messageOf(rule, node, place, run);
  const error = run.over ? fail(message) : failure(rule, node, place, message);
  // Tolerating the end of the run would let the changed values go unchecked.
  if (!isTolerated || run.over) return error;
  run.warn?.(`${error.field}: ${error.message}`);
  return undefined;
}

const OUT_OF_BUDGET = 'failed due to running out of cost budget, no further validation rules will be run';

function variablesOf({ type }: RuleNode, { value, old }: Place, optional: boolean): Record<string, Value> {
  const self = valueFrom(value, type);
  if (old === undefined) return optional ? { self, oldSelf: Optional.none } : { self };
  const oldSelf = valueFrom(old, type);
  return { self, oldSelf: optional ? new Optional(oldSelf) : oldSelf };
}

const shownRule = ({ message = '', rule }: ValidationRule): string => message.trim() || rule.trim();

/**
 * Returns the message of a failed rule. The static one replaces an expression that fails or yields an invalid text. An
 * expression that costs too much ends the run.
 */
function messageOf({ source, message }: Rule, node: RuleNode, place: Place, run: Evaluation): string {
  const fixed = source.message?.trim() || `failed rule: ${shownRule(source)}`;
  if (message === undefined) return fixed;
  // As in Kubernetes, oldSelf is never optional here, and exists only if a rule of this schema uses it.
  const old = node.usesOld ? place.old : undefined;
  try {
    const text = message.run(variablesOf(node, { ...place, old }, false), run.budget);
    run.over = run.budget.left < 0;
    if (run.over) return `messageExpression evaluation ${OUT_OF_BUDGET}`;
    const trimmed = typeof text === 'string' ? text.trim() : '';
    const fits = trimmed !== '' && !trimmed.includes('\n') && Buffer.byteLength(trimmed) <= CEL_LIMITS.messageBytes;
    return fits ? trimmed : fixed;
  } catch (error) {
    if (error instanceof EvaluationError) return fixed;
    if (!(error instanceof CostExceeded)) throw error;
    run.over = true;
    return `no further validation rules will be run due to call cost exceeds limit for messageExpression: ${goQuoted(message.source)}`;
  }
}

const PREFIXES: Readonly<Record<string, string>> = {
  FieldValueForbidden: 'Forbidden',
  FieldValueRequired: 'Required value',
  FieldValueDuplicate: 'Duplicate value',
};

function failure(
  { source, fieldPath }: Rule,
  { schema }: RuleNode,
  { path, value }: Place,
  detail: string,
): FieldError {
  const reason = source.reason || 'FieldValueInvalid';
  const field = [path, fieldPath ?? ''].filter(Boolean).join('.') || '<nil>';
  const type = (PREFIXES[reason] === undefined ? 'FieldValueInvalid' : reason) as FieldErrorType;
  const shown = schema.type === 'object' || schema.type === 'array' ? '' : `: ${writeJson(value)}`;
  if (type === 'FieldValueDuplicate') return { type, field, message: `Duplicate value${shown}` };
  if (type !== 'FieldValueInvalid') return { type, field, message: `${PREFIXES[type]}: ${detail}` };
  return { type, field, message: `Invalid value${shown}: ${detail}` };
}
