import { utf8Bytes } from '../../base/bytes.ts';
import { Prng } from '../../base/prng.ts';
import { COMMAND_FORMAT } from '../../proto/command.ts';
import { EMPTY_PUT_REQUEST, EMPTY_RANGE_REQUEST } from '../../proto/gen/etcd.ts';
import { throughOf } from '../checkers/watches.ts';
import { runFaults } from '../faults/schedule.ts';
import { PROFILES } from '../profiles/catalogue.ts';
import type { Profile } from '../profiles/profile.ts';
import { runAuthClient } from '../workloads/auth.ts';
import { runHashClient } from '../workloads/hashes.ts';
import { runLeaseClient } from '../workloads/leases.ts';
import { runLockClient } from '../workloads/locks.ts';
import { runOperator } from '../workloads/operator.ts';
import { runRegisterClient } from '../workloads/registers.ts';
import { runTransactionClient } from '../workloads/transactions.ts';
import { runWatcher, WATCH_KINDS } from '../workloads/watchers.ts';
import { planOf } from './draw-plan.ts';
import { type Finding, findings } from './findings.ts';
import type { Guest } from './guest.ts';
import type { Plan, PlanOptions } from './plan.ts';
import type { OpenWatch } from './records.ts';
import type { ActiveRun } from './sim-member.ts';
import { Trace, type TraceLine } from './trace.ts';
import { contentOf, World } from './world.ts';

export interface RunOptions extends PlanOptions {
  /** Gets every line of the trace. */
  readonly onLine?: (line: TraceLine) => void;
  /** Called periodically with the virtual time that has passed since the last call. */
  readonly onPassed?: (simulatedMs: number) => void;
  /** Computes `trace` of the report; costs time. */
  readonly hashed?: boolean;
}

/** The result of a run. */
export interface RunReport {
  readonly plan: Plan;
  /** The trace, if requested. It is identical for all runs with the same seed and options. */
  readonly trace: string;
  readonly operations: number;
  readonly acknowledged: number;
  readonly revision: number;
  /** Virtual time that passed. */
  readonly simulatedMs: number;
  /** The violations found. Empty if the run passed. */
  readonly findings: readonly Finding[];
}

/** Ticks, of 100 ms at least, that a healed cluster gets to elect a leader, and to bring all members up to date. */
const SETTLE_TICKS = 600;

/** Ticks after which every lease of a healed cluster has run out, and after which a write has got through. */
const LEASES_GONE_TICKS = 200;
const PROGRESS_TICKS = 150;

/** Runs one seed: starts a cluster and its clients, injects faults for a while, heals them, and runs the checks. */
export async function runSeed(seed: number, options: RunOptions = {}): Promise<RunReport> {
  const plan = planOf(seed, options);
  const world = new World(plan, { trace: new Trace(options) });
  const onRejection = (error: unknown): void => {
    world.violations.push(`unhandled rejection: ${error instanceof Error ? error.stack : String(error)}`);
  };
  process.on('unhandledRejection', onRejection);
  try {
    const { scenario }: Profile = PROFILES[plan.profile];
    await (scenario?.(world) ?? runMembers(world, options));
    world.stop();
    await world.clock.run(1);
  } catch (error) {
    world.violations.push(`a member broke: ${error instanceof Error ? error.stack : String(error)}`);
    world.stop();
  } finally {
    process.off('unhandledRejection', onRejection);
  }
  const { calls } = world.records;
  return {
    plan,
    trace: world.trace.digest(),
    operations: calls.length,
    acknowledged: calls.filter(({ output }) => output !== undefined).length,
    revision: world.log.last,
    simulatedMs: world.clock.nowMs(),
    findings: findings(world),
  };
}

/** Each kind of client has its own range of names. Values begin with the name, so no value is put twice. */
const FIRST_CLIENT = { leases: 100, locks: 200, transactions: 300, auth: 400, hashes: 500, watches: 600 } as const;

/** Virtual time between two progress reports of a run. */
const PROGRESS_REPORT_MS = 600_000;

async function runMembers(world: World, { onPassed }: RunOptions): Promise<void> {
  const guest = begin(world);
  await live(world, onPassed);
  if (!world.isBroken) await finish(world, guest);
}

