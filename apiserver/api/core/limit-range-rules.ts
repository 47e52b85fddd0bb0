import { type FieldError, fieldDuplicate, fieldForbidden, fieldInvalid, fieldRequired } from '../../errors.ts';
import { ownOf } from '../../scheme/json.ts';
import { repeats } from '../../scheme/lists.ts';
import { qualifiedName } from '../../scheme/names.ts';
import { compareQuantities } from '../../scheme/quantity.ts';
import type { LimitRangeItem } from './limit-range.ts';
import { mayOvercommit, quantityOf, validateContainerResourceName, validateResourceName } from './resource-names.ts';

/** Validation of a LimitRange. Source: Kubernetes apis/core/validation ValidateLimitRange. */

type Errors = readonly FieldError[];

export function validateLimits(items: readonly LimitRangeItem[], field: string): Errors {
  const isRepeated = repeats(items.map(({ type }) => type));
  return items.flatMap((item, i) => [
    ...validateType(item.type, `${field}[${i}].type`),
    ...(isRepeated[i] ? [fieldDuplicate(`${field}[${i}].type`, item.type)] : []),
    ...validateItem(item, `${field}[${i}]`),
  ]);
}

function validateType(type: string, field: string): Errors {
  const errors = qualifiedName(type).map((why) => fieldInvalid(field, type, why));
  const isKnown = type.includes('/') || ['Pod', 'Container', 'PersistentVolumeClaim'].includes(type);
  if (errors.length > 0 || isKnown) return errors;
  return [fieldInvalid(field, type, 'must be a standard limit type or fully qualified')];
}

const PARTS = ['max', 'min', 'default', 'defaultRequest', 'maxLimitRequestRatio'] as const;
type Part = (typeof PARTS)[number];

function validateItem(item: LimitRangeItem, field: string): Errors {
  const isPod = item.type === 'Pod';
  const validateName = isPod || item.type === 'Container' ? validateContainerResourceName : validateResourceName;
  const errors: FieldError[] = [];
  const names = new Set<string>();
  for (const part of PARTS) {
    const resources = Object.keys(item[part] ?? {});
    if (isPod && (part === 'default' || part === 'defaultRequest')) {
      if (resources.length > 0)
        errors.push(fieldForbidden(`${field}.${part}`, "may not be specified when `type` is 'Pod'"));
      continue;
    }
    if (part === 'maxLimitRequestRatio') errors.push(...validateClaimBounds(item, field));
    for (const name of resources) {
      errors.push(...validateName(name, `${field}.${part}[${name}]`));
      names.add(name);
    }
  }
  return [...errors, ...[...names].flatMap((name) => validateRelations(item, name, field))];
}

function validateClaimBounds({ type, min = {}, max = {} }: LimitRangeItem, field: string): Errors {
  if (type !== 'PersistentVolumeClaim' || min['storage'] !== undefined || max['storage'] !== undefined) return [];
  const why = 'either minimum or maximum storage value is required, but neither was provided';
  return [fieldRequired(`${field}.limits`, why)];
}

/** Validates the relations between the amounts of one resource. */
function validateRelations(item: LimitRangeItem, name: string, field: string): Errors {
  const of = (part: Part): string | undefined =>
    item.type === 'Pod' && part.startsWith('default') ? undefined : ownOf(item[part] ?? {}, name);
  const max = of('max');
  const min = of('min');
  const limit = of('default');
  const request = of('defaultRequest');
  const errors: FieldError[] = [];
  const mustNotExceed = (
    small: readonly [string, string | undefined],
    large: readonly [string, string | undefined],
    shown: readonly [Part, string | undefined],
  ): void => {
    if (small[1] === undefined || large[1] === undefined) return;
    if (compareQuantities(quantityOf(small[1]), quantityOf(large[1])) <= 0) return;
    const why = `${small[0]} value ${small[1]} is greater than ${large[0]} value ${large[1]}`;
    errors.push(fieldInvalid(`${field}.${shown[0]}[${name}]`, shown[1], why));
  };
  mustNotExceed(['min', min], ['max', max], ['min', min]);
  mustNotExceed(['min', min], ['default request', request], ['defaultRequest', request]);
  mustNotExceed(['default request', request], ['max', max], ['defaultRequest', request]);
  mustNotExceed(['default request', request], ['default limit', limit], ['defaultRequest', request]);
  mustNotExceed(['min', min], ['default', limit], ['default', min]);
  mustNotExceed(['default', limit], ['max', max], ['default', max]);
  errors.push(...validateRatio(of('maxLimitRequestRatio'), { min, max }, `${field}.maxLimitRequestRatio[${name}]`));
  if (limit === undefined || request === undefined || mayOvercommit(name)) return errors;
  if (compareQuantities(quantityOf(limit), quantityOf(request)) === 0) return errors;
  const why = `default value ${limit} must equal to defaultRequest value ${request} in ${name}`;
  return [...errors, fieldInvalid(`${field}.defaultRequest[${name}]`, request, why)];
}

function validateRatio(
  ratio: string | undefined,
  { min, max }: { readonly min: string | undefined; readonly max: string | undefined },
  field: string,
): Errors {
  if (ratio === undefined) return [];
  const value = Number(quantityOf(ratio).nanos) / 1e9;
  const errors = value < 1 ? [fieldInvalid(field, ratio, `ratio ${ratio} is less than 1`)] : [];
  if (min === undefined || max === undefined) return errors;
  const most = Number(quantityOf(max).nanos) / Number(quantityOf(min).nanos);
  if (value <= most) return errors;
  return [...errors, fieldInvalid(field, ratio, `ratio ${ratio} is greater than max/min = ${most.toFixed(6)}`)];
}
