import {
  type FieldError,
  fieldDuplicate,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  fieldTooMany,
} from '../../../errors.ts';
import type { Container, ContainerResizePolicy } from './containers.ts';
import type { Errors } from './text-rules.ts';

const POLICIES = ['Always', 'Never', 'OnFailure'];
const ACTIONS = ['Restart', 'RestartAllContainers'];
const OPERATORS = ['In', 'NotIn'];
const MAX_RULES = 20;
const MAX_EXIT_CODES = 255;

/**
 * Validates the restart rules of a container. Source: Kubernetes apis/core/validation validateContainerRestartPolicy.
 */
export function validateRestartRules(
  { restartPolicy, restartPolicyRules: rules = [] }: Container,
  field: string,
): Errors {
  const errors: FieldError[] = [];
  const place = `${field}.restartPolicy`;
  if (restartPolicy === undefined) {
    if (rules.length === 0) return [];
    errors.push(fieldRequired(place, 'must specify restartPolicy when restart rules are used'));
  } else if (!POLICIES.includes(restartPolicy)) errors.push(fieldNotSupported(place, restartPolicy, POLICIES));
  if (rules.length > MAX_RULES) errors.push(fieldTooMany(`${place}Rules`, rules.length, MAX_RULES));
  for (const [i, { action = '', exitCodes }] of rules.entries()) {
    const rule = `${place}Rules[${i}]`;
    if (!ACTIONS.includes(action)) errors.push(fieldNotSupported(`${rule}.action`, action, ACTIONS));
    if (exitCodes === undefined) {
      errors.push(fieldRequired(`${rule}.exitCodes`, 'must be specified'));
      continue;
    }
    const { operator = '', values = [] } = exitCodes;
    if (!OPERATORS.includes(operator))
      errors.push(fieldNotSupported(`${rule}.exitCodes.operator`, operator, OPERATORS));
    if (values.length > MAX_EXIT_CODES)
      errors.push(fieldTooMany(`${rule}.exitCodes.values`, values.length, MAX_EXIT_CODES));
  }
  return errors;
}

const RESIZABLE = ['cpu', 'memory'];
const RESIZE_POLICIES = ['NotRequired', 'RestartContainer'];

/** Validates the policies that determine whether a resize restarts a container. */
export function validateResizePolicy(
  policies: readonly ContainerResizePolicy[],
  podRestartPolicy: string | undefined,
  field: string,
): Errors {
  const seen = new Set<string>();
  return policies.flatMap(({ resourceName, restartPolicy }, i) => {
    const errors: FieldError[] = [];
    if (seen.has(resourceName)) errors.push(fieldDuplicate(`${field}[${i}]`, resourceName));
    seen.add(resourceName);
    // kube-apiserver names the list, not the index.
    for (const [value, known] of [
      [resourceName, RESIZABLE],
      [restartPolicy, RESIZE_POLICIES],
    ] as const) {
      if (value === '') errors.push(fieldRequired(field, ''));
      else if (!known.includes(value)) errors.push(fieldNotSupported(field, value, known));
    }
    const why = "must be 'NotRequired' when pod `restartPolicy` is 'Never'";
    if (podRestartPolicy === 'Never' && restartPolicy !== 'NotRequired')
      errors.push(fieldInvalid(field, restartPolicy, why));
    return errors;
  });
}