async function live(world: World, onPassed: RunOptions['onPassed']): Promise<void> {
  for (let leftMs = world.plan.durationMs; leftMs > 0; leftMs -= PROGRESS_REPORT_MS) {
    const partMs = Math.min(leftMs, PROGRESS_REPORT_MS);
    await world.run(partMs);
    if (leftMs > PROGRESS_REPORT_MS) onPassed?.(partMs);
  }
}

function begin(world: World): Guest | undefined {
  const prng = new Prng(world.plan.seed ^ 0x5eed);
  const random = (): Prng => new Prng(prng.uint32());
  world.start();
  const { clients, profile } = world.plan;
  const { leases, locks, transactions, watches } = world.plan.workers;
  const many = (count: number, first: number, run: (client: number) => Promise<void>): Promise<void>[] =>
    Array.from({ length: count }, (_, i) => run(first + i));
  const { aim, guest }: Profile = PROFILES[profile];
  const workers = [
    ...many(clients, 0, (client) => runRegisterClient(world, client, random())),
    ...Array.from({ length: watches }, (_, i) => {
      const kind = WATCH_KINDS[i % WATCH_KINDS.length] ?? { prefix: '' };
      return runWatcher(world, FIRST_CLIENT.watches + i, { kind, prng: random() });
    }),
    ...many(leases, FIRST_CLIENT.leases, (client) => runLeaseClient(world, client, random())),
    ...many(locks, FIRST_CLIENT.locks, (client) => runLockClient(world, client, random())),
    ...many(transactions, FIRST_CLIENT.transactions, (client) => runTransactionClient(world, client, random())),
    runAuthClient(world, FIRST_CLIENT.auth, random()),
    runHashClient(world, FIRST_CLIENT.hashes, random()),
    runOperator(world, random()),
    runFaults(world, random()),
    ...(aim === undefined ? [] : [aimed(world, aim(world, random()))]),
  ];
  for (const worker of workers)
    worker.catch((error: unknown) => {
      world.violations.push(`the run broke: ${error instanceof Error ? error.stack : String(error)}`);
    });
  return guest?.(world, random());
}

/** Records when a profile's scripted sequence has finished. */
async function aimed(world: World, aim: Promise<void>): Promise<void> {
  world.isAiming = true;
  await aim.finally(() => {
    world.isAiming = false;
  });
}

/** Heals the faults, waits until all members are idle, and runs the checks that need running members. */
async function finish(world: World, guest: Guest | undefined): Promise<void> {
  const ticksMs = (ticks: number): number => ticks * Math.max(100, world.plan.tickMs);
  world.isOver = true;
  // A step in progress would undo the healing.
  await world.until(() => !world.isAiming, ticksMs(SETTLE_TICKS));
  world.heal();
  world.healedMs = world.clock.nowMs();
  const isWhole = (): boolean =>
    world.startAll() &&
    world.changers.size === 0 &&
    world.isSettled() &&
    world.present.every((member) => isVoting(member));
  if (!(await world.until(isWhole, ticksMs(SETTLE_TICKS))))
    world.violations.push(`no agreement after healing: ${describeMembers(world)}`);
  for (const { name } of world.present) await checkProgress(world, name, ticksMs(PROGRESS_TICKS));
  if (guest !== undefined) await leave(world, guest);
  await world.until(() => leasesLeft(world).size === 0, ticksMs(LEASES_GONE_TICKS));
  const left = leasesLeft(world);
  for (const lease of world.records.leases)
    lease.wentUnseen = lease.goneMs === undefined && !left.has(lease.id) && !isAnywhere(world, lease.key);
  const isCaughtUp = (): boolean =>
    world.startAll() &&
    world.isSettled() &&
    // A new cluster moves to the newest format by itself.
    world.present.every(({ running }) => running?.member.machine.clusterFormat === COMMAND_FORMAT) &&
    haveWatchersCaughtUp(world);
  if (!(await world.until(isCaughtUp, ticksMs(SETTLE_TICKS))))
    world.violations.push(`watches or members stay behind: ${describeMembers(world)}`);
  await collectStates(world);
}

/** Virtual time that a guest may take to become idle and run its checks. */
const GUEST_MS = 300_000;

async function leave(world: World, guest: Guest): Promise<void> {
  let isGone = false;
  const leaving = guest.finish().then((violations) => {
    world.verdicts.push(['guest', violations]);
    isGone = true;
  });
  leaving.catch((error: unknown) => {
    world.violations.push(`the guest broke: ${error instanceof Error ? error.stack : String(error)}`);
  });
  if (!(await world.until(() => world.startAll() && isGone, GUEST_MS)))
    world.violations.push('the guest did not leave');
}

