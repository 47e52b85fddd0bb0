import { assert } from '../../../base/assert.ts';
import { every } from '../../../io/timers.ts';
import {
  checkProgress,
  findLongestStall,
  lengthOf,
  PROGRESS_BOUNDS_MS,
  type ProgressHistory,
} from '../../checkers/progress.ts';
import { LASTING_FAULTS } from '../../faults/lasting.ts';
import type { SimMember } from '../sim-member.ts';
import type { World } from '../world.ts';
import { SimAddress } from './address.ts';
import { type MasterOptions, SimMaster } from './master.ts';
import { checkSteady, findControllersLeader, findNewestState } from './steady.ts';
import { type HeldLease, startClients } from './workloads.ts';

const START_MS = 30_000;
const WARM_UP_MS = 5000;
const PROBE_MS = 250;
const ROUND_TRIPS_MS = [0.4, 2, 20];
const FAULTS = Object.entries(LASTING_FAULTS);
/** The roles of a victim, each with the function that finds its holder. */
export const ROLES = Object.entries({
  "the controllers' leader": findControllersLeader,
  'the leader': (world) => world.leader,
  'a follower': (world) => world.members.find((each) => each !== world.leader && each !== findControllersLeader(world)),
} satisfies Record<string, (world: World) => SimMember | undefined>);

/** Gives a minority of the masters faults that are never healed, and checks the progress of all clients. */
export async function runDegradedMasters(world: World): Promise<void> {
  const { clock, plan } = world;
  const { clients, leases } = await startMasters(world, { reportsSilence: false });
  const startMs = clock.nowMs();
  const healthy = injectFaults(world);
  await world.run(PROGRESS_BOUNDS_MS.controller);
  const unsteady = await checkSteady(world, healthy, plan.durationMs - PROGRESS_BOUNDS_MS.controller);
  world.isOver = true;
  if (world.isBroken) return;
  const history = { periods: [{ startMs, endMs: clock.nowMs() }], clients, leases };
  noteStalls(world, history);
  world.verdicts.push(['progress', checkProgress(history)], ['steady state', unsteady]);
}

/** Starts masters, their balancer and its clients, and lets them run for some seconds. */
export async function startMasters(world: World, options: MasterOptions): Promise<Omit<ProgressHistory, 'periods'>> {
  const { clock, network, prng, members } = world;
  const roundTripMs = prng.pick(ROUND_TRIPS_MS);
  network.backsOff = true;
  network.setDelay(0.4 * roundTripMs, 0.6 * roundTripMs);
  const masters = members.map((member) => new SimMaster(world, member, options));
  const address = new SimAddress(world, masters);
  assert(await world.until(() => address.areAllReady, START_MS), 'all masters become ready');
  const leases: HeldLease[] = [];
  const clients = members.flatMap(({ name }) => startClients({ world, address, host: name }, leases));
  every(clock, PROBE_MS, () => recordExpiries(world, leases));
  await moveLeaderAtRandom(world);
  await world.run(WARM_UP_MS * (1 + prng.unit()));
  return { clients, leases };
}

/** The first leader usually wins the controllers too, which makes two roles one. Odd seeds always separate them. */
async function moveLeaderAtRandom(world: World): Promise<void> {
  await world.run(PROBE_MS);
  const candidates = world.members.filter((each) => world.plan.seed % 2 === 0 || each !== findControllersLeader(world));
  const [from, to] = [world.leader, world.prng.pick(candidates)].map((machine) => machine?.running?.member);
  if (to !== undefined) void from?.moveLeader(to.id, from.deadline());
}

/** Returns the fault and the role of a seed's first victim. Consecutive seeds go through every fault in every role. */
export function caseOf(seed: number) {
  const [lap, position] = [Math.floor((seed - 1) / FAULTS.length), (seed - 1) % FAULTS.length];
  const fault = FAULTS.at(position);
  const role = ROLES.at((lap + position) % ROLES.length);
  assert(fault !== undefined && role !== undefined, 'every seed has a case');
  return { fault, role };
}

/** Victims after the first are random. Returns the healthy machines. */
function injectFaults(world: World): readonly SimMember[] {
  const { prng, members, plan } = world;
  let { fault, role } = caseOf(plan.seed);
  let healthy = members;
  while (healthy.length - 1 > members.length / 2) {
    const [[faultName, inject], [roleName, find]] = [fault, role];
    const holder = healthy.find((each) => each === find(world));
    const machine = holder ?? prng.pick(healthy);
    const others = members.filter((each) => each !== machine).map(({ name }) => name);
    world.noteFault(`${machine.name}${holder === undefined ? '' : `, ${roleName},`} has ${faultName}`);
    inject({ world, prng, machine, others });
    healthy = healthy.filter((each) => each !== machine);
    [fault, role] = [prng.pick(FAULTS), prng.pick(ROLES)];
  }
  return healthy;
}

function recordExpiries(world: World, leases: readonly HeldLease[]): void {
  const state = findNewestState(world);
  for (const lease of leases)
    if (lease.id !== undefined && state?.lease(lease.id) === undefined) lease.goneMs ??= world.clock.nowMs();
}

function noteStalls(world: World, { periods, clients }: ProgressHistory): void {
  for (const { kind, name, successes } of clients) {
    const stallsMs = periods.map((period) => Math.round(lengthOf(findLongestStall(successes, period))));
    world.note(() => `longest stall of ${kind} client ${name}: ${stallsMs} ms`);
  }
}
