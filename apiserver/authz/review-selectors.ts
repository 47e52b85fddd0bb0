import type { ResourceAttributes } from '../api/authorization/access-review-shapes.ts';
import { validateRequirement } from '../api/meta/label-selector.ts';
import { ApiError, type FieldError, fieldInvalid, fieldRequired } from '../errors.ts';
import { parseFieldSelector } from '../selectors/field-selector.ts';
import { labelRequirements } from '../selectors/label-selector.ts';
import type { AccessAttributes } from './authorizer.ts';

/**
 * Converts an access review's selectors to request form. Other API servers send them when a user restricts a list.
 * Requirements that a request cannot express are dropped, which makes the review cover more objects. Source:
 * pkg/registry/authorization/util/helpers.go.
 */
export function selectorsIn({
  fieldSelector,
  labelSelector,
}: ResourceAttributes): Pick<AccessAttributes, 'fieldSelector' | 'labelSelector' | 'keepsOrder'> {
  const fields = (fieldSelector?.requirements ?? []).flatMap(fieldTerm);
  const labels = (labelSelector?.requirements ?? []).flatMap(labelTerm);
  return {
    fieldSelector: fieldSelector?.rawSelector || fields.join(','),
    labelSelector: labelSelector?.rawSelector || labels.join(','),
    keepsOrder: { fields: fields.length > 0, labels: labels.length > 0 },
  };
}

/** Source: pkg/apis/authorization/validation. */
export function selectorErrors(attributes: ResourceAttributes): readonly FieldError[] {
  return SELECTORS.flatMap((name) => {
    const selector = attributes[name];
    if (!selector) return [];
    const { rawSelector = '' } = selector;
    const isParsed = (selector.requirements ?? []).length > 0;
    const path = `spec.resourceAttributes.${name}`;
    const errors = (selector.requirements ?? []).flatMap((requirement, i) =>
      requirementErrors(name, requirement, `${path}.requirements[${i}]`),
    );
    if (rawSelector !== '' && isParsed)
      errors.unshift(
        fieldInvalid(`${path}.rawSelector`, rawSelector, 'may not specified at the same time as requirements'),
      );
    if (rawSelector === '' && !isParsed)
      errors.push(
        fieldRequired(`${path}.requirements`, `when ${path} is specified, requirements or rawSelector is required`),
      );
    return errors;
  });
}

/** An unknown operator is allowed, because a newer client may send one. */
function requirementErrors(name: SelectorName, requirement: Requirement, field: string): readonly FieldError[] {
  const errors = validateRequirement(requirement, field, false).filter((error) => error.field !== `${field}.operator`);
  if (name === 'labelSelector') return errors;
  // The keys and values of fields are any strings.
  const ofCount = errors.filter((error) => error.field === `${field}.values`);
  return requirement.key === '' ? [fieldRequired(`${field}.key`, 'must be specified'), ...ofCount] : ofCount;
}

/** Returns a review's `evaluationError` for selectors that the decision did not consider; empty if there is none. */
export function ignoredSelectors(attributes: ResourceAttributes): string {
  return SELECTORS.flatMap((name) => {
    const { rawSelector = '', requirements = [] } = attributes[name] ?? {};
    const isField = name === 'fieldSelector';
    const used = requirements.flatMap(isField ? fieldTerm : labelTerm).length;
    const parse = isField ? parseFieldSelector : labelRequirements;
    if (used === requirements.length && parses(() => parse(rawSelector))) return [];
    return [`spec.resourceAttributes.${name} ${used > 0 ? 'partially ignored' : 'ignored'} due to parse error`];
  }).join('; ');
}

const SELECTORS = ['fieldSelector', 'labelSelector'] as const;
type SelectorName = (typeof SELECTORS)[number];

type Requirement = Parameters<typeof validateRequirement>[0];

function fieldTerm({ key, operator, values = [] }: Requirement): readonly string[] {
  const [value] = values;
  if (value === undefined || values.length > 1 || (operator !== 'In' && operator !== 'NotIn')) return [];
  // Such a key would be read as further terms.
  if (/[\\,=!]/.test(key)) return [];
  return [`${key}${operator === 'In' ? '=' : '!='}${value.replace(/[\\,=]/g, '\\$&')}`];
}

function labelTerm({ key, operator, values = [] }: Requirement): readonly string[] {
  const list = `(${values.join(',')})`;
  const term = new Map([
    ['In', `${key} in ${list}`],
    ['NotIn', `${key} notin ${list}`],
    ['Exists', key],
    ['DoesNotExist', `!${key}`],
  ]).get(operator);
  return term !== undefined && parses(() => labelRequirements(term)) ? [term] : [];
}

function parses(parse: () => unknown): boolean {
  try {
    parse();
    return true;
  } catch (error) {
    if (error instanceof ApiError) return false;
    throw error;
  }
}
