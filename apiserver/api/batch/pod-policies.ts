import {
  type FieldError,
  fieldDuplicate,
  fieldInvalid,
  fieldInvalidAsWhole,
  fieldNotSupported,
  fieldRequired,
  fieldTooLong,
  fieldTooMany,
} from '../../errors.ts';
import { repeats } from '../../scheme/lists.ts';
import { qualifiedName } from '../../scheme/names.ts';
import { nonNegative } from '../meta/rules.ts';
import { countIndexes } from './indexes.ts';
import type {
  JobSpec,
  PodFailurePolicyOnExitCodesRequirement,
  PodFailurePolicyOnPodConditionsPattern,
  PodFailurePolicyRule,
  SuccessPolicyRule,
} from './job.ts';

/** Validation of a Job's podFailurePolicy and successPolicy. Source: Kubernetes apis/batch/validation. */

const MOST = { rules: 20, exitCodes: 255, conditions: 20, indexesBytes: 64 * 1024 } as const;
const ACTIONS = ['Count', 'FailIndex', 'FailJob', 'Ignore'] as const;
const OPERATORS = ['In', 'NotIn'] as const;
const STATUSES = ['False', 'True', 'Unknown'] as const;

export function validatePodFailurePolicy(spec: JobSpec, field: string): readonly FieldError[] {
  const rules = spec.podFailurePolicy?.rules ?? [];
  const { containers, initContainers = [] } = spec.template.spec;
  const names = new Set([...(containers ?? []), ...initContainers].map(({ name }) => name));
  return [
    ...atMost(rules, MOST.rules, `${field}.rules`),
    ...rules.flatMap((rule, i) => validateFailureRule(spec, rule, `${field}.rules[${i}]`, names)),
  ];
}

const atMost = (list: readonly unknown[], most: number, field: string): readonly FieldError[] =>
  list.length > most ? [fieldTooMany(field, list.length, most)] : [];

/** Validates that a value is set and is one of `words`. */
function oneOf(value: string, words: readonly string[], field: string): readonly FieldError[] {
  if (words.includes(value)) return [];
  if (value !== '') return [fieldNotSupported(field, value, words)];
  return [fieldRequired(field, `valid values: [${words.map((word) => JSON.stringify(word)).join(' ')}]`)];
}

function validateFailureRule(
  { backoffLimitPerIndex }: JobSpec,
  { action, onExitCodes, onPodConditions = [] }: PodFailurePolicyRule,
  field: string,
  containers: ReadonlySet<string>,
): readonly FieldError[] {
  const errors = [...oneOf(action, ACTIONS, `${field}.action`)];
  if (action === 'FailIndex' && backoffLimitPerIndex === undefined)
    errors.push(fieldInvalid(`${field}.action`, action, 'requires the backoffLimitPerIndex to be set'));
  if (onExitCodes !== undefined) errors.push(...validateExitCodes(onExitCodes, `${field}.onExitCodes`, containers));
  errors.push(...validateConditions(onPodConditions, `${field}.onPodConditions`));
  const given = Number(onExitCodes !== undefined) + Number(onPodConditions.length > 0);
  if (given === 2)
    errors.push(fieldInvalidAsWhole(field, 'specifying both OnExitCodes and OnPodConditions is not supported'));
  if (given === 0)
    errors.push(fieldInvalidAsWhole(field, 'specifying one of OnExitCodes and OnPodConditions is required'));
  return errors;
}

function validateConditions(
  patterns: readonly PodFailurePolicyOnPodConditionsPattern[],
  field: string,
): readonly FieldError[] {
  const errors = [...atMost(patterns, MOST.conditions, field)];
  for (const [i, { type, status }] of patterns.entries()) {
    for (const text of qualifiedName(type)) errors.push(fieldInvalid(`${field}[${i}].type`, type, text));
    errors.push(...oneOf(status, STATUSES, `${field}[${i}].status`));
  }
  return errors;
}

function validateExitCodes(
  { operator, containerName, values }: PodFailurePolicyOnExitCodesRequirement,
  field: string,
  containers: ReadonlySet<string>,
): readonly FieldError[] {
  const errors = [...oneOf(operator, OPERATORS, `${field}.operator`)];
  if (containerName !== undefined && !containers.has(containerName)) {
    const why = 'must be one of the container or initContainer names in the pod template';
    errors.push(fieldInvalid(`${field}.containerName`, containerName, why));
  }
  const codes = values ?? [];
  if (codes.length === 0) errors.push(fieldInvalid(`${field}.values`, codes, 'at least one value is required'));
  errors.push(...atMost(codes, MOST.exitCodes, `${field}.values`));
  const isRepeated = repeats(codes);
  for (const [i, code] of codes.entries()) {
    const place = `${field}.values[${i}]`;
    if (operator === 'In' && code === 0) errors.push(fieldInvalid(place, code, 'must not be 0 for the In operator'));
    if (isRepeated[i]) errors.push(fieldDuplicate(place, code));
  }
  if (codes.some((code, i) => code < (codes[i - 1] ?? code)))
    errors.push(fieldInvalid(`${field}.values`, values, 'must be ordered'));
  return errors;
}

export function validateSuccessPolicy(spec: JobSpec, field: string): readonly FieldError[] {
  const rules = spec.successPolicy?.rules ?? [];
  const errors: FieldError[] = [];
  if (rules.length === 0)
    errors.push(
      fieldRequired(`${field}.rules`, 'at least one rules must be specified when the successPolicy is specified'),
    );
  errors.push(...atMost(rules, MOST.rules, `${field}.rules`));
  for (const [i, rule] of rules.entries())
    errors.push(...validateSuccessRule(rule, `${field}.rules[${i}]`, spec.completions ?? 0));
  return errors;
}

function validateSuccessRule(
  { succeededCount, succeededIndexes }: SuccessPolicyRule,
  field: string,
  completions: number,
): readonly FieldError[] {
  const errors: FieldError[] = [];
  if (succeededCount === undefined && succeededIndexes === undefined)
    errors.push(fieldRequired(field, 'at least one of succeededCount or succeededIndexes must be specified'));
  let named = 0;
  if (succeededIndexes !== undefined) {
    const place = `${field}.succeededIndexes`;
    if (succeededIndexes.length > MOST.indexesBytes) errors.push(fieldTooLong(place, MOST.indexesBytes));
    const count = countIndexes(succeededIndexes, completions);
    if (typeof count === 'number') named = count;
    else errors.push(fieldInvalid(place, succeededIndexes, `error parsing succeededIndexes: ${count.problem}`));
  }
  if (succeededCount === undefined) return errors;
  const place = `${field}.succeededCount`;
  errors.push(...nonNegative(succeededCount, place));
  const tooMany = (most: number, what: string): FieldError =>
    fieldInvalid(place, succeededCount, `must be less than or equal to ${most} (${what})`);
  if (succeededCount > completions) errors.push(tooMany(completions, 'the number of specified completions'));
  if (succeededIndexes !== undefined && succeededCount > named)
    errors.push(tooMany(named, 'the number of indexes in the specified succeededIndexes field'));
  return errors;
}
