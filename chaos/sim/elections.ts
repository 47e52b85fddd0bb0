import { assert } from '../../base/assert.ts';
import { utf8Bytes } from '../../base/bytes.ts';
import { Prng } from '../../base/prng.ts';
import { EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';
import { planOf } from './draw-plan.ts';
import type { SimMember } from './sim-member.ts';
import { World } from './world.ts';

/** Disturbs a cluster, whose members all stay alive, until `world.isOver`. */
type Condition = (world: World, prng: Prng) => unknown;

const SETTLE_MS = 5000;
const WRITE_EVERY_MS = 500;

/** The conditions under which elections are counted. */
export const CONDITIONS = {
  'slow disks': (world, prng) =>
    repeat(world, 3000, () => {
      for (const member of world.present) member.diskSlowness = prng.pick([1, 20, 100, 500]);
    }),
  // Pauses follow a Pareto distribution: half are shorter than 100 ms, and one in twenty is longer than 1 s.
  'busy cores': (world, prng) => {
    for (const member of world.present)
      void repeat(world, 1000, () => stall(world, member, Math.min(50 / (1 - prng.unit()), 1800)));
  },
  'links that lose 20 % of the packets': (world) => {
    for (const { name } of world.present) world.network.setPacketLoss(name, 0.2);
  },
  'one stall of the leader, 0.3 to 0.8 s': (world, prng) => stall(world, world.leader, prng.between(300, 800)),
  'one stall of the leader, 1 to 1.8 s': (world, prng) => stall(world, world.leader, prng.between(1000, 1800)),
  'a stall of 1 to 1.8 s every 10 s': (world, prng) =>
    repeat(world, 10_000, () => stall(world, world.leader, prng.between(1000, 1800))),
} as const satisfies Record<string, Condition>;

/** The cluster of a run. It has the default heartbeat interval and election timeout. */
export interface ElectionRun {
  readonly seed: number;
  readonly members: number;
}

/** Returns the number of terms that begin within `durationMs` of a condition. */
export function countElections(run: ElectionRun, condition: Condition, durationMs: number): Promise<number> {
  return withCluster(run, async (world, prng) => {
    const before = termOf(world);
    condition(world, prng);
    await world.run(durationMs);
    return termOf(world) - before;
  });
}

/** Freezes the leader. Returns the time until another member leads, and the number of terms that began. */
export function replaceFrozenLeader(run: ElectionRun): Promise<{ readonly tookMs: number; readonly terms: number }> {
  return withCluster(run, async (world) => {
    const [before, startMs] = [termOf(world), world.clock.nowMs()];
    world.leader?.pause();
    const isReplaced = (): boolean =>
      world.present.some(({ running, isPaused }) => !isPaused && running?.member.isLeader);
    await world.until(isReplaced, 2 * SETTLE_MS);
    return { tookMs: world.clock.nowMs() - startMs, terms: termOf(world) - before };
  });
}

async function withCluster<T>(run: ElectionRun, use: (world: World, prng: Prng) => Promise<T>): Promise<T> {
  const plan = planOf(run.seed, { profile: 'mixed', members: run.members, faults: [] });
  const world = new World({ ...plan, tickMs: 100, drift: 0.01, isQuiet: true, durationMs: 3_600_000 });
  const prng = new Prng(run.seed);
  world.start();
  const put = { ...EMPTY_PUT_REQUEST, key: 'key', value: utf8Bytes('value') };
  void repeat(world, WRITE_EVERY_MS, () => {
    const { leader } = world;
    if (leader?.isPaused === false) leader.running?.client.put(put).catch(() => undefined);
  });
  await world.run(SETTLE_MS + prng.between(0, WRITE_EVERY_MS));
  const result = await use(world, prng);
  world.isOver = true;
  world.stop();
  assert(!world.isBroken, 'a member has violated an invariant');
  return result;
}

function termOf({ present }: World): number {
  return Math.max(...present.map(({ running }) => running?.member.raftStatus().term ?? 0));
}

async function stall(world: World, member: SimMember | undefined, durationMs: number): Promise<void> {
  member?.pause();
  await world.clock.sleep(durationMs);
  member?.resume();
}

async function repeat(world: World, pauseMs: number, act: () => unknown): Promise<void> {
  while (!world.isOver) {
    await act();
    await world.clock.sleep(pauseMs);
  }
}
