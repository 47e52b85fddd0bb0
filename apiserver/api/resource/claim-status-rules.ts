import {
  type FieldError,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  fieldTooLong,
  fieldTooMany,
} from '../../errors.ts';
import { sortedJson } from '../../scheme/exact-json.ts';
import { validateNodeSelector } from '../core/selector-rules.ts';
import { validateConditions } from '../meta/conditions.ts';
import { interfaceAddress } from '../meta/ip-rules.ts';
import { immutable } from '../meta/rules.ts';
import { type RequestNames, requestNamesOf, validateRequestName, validateRequestNames } from './claim-rules.ts';
import {
  type AllocatedDeviceStatus,
  type AllocationResult,
  allocationResult,
  type DeviceAllocationConfiguration,
  type DeviceRequestAllocationResult,
  type NetworkDeviceData,
  type ResourceClaim,
  type ResourceClaimConsumerReference,
} from './resource-claim.ts';
import {
  RESOURCE_LIMITS as LIMITS,
  validateBindingConditions,
  validateCapacities,
  validateConfiguration,
  validateDriverName,
  validateLabelText,
  validateList,
  validatePoolName,
  validateRaw,
  validateSkippedOperations,
} from './rules.ts';

/** Validation of a claim's allocation and consumers. Source: Kubernetes pkg/apis/resource/validation. */

const MAX_CONSUMERS = 256;
const MAX_CONDITIONS = 8;
const MAX_ADDRESSES = 16;
const UUID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

export function validateClaimStatus(next: ResourceClaim, old: ResourceClaim): readonly FieldError[] {
  const { allocation, reservedFor = [], devices } = next.status;
  const allocated = new Set((allocation?.devices.results ?? []).map(deviceKey));
  return [
    ...validateList(reservedFor, MAX_CONSUMERS, 'status.reservedFor', validateConsumer, ({ uid }) => uid),
    ...validateList(
      devices,
      -1,
      'status.devices',
      (device, at) => validateDeviceStatus(device, at, allocated),
      deviceKey,
    ),
    ...validateReservation(next, old),
    ...validateAllocationChange(allocation, old.status.allocation, requestNamesOf(next.spec.devices)),
  ];
}

const deviceKey = (at: Pick<AllocatedDeviceStatus, 'driver' | 'pool' | 'device' | 'shareID'>): string =>
  `${at.driver}/${at.pool}/${at.device}${at.shareID === undefined ? '' : `/${at.shareID}`}`;

function validateConsumer(
  { resource, name, uid }: ResourceClaimConsumerReference,
  field: string,
): readonly FieldError[] {
  return Object.entries({ resource, name, uid }).flatMap(([part, text]) =>
    text === '' ? [fieldRequired(`${field}.${part}`, '')] : [],
  );
}

function validateReservation(next: ResourceClaim, old: ResourceClaim): readonly FieldError[] {
  const { reservedFor = [], allocation } = next.status;
  if (reservedFor.length === 0) return [];
  const field = 'status.reservedFor';
  if (allocation === undefined) return [fieldForbidden(field, 'may not be specified when `allocated` is not set')];
  const before = new Set((old.status.reservedFor ?? []).map(sortedJson));
  const added = reservedFor.some((consumer) => !before.has(sortedJson(consumer)));
  if (next.metadata.deletionTimestamp === undefined || !added) return [];
  const why = 'new entries may not be added while `deallocationRequested` or `deletionTimestamp` are set';
  return [fieldForbidden(field, why)];
}

function validateAllocationChange(
  next: AllocationResult | undefined,
  old: AllocationResult | undefined,
  names: RequestNames,
): readonly FieldError[] {
  const field = 'status.allocation';
  if (next === undefined) return [];
  if (old !== undefined) return immutable(next, old, field, allocationResult);
  const { results, config } = next.devices;
  return [
    ...validateList(results, LIMITS.requests, `${field}.devices.results`, (one, at) => validateResult(one, at, names)),
    ...validateList(config, 2 * LIMITS.configs, `${field}.devices.config`, (one, at) =>
      validateAllocatedConfig(one, at, names),
    ),
    ...(next.nodeSelector === undefined ? [] : validateNodeSelector(next.nodeSelector, `${field}.nodeSelector`)),
  ];
}

