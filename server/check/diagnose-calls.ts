/** Finds the cause of failed calls by comparing them with the calls that have succeeded. */

import { type CauseKind, causeOf } from './causes.ts';
import type { Cause, Dns, Probe, ProbeResult, Trial, Verdict } from './model.ts';

/** Causes by the name of the node that probably has them. */
type Blame = ReadonlyMap<string, Cause>;

/** The results of other steps that can explain a failed lookup. */
interface NodeFaults {
  readonly unreachable: Blame;
  readonly cutFromApi: ReadonlySet<string>;
}

interface FailedPath {
  readonly ends: readonly [from: string, to: string];
  readonly evidence: string;
}

/** Returns the nodes that explain all failed calls between Pods. */
export function blameNetwork(trials: readonly Trial[]): Blame {
  const paths = failedPaths(trials, 'pod');
  const blame = new Map<string, Cause>();
  for (const trial of trials) {
    const { node } = trial;
    const own = paths.filter(({ ends }) => ends.includes(node.name));
    const local = own.find(({ ends }) => ends[0] === ends[1]);
    if (local !== undefined) blame.set(node.name, causeOf('forwarding', local.evidence));
    else if (own[0] !== undefined && node.strayAddress !== undefined && judgePaths(trial, 'pod') !== 'passed')
      blame.set(node.name, causeOf('wrong-interface', `Flannel uses ${node.strayAddress}; ${own[0].evidence}`));
  }
  return cover(paths, trials.some(({ node }) => node.usesVxlan) ? 'overlay' : 'routing', blame);
}

/** Returns the nodes that explain all losses of large packets. */
export const blamePackets = (trials: readonly Trial[]): Blame => cover(failedPaths(trials, 'packets'), 'mtu');

const failedPaths = (trials: readonly Trial[], kind: Probe['kind']): readonly FailedPath[] =>
  trials.flatMap((trial) =>
    failuresOf(trial, kind).map(
      (probe): FailedPath => ({ ends: [trial.node.name, probe.node ?? ''], evidence: describe(trial, probe) }),
    ),
  );

/**
 * Blames the nodes that are on the most failed paths, until every path has a blamed node. One broken node fails calls
 * on all others, so a failed call alone proves nothing about its node.
 */
function cover(paths: readonly FailedPath[], kind: CauseKind, blame = new Map<string, Cause>()): Blame {
  const open = paths.filter(({ ends }) => !ends.some((name) => blame.has(name)));
  if (open.length === 0) return blame;
  const counts = new Map<string, number>();
  for (const name of open.flatMap(({ ends }) => ends)) counts.set(name, (counts.get(name) ?? 0) + 1);
  const most = Math.max(...counts.values());
  for (const { ends, evidence } of open)
    for (const name of ends) if (counts.get(name) === most) blame.set(name, causeOf(kind, evidence));
  return cover(open, kind, blame);
}

/** Passes a node that has reached another one. Failures are for `blameNetwork` and `blamePackets`. */
export function judgePaths({ node, probes = [] }: Trial, kind: 'pod' | 'packets'): Verdict {
  const remote = probes.filter((probe) => (probe.kind === 'pod' || probe.kind === kind) && probe.node !== node.name);
  if (remote.some((probe) => probe.kind === kind && probe.error === undefined)) return 'passed';
  return { reason: remote.length === 0 ? 'only one node has a Pod' : 'no other node is reachable' };
}

/** Judges the calls to the check's Service, which leads to the Pods of all nodes. */
export function judgeService(trial: Trial, unreachable: Blame): Verdict {
  const [failure] = failuresOf(trial, 'service');
  if (failure === undefined) return 'passed';
  return causeOf(unreachable.size > 0 ? 'consequence' : proxyFaultOf(trial), describe(trial, failure));
}

/** Returns the nodes whose Pods cannot reach an API server. */
export const findCutFromApi = (trials: readonly Trial[]): ReadonlySet<string> =>
  new Set(trials.filter((trial) => failuresOf(trial, 'api-server').length > 0).map(({ node }) => node.name));

/** Judges the lookups through the Pod's name server, and at each server behind it. */
export function judgeDns(trial: Trial, dns: Dns | undefined, faults: NodeFaults): Verdict {
  switch (dns?.state) {
    case undefined:
    case 'absent':
      return { reason: 'the cluster has no DNS add-on' };
    case 'waiting':
      return { reason: 'no node accepts the Pods of CoreDNS yet' };
    case 'no-service':
      return causeOf('dns-service', 'CoreDNS has Pods, but no Service');
    case 'starting':
    case 'down':
      return causeOf('dns-down', dns.pod ? `${dns.pod.name}: ${dns.pod.error}` : 'the Service has no ready endpoint');
    case 'up':
      return judgeLookups(trial, faults);
  }
}

function judgeLookups(trial: Trial, faults: NodeFaults): Verdict {
  const direct = failuresOf(trial, 'dns-server').map((probe) =>
    causeOf(serverFaultOf(trial, probe, faults), describe(trial, probe)),
  );
  const cause = direct.find(({ kind }) => kind !== 'consequence') ?? direct[0];
  if (cause !== undefined) return cause;
  const [failure] = failuresOf(trial, 'dns');
  if (failure === undefined) return 'passed';
  const isExplained =
    failuresOf(trial, 'service').length > 0 ||
    (isWrongAnswer(failure) && (trial.probes ?? []).some((probe) => mayBeStale(probe, faults)));
  return causeOf(isExplained ? 'consequence' : 'dns-address', describe(trial, failure));
}

function serverFaultOf({ node }: Trial, probe: ProbeResult, faults: NodeFaults): CauseKind {
  if (isWrongAnswer(probe)) return mayBeStale(probe, faults) ? 'consequence' : 'dns-records';
  return faults.unreachable.has(node.name) || faults.unreachable.has(probe.node ?? '') ? 'consequence' : 'dns-server';
}

const isWrongAnswer = ({ error = '' }: ProbeResult): boolean =>
  /NXDOMAIN|SERVFAIL|REFUSED|No answer|^Address/.test(error);

/**
 * Reports whether a probe asked a DNS server that cannot reach the API. CoreDNS then stays ready, but does not learn of
 * the check's Service.
 */
const mayBeStale = ({ kind, node = '' }: Probe, { cutFromApi }: NodeFaults): boolean =>
  kind === 'dns-server' && cutFromApi.has(node);

/** Judges the calls to the Service `kubernetes`, and to each server behind it. */
export function judgeApi(trial: Trial, impaired: Blame): Verdict {
  const [direct] = failuresOf(trial, 'api-server');
  if (direct !== undefined)
    return causeOf(impaired.has(trial.node.name) ? 'consequence' : 'api-blocked', describe(trial, direct));
  const [failure] = failuresOf(trial, 'api');
  return failure === undefined ? 'passed' : causeOf(proxyFaultOf(trial), describe(trial, failure));
}

const proxyFaultOf = ({ residents }: Trial): CauseKind => (residents?.hasKubeProxy ? 'kube-proxy' : 'no-kube-proxy');

const failuresOf = ({ probes = [] }: Trial, kind: Probe['kind']): readonly ProbeResult[] =>
  probes.filter((probe) => probe.kind === kind && probe.error !== undefined);

const describe = (from: Trial, { address, node, error }: ProbeResult): string =>
  `from ${from.node.name} to ${address || 'the name server'}${node ? ` on ${node}` : ''}: ${error}`;
