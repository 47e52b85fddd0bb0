import { leaderKey, parseLeader } from '../../../apiserver/controller-runner/leadership.ts';
import { decodeKeyValue, EMPTY_PUT_REQUEST, EMPTY_RANGE_REQUEST } from '../../../proto/gen/etcd.ts';
import type { Machine } from '../../../storage/machine/machine.ts';
import type { Violations } from '../../checkers/operation.ts';
import { SETTINGS } from '../api-servers/server.ts';
import type { SimMember } from '../sim-member.ts';
import type { World } from '../world.ts';

/** The mean time of a write through the best healthy master, above which the degraded ones still slow the cluster down. */
const STEADY_WRITE_MS = 250;
const PAUSE_MS = 500;

/** Runs for `durationMs`, in which the degraded masters must no longer affect the healthy ones. */
export async function checkSteady(
  world: World,
  healthy: readonly SimMember[],
  durationMs: number,
): Promise<Violations> {
  const termBefore = findTerm(healthy);
  const writers = healthy.map((machine) => ({ machine, writes: 0 }));
  for (const writer of writers) void keepWriting(world, writer);
  await world.run(durationMs);
  const meanMs = Math.round(durationMs / Math.max(...writers.map(({ writes }) => writes)) - PAUSE_MS);
  const elections = findTerm(healthy) - termBefore;
  const leader = findControllersLeader(world);
  return [
    ...(meanMs > STEADY_WRITE_MS ? [`a write through a healthy master still takes ${meanMs} ms`] : []),
    // A fault near a threshold may cause its hand-over late.
    ...(elections > 1 ? [`there were ${elections} more elections`] : []),
    ...(leader !== undefined && (leader.wallOffsetMs !== 0 || leader.clockRate !== 1)
      ? [`the controllers still run on the wrong clock of ${leader.name}`]
      : []),
  ];
}

/** Returns the highest term of these machines. */
export function findTerm(machines: readonly SimMember[]): number {
  return Math.max(...machines.map(({ running }) => running?.member.raftStatus().term ?? 0));
}

/** Returns the state of the member that has applied the most. */
export function findNewestState({ members }: World): Machine | undefined {
  return members.flatMap(({ running }) => running?.member.machine ?? []).sort((a, b) => b.applied - a.applied)[0];
}

/** Returns the machine whose API server holds the key of the controllers' leader. */
export function findControllersLeader(world: World): SimMember | undefined {
  const plan = findNewestState(world)?.range({ ...EMPTY_RANGE_REQUEST, key: leaderKey(SETTINGS.storePrefix) });
  const held = plan?.type === 'ready' ? plan.kvs[0] : undefined;
  const identity = held && parseLeader(decodeKeyValue(held).value).identity;
  return world.members.find(({ name }) => identity?.startsWith(`${name}-`));
}

async function keepWriting(world: World, writer: { readonly machine: SimMember; writes: number }): Promise<void> {
  while (!world.isOver) {
    const written = writer.machine.running?.client.put({ ...EMPTY_PUT_REQUEST, key: 'steady' });
    if (await written?.catch(() => undefined)) writer.writes++;
    await world.clock.sleep(PAUSE_MS);
  }
}