function validateResult(result: DeviceRequestAllocationResult, field: string, names: RequestNames) {
  return [
    ...validateRequestName(result.request, `${field}.request`, names),
    ...validateDriverName(result.driver, `${field}.driver`),
    ...validatePoolName(result.pool, `${field}.pool`),
    ...validateLabelText(result.device, `${field}.device`),
    ...validateBindingConditions(result.bindingConditions, result.bindingFailureConditions, field),
    ...validateShare(result.shareID, `${field}.shareID`),
    ...validateCapacities(result.consumedCapacity, `${field}.consumedCapacity`),
    ...validateSkippedOperations(result.skipNodeOperations, `${field}.skipNodeOperations`),
  ];
}

function validateShare(id: string | undefined, field: string): readonly FieldError[] {
  if (id === undefined || UUID.test(id)) return [];
  const why =
    'uid must be in RFC 4122 normalized form, `xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx` with lowercase hexadecimal characters';
  const length = `error validating uid: invalid UUID length: ${id.length}`;
  return [fieldInvalid(field, id, UUID.test(id.toLowerCase()) ? why : length)];
}

function validateAllocatedConfig(config: DeviceAllocationConfiguration, field: string, names: RequestNames) {
  const { source, requests } = config;
  const sources = ['FromClaim', 'FromClass'];
  return [
    ...(source === ''
      ? [fieldRequired(`${field}.source`, '')]
      : sources.includes(source)
        ? []
        : [fieldNotSupported(`${field}.source`, source, sources)]),
    ...validateRequestNames(requests, `${field}.requests`, names),
    ...validateConfiguration(config, field),
  ];
}

function validateDeviceStatus(device: AllocatedDeviceStatus, field: string, allocated: ReadonlySet<string>) {
  const { driver, pool, device: name, shareID, conditions, data, networkData } = device;
  const found = conditions?.length ?? 0;
  const key = deviceKey(device);
  const shown = { Driver: driver, Pool: pool, Device: name, ShareID: shareID ?? '' };
  return [
    ...validateDriverName(driver, `${field}.driver`),
    ...validatePoolName(pool, `${field}.pool`),
    ...validateLabelText(name, `${field}.device`),
    ...validateShare(shareID, `${field}.shareID`),
    ...(allocated.has(key) ? [] : [fieldInvalid(field, shown, 'must be an allocated device in the claim')]),
    ...(found > MAX_CONDITIONS ? [fieldTooMany(`${field}.conditions`, found, MAX_CONDITIONS)] : []),
    ...validateConditions(conditions, `${field}.conditions`),
    ...(data === undefined ? [] : validateRaw(data, LIMITS.parameterBytes, `${field}.data`)),
    ...(networkData === undefined ? [] : validateNetwork(networkData, `${field}.networkData`)),
  ];
}

function validateNetwork({ interfaceName = '', hardwareAddress = '', ips }: NetworkDeviceData, field: string) {
  return [
    ...(interfaceName.length > 256 ? [fieldTooLong(`${field}.interfaceName`, 256)] : []),
    ...(hardwareAddress.length > 128 ? [fieldTooLong(`${field}.hardwareAddress`, 128)] : []),
    ...validateList(
      ips,
      MAX_ADDRESSES,
      `${field}.ips`,
      (ip, at) => interfaceAddress(at, ip),
      (ip) => ip,
    ),
  ];
}

/** Drops the statuses of devices that the update deallocates. */
export function dropDeallocatedDevices({ status }: ResourceClaim, { status: old }: ResourceClaim): void {
  const released = new Set((old.allocation?.devices.results ?? []).map(deviceKey));
  for (const result of status.allocation?.devices.results ?? []) released.delete(deviceKey(result));
  const kept = (status.devices ?? []).filter((device) => !released.has(deviceKey(device)));
  if (kept.length === 0) delete status.devices;
  else status.devices = kept;
}
