import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Release } from '../../chaos/sim/declared/release.ts';
import { planOf } from '../../chaos/sim/draw-plan.ts';
import { Site } from '../../chaos/sim/life/site.ts';
import { World } from '../../chaos/sim/world.ts';
import { ExitError } from '../../config/usage-error.ts';
import { checkRollout, findNeeded, type Role } from '../../server/declared/rollout.ts';

/** A `hidden` member runs, but the Job's packets do not reach it. */
type State = 'up' | 'stopped' | 'hidden';

function combinations(states: readonly State[], length: number): readonly (readonly State[])[] {
  return length === 0 ? [[]] : combinations(states, length - 1).flatMap((rest) => states.map((one) => [...rest, one]));
}

/** Plays the controller, which continues when a replaced Pod runs. */
function endsQuorum(states: readonly State[]): boolean {
  const runs = states.map((state) => state !== 'stopped');
  const hasQuorum = (): boolean => 2 * runs.filter(Boolean).length > runs.length;
  if (!hasQuorum()) return false;
  for (let ordinal = runs.length - 1; ordinal >= 0; ordinal--) {
    runs[ordinal] = false;
    if (!hasQuorum()) return true;
    runs[ordinal] = true;
  }
  return false;
}

async function compare(world: World, cases: readonly (readonly State[])[]): Promise<void> {
  const site = new Site(world);
  const release = new Release(site, { pods: cases[0]?.length ?? 0, hasArchive: false, syncMs: 0 });
  const io = { clock: site.clock, network: world.network.hostNamed('job') };
  const passes = (skipsSilent: boolean): Promise<boolean> =>
    checkRollout(io, { declared: release.pods, timeoutMs: 4000, skipsSilent, print: () => undefined }).then(
      () => true,
      (error) => (error instanceof ExitError ? false : Promise.reject(error)),
    );
  await release.upgrade(release.pods.length);
  for (const states of cases) {
    const podsIn = (state: State) => release.pods.filter((_, ordinal) => states[ordinal] === state);
    world.network.heal();
    for (const pod of release.pods) pod.create();
    await world.clock.sleep(5000);
    await Promise.all(podsIn('stopped').map((pod) => pod.delete()));
    for (const { name } of podsIn('hidden')) world.network.partition(['job'], [name]);
    if (endsQuorum(states)) assert.equal(await passes(false), false, `${states} passes`);
    else if (!states.includes('hidden')) assert.equal(await passes(false), true, `${states} is rejected`);
    if (!states.includes('up')) assert.equal(await passes(true), true, `${states} blocks a recovery`);
  }
}

for (const [length, states] of [
  [3, ['up', 'stopped', 'hidden']],
  [4, ['up', 'stopped']],
  [5, ['up', 'stopped']],
] as const)
  test(`an update of ${length} members is rejected exactly if it would end their quorum`, async () => {
    const world = new World(planOf(1, { profile: 'declared' }));
    let isDone = false;
    const compared = compare(world, combinations(states, length)).finally(() => {
      isDone = true;
    });
    try {
      await Promise.all([compared, world.clock.runUntil(() => isDone, 3_600_000).then(() => assert.ok(isDone))]);
    } finally {
      world.stop();
    }
  });

const JOINING: readonly (readonly [readonly Role[], number | undefined])[] = [
  [['down', 'healthy', 'healthy', 'new'], undefined],
  [['healthy', 'new', 'new'], undefined],
  [['new', 'healthy', 'healthy'], 2],
  [['learner', 'healthy', 'healthy'], 2],
  [['healthy', 'healthy', 'learner'], undefined],
  [['down', 'healthy', 'healthy', 'learner'], 2],
];

test('an update waits for a joining member only after it has reached its Pod', () => {
  for (const [roles, needed] of JOINING) assert.equal(findNeeded(roles), needed, roles.join());
});
