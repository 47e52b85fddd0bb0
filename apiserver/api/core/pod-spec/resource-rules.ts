import {
  type FieldError,
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  fieldNotFound,
  fieldNotSupported,
  fieldRequired,
  ratcheted,
} from '../../../errors.ts';
import { emptyAt } from '../../../scheme/empty-lists.ts';
import { ownOf } from '../../../scheme/json.ts';
import { isAmong } from '../../../scheme/lists.ts';
import { compareQuantities, formatQuantity, parseQuantity } from '../../../scheme/quantity.ts';
import {
  mayOvercommit,
  quantityOf,
  validateContainerResourceName,
  validateResourceAmount,
  validateResourceName,
} from '../resource-names.ts';
import type { ResourceClaim, ResourceRequirements } from './containers.ts';
import type { PodSpec } from './pod-spec.ts';
import { amountsOfContainers, isHugePage, isPodResource } from './resources.ts';
import { type Errors, label } from './text-rules.ts';

/**
 * Validation of the resources of containers and Pods. Source: Kubernetes apis/core/validation
 * validateResourceRequirements.
 */

type NameRule = (name: string, field: string) => Errors;

/**
 * `claims`: the names of the Pod's resource claims. `nameRule`: validates resource names; by default, those of
 * containers.
 */
export function validateResources(
  { limits = {}, requests = {}, claims = [] }: ResourceRequirements,
  names: readonly string[],
  field: string,
  nameRule: NameRule = validateContainerResourceName,
): Errors {
  const errors: FieldError[] = [];
  const validator = (part: 'limits' | 'requests', name: string, amount: string, more: Errors): void => {
    const place = `${field}.${part}[${name}]`;
    errors.push(...nameRule(name, place), ...validateResourceAmount(name, amount, place), ...more);
    if (isHugePage(name) && !isWholePages(name, amount))
      errors.push(ratcheted(fieldInvalid(place, amount, `${amount} is not positive integer multiple of ${name}`)));
  };
  for (const name of Object.keys(limits).sort()) validator('limits', name, limits[name] ?? '', []);
  for (const name of Object.keys(requests).sort()) {
    const amount = requests[name] ?? '';
    validator('requests', name, amount, validateAgainstLimit(name, amount, ownOf(limits, name), field));
  }
  const all = [...Object.keys(limits), ...Object.keys(requests)];
  if (all.some(isHugePage) && !all.includes('cpu') && !all.includes('memory'))
    errors.push(fieldForbidden(field, 'HugePages require cpu or memory'));
  return [...errors, ...validateClaimNames(claims, names, `${field}.claims`)];
}

function validateAgainstLimit(name: string, amount: string, limit: string | undefined, field: string): Errors {
  if (limit === undefined)
    return mayOvercommit(name)
      ? []
      : [fieldRequired(`${field}.limits`, 'Limit must be set for non overcommitable resources')];
  const order = compareQuantities(quantityOf(amount), quantityOf(limit));
  if (order !== 0 && !mayOvercommit(name))
    return [fieldInvalid(`${field}.requests`, amount, `must be equal to ${name} limit of ${limit}`)];
  return order > 0
    ? [fieldInvalid(`${field}.requests`, amount, `must be less than or equal to ${name} limit of ${limit}`)]
    : [];
}

function isWholePages(name: string, amount: string): boolean {
  const size = parseQuantity(name.slice('hugepages-'.length))?.nanos ?? 0n;
  return size > 0n && quantityOf(amount).nanos % size === 0n;
}

/** Each error lists the Pod's claims, so the list needs a bound. */
const MAX_LISTED_CLAIMS = 32;

/** A container may use only the Pod's claims, each either once or once per request. */
function validateClaimNames(claims: readonly ResourceClaim[], names: readonly string[], field: string): Errors {
  const seen = new Set<string>();
  const requestCounts = new Map<string, number>();
  return claims.flatMap(({ name, request = '' }, i) => {
    const place = `${field}[${i}]`;
    if (name === '') return [fieldRequired(place, '')];
    const errors: FieldError[] = [];
    if (seen.has(name)) errors.push(fieldDuplicate(place, name));
    else {
      if (request !== '') errors.push(...label(request, `${place}.request`));
      const key = request === '' ? name : `${name}/${request}`;
      if (seen.has(key)) errors.push(fieldDuplicate(place, key));
      else if (request === '')
        for (let left = requestCounts.get(name) ?? 0; left > 0; left--) errors.push(fieldDuplicate(place, name));
      else requestCounts.set(name, (requestCounts.get(name) ?? 0) + 1);
      seen.add(key);
    }
    if (!isAmong(names, name)) {
      const known = names.length === 0 ? ' which is empty' : `: ${names.slice(0, MAX_LISTED_CLAIMS).sort().join(', ')}`;
      errors.push(fieldNotFound(place, name, `must be one of the names in pod.spec.resourceClaims${known}`));
    }
    return errors;
  });
}

/** Pod-level resources must cover those of the containers. */
export function validatePodResources(spec: PodSpec, names: readonly string[], field: string): Errors {
  const { resources, os } = spec;
  if (resources === undefined) return [];
  if (os?.name === 'windows') return [fieldForbidden(field, 'may not be set for a windows pod')];
  return [
    ...((resources.claims ?? emptyAt(resources, 'claims')) === undefined
      ? []
      : [fieldForbidden(`${field}.claims`, 'claims may not be set for Resources at pod-level')]),
    ...validateResources(resources, names, field, podResourceName),
    ...validateSums(spec, resources, field),
  ];
}

const podResourceName: NameRule = (name, field) => {
  const errors = validateResourceName(name, field);
  return errors.length > 0 || isPodResource(name)
    ? errors
    : [fieldNotSupported(field, name, ['cpu', 'hugepages-', 'memory'])];
};

function validateSums(spec: PodSpec, { limits = {}, requests = {} }: ResourceRequirements, field: string): Errors {
  const errors: FieldError[] = [];
  const sums = (part: 'limits' | 'requests', own: typeof limits, isCounted: (name: string) => boolean): void => {
    for (const [name, sum] of amountsOfContainers(spec, part)) {
      const amount = ownOf(own, name);
      if (amount === undefined || !isCounted(name) || compareQuantities(sum, quantityOf(amount)) <= 0) continue;
      const why = `must be greater than or equal to aggregate container ${part} of ${formatQuantity(sum)}`;
      errors.push(fieldInvalid(`${field}.${part}[${name}]`, amount, why));
    }
  };
  sums('requests', requests, () => true);
  sums('limits', limits, isHugePage);
  for (const [i, container] of (spec.containers ?? []).entries()) {
    for (const [name, limit] of Object.entries(container.resources.limits ?? {})) {
      const most = ownOf(limits, name);
      if (most === undefined || compareQuantities(quantityOf(limit), quantityOf(most)) <= 0) continue;
      const why = `must be less than or equal to pod limits of ${most}`;
      errors.push(fieldInvalid(`${field}.containers[${i}][${name}].limits`, limit, why));
    }
  }
  return errors;
}
