import { type FieldError, fieldDuplicate, fieldInvalid, fieldRequired, fieldTooMany } from '../../errors.ts';
import { repeats } from '../../scheme/lists.ts';
import { qualifiedName } from '../../scheme/names.ts';
import { validateExpression } from './expression-rules.ts';
import { expressionTypes } from './expression-types.ts';
import type { MatchCondition } from './match-resources.ts';

const MAX_CONDITIONS = 64;

/**
 * Validates the CEL conditions for calling a webhook or policy. `params`: the expressions may refer to a policy's
 * parameters.
 */
export function validateMatchConditions(
  conditions: readonly MatchCondition[] | undefined,
  field: string,
  { params }: { readonly params: boolean },
): readonly FieldError[] {
  const all = conditions ?? [];
  const errors = all.length > MAX_CONDITIONS ? [fieldTooMany(field, all.length, MAX_CONDITIONS)] : [];
  const isRepeated = repeats(all.map(({ name }) => name));
  for (const [i, { name, expression }] of all.entries()) {
    const at = `${field}[${i}]`;
    if (expression.trim() === '') errors.push(fieldRequired(`${at}.expression`, ''));
    errors.push(
      ...validateExpression(expression.trim(), expressionTypes({ params }), ['bool'], { field: `${at}.expression` }),
    );
    if (name === '') errors.push(fieldRequired(`${at}.name`, ''));
    else {
      errors.push(...qualifiedName(name).map((text) => fieldInvalid(`${at}.name`, name, text)));
      if (isRepeated[i]) errors.push(fieldDuplicate(`${at}.name`, name));
    }
  }
  return errors;
}
