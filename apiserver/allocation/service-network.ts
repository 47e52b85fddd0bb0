import { type IpRange, parseCidr } from '../api/meta/ip.ts';
import { type PortRange, parsePortRange } from './port-range.ts';

/** The allocators of addresses and ports for Services. */
export interface ServiceNetwork {
  /** One range, or one of each family. The first range's family is the default for Services. */
  readonly ranges: readonly IpRange[];
  readonly nodePorts: PortRange;
}

const MAX_BITS = 20;

/**
 * Parses --service-cluster-ip-range, and returns its ranges or an error message. Source: Kubernetes
 * controlplane/apiserver/options validation.
 */
export function parseServiceRanges(text: string): readonly IpRange[] | string {
  const cidrs = text.split(',').map((cidr) => cidr.trim());
  if (cidrs.length > 2) return 'must not contain more than two entries';
  const ranges = cidrs.flatMap((cidr) => parseCidr(cidr) ?? []);
  if (ranges.length < cidrs.length) return 'must be one or two CIDRs';
  if (ranges.length === 2 && ranges[0]?.family === ranges[1]?.family)
    return 'the two ranges must be one of IPv4 and one of IPv6';
  for (const { family, bits, first, last } of ranges) {
    if (family === 'IPv6' && bits < 64) return 'the prefix of an IPv6 range must have 64 bits or more';
    if (family === 'IPv4' && 32 - bits > MAX_BITS) return `an IPv4 range must have at most 2^${MAX_BITS} addresses`;
    if (last - first < 7n) return 'a range must have at least 8 addresses';
  }
  return ranges;
}

/** kube-apiserver's own defaults. */
export const DEFAULT_SERVICE_RANGE = '10.0.0.0/24';
export const DEFAULT_NODE_PORTS = '30000-32767';

export const DEFAULT_SERVICE_NETWORK: ServiceNetwork = {
  ranges: parseServiceRanges(DEFAULT_SERVICE_RANGE) as readonly IpRange[],
  nodePorts: parsePortRange(DEFAULT_NODE_PORTS) as PortRange,
};
