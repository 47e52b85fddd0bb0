import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { parsePortRange } from '../../apiserver/allocation/port-range.ts';
import { parseServiceRanges, type ServiceNetwork } from '../../apiserver/allocation/service-network.ts';
import { parseIp } from '../../apiserver/api/meta/ip.ts';
import { endpointIp } from '../../apiserver/api/meta/ip-rules.ts';
import type { Settings } from '../settings.ts';
import { invalidValue, UsageError } from '../usage-error.ts';
import type { ApiServerSettings } from './settings.ts';

export function bindAddress(settings: Settings): string {
  const address = settings.get('bind-address');
  if (isIP(address) === 0) throw invalidValue('bind-address', address, 'must be an IP address');
  return address;
}

export function serviceNetwork(settings: Settings): ServiceNetwork {
  const cidrs = settings.get('service-cluster-ip-range');
  const ports = settings.get('service-node-port-range');
  const ranges = parseServiceRanges(cidrs);
  if (typeof ranges === 'string') throw invalidValue('service-cluster-ip-range', cidrs, ranges);
  const nodePorts = parsePortRange(ports);
  if (nodePorts === undefined || nodePorts.first === 0)
    throw invalidValue('service-node-port-range', ports, 'must be like 30000-32767');
  return { ranges, nodePorts };
}

const RECONCILERS = ['lease', 'master-count', 'none'];

export function endpoint(settings: Settings): ApiServerSettings['endpoint'] {
  const type = settings.get('endpoint-reconciler-type');
  if (!RECONCILERS.includes(type))
    throw new UsageError(
      `--endpoint-reconciler-type must be one of ${RECONCILERS.join(', ')}, not "${type}"`,
      'endpoint-reconciler-type',
    );
  const given = settings.get('advertise-address') || bindAddress(settings);
  return { address: isReachable(given) ? given : ownAddress(given), isKept: type !== 'none' };
}

/** Pods cannot reach a loopback or wildcard address. */
const isReachable = (address: string): boolean =>
  parseIp(address)?.hasLeadingZeros === false && endpointIp('', address).length === 0;

/** Returns this machine's first externally reachable address, preferring the IP family of `like`. */
function ownAddress(like: string): string | undefined {
  const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  const found = all.filter(({ internal, address }) => !internal && isReachable(address));
  const family = like.includes(':') ? 'IPv6' : 'IPv4';
  return (found.find((address) => address.family === family) ?? found[0])?.address;
}
