import { badRequest } from '../errors.ts';
import type { ConnectRequest } from '../registry/subresource.ts';
import type { WebhookClientConfig } from './admissionregistration/webhook-client-config.ts';
import type { ClusterObjects, ServiceName } from './cluster-objects.ts';

/** On a Service: the port on 127.0.0.1 that serves all of its ports, or pairs such as `443=9443,80=8080`. */
export const LOCAL_PORT = 'simulation.keelson/local-port';

/** Returns the reason why a Service is not called. */
export const simulatedServiceText = ({ namespace, name }: ServiceName): string =>
  `the Pods of service ${namespace}/${name} are simulated, so no server runs there`;

/** The reason why a fork does not open a connection. */
export const FORK_TEXT = 'a fork calls only local programs that are routed to it';

/**
 * Reports whether a webhook has a URL that a fork must not call. Loopback is not enough, because the fork may run on a
 * machine of its source. The bundle must also be the fork's CA, which no copied object can have.
 */
export function isUrlOfSource({ url = '', service, caBundle }: WebhookClientConfig, objects: ClusterObjects): boolean {
  const fork = objects.simulation?.fork;
  if (fork === undefined || service !== undefined) return false;
  const isLoopback = URL.canParse(url) && new URL(url).hostname === '127.0.0.1';
  return !isLoopback || Buffer.from(caBundle ?? '', 'base64').toString() !== fork.caPem;
}

/** Rejects commands and connections that lead to a simulated node. Errors: ApiError 400. */
export function rejectSimulated(nodeName: string | undefined, { isSimulatedNode }: ConnectRequest): void {
  if (!isSimulatedNode?.(nodeName)) return;
  const effect = 'no container runs there, so there is nothing to connect to or to run commands in';
  throw badRequest(`node ${nodeName} is simulated: ${effect}`).tagged('simulated-node');
}
