/** Chooses the nodes of a check, and the calls between them. */

import { authorityOf } from '../../apiserver/admission/extensions/service-endpoint.ts';
import { UsageError } from '../../config/usage-error.ts';
import type { NodeState } from '../nodes/node-state.ts';
import { CHECK_LIMITS } from './limits.ts';
import type { CheckOptions, Probe, Trial } from './model.ts';
import { PORT } from './scripts.ts';

/** A running server of the check. */
export interface Server {
  readonly trial: Trial;
  /** The path of its Pod in the API. */
  readonly path: string;
  readonly ips: readonly string[];
}

/** Reports whether a node can run the check's Pods. */
export const canRun = ({ health, isSimulated, isLinux }: NodeState): boolean =>
  health === 'ready' && isLinux && !isSimulated;

/**
 * Returns the named nodes, or else a sample and all that cannot run a Pod. The sample is spread over the sorted names,
 * and so over pools of nodes; `offset`, from 0 to below 1, shifts it. Errors: UsageError.
 */
export function chooseNodes(
  nodes: readonly NodeState[],
  options: Pick<CheckOptions, 'nodes' | 'sample'>,
  offset: number,
): readonly Trial[] {
  const unknown = options.nodes.find((name) => !nodes.some((node) => node.name === name));
  if (unknown !== undefined) throw new UsageError(`--nodes: the cluster has no node ${JSON.stringify(unknown)}`);
  const able = nodes.filter(canRun);
  const stride = Math.max(1, able.length / options.sample);
  const sample = new Set(Array.from({ length: options.sample }, (_, i) => able[Math.floor((i + offset) * stride)]));
  const chosen = nodes.filter((node) =>
    options.nodes.length > 0 ? options.nodes.includes(node.name) : sample.has(node) || !canRun(node),
  );
  const trials = chosen.map((node) => ({ node }));
  if (chosen.filter(canRun).length !== 1) return trials;
  const others = able.filter((node) => !node.isCordoned && !chosen.includes(node));
  const partner = others[Math.floor(offset * others.length)];
  return partner === undefined ? trials : [...trials, { node: partner, isPartner: true }];
}

/** Returns the calls to a node's own server, and to the next ones in a ring, in each IP family. */
export function podProbes(own: Server, servers: readonly Server[]): readonly Probe[] {
  const at = servers.indexOf(own);
  const called = [...servers.slice(at), ...servers.slice(0, at)].slice(0, 1 + CHECK_LIMITS.peers);
  return called.flatMap((server) =>
    server.ips
      .filter((ip) => hasFamilyOf(own, ip))
      .flatMap((host): Probe[] => {
        const probe = {
          kind: 'pod',
          address: authorityOf({ host, port: PORT }),
          node: server.trial.node.name,
        } as const;
        return server === own ? [probe] : [probe, { ...probe, kind: 'packets' }];
      }),
  );
}

/** Returns the calls to the Service. Applications use its first address, so that must work whatever the Pod's family. */
export const serviceProbes = (own: Server, clusterIps: readonly string[]): readonly Probe[] =>
  clusterIps
    .filter((ip, i) => i === 0 || hasFamilyOf(own, ip))
    .map((host) => ({ kind: 'service', address: authorityOf({ host, port: PORT }) }));

const hasFamilyOf = ({ ips }: Server, ip: string): boolean => ips.some((own) => own.includes(':') === ip.includes(':'));
