import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../base/prng.ts';
import { LASTING_FAULTS, starve, type Victim } from '../../chaos/faults/lasting.ts';
import { SimClock } from '../../chaos/sim/clock.ts';
import { findTerm } from '../../chaos/sim/degraded/steady.ts';
import { planOf } from '../../chaos/sim/draw-plan.ts';
import { SimNetwork } from '../../chaos/sim/network.ts';
import { World } from '../../chaos/sim/world.ts';
import { every } from '../../io/timers.ts';
import { EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';

/**
 * Gives faults to bare members under writes, the leader first. Returns the number of elections, and for each member
 * whether a watch that requires a leader has ended.
 */
async function disturb(faults: readonly (((victim: Victim) => unknown) | undefined)[]): Promise<string> {
  const world = new World(planOf(1, { profile: 'degraded-master' }));
  const { members, clock, prng } = world;
  world.start();
  await world.run(3000);
  const term = findTerm(members);
  every(clock, 500, () => void world.leader?.running?.client.put({ ...EMPTY_PUT_REQUEST, key: 'k' }).catch(() => 0));
  const watches = members.map(() => 'open');
  const sorted = [...members].sort((a, b) => Number(b === world.leader) - Number(a === world.leader));
  for (const [i, machine] of sorted.entries()) {
    const stream = machine.running?.client.watch({ requireLeader: true });
    stream?.next().catch(() => watches.splice(i, 1, 'ended'));
    faults[i]?.({ world, prng, machine, others: members.filter((each) => each !== machine).map(({ name }) => name) });
  }
  await world.run(15_000);
  assert.deepEqual(world.violations.all, []);
  return [findTerm(members) - term, ...watches].join(' ');
}

const starved = (victim: Victim) => starve(victim, 300);
const slowDisk = ({ machine }: Victim) => (machine.diskSlowness = 300);
const hungDatabase = LASTING_FAULTS['a hung database'];

const CASES = [
  ['a starved leader hands over', [starved], '1 open open open'],
  ['a leader that cannot apply hands over', [hungDatabase], '1 ended open open'],
  ['equally starved members keep their leader', [starved, starved, starved], '0 open open open'],
  ['equally stuck members keep their watches', [hungDatabase, hungDatabase, hungDatabase], '0 open open open'],
  ['a hung disk ends watches', [undefined, LASTING_FAULTS['a hung disk']], '0 open ended open'],
  ['a mute follower ends watches', [undefined, LASTING_FAULTS['no outgoing packets']], '0 open ended open'],
  ['one that only cannot dial keeps them', [undefined, LASTING_FAULTS['no outgoing connections']], '0 open open open'],
] as const;

for (const [name, faults, expected] of CASES) test(name, async () => assert.equal(await disturb(faults), expected));

test('equally slow disks change the leader only before they have reported it', async () => {
  assert.match(await disturb([slowDisk, slowDisk, slowDisk]), /^[01] open open open$/);
});

test('after a partition of a minute, simulated TCP waits for its next retransmission', async () => {
  const clock = new SimClock();
  const network = new SimNetwork({ clock, prng: new Prng(1) });
  network.backsOff = true;
  const seconds: number[] = [];
  await network.hostNamed('b').listen('b:1', (end) => end.onData(() => seconds.push(Math.round(clock.nowMs() / 1000))));
  const connecting = network.hostNamed('a').connect('b:1', { timeoutMs: 100 });
  await clock.run(10);
  network.partition(['a'], ['b']);
  (await connecting).write([new Uint8Array(1)]);
  await clock.run(60_000);
  network.heal();
  await clock.run(60_000);
  assert.deepEqual(seconds, [102]);
});
