import { badRequest } from '../errors.ts';
import type { ConnectRequest } from '../registry/subresource.ts';
import type { ServiceName } from './cluster-objects.ts';

/** On a Service: the port on 127.0.0.1 that serves all of its ports, or pairs such as `443=9443,80=8080`. */
export const LOCAL_PORT = 'simulation.keelson/local-port';

/** Returns the reason why a Service is not called. */
export const simulatedServiceText = ({ namespace, name }: ServiceName): string =>
  `the Pods of service ${namespace}/${name} are simulated, so no server runs there`;

/** Rejects commands and connections that lead to a simulated node. Errors: ApiError 400. */
export function rejectSimulated(nodeName: string | undefined, { isSimulatedNode }: ConnectRequest): void {
  if (!isSimulatedNode?.(nodeName)) return;
  const effect = 'no container runs there, so there is nothing to connect to or to run commands in';
  throw badRequest(`node ${nodeName} is simulated: ${effect}`);
}
