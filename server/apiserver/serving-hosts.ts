import { formatIp } from '../../apiserver/api/meta/ip.ts';
import type { ApiServerSettings } from '../../config/apiserver/settings.ts';

/** Returns the names and addresses of this server, including those of the Service `kubernetes`, which Pods use. */
export function servingHosts({ hosts, bindAddress, serviceNetwork }: ApiServerSettings): readonly string[] {
  const bound = bindAddress === '0.0.0.0' || bindAddress === '::' ? [] : [bindAddress];
  return [...hosts, ...bound, ...serviceNetwork.ranges.map(({ family, first }) => formatIp(family, first + 1n))];
}
