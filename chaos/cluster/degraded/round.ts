import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { listProcessTree } from '../../../test/kit/machine-faults.ts';
import type { Violations } from '../../checkers/operation.ts';
import {
  checkProgress,
  checkProgressSince,
  findLongestStall,
  lengthOf,
  PROGRESS_BOUNDS_MS,
  PROGRESS_KINDS,
  type ProgressClient,
  type Span,
} from '../../checkers/progress.ts';
import type { Journal } from '../journal.ts';
import type { Fault } from '../site/faults.ts';
import type { Master } from '../site/masters.ts';
import { type Admin, ROLES, type Role } from './admin.ts';
import { DEGRADED_LIMITS } from './limits.ts';
import { Workload } from './workload.ts';

export interface Round {
  readonly fault: Fault;
  readonly role: Role;
  /** The fault's duration. Without one, it lasts until all clients have made progress, and no bound applies. */
  readonly seconds: number | undefined;
  readonly journal: Journal;
  readonly signal: AbortSignal;
}

/** Runs clients under one fault, heals it, and yields the violations. Errors: Error if a master does not return. */
export async function* runRound(admin: Admin, round: Round): AsyncGenerator<string> {
  const { fault, role, seconds, journal } = round;
  const { masters } = admin.site;
  const namespace = randomUUID();
  const workload = new Workload(admin);
  const leaseMs = seconds === undefined ? DEGRADED_LIMITS.progressMs : PROGRESS_BOUNDS_MS.lease;
  await workload.start(namespace, leaseMs / 1000 + DEGRADED_LIMITS.marginSeconds);
  const roles = await admin.findRoles();
  const victim = roles[role];
  const starts = masters.map(({ processes }) => processes.length);
  await workload.observeLeases(victim);
  journal.print(
    `${fault.name} on ${victim.host.address} (${ROLES.filter((each) => roles[each] === victim).join(', ')})`,
  );
  const period = await holdFault(admin, victim, { ...round, workload });
  journal.print(`longest stalls: ${formatStalls(workload.clients, period)}`);
  yield* period.violations;
  await admin.awaitReturn(victim);
  journal.print(`${victim.host.address} returned ${formatSeconds(performance.now() - period.endMs)} after healing`);
  workload.stop();
  const { acknowledged } = workload;
  for (const [i, master] of masters.entries()) {
    const stored = await admin.listConfigMaps(master, namespace);
    const lost = acknowledged.filter((name) => !stored.has(name));
    if (lost.length > 0) yield `${master.host.address} lacks ${lost.length} acknowledged writes, such as ${lost[0]}`;
    if (master !== victim && master.processes.length !== starts[i])
      yield `${master.host.address} exited without a fault`;
  }
}

async function holdFault(
  { site }: Admin,
  victim: Master,
  { fault, seconds, signal, workload }: Round & { readonly workload: Workload },
): Promise<Span & { readonly violations: Violations }> {
  const pids = await listProcessTree(victim.processes.slice(-1).map(({ pid }) => pid));
  const peers = site.masters.filter((master) => master !== victim).map(({ host }) => host);
  const heal = await fault.inject({ ...victim, pids, peers, outside: site.outside });
  try {
    const startMs = performance.now();
    const isWaiting = (): boolean =>
      seconds === undefined
        ? performance.now() - startMs < DEGRADED_LIMITS.progressMs && checkProgressSince(workload, startMs).length > 0
        : performance.now() - startMs < seconds * 1000;
    while (isWaiting()) await pause(DEGRADED_LIMITS.everyMs, undefined, { signal });
    const period = { startMs, endMs: performance.now() };
    const history = { periods: [period], clients: workload.clients, leases: workload.leases };
    return {
      ...period,
      violations: seconds === undefined ? checkProgressSince(history, startMs) : checkProgress(history),
    };
  } finally {
    await heal?.();
  }
}

function formatStalls(clients: readonly ProgressClient[], period: Span): string {
  const stallMs = ({ successes }: ProgressClient): number => lengthOf(findLongestStall(successes, period));
  const worstMs = (kind: string): number => Math.max(...clients.filter((each) => each.kind === kind).map(stallMs));
  return PROGRESS_KINDS.map((kind) => `${kind} ${formatSeconds(worstMs(kind))}`).join(', ');
}

const formatSeconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
