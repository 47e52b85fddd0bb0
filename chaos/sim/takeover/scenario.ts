import { Cancellation } from '../../../base/cancel.ts';
import { Prng } from '../../../base/prng.ts';
import { StoreError } from '../../../base/store-error.ts';
import { sleep } from '../../../io/timers.ts';
import { localAuth } from '../../../member/auth/local-auth.ts';
import { RESTORING } from '../../../member/start/restored-directory.ts';
import { TakeoverPhase } from '../../../proto/gen/command.ts';
import { AlarmType, EMPTY_DELETE_RANGE_REQUEST, EMPTY_PUT_REQUEST } from '../../../proto/gen/etcd.ts';
import type { BackendStore } from '../../../storage/backend/backend.ts';
import { followEtcd } from '../../../takeover/follow.ts';
import { serveRequest } from '../../../takeover/requests.ts';
import { seedFounder } from '../../../takeover/seed.ts';
import { runLeaseClient } from '../../workloads/leases.ts';
import { runRegisterClient } from '../../workloads/registers.ts';
import type { ActiveRun, SimProcess } from '../sim-member.ts';
import type { World } from '../world.ts';
import { LONGEST_FAULT_MS, SimEtcd } from './etcd.ts';

const { SWITCHING, SWITCHED, ABANDONED } = TakeoverPhase;
/** How long each stage may take. */
const STAGE_MS = 180_000;
const LONG_TTL_SECONDS = 9999;

/** Founds members as a copy of etcd, switches or abandons under faults and load, and checks both stores. */
export async function runTakeover(world: World): Promise<void> {
  const { prng, plan, members } = world;
  const etcd = new SimEtcd(world);
  const reach = async (what: string, condition: () => boolean): Promise<void> => {
    if (!(await world.until(condition, STAGE_MS))) world.violations.push(`${what} did not finish`);
  };
  const spawn = (work: Promise<void>): void =>
    void work.catch((error: Error) => world.violations.push(`the run broke: ${error.stack}`));
  etcd.machine.start();
  for (const machine of members) machine.program = (process) => runProcess(world, etcd, process);
  world.start();
  spawn(runForgottenClient(world, etcd));
  spawn(addMembers(world));
  await reach('the founding', () => members.every(({ running }) => running?.member.machine.conf().voters.length === 3));
  for (let i = 0; i < plan.clients; i++) {
    spawn(runRegisterClient(world, i, new Prng(prng.uint32())));
    spawn(runLeaseClient(world, 100 + i, new Prng(prng.uint32())));
  }
  spawn(runOperator(world));
  await world.run(plan.durationMs);
  etcd.isDisturbed = false;
  await world.run(LONGEST_FAULT_MS);
  await reach('the takeover', () => members.every(({ running }) => running !== undefined && isDecided(running)));
  world.isOver = true;
  world.healedMs = world.clock.nowMs();
  await world.run(LONGEST_FAULT_MS);
  const { leases } = world.records;
  await reach('the expiry of leases', () =>
    leases.every(({ id }) => members.every(({ run }) => !run?.member?.machine.lease(id))),
  );
  // A lease can expire before the response to its first put arrives.
  for (const lease of leases) lease.wentUnseen = lease.goneMs === undefined;
  if (!world.isBroken) world.verdicts.push(['takeover', checkOutcome(world, etcd)]);
}

const isDecided = ({ member }: ActiveRun): boolean =>
  [SWITCHED, ABANDONED].some((each) => each === member.machine.takeover.phase);
const peerUrlOf = (name: string): string => `http://${name}:2380`;

/** Runs `keelson member`, and repeats a start that fails as a supervisor would. */
async function runProcess(world: World, source: SimEtcd, process: SimProcess): Promise<void> {
  const { machine, io } = process;
  const position = world.members.indexOf(machine);
  const initialCluster = machine.config.initialCluster.slice(0, position + 1);
  const config = {
    ...machine.config,
    initialCluster,
    initialClusterState: position === 0 ? 'new' : 'existing',
  } as const;
  const print = (fields: object, text: string): void =>
    world.note(() => `${machine.name}: ${text} ${JSON.stringify(fields)}`);
  const options = {
    etcd: source.connect(process),
    logger: { info: print, warn: print, error: print },
    signal: new Cancellation(),
  };
  for (; ; await sleep(io.clock, 200)) {
    if (
      position > 0 &&
      !machine.hasTakenPart &&
      (world.leader?.running?.member.machine.members().length ?? 0) <= position
    )
      continue;
    const run = await seedFounder(config, { ...io, backends: inFinalPlace(io.backends) }, options)
      .then(() => process.startMember(config))
      .catch(unlessBug);
    if (run !== undefined) return followEtcd(run.member, options);
  }
}

