import type { ClusterObjects, Simulation } from '../../apiserver/api/cluster-objects.ts';
import type { Node } from '../../apiserver/api/core/node.ts';
import { API_SERVER_ADDRESS, hostIpOf, isSimulatedAddress, podRangeOf } from './addresses.ts';
import { simulatedNodes } from './node-objects.ts';
import { isSimulatedService } from './services.ts';

/** Describes the `count` nodes that a server simulates. Any other node is real, whatever its labels and addresses. */
export function simulationOf(count: number): Simulation {
  const nodes = simulatedNodes(count);
  const names = new Set<string | undefined>(nodes.map(({ name }) => name));
  const networks = new Set(nodes.flatMap(({ index }) => [hostIpOf(index), podRangeOf(index)]));
  const hasAllNodes = async (objects: ClusterObjects): Promise<boolean> =>
    (await objects.list<Node>('nodes')).every(({ metadata }) => names.has(metadata.name));
  return {
    apiServerAddress: API_SERVER_ADDRESS,
    hasNode: (name) => names.has(name),
    hasAllNodes,
    // Real nodes may use the rest of the ranges.
    hasHost: async (host, objects) =>
      isSimulatedAddress(host) &&
      (networks.has(host) || networks.has(host.replace(/\.\d+$/, '.0/24')) || hasAllNodes(objects)),
    // Otherwise, a user who may create a Pod next to a real webhook could disable it while its own Pods are gone.
    hasService: async (service, objects) => (await isSimulatedService(service, objects)) && hasAllNodes(objects),
  };
}