/** Returns the leases that some member has. */
function leasesLeft(world: World): ReadonlySet<bigint> {
  return new Set(world.present.flatMap(({ running }) => running?.member.machine.leaseIds() ?? []));
}

/** Reports whether any member has the key. */
function isAnywhere(world: World, key: string): boolean {
  return world.present.some(({ running }) => {
    const plan = running?.member.machine.range({ ...EMPTY_RANGE_REQUEST, key, keysOnly: true });
    return plan?.type === 'ready' && plan.kvs.length > 0;
  });
}

/** Reports whether the client that watches all keys has received every event. */
function haveWatchersCaughtUp(world: World): boolean {
  const newest = new Map<number, OpenWatch>(world.records.watches.map((watch) => [watch.client, watch]));
  return [...newest.values()].every((watch) => watch.prefix !== '' || throughOf(watch) >= world.log.last);
}

function isVoting(member: { readonly running: World['members'][number]['running'] }): boolean {
  return member.running !== undefined && !member.running.member.isLearner;
}

/** Returns the state of every member, for a report. */
function describeMembers(world: World): string {
  return world.present
    .map(({ name, running, isTainted }) => {
      if (running === undefined) return `${name} is down${isTainted ? ' with a damaged disk' : ''}`;
      const { role, term, commit, applied } = running.member.raftStatus();
      return `${name} ${running.member.isLearner ? 'learner ' : ''}${role} in term ${term}, commit ${commit}, applied ${applied}`;
    })
    .join('; ');
}

const PROGRESS_PAUSE_MS = 200;

async function checkProgress(world: World, name: string, limitMs: number): Promise<void> {
  let isDone = false;
  const present = () => world.present.find((member) => member.name === name);
  const put = { ...EMPTY_PUT_REQUEST, key: `progress/${name}`, value: utf8Bytes(`progress.${name}`) };
  // An attempt may be lost on a connection that is still failing from before the healing. One success is enough.
  const attempt = (): void => {
    // Look it up each time, because it may still have been stopping when the faults were healed.
    const run = present()?.running;
    // A dying process never responds.
    const done = run === undefined ? Promise.resolve(undefined) : Promise.race([run.client.put(put), run.died]);
    done.then(
      (answer) => {
        if (answer !== undefined) isDone = true;
        else if (!isDone) world.clock.after(PROGRESS_PAUSE_MS, attempt);
      },
      (error: unknown) => {
        world.note(() => `${name}: ${String(error)}`);
        if (!isDone) world.clock.after(PROGRESS_PAUSE_MS, attempt);
      },
    );
  };
  attempt();
  // An operator that was about to remove the member at that time may have done so since.
  const isOver = (): boolean => isDone || present() === undefined;
  if (!(await world.until(() => world.startAll() && isOver(), limitMs)))
    world.violations.push(`no progress on ${name} after healing`);
}

/**
 * Collects every member's full state at a moment when all have applied the same entries, and their hashes at past
 * revisions.
 */
async function collectStates(world: World): Promise<void> {
  // A lease without keys expires without creating a revision, so states are comparable only at the same index, and
  // nothing may happen in between.
  const { last } = world.log;
  for (const member of world.present) world.checkMember(member);
  if (world.isSettled()) {
    for (const member of world.present) {
      const content = contentOf(member);
      world.note(() => `${member.name} holds ${content}`);
      world.records.states.push({ member: member.name, revision: last, kind: 'content', digest: content });
    }
  }
  for (const { name, running } of world.present) if (running !== undefined) await collectHashes(world, name, running);
}

async function collectHashes(world: World, member: string, running: ActiveRun): Promise<void> {
  const { last } = world.log;
  const { compactRevision } = running.member.machine;
  const step = Math.max(1, Math.floor((last - compactRevision) / 20));
  for (let revision = compactRevision + 1; revision < last && !world.isBroken; revision += step) {
    let isAnswered = false;
    const answered = (): void => {
      isAnswered = true;
    };
    // The revision was compacted, or the member is behind. Other checks detect that.
    running.client.hashKv({ revision }).then(({ hash, compactRevision: since }) => {
      world.records.states.push({ member, revision, kind: `hash since ${since}`, digest: `${hash}` });
      answered();
    }, answered);
    await world.until(() => isAnswered, 5000);
  }
}
