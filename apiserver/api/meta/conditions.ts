import {
  type FieldError,
  fieldDuplicate,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  fieldTooLong,
} from '../../errors.ts';
import { repeats } from '../../scheme/lists.ts';
import type { Condition } from '../../scheme/meta-v1.ts';
import { qualifiedName } from '../../scheme/names.ts';
import { serves } from '../gates/serving.ts';

const STATUSES = ['False', 'True', 'Unknown'];
const LONGEST_REASON = 1024;
const LONGEST_MESSAGE = 32 * 1024;
const REASON = /^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$/;
const REASON_TEXT =
  "a condition reason must start with alphabetic character, optionally followed by a string of alphanumeric characters or '_,:', and must end with an alphanumeric character or '_' (e.g. 'my_name',  or 'MY_NAME',  or 'MyName',  or 'ReasonA,ReasonB',  or 'ReasonA:ReasonB', regex used for validation is '[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?')";

/** Validates the conditions of a status. Source: apimachinery apis/meta/v1/validation ValidateConditions. */
export function validateConditions(
  conditions: readonly Condition[] | undefined | null,
  field: string,
): readonly FieldError[] {
  const all = conditions ?? [];
  const isRepeated = repeats(all.map(({ type }) => type));
  return all.flatMap((condition, i) => [
    ...(isRepeated[i]
      ? [fieldDuplicate(`${field}[${i}]${serves({ until: '1.36' }) ? '.type' : ''}`, condition.type)]
      : []),
    ...validateCondition(condition, `${field}[${i}]`),
  ]);
}

function validateCondition(condition: Condition, field: string): readonly FieldError[] {
  const { type, status, observedGeneration = 0, lastTransitionTime, reason, message } = condition;
  const isMissing = (value: string): boolean => value === '' && serves({ since: '1.37' });
  const errors = isMissing(type)
    ? [fieldRequired(`${field}.type`, 'is required')]
    : qualifiedName(type).map((text) => fieldInvalid(`${field}.type`, type, text));
  if (isMissing(status)) errors.push(fieldRequired(`${field}.status`, ''));
  else if (!STATUSES.includes(status)) errors.push(fieldNotSupported(`${field}.status`, status, STATUSES));
  if (observedGeneration < 0)
    errors.push(
      fieldInvalid(`${field}.observedGeneration`, observedGeneration, 'must be greater than or equal to zero'),
    );
  if (lastTransitionTime === null || lastTransitionTime === undefined)
    errors.push(fieldRequired(`${field}.lastTransitionTime`, ''));
  if (reason === '') errors.push(fieldRequired(`${field}.reason`, ''));
  else if (!REASON.test(reason)) errors.push(fieldInvalid(`${field}.reason`, reason, REASON_TEXT));
  if (reason.length > LONGEST_REASON) errors.push(fieldTooLong(`${field}.reason`, LONGEST_REASON));
  if (message.length > LONGEST_MESSAGE) errors.push(fieldTooLong(`${field}.message`, LONGEST_MESSAGE));
  return errors;
}

/** Returns the conditions with one added or replaced. Its transition time changes only with its status. */
export function withCondition<C extends Pick<Condition, 'type' | 'status' | 'lastTransitionTime'>>(
  conditions: readonly C[] | undefined | null,
  condition: NoInfer<Omit<C, 'lastTransitionTime'>> & Pick<C, 'type' | 'status'>,
  now: string,
): C[] {
  const all = conditions ?? [];
  const old = all.find(({ type }) => type === condition.type);
  const lastTransitionTime = (old?.status === condition.status && old.lastTransitionTime) || now;
  const next = { ...condition, lastTransitionTime } as unknown as C;
  return old === undefined ? [...all, next] : all.map((one) => (one === old ? next : one));
}