/** Simulated backends are not on the disk, so they are neither moved nor deleted with the directory of a restore. */
function inFinalPlace(backends: BackendStore): BackendStore {
  return {
    open: async (path, order) => {
      const final = path.replace(`/${RESTORING}`, '');
      await backends.remove(final);
      return backends.open(final, order);
    },
    remove: (path) => backends.remove(path),
    rename: (from, to) => backends.rename(from, to),
  };
}

async function addMembers(world: World): Promise<void> {
  while (!world.isOver) {
    await world.clock.sleep(200);
    await callOn(world.leader?.running, async ({ client, member }) => {
      const known = member.machine.members();
      const learner = known.find(({ isLearner }) => isLearner);
      const next = world.members[known.length];
      if (learner !== undefined) await client.memberPromote({ ID: learner.ID });
      else if (next !== undefined) await client.memberAdd({ peerURLs: [peerUrlOf(next.name)], isLearner: true });
    });
  }
}

/** Keeps requesting the switch. In some runs, the operator changes course in the middle of it. */
async function runOperator(world: World): Promise<void> {
  const { prng, clock } = world;
  const mayAbandon = prng.chance(0.3);
  const request = (phase: number): Promise<void> =>
    callOn(world.someMember(prng)?.run, ({ member }) => serveRequest(member, { phase }));
  await clock.sleep((prng.unit() * world.plan.durationMs) / 2);
  while (!world.isOver) {
    await request(SWITCHING);
    await clock.sleep(200 * prng.unit());
    if (mayAbandon && prng.chance(0.3)) await request(ABANDONED);
  }
}

/** Writes to etcd directly for the whole run. It adds roles only while etcd has no alarm, as the manual asks. */
async function runForgottenClient(world: World, etcd: SimEtcd): Promise<void> {
  const { prng } = world;
  for (let count = 0; !world.isOver; count++) {
    await world.clock.sleep((world.records.calls.length === 0 ? 1000 : 60) * prng.unit());
    await callOn(etcd.machine.running, ({ client, member }) => {
      const key = `forgotten/${prng.between(0, 5)}`;
      if (prng.chance(0.2)) return client.leaseGrant({ ID: 0n, TTL: LONG_TTL_SECONDS });
      if (prng.chance(0.3)) return client.deleteRange({ ...EMPTY_DELETE_RANGE_REQUEST, key });
      if (prng.chance(0.02) && member.machine.alarms(AlarmType.NONE).length === 0)
        return localAuth(member).roleAdd({ name: `role${count}` });
      return client.put({ ...EMPTY_PUT_REQUEST, key });
    });
  }
}

function checkOutcome(world: World, etcd: SimEtcd): readonly string[] {
  const theirs = etcd.machine.running?.member.machine;
  const ours = world.leader?.running?.member.machine;
  if (theirs === undefined || ours === undefined) return ['a store is down after healing'];
  const isFenced = theirs.alarms(AlarmType.NONE).length > 0;
  const [expected, actual] = [theirs, ours].map((machine) =>
    machine
      .leaseIds()
      .filter((id) => machine.lease(id)?.grantedTtlSeconds === LONG_TTL_SECONDS)
      .join(),
  );
  return [
    ...(isFenced === (ours.takeover.phase === SWITCHED) ? [] : [isFenced ? 'etcd stays fenced' : 'etcd is not fenced']),
    ...(actual === expected ? [] : ["the leases differ from etcd's"]),
    ...(ours.auth.revision === theirs.auth.revision ? [] : ["the roles differ from etcd's"]),
  ];
}

async function callOn(run: ActiveRun | undefined, act: (run: ActiveRun) => Promise<unknown>): Promise<void> {
  if (run !== undefined) await Promise.race([act(run).catch(unlessBug), run.died]);
}

function unlessBug(error: unknown): undefined {
  if (error instanceof StoreError) return undefined;
  throw error;
}
