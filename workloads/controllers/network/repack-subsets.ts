import type { EndpointAddress, EndpointPort, EndpointSubset } from '../../../apiserver/api/core/endpoints.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';

/** The ports that the same addresses offer. */
export interface PortGroup {
  readonly ports: readonly EndpointPort[];
  /** The distinct addresses, ready ones first. */
  readonly addresses: readonly { readonly address: EndpointAddress; readonly isReady: boolean }[];
}

/**
 * Brings the subsets of an Endpoints object into one form, whichever way its author divided them: each port is in one group, and ports that the same
 * addresses offer in the same state are together. An address that one subset calls ready and another one not is not ready.
 * Source: pkg/api/v1/endpoints RepackSubsets.
 */
export function repackSubsets(subsets: readonly EndpointSubset[]): readonly PortGroup[] {
  const pairs = subsets.reduce(
    (sum, { ports = [], addresses = [], notReadyAddresses = [] }) =>
      sum + ports.length * (addresses.length + notReadyAddresses.length),
    0,
  );
  if (pairs <= WORKLOAD_LIMITS.repackedPairs) return regroup(subsets);
  return subsets.flatMap(({ ports = [], ...subset }) => regroup([subset]).map((group) => ({ ...group, ports })));
}

function regroup(subsets: readonly EndpointSubset[]): readonly PortGroup[] {
  const addresses = new Map<string, EndpointAddress>();
  const states = new Map<string, { readonly port: EndpointPort | undefined; readonly ready: Map<string, boolean> }>();
  // Addresses without any port are a group, too.
  for (const subset of subsets)
    for (const port of subset.ports?.length ? subset.ports : [undefined]) {
      const id = JSON.stringify(port ?? null);
      const state = states.get(id) ?? { port, ready: new Map<string, boolean>() };
      states.set(id, state);
      const add = (address: EndpointAddress, isReady: boolean): void => {
        const key = JSON.stringify([address.ip, address.targetRef?.uid ?? '']);
        if (!addresses.has(key)) addresses.set(key, address);
        state.ready.set(key, isReady && state.ready.get(key) !== false);
      };
      for (const address of subset.addresses ?? []) add(address, true);
      for (const address of subset.notReadyAddresses ?? []) add(address, false);
    }
  const groups = new Map<string, { readonly ports: EndpointPort[]; readonly addresses: PortGroup['addresses'] }>();
  for (const { port, ready } of states.values()) {
    const id = JSON.stringify([...ready].sort(([a], [b]) => (a < b ? -1 : 1)));
    const group = groups.get(id) ?? { ports: [], addresses: inOrder(ready, addresses) };
    groups.set(id, group);
    if (port !== undefined) group.ports.push(port);
  }
  return [...groups.values()];
}

function inOrder(
  ready: ReadonlyMap<string, boolean>,
  addresses: ReadonlyMap<string, EndpointAddress>,
): PortGroup['addresses'] {
  const all = [...ready].flatMap(([key, isReady]) => {
    const address = addresses.get(key);
    return address === undefined ? [] : [{ address, isReady }];
  });
  return [...all.filter(({ isReady }) => isReady), ...all.filter(({ isReady }) => !isReady)];
}
