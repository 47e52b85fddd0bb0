import { type FieldError, fieldInvalid } from '../../errors.ts';
import { qualifiedName } from '../../scheme/names.ts';
import { parseQuantity, type Quantity } from '../../scheme/quantity.ts';

/**
 * Validation of resource names (`cpu`, `requests.memory`, `example.com/gpu`) and their amounts. Source: Kubernetes
 * apis/core/helper and apis/core/validation.
 */

type Errors = readonly FieldError[];

const COMPUTE = ['cpu', 'memory', 'ephemeral-storage'];
const COUNTED = [
  'pods',
  'resourcequotas',
  'services',
  'replicationcontrollers',
  'secrets',
  'configmaps',
  'persistentvolumeclaims',
  'services.nodeports',
  'services.loadbalancers',
];
const QUOTA: ReadonlySet<string> = new Set([
  ...COMPUTE,
  ...COMPUTE.map((name) => `requests.${name}`),
  ...COMPUTE.map((name) => `limits.${name}`),
  'requests.storage',
  ...COUNTED,
]);

const isHugePages = (name: string): boolean => name.startsWith('hugepages-');
/** Reports whether Kubernetes defines a resource, as opposed to a vendor (`example.com/gpu`). */
export const isNativeResource = (name: string): boolean => !name.includes('/') || name.includes('kubernetes.io/');
/** Reports whether a resource can be overcommitted. */
export const mayOvercommit = (name: string): boolean => isNativeResource(name) && !isHugePages(name);
/** Reports whether a resource is an extended resource, such as one of a device plugin. */
export const isExtendedResource = (name: string): boolean =>
  !isNativeResource(name) && !name.startsWith('requests.') && qualifiedName(`requests.${name}`).length === 0;
/** Reports whether Kubernetes defines a resource for quotas. */
export const isStandardQuotaResource = (name: string): boolean =>
  QUOTA.has(name) || isHugePages(name) || name.startsWith('requests.hugepages-');

/** Validates a resource name, which must be qualified or standard. */
export function validateResourceName(name: string, field: string): Errors {
  const errors = qualifiedName(name).map((text) => fieldInvalid(field, name, text));
  if (errors.length > 0 || name.includes('/') || name === 'storage' || isStandardQuotaResource(name)) return errors;
  return [fieldInvalid(field, name, 'must be a standard resource type or fully qualified')];
}

/** Validates the name of a container resource. */
export function validateContainerResourceName(name: string, field: string): Errors {
  const errors = validateResourceName(name, field);
  if (name.split('/').length === 1)
    return COMPUTE.includes(name) || isHugePages(name)
      ? errors
      : [...errors, fieldInvalid(field, name, 'must be a standard resource for containers')];
  return isNativeResource(name) || isExtendedResource(name)
    ? errors
    : [...errors, fieldInvalid(field, name, "doesn't follow extended resource name standard")];
}

/** Validates the name of a resource that a ResourceQuota limits. */
export function validateQuotaResourceName(name: string, field: string): Errors {
  const errors = validateResourceName(name, field);
  return name.includes('/') || isStandardQuotaResource(name)
    ? errors
    : [...errors, fieldInvalid(field, name, 'must be a standard resource for quota')];
}

const UNIT = 1_000_000_000n;

/** The quantity of a decoded object; one that was never set is zero. */
export const quantityOf = (text: string | undefined): Quantity =>
  parseQuantity(text ?? '0') ?? { nanos: 0n, format: 'decimal' };

/** Validates that an amount is not negative, and is an integer for a countable resource. */
export function validateResourceAmount(name: string, amount: string, field: string): Errors {
  const { nanos } = quantityOf(amount);
  const errors = nanos < 0n ? [fieldInvalid(field, amount, 'must be greater than or equal to 0')] : [];
  const isCounted = COUNTED.includes(name) || isExtendedResource(name);
  return isCounted && nanos % UNIT !== 0n ? [...errors, fieldInvalid(field, amount, 'must be an integer')] : errors;
}

/** Validates that an amount is greater than zero. */
export const positiveAmount = (amount: string, field: string): Errors =>
  quantityOf(amount).nanos > 0n ? [] : [fieldInvalid(field, amount, 'must be greater than zero')];

/** Validates that a capacity is not negative. */
export function validateCapacity(amount: string, field: string): Errors {
  const { nanos } = quantityOf(amount);
  // kube-apiserver shows the value in whole units, rounded away from zero.
  const units = -((-nanos + UNIT - 1n) / UNIT);
  return units < 0n ? [fieldInvalid(field, units, 'must be a valid resource quantity')] : [];
}
