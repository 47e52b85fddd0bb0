import { type FieldError, fieldInvalid, fieldNotSupported } from '../../errors.ts';
import { labelValue } from '../../scheme/names.ts';
import type { Toleration } from './pod-spec/scheduling.ts';
import { labelName } from './selector-rules.ts';

const OPERATORS = ['Equal', 'Exists'];
const EFFECTS = ['NoSchedule', 'PreferNoSchedule', 'NoExecute'];

/**
 * Validates the tolerations of a Pod or a RuntimeClass. Source: Kubernetes apis/core/validation ValidateTolerations.
 */
export const validateTolerations = (tolerations: readonly Toleration[], field: string): readonly FieldError[] =>
  tolerations.flatMap((toleration, i) => validateToleration(toleration, `${field}[${i}]`));

function validateToleration(toleration: Toleration, field: string): readonly FieldError[] {
  const { key = '', operator = '', value = '', effect = '', tolerationSeconds } = toleration;
  const errors = key === '' ? [] : [...labelName(key, `${field}.key`)];
  const invalid = (part: string, found: string, why: string): void => {
    errors.push(fieldInvalid(`${field}.${part}`, found, why));
  };
  if (key === '' && operator !== 'Exists')
    invalid(
      'operator',
      operator,
      'operator must be Exists when `key` is empty, which means "match all values and all keys"',
    );
  if (tolerationSeconds !== undefined && effect !== 'NoExecute')
    invalid('effect', effect, "effect must be 'NoExecute' when `tolerationSeconds` is set");
  if (operator === 'Equal' || operator === '') {
    const why = labelValue(value);
    if (why.length > 0) invalid('operator', value, why.join(';'));
  } else if (operator === 'Exists') {
    if (value !== '') invalid('operator', value, "value must be empty when `operator` is 'Exists'");
  } else {
    // Comparisons need a feature gate that is off by default, but the list of supported values still names them.
    const isComparison = operator === 'Lt' || operator === 'Gt';
    const known = isComparison ? [...OPERATORS, 'Lt', 'Gt'] : OPERATORS;
    errors.push(fieldNotSupported(`${field}.operator`, operator, known));
  }
  if (effect !== '' && !EFFECTS.includes(effect)) errors.push(fieldNotSupported(`${field}.effect`, effect, EFFECTS));
  return errors;
}
