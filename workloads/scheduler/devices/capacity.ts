import type { CapacityRequestPolicyRange, DeviceCapacity } from '../../../apiserver/api/resource/resource-slice.ts';
import { type Features, isAvailable } from '../../../apiserver/scheme/features.ts';
import { formatQuantity, parseQuantity } from '../../../apiserver/scheme/quantity.ts';
import { type Amounts, effectiveEntries, lookUp, nanosOf, type Offer, qualify } from './offers.ts';

/** Quantities by the name of a capacity. */
export type Quantities = Readonly<Record<string, string>>;

type Consumption<T> =
  | { readonly type: 'consumes'; readonly value: T }
  /** Even the unused device cannot serve the request. */
  | { readonly type: 'unsuitable' }
  | { readonly type: 'invalid'; readonly message: string };

const UNSUITABLE = { type: 'unsuitable' } as const;
const MILLI = 10n ** 6n;
const UNIT = 10n ** 9n;
const MAX_INT64 = 2n ** 63n - 1n;
const NEGATIVE = 'capacity value is negative';

const consumes = <T>(value: T): Consumption<T> => ({ type: 'consumes', value });
const invalid = (message: string): Consumption<never> => ({ type: 'invalid', message });

/** Returns what a request consumes of each capacity of a device. Source: resource/v1 CapacityRequestPolicy. */
export function consumptionOf(
  { device, slice: { driver } }: Offer,
  requests: Quantities,
  { features, adminAccess }: { readonly features: Features; readonly adminAccess?: boolean | undefined },
): Consumption<Quantities> {
  const names = Object.keys(requests);
  const offered = names.filter((name) => lookUp(device.capacity, driver, name) !== undefined);
  const twice = offered.find((name) => offered.includes(`${driver}/${name}`));
  if (twice) return invalid(`capacity "${twice}" requested both as "${twice}" and as "${driver}/${twice}"`);
  if (offered.length < names.length) return UNSUITABLE;
  const capacities = effectiveEntries(device.capacity, driver);
  const amounts: [string, string][] = [];
  for (const [name, capacity] of capacities) {
    const request = lookUp(requests, driver, name);
    // Admin access consumes nothing, so the policy does not apply.
    const amount = adminAccess ? consumes(request ?? '0') : roundUp(request, capacity, features);
    if (amount.type === 'unsuitable') continue;
    if (amount.type === 'invalid') return invalid(`capacity "${qualify(name, driver)}": ${amount.message}`);
    const nanos = nanosOf(amount.value);
    if (nanos < 0n) return invalid(`capacity "${qualify(name, driver)}": ${NEGATIVE}`);
    if (nanos <= nanosOf(capacity.value)) amounts.push([name, amount.value]);
  }
  return amounts.length < capacities.length ? UNSUITABLE : consumes(Object.fromEntries(amounts));
}

/** Parses an allocation's `consumedCapacity`. A negative amount, which older releases can store, frees nothing. */
export function consumedAmounts(quantities: Quantities, driver: string): Amounts {
  const all = effectiveEntries(quantities, driver).map(([name, one]) => [qualify(name, driver), nanosOf(one)] as const);
  return new Map(all.map(([name, nanos]) => [name, nanos > 0n ? nanos : 0n]));
}

/** Returns the smallest amount that the policy allows and that covers the request. */
function roundUp(request: string | undefined, capacity: DeviceCapacity, features: Features): Consumption<string> {
  if (request === undefined) return consumes(capacity.requestPolicy?.default ?? capacity.value);
  const { validValues, validRange } = capacity.requestPolicy ?? {};
  const wanted = nanosOf(request);
  if (wanted < 0n) return invalid(`${NEGATIVE}: request ${request}`);
  if (validValues?.length) {
    const valid = validValues.find((one) => nanosOf(one) >= wanted);
    return valid === undefined ? UNSUITABLE : consumes(valid);
  }
  if (!validRange?.min) return consumes(request);
  if (wanted < nanosOf(validRange.min)) return consumes(validRange.min);
  const amount = roundToStep(request, validRange, features);
  const isAbove = amount.type === 'consumes' && validRange.max && nanosOf(amount.value) > nanosOf(validRange.max);
  return isAbove ? UNSUITABLE : amount;
}

/** Kubernetes counts steps in 64 bits: in thousandths if the gate and the range allow it, and otherwise in units. */
function roundToStep(request: string, range: CapacityRequestPolicyRange, features: Features): Consumption<string> {
  const step = parseQuantity(range.step ?? '0');
  if (step === undefined || step.nanos <= 0n) return consumes(request);
  const isFractional =
    isAvailable(features, { gate: 'DRAFractionalCapacityRange' }) && [range.min, range.max, range.step].every(isMilli);
  const unit = isFractional ? MILLI : UNIT;
  const wanted = ceilTo(nanosOf(request), unit);
  if (isFractional && !isMilli(request)) return overflow(`request ${request} is not a representable milli value`);
  if (wanted / unit > MAX_INT64) return overflow(`request ${request} exceeds MaxInt64`);
  const min = ceilTo(nanosOf(range.min), unit);
  const nanos = min + ceilTo(wanted - min, ceilTo(step.nanos, unit));
  if (nanos / unit <= MAX_INT64) return consumes(formatQuantity({ nanos, format: step.format }));
  const limit = isFractional ? 'the milli-value range' : 'MaxInt64';
  return overflow(`rounding request ${request} up to the next step passes ${limit}`);
}

const isMilli = (text?: string): boolean => nanosOf(text) % MILLI === 0n && nanosOf(text) / MILLI <= MAX_INT64;

const ceilTo = (amount: bigint, step: bigint): bigint => ((amount + step - 1n) / step) * step;

const overflow = (detail: string): Consumption<never> =>
  invalid(`capacity request cannot be represented in the device's range arithmetic: ${detail}`);
