import type { ClusterObjects, ServiceName } from './cluster-objects.ts';
import type { Node } from './core/node.ts';
import { isSimulatedAddress, SIMULATED } from './core/simulated-node.ts';

/**
 * The answers of an extension that simulates nodes. The functions below are not part of it, because every server of
 * the cluster must avoid simulated addresses, with or without the extension.
 */
export interface Simulation {
  /** The address to publish for an API server whose machine has none but loopback. */
  readonly apiServerAddress: string;
  /** Reports whether only simulated Pods can be behind a Service, so that its webhook or API is skipped. */
  isSimulatedService(service: ServiceName, objects: ClusterObjects): Promise<boolean>;
}

/** On a Service: the port on 127.0.0.1 that serves all of its ports, or pairs such as `443=9443,80=8080`. */
export const LOCAL_PORT = 'simulation.keelson/local-port';

/** Reports whether the cluster has nodes and all of them are simulated. */
export async function hasOnlySimulatedNodes(objects: ClusterObjects): Promise<boolean> {
  const nodes = await objects.list<Node>('nodes');
  return nodes.length > 0 && nodes.every(isSimulatedNode);
}

/** Reports whether a host is a simulated address. A cluster without simulated nodes may use these ranges for real. */
export async function isSimulatedHost(host: string, objects: ClusterObjects): Promise<boolean> {
  return isSimulatedAddress(host) && (await objects.list<Node>('nodes')).some(isSimulatedNode);
}

/** Returns the reason why a Service is not called. */
export const simulatedServiceText = ({ namespace, name }: ServiceName): string =>
  `the Pods of service ${namespace}/${name} are simulated, so no server runs there`;

const isSimulatedNode = ({ metadata }: Node): boolean => metadata.labels?.[SIMULATED] !== undefined;
