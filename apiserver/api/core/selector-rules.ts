import { type FieldError, fieldDuplicate, fieldForbidden, fieldInvalid, fieldRequired } from '../../errors.ts';
import { repeats } from '../../scheme/lists.ts';
import { labelValue, qualifiedName, subdomainName } from '../../scheme/names.ts';
import type {
  NodeSelector,
  NodeSelectorRequirement,
  NodeSelectorTerm,
  TopologySelectorLabelRequirement,
  TopologySelectorTerm,
} from './selectors.ts';

/** Validation of node selectors. Source: Kubernetes apis/core/validation. */

type Errors = readonly FieldError[];

/** `lenient`: values need not have the form of label values (objects that were stored before that was checked). */
export function validateNodeSelector(
  { nodeSelectorTerms }: NodeSelector,
  field: string,
  options: { readonly lenient?: boolean } = {},
): Errors {
  const terms = `${field}.nodeSelectorTerms`;
  if ((nodeSelectorTerms ?? []).length === 0)
    return [fieldRequired(terms, 'must have at least one node selector term')];
  return (nodeSelectorTerms ?? []).flatMap((term, i) => validateNodeSelectorTerm(term, `${terms}[${i}]`, options));
}

export function validateNodeSelectorTerm(
  { matchExpressions = [], matchFields = [] }: NodeSelectorTerm,
  field: string,
  options: { readonly lenient?: boolean } = {},
): Errors {
  return [
    ...matchExpressions.flatMap((one, i) => validateExpression(one, `${field}.matchExpressions[${i}]`, options)),
    ...matchFields.flatMap((one, i) => validateField(one, `${field}.matchFields[${i}]`)),
  ];
}

function validateExpression(
  { key, operator, values = [] }: NodeSelectorRequirement,
  field: string,
  { lenient = false }: { readonly lenient?: boolean },
): Errors {
  const errors: FieldError[] = [];
  const count = values.length;
  if (operator === 'In' || operator === 'NotIn') {
    if (count === 0)
      errors.push(fieldRequired(`${field}.values`, "must be specified when `operator` is 'In' or 'NotIn'"));
  } else if (operator === 'Exists' || operator === 'DoesNotExist') {
    const why = "may not be specified when `operator` is 'Exists' or 'DoesNotExist'";
    if (count > 0) errors.push(fieldForbidden(`${field}.values`, why));
  } else if (operator === 'Gt' || operator === 'Lt') {
    if (count !== 1)
      errors.push(fieldRequired(`${field}.values`, "must be specified single value when `operator` is 'Lt' or 'Gt'"));
  } else errors.push(fieldInvalid(`${field}.operator`, operator, 'not a valid selector operator'));
  errors.push(...labelName(key, `${field}.key`));
  if (lenient) return errors;
  for (const [i, value] of values.entries())
    errors.push(...labelValue(value).map((text) => fieldInvalid(`${field}.values[${i}]`, value, text)));
  return errors;
}

function validateField({ key, operator, values = [] }: NodeSelectorRequirement, field: string): Errors {
  const errors: FieldError[] = [];
  if (operator !== 'In' && operator !== 'NotIn')
    errors.push(fieldInvalid(`${field}.operator`, operator, 'not a valid selector operator'));
  else if (values.length !== 1)
    errors.push(
      fieldRequired(
        `${field}.values`,
        "must be only one value when `operator` is 'In' or 'NotIn' for node field selector",
      ),
    );
  if (key !== 'metadata.name') return [...errors, fieldInvalid(`${field}.key`, key, 'not a valid field selector key')];
  for (const [i, value] of values.entries())
    errors.push(...subdomainName(value, false).map((text) => fieldInvalid(`${field}.values[${i}]`, value, text)));
  return errors;
}

export const labelName = (key: string, field: string): Errors =>
  qualifiedName(key).map((text) => fieldInvalid(field, key, text));

/** Validates topology terms, and rejects duplicates. */
export function validateTopologies(terms: readonly TopologySelectorTerm[], field: string): Errors {
  // kube-apiserver starts with one empty term for each term, so an empty term counts as a duplicate.
  const seen = new Map([['[]', terms.length]]);
  return terms.flatMap((term, i) => {
    const requirements = term.matchLabelExpressions ?? [];
    const place = `${field}[${i}]`;
    const isRepeated = repeats(requirements.map(({ key }) => key));
    const errors = requirements.flatMap((one, j) => [
      ...validateTopology(one, `${place}.matchLabelExpressions[${j}]`),
      ...(isRepeated[j] ? [fieldDuplicate(`${place}.matchLabelExpressions[${j}].key`, one.key)] : []),
    ]);
    const meaning = JSON.stringify(
      [...new Map(requirements.map(({ key, values }) => [key, [...new Set(values ?? [])].sort()]))].sort(),
    );
    const count = seen.get(meaning) ?? 0;
    seen.set(meaning, count + 1);
    // One error for each earlier equal term would be a quadratic number of errors.
    const duplicate = fieldDuplicate(`${place}.matchLabelExpressions`, '');
    return [...errors, ...Array<FieldError>(Math.min(count, MAX_EQUAL_TERMS)).fill(duplicate)];
  });
}

const MAX_EQUAL_TERMS = 16;

function validateTopology({ key, values }: TopologySelectorLabelRequirement, field: string): Errors {
  const all = values ?? [];
  const isRepeated = repeats(all);
  const repeated = all.flatMap((value, i) => (isRepeated[i] ? [fieldDuplicate(`${field}.values[${i}]`, value)] : []));
  return [
    ...(all.length === 0 ? [fieldRequired(`${field}.values`, '')] : []),
    ...repeated,
    ...labelName(key, `${field}.key`),
  ];
}
