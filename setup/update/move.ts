import { isDeepStrictEqual } from 'node:util';
import { UsageError } from '../../config/usage-error.ts';
import { hostOf } from '../../server/host/url.ts';
import { nodeIpOf } from '../inspect.ts';
import type { ClusterView, Facts, Setup } from '../model.ts';
import type { UpdateRequest } from './request.ts';

/** The next step in a change of this machine's address, or of the masters' addresses. */
export type Move =
  | { readonly phase: 'none' }
  /** This run writes the new addresses into the machine's files. The other machines may still have the old ones. */
  | { readonly phase: 'files'; readonly nodeIp: string }
  /** An earlier run has written the files. Pods that use the old address still have to restart. */
  | { readonly phase: 'pods' };

/** Returns the next step from the recorded setup, and from the result of `withAddresses`. */
export function decideMove(setup: Pick<Setup, 'cluster' | 'move'>, addressed: ClusterView): Move {
  if (setup.move === 'files' || !isDeepStrictEqual(addressed, setup.cluster))
    return { phase: 'files', nodeIp: nodeIpOf(addressed) };
  return { phase: setup.move ?? 'none' };
}

/** Returns the cluster with the addresses that the flags give. It does no I/O. Errors: UsageError. */
export function withAddresses(known: ClusterView, request: UpdateRequest, { networks }: Facts): ClusterView {
  const { masters } = request.update;
  const isMaster = request.role === 'master';
  const isLocal = (address: string): boolean => networks.some((network) => network.startsWith(`${address}/`));
  const listed = isMaster ? masters?.map(hostOf).find(isLocal) : undefined;
  const address = request.address ?? listed ?? known.address;
  if (!isLocal(address))
    throw new UsageError(`${address} is not an address of this machine; set --advertise-address to its new one`);
  if (address.includes(':') !== known.address.includes(':'))
    throw new UsageError('a machine cannot move between IPv4 and IPv6');
  if (isMaster && masters?.map(hostOf).includes(address) === false)
    throw new UsageError(`--masters must list the IP addresses of all masters, including this one's, ${address}`);
  const moved = (url: string): string => (hostOf(url) === known.address ? url.replace(known.address, address) : url);
  return { ...known, address, apiUrls: masters ?? known.apiUrls.map(moved) };
}
