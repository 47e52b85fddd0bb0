import { randomBytes } from 'node:crypto';
import { access } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { minorOf, type Release, UNRECORDED_RELEASE } from '../../apiserver/scheme/releases.ts';
import { readText } from '../../config/files.ts';
import { UsageError } from '../../config/usage-error.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { writePrivate } from '../../pki/store.ts';
import { bindOnce } from '../../server/process/preflight.ts';
import { UP_LIMITS } from './limits.ts';

/** One member of the local cluster with its API server. */
export interface PlannedMember {
  readonly name: string;
  readonly clientPort: number;
  readonly peerPort: number;
  /** The port at which API servers reach the store, with TLS and client certificates. */
  readonly securePort: number;
  readonly apiPort: number;
}

/**
 * The processes and ports of a local cluster; kept in DIR/cluster.json, because members know each other by their
 * addresses.
 */
export interface ClusterPlan {
  readonly formatVersion: 1;
  readonly host: string;
  readonly token: string;
  readonly members: readonly PlannedMember[];
  /** The port of the balancer in front of the API servers. A cluster of one member has none. */
  readonly balancerPort?: number;
  /** The newest Kubernetes release that it has served. Keelson 0.3.0 omits it. */
  readonly newestRelease?: Release;
}

export interface PlanRequest {
  readonly dataDir: string;
  readonly host: string;
  /** Defaults to the existing cluster's size, or three for a new cluster. */
  readonly members: number | undefined;
  readonly clientPort: number;
  readonly apiPort: number;
  /** All ports are picked by the system. */
  readonly freePorts: boolean;
}

/** The distance between the ports of consecutive members. */
const STRIDE = 10;

/**
 * Returns the directory's plan, or creates one. Member n of a new cluster has client port C = P+10(n-1), peer port C+1,
 * secure port C+2 and API port A+(n-1). An existing cluster keeps its ports. Errors: UsageError if the request
 * conflicts with the existing cluster.
 */
export async function planCluster(
  request: PlanRequest,
): Promise<{ readonly plan: ClusterPlan; readonly isNew: boolean }> {
  const existing = await readPlan(request.dataDir);
  if (existing !== undefined) {
    const count = existing.members.length;
    if (request.members !== undefined && request.members !== count) {
      throw new UsageError(`--members ${request.members}: ${request.dataDir} holds a cluster of ${count}`);
    }
    return { plan: await withBalancer(existing), isNew: false };
  }
  const count = request.members ?? 3;
  const ports = request.freePorts ? await freePorts(count * 4, request.host) : [];
  const port = (i: number, otherwise: number): number => (request.freePorts ? (ports[i] ?? 0) : otherwise);
  const members = Array.from({ length: count }, (_, i) => ({
    name: `m${i + 1}`,
    clientPort: port(4 * i, request.clientPort + STRIDE * i),
    peerPort: port(4 * i + 1, request.clientPort + STRIDE * i + 1),
    securePort: port(4 * i + 2, request.clientPort + STRIDE * i + 2),
    apiPort: port(4 * i + 3, request.apiPort + i),
  }));
  assertDifferent(members, request);
  const plan = { formatVersion: 1, host: request.host, token: randomBytes(8).toString('hex'), members } as const;
  return { plan: await withBalancer(plan), isNew: true };
}

/** Adds the balancer's port where it is missing: the one below the first API server's if that is free, or any other. */
async function withBalancer(plan: ClusterPlan): Promise<ClusterPlan> {
  const [first, second] = plan.members;
  if (first === undefined || second === undefined || plan.balancerPort !== undefined) return plan;
  const planned = plan.members.flatMap(portsOf).map(([, port]) => port);
  const below = first.apiPort - 1;
  if (below > 0 && !planned.includes(below) && (await bindOnce(plan.host, below)) === undefined)
    return { ...plan, balancerPort: below };
  const free = await freePorts(planned.length + 1, plan.host);
  return { ...plan, balancerPort: free.find((port) => !planned.includes(port)) ?? 0 };
}

/** Returns the plan of a cluster that now serves `release`. */
export function withRelease(plan: ClusterPlan, release: Release, { isNew }: { readonly isNew: boolean }): ClusterPlan {
  const { newestRelease = isNew ? release : UNRECORDED_RELEASE } = plan;
  return { ...plan, newestRelease: minorOf(release) > minorOf(newestRelease) ? release : newestRelease };
}

/** Returns the path of a directory's plan. */
export const planPath = (dataDir: string): string => join(dataDir, 'cluster.json');

export function savePlan(dataDir: string, plan: ClusterPlan): Promise<void> {
  return writePrivate(planPath(dataDir), `${JSON.stringify(plan, undefined, 2)}\n`);
}

