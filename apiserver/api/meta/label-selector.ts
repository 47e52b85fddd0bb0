import { type FieldError, fieldForbidden, fieldInvalid, fieldRequired } from '../../errors.ts';
import { isAmong } from '../../scheme/lists.ts';
import type { LabelSelector, LabelSelectorRequirement } from '../../scheme/meta-v1.ts';
import { validateLabels } from '../../scheme/metadata.ts';
import { labelValue, qualifiedName } from '../../scheme/names.ts';

/** The selectors of API objects (`spec.selector`). Source: apimachinery apis/meta/v1/{helpers.go,validation}. */

export type Labels = Readonly<Record<string, string>>;

/**
 * Validates a selector. `lenient`: values need not have the form of label values (objects that were stored before that
 * was checked).
 */
export function validateLabelSelector(
  selector: LabelSelector | undefined | null,
  field: string,
  options: { readonly lenient?: boolean } = {},
): readonly FieldError[] {
  const errors = [...validateLabels(selector?.matchLabels, `${field}.matchLabels`)];
  for (const [i, requirement] of (selector?.matchExpressions ?? []).entries()) {
    errors.push(...validateRequirement(requirement, `${field}.matchExpressions[${i}]`, options.lenient === true));
  }
  return errors;
}

/** Validates one requirement of a label selector. With `lenient`, its values may be any strings. */
export function validateRequirement(
  { key, operator, values = [] }: LabelSelectorRequirement,
  field: string,
  lenient: boolean,
): readonly FieldError[] {
  const errors: FieldError[] = [];
  if (operator === 'In' || operator === 'NotIn') {
    if (values.length === 0)
      errors.push(fieldRequired(`${field}.values`, "must be specified when `operator` is 'In' or 'NotIn'"));
  } else if (operator === 'Exists' || operator === 'DoesNotExist') {
    if (values.length > 0)
      errors.push(
        fieldForbidden(`${field}.values`, "may not be specified when `operator` is 'Exists' or 'DoesNotExist'"),
      );
  } else errors.push(fieldInvalid(`${field}.operator`, operator, 'not a valid selector operator'));
  for (const text of qualifiedName(key)) errors.push(fieldInvalid(`${field}.key`, key, text));
  if (lenient) return errors;
  for (const [i, value] of values.entries()) {
    for (const text of labelValue(value)) errors.push(fieldInvalid(`${field}.values[${i}]`, value, text));
  }
  return errors;
}

/** Selects nothing when there is no selector, everything when it is empty. */
export function selects(selector: LabelSelector | undefined | null, labels: Labels | undefined): boolean {
  if (selector === undefined || selector === null) return false;
  const { matchLabels, matchExpressions = [] } = selector;
  const labelOf = (key: string): string | undefined =>
    labels !== undefined && Object.hasOwn(labels, key) ? labels[key] : undefined;
  return (
    hasLabels(labels, matchLabels) &&
    matchExpressions.every((requirement) => satisfies(requirement, labelOf(requirement.key)))
  );
}

/** The entries of large, frozen sets of labels. Listing them costs far more than finding the first mismatch. */
const listed = new WeakMap<Labels, readonly (readonly [string, string])[]>();
const FEW_LABELS = 16;

/** Reports whether `labels` include all of `wanted`. */
export function hasLabels(labels: Labels | undefined, wanted: Labels | undefined): boolean {
  if (wanted === undefined) return true;
  let entries = listed.get(wanted);
  if (entries === undefined) {
    entries = Object.entries(wanted);
    if (entries.length > FEW_LABELS && Object.isFrozen(wanted)) listed.set(wanted, entries);
  }
  return entries.every(([key, value]) => labels?.[key] === value);
}

function satisfies({ operator, values = [] }: LabelSelectorRequirement, value: string | undefined): boolean {
  switch (operator) {
    case 'In':
      return value !== undefined && isAmong(values, value);
    case 'NotIn':
      return value === undefined || !isAmong(values, value);
    case 'Exists':
      return value !== undefined;
    case 'DoesNotExist':
      return value === undefined;
    default:
      return false;
  }
}

/** `a=b,c in (d,e),!f`, as kubectl and `/scale` show a selector; '' for an empty one. */
export function selectorText(selector: LabelSelector | undefined | null): string {
  const parts: [key: string, text: string][] = [];
  for (const [key, value] of Object.entries(selector?.matchLabels ?? {})) parts.push([key, `${key}=${value}`]);
  for (const { key, operator, values = [] } of selector?.matchExpressions ?? []) {
    const list = `(${[...values].sort().join(',')})`;
    const text = { In: `${key} in ${list}`, NotIn: `${key} notin ${list}`, Exists: key, DoesNotExist: `!${key}` }[
      operator
    ];
    parts.push([key, text ?? key]);
  }
  return parts
    .sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0))
    .map(([, text]) => text)
    .join(',');
}
