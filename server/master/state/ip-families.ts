import { networkInterfaces } from 'node:os';
import { isLoopback } from '../../../config/member/exposure.ts';
import { Settings } from '../../../config/settings.ts';
import type { MasterRecord } from './directory.ts';

const SERVICE_RANGES = { IPv4: Settings.of('master').textOf('service-cluster-ip-range'), IPv6: 'fd00:10:96::/112' };
const LINK_LOCAL = /^(?:fe[89ab].:|169\.254\.)/;

/** Returns the family of an address, a range, or the first of several. */
export const familyOf = (text: string): 'IPv4' | 'IPv6' => (/^[^,]*:/.test(text) ? 'IPv6' : 'IPv4');

const interfaceWith = (address: string): readonly { readonly address: string }[] | undefined =>
  Object.values(networkInterfaces()).find((entries) => entries?.some((each) => each.address === address));

/** Reports whether an interface has the address. Binding does not show that where `ip_nonlocal_bind` is set. */
export const isOwnAddress = (address: string): boolean => interfaceWith(address) !== undefined;

/** Returns a routable address of the other family on the interface that has `address`, if there is one. */
export function secondaryAddress(address: string): string | undefined {
  return interfaceWith(address)
    ?.map((each) => each.address)
    .find((each) => familyOf(each) !== familyOf(address) && !isLoopback(each) && !LINK_LOCAL.test(each));
}

/** Returns the default --service-cluster-ip-range of a cluster whose first master has `address`. */
export function fittingRanges(address: string, { isDualStack }: { readonly isDualStack: boolean }): string {
  if (isLoopback(address)) return SERVICE_RANGES.IPv4;
  const secondary = isDualStack ? secondaryAddress(address) : undefined;
  return [address, secondary ?? []]
    .flat()
    .map((each) => SERVICE_RANGES[familyOf(each)])
    .join();
}

/**
 * Returns why the Service `kubernetes`, which has the first range's family, cannot lead to `address`. A loopback
 * address never becomes an endpoint. The message begins as kube-apiserver's does.
 */
export function familyMismatch(
  settings: Settings,
  { address, shared }: Pick<MasterRecord, 'address' | 'shared'>,
): string | undefined {
  const ranges = shared['service-cluster-ip-range'] ?? '';
  if (settings.get('endpoint-reconciler-type') === 'none') return undefined;
  if (isLoopback(address) || familyOf(ranges) === familyOf(address)) return undefined;
  return `service IP family "${ranges.split(',')[0]}" must match public address family "${address}": Pods cannot reach the API unless --advertise-address has the family of the first --service-cluster-ip-range`;
}