async function readPlan(dataDir: string): Promise<ClusterPlan | undefined> {
  const path = planPath(dataDir);
  const exists = await access(path).then(
    () => true,
    () => false,
  );
  if (!exists) return undefined;
  const text = readText(path, '--data-dir');
  try {
    const plan = JSON.parse(text) as ClusterPlan;
    if (plan.formatVersion === 1 && Array.isArray(plan.members) && plan.members.length > 0)
      return await withSecurePorts(plan);
  } catch {
    // reported below
  }
  throw new UsageError(`--data-dir: ${path} is not a cluster that this version knows`);
}

/** Adds secure ports to a stored plan that lacks them. */
async function withSecurePorts(plan: ClusterPlan): Promise<ClusterPlan> {
  const lacking: readonly Partial<PlannedMember>[] = plan.members.filter(
    (each: Partial<PlannedMember>) => !each.securePort,
  );
  if (lacking.length === 0) return plan;
  const ports = await freePorts(plan.members.length, plan.host);
  return { ...plan, members: plan.members.map((member, i) => ({ ...member, securePort: ports[i] ?? 0 })) };
}

/** Errors: UsageError when members and API servers would get the same port. */
function assertDifferent(members: readonly PlannedMember[], { clientPort, apiPort }: PlanRequest): void {
  const ports = members.flatMap((member) => portsOf(member).map(([, port]) => port));
  const twice = ports.find((port, i) => ports.indexOf(port) !== i);
  if (twice === undefined) return;
  throw new UsageError(
    `--client-port ${clientPort} and --api-port ${apiPort} assign port ${twice} to two servers: choose ports that are further apart`,
  );
}

const portsOf = (member: PlannedMember): readonly (readonly [use: string, port: number])[] => [
  [`client port of ${member.name}`, member.clientPort],
  [`peer port of ${member.name}`, member.peerPort],
  [`secure port of ${member.name}`, member.securePort],
  [`API server beside ${member.name}`, member.apiPort],
];

/** Returns the flags of the request that differ from the existing cluster's plan. */
export function keptSettings({ host, members: [first] }: ClusterPlan, request: PlanRequest): readonly string[] {
  return [
    ...(request.host === host ? [] : ['host']),
    ...(request.clientPort === first?.clientPort ? [] : ['client-port']),
    ...(request.apiPort === first?.apiPort ? [] : ['api-port']),
  ];
}

/**
 * Checks that the plan's ports are free. For an existing cluster it waits, because the children of a killed supervisor
 * may still be stopping; for a new one it checks once. Errors: UsageError that names the port and its use.
 */
export async function assertPortsFree(plan: ClusterPlan, isNew: boolean): Promise<void> {
  const untilMs = Date.now() + (isNew ? 0 : UP_LIMITS.portsMs);
  for (;;) {
    const taken = await takenPort(plan);
    if (taken === undefined) return;
    if (taken.code !== 'EADDRINUSE' || Date.now() >= untilMs) throw new UsageError(takenText(plan, isNew, taken));
    await pause(UP_LIMITS.askMs);
  }
}

interface TakenPort {
  readonly use: string;
  readonly port: number;
  /** The system's error code. */
  readonly code: string;
}

async function takenPort({ members, host, balancerPort }: ClusterPlan): Promise<TakenPort | undefined> {
  const balancer = balancerPort === undefined ? [] : [['balancer of the API servers', balancerPort] as const];
  const tries = [...members.flatMap(portsOf), ...balancer].map(async ([use, port]) => {
    const code = await bindOnce(host, port);
    return code === undefined ? undefined : { use, port, code };
  });
  return (await Promise.all(tries)).find((taken) => taken !== undefined);
}

function takenText({ host }: ClusterPlan, isNew: boolean, { use, port, code }: TakenPort): string {
  if (code !== 'EADDRINUSE') return `cannot listen on ${host}, port ${port} (${use}): ${code}`;
  return isNew
    ? `port ${port} is in use (needed for: ${use}); choose others with --client-port and --api-port, or --port 0`
    : `port ${port} is in use (${use}); this cluster keeps its ports: stop the process that listens there`;
}

/** Errors: UsageError. */
export function checkMembers(count: number | undefined): void {
  if (count !== undefined && (count < 1 || count > UP_LIMITS.maxMembers)) {
    throw new UsageError(`invalid value "${count}" for --members: must be from 1 to ${UP_LIMITS.maxMembers}`);
  }
}

/** Returns one more free port of 127.0.0.1 for each member. */
export async function portsBeside({ members, balancerPort }: ClusterPlan): Promise<readonly number[]> {
  const planned = [...members.flatMap(portsOf).map(([, port]) => port), balancerPort];
  const free = await freePorts(planned.length + members.length);
  return free.filter((port) => !planned.includes(port)).slice(0, members.length);
}
