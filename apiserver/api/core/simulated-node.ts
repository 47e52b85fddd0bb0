import { type ApiError, badRequest } from '../../errors.ts';

/** The label of simulated nodes: they and their Pods exist in the API only. */
export const SIMULATED = 'simulation.keelson/node';

/**
 * The addresses of simulated nodes and Pods: 198.18.0.0/15 is for tests of network devices (RFC 2544) and 254.0.0.0/8
 * is reserved (RFC 1112), so no host has one of them. `workloads/nodes/addresses.ts` allocates them.
 */
const RANGES = /^(198\.(18|19)|254\.([0-9]|[12][0-9]|3[0-9]))\./;

/** Reports whether an address is simulated, so that no kubelet or Pod listens on it. */
export const isSimulatedAddress = (ip: string): boolean => RANGES.test(ip);

/** Returns the reason for rejecting commands and connections. `what`: `node node-1`, `address 198.18.1.7`. */
export const simulated = (what: string): ApiError =>
  badRequest(`${what} is simulated: no container runs there, so there is nothing to connect to or to run commands in`);
