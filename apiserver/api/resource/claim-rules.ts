import { type FieldError, fieldInvalid, fieldNotSupported, fieldRequired } from '../../errors.ts';
import { byName } from '../../scheme/lists.ts';
import { dns1123Subdomain } from '../../scheme/names.ts';
import { serves } from '../gates/serving.ts';
import type {
  DeviceClaim,
  DeviceConstraint,
  DeviceRequest,
  DeviceSubRequest,
  ExactDeviceRequest,
  ResourceClaimSpec,
} from './resource-claim.ts';
import {
  RESOURCE_LIMITS as LIMITS,
  validateCapacities,
  validateConfiguration,
  validateFullAttributeName,
  validateLabelText,
  validateList,
  validateSelectors,
  validateToleration,
} from './rules.ts';

/** Validation of the spec of a claim. Source: Kubernetes pkg/apis/resource/{v1/defaults.go,validation}. */

export function defaultClaim({ devices }: ResourceClaimSpec): void {
  for (const { exactly, firstAvailable = [] } of devices.requests ?? []) {
    for (const request of exactly === undefined ? firstAvailable : [exactly, ...firstAvailable]) {
      request.allocationMode ||= 'ExactCount';
      if (request.allocationMode === 'ExactCount') request.count ||= 1;
      for (const toleration of request.tolerations ?? []) toleration.operator ||= 'Equal';
    }
  }
}

/** Whether a text names a request of the claim, or one of its alternatives: `gpu`, `gpu/large`. */
export type RequestNames = (name: string) => boolean;

export function requestNamesOf({ requests }: DeviceClaim): RequestNames {
  const names = new Map((requests ?? []).map(({ name, firstAvailable }) => [name, byName(firstAvailable)]));
  return (text) => {
    const [request = '', alternative, ...more] = text.split('/');
    const alternatives = names.get(request);
    if (more.length > 0 || alternatives === undefined) return false;
    return alternative === undefined || alternatives.has(alternative);
  };
}

export function validateClaimSpec({ devices }: ResourceClaimSpec, field: string): readonly FieldError[] {
  const names = requestNamesOf(devices);
  const at = `${field}.devices`;
  return [
    ...validateList(devices.requests, LIMITS.requests, `${at}.requests`, validateRequest, ({ name }) => name),
    ...validateList(devices.constraints, LIMITS.constraints, `${at}.constraints`, (one, where) =>
      validateConstraint(one, where, names),
    ),
    ...validateList(devices.config, LIMITS.configs, `${at}.config`, (one, where) => [
      ...validateRequestNames(one.requests, `${where}.requests`, names),
      ...validateConfiguration(one, where),
    ]),
  ];
}

export const validateRequestNames = (
  requests: readonly string[] | undefined,
  field: string,
  names: RequestNames,
): readonly FieldError[] =>
  validateList(
    requests,
    LIMITS.requests,
    field,
    (name, at) => validateRequestName(name, at, names),
    (name) => name,
  );

export function validateRequestName(name: string, field: string, names: RequestNames): readonly FieldError[] {
  const why = "must be the name of a request in the claim or the name of a request and a subrequest separated by '/'";
  const parts = name.split('/');
  if (parts.length > 2) return [fieldInvalid(field, name, why)];
  return [
    ...parts.flatMap((part) => validateLabelText(part, field)),
    ...(names(name) ? [] : [fieldInvalid(field, name, why)]),
  ];
}

function validateRequest({ name, exactly, firstAvailable = [] }: DeviceRequest, field: string): readonly FieldError[] {
  const errors = [...validateLabelText(name, `${field}.name`)];
  const why = 'exactly one of `exactly` or `firstAvailable` is required';
  const several = firstAvailable.length > 0;
  if (exactly === undefined && !several) return [...errors, fieldRequired(field, why)];
  const both = exactly && several ? [fieldInvalid(field, undefined, `${why}, but multiple fields are set`)] : [];
  if (both.length > 0 && serves({ since: '1.35', until: '1.36' })) return [...errors, ...both];
  const alternatives = validateList(
    firstAvailable,
    LIMITS.alternatives,
    `${field}.firstAvailable`,
    (one, at) => [...validateLabelText(one.name, `${at}.name`), ...validateDevices(one, at)],
    (one) => one.name,
  );
  return [...errors, ...alternatives, ...(exactly ? validateDevices(exactly, `${field}.exactly`) : []), ...both];
}

function validateDevices(request: ExactDeviceRequest | DeviceSubRequest, field: string): readonly FieldError[] {
  const { deviceClassName, selectors, allocationMode = '', count = 0, tolerations = [] } = request;
  const at = `${field}.deviceClassName`;
  return [
    ...(deviceClassName === ''
      ? [fieldRequired(at, '')]
      : dns1123Subdomain(deviceClassName).map((text) => fieldInvalid(at, deviceClassName, text))),
    ...validateSelectors(selectors, `${field}.selectors`),
    ...validateMode(allocationMode, count, field),
    ...tolerations.flatMap((toleration, i) => validateToleration(toleration, `${field}.tolerations[${i}]`)),
    ...validateCapacities(request.capacity?.requests, `${field}.capacity.requests`),
  ];
}

function validateMode(mode: string, count: number, field: string): readonly FieldError[] {
  if (mode === 'All') {
    const why = "must not be specified when allocationMode is 'All'";
    return count === 0 ? [] : [fieldInvalid(`${field}.count`, count, why)];
  }
  if (mode === 'ExactCount')
    return count > 0 ? [] : [fieldInvalid(`${field}.count`, count, 'must be greater than zero')];
  return [fieldNotSupported(`${field}.allocationMode`, mode, ['All', 'ExactCount'])];
}

function validateConstraint(constraint: DeviceConstraint, field: string, names: RequestNames): readonly FieldError[] {
  const { requests, matchAttribute, distinctAttribute } = constraint;
  const errors = validateRequestNames(requests, `${field}.requests`, names);
  if (matchAttribute !== undefined)
    return [...errors, ...validateFullAttributeName(matchAttribute, `${field}.matchAttribute`)];
  if (distinctAttribute !== undefined)
    return [...errors, ...validateFullAttributeName(distinctAttribute, `${field}.distinctAttribute`)];
  if (!serves({ gate: 'DRAConsumableCapacity' })) return [...errors, fieldRequired(`${field}.matchAttribute`, '')];
  const why = 'exactly one of "matchAttribute" or "distinctAttribute" is required, but multiple fields are set';
  return [...errors, fieldRequired(field, why)];
}
