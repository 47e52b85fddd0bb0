import type { CapacityRequirements } from '../../../apiserver/api/resource/device-selectors.ts';
import type { DeviceCapacity } from '../../../apiserver/api/resource/resource-slice.ts';
import { formatQuantity, parseQuantity } from '../../../apiserver/scheme/quantity.ts';
import { lookUp, type Offer } from './pools.ts';

/** The quantities that one allocation consumes of a device, by the name of the capacity. */
export type Share = Readonly<Record<string, string>>;

export const nanosOf = (text = '0'): bigint => parseQuantity(text)?.nanos ?? 0n;

/**
 * Returns what a request consumes of each capacity, or undefined if even the unused device cannot serve it. Source:
 * resource/v1 CapacityRequestPolicy.
 */
export function shareOf({ device, driver }: Offer, { requests = {} }: CapacityRequirements = {}): Share | undefined {
  const isOffered = ([name, amount]: [string, string]): boolean =>
    nanosOf(amount) >= 0n && lookUp(device.capacity, driver, name) !== undefined;
  if (!Object.entries(requests).every(isOffered)) return undefined;
  const amounts: [string, string][] = [];
  for (const [name, capacity] of Object.entries(device.capacity ?? {})) {
    const amount = roundUp(lookUp(requests, driver, name), capacity);
    if (amount === undefined || nanosOf(amount) > nanosOf(capacity.value)) return undefined;
    amounts.push([name, amount]);
  }
  return Object.fromEntries(amounts);
}

/** Returns the smallest amount that the policy allows and that covers the request, if there is one. */
function roundUp(request: string | undefined, { value, requestPolicy }: DeviceCapacity): string | undefined {
  if (request === undefined) return requestPolicy?.default ?? value;
  const { validValues, validRange } = requestPolicy ?? {};
  const wanted = nanosOf(request);
  if (validValues?.length) return validValues.find((one) => nanosOf(one) >= wanted);
  if (!validRange?.min) return request;
  const [min, step] = [nanosOf(validRange.min), nanosOf(validRange.step)];
  if (wanted < min) return validRange.min;
  const nanos = step > 0n ? min + ((wanted - min + step - 1n) / step) * step : wanted;
  if (nanos > nanosOf(validRange.max ?? value)) return undefined;
  return step > 0n ? formatQuantity({ nanos, format: 'binary' }) : request;
}
