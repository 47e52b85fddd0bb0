/** Plays one sequence of steps on a new chart, and checks the result. */

import { assert } from '../../../base/assert.ts';
import { Site } from '../life/site.ts';
import type { World } from '../world.ts';
import { findRemedies } from './advice.ts';
import { checkInvariants, fail, isReady } from './invariants.ts';
import { Ledger } from './ledger.ts';
import type { Pod } from './pod.ts';
import { Release } from './release.ts';
import type { Scene } from './scene.ts';
import { STEPS } from './steps.ts';

/** A sequence begins with one of these. */
export const INSTALLATIONS = ['install', 'install-archived'] as const;

const PODS = 3;
/** Longer than the time in which a member without a leader gives advice. */
const STEADY_MS = 8000;
/** Longer than the time in which members get a new declaration, and act on it. */
const WHOLE_MS = 4000;
const SETTLE_MS = 120_000;
const PROBE_MS = 1000;
/** The time in which followers and the archive get a write. */
const SPREAD_MS = 3000;
const MAX_REMEDIES = 8;

/** Where a sequence has led. Sequences with equal keys continue alike. */
export interface State {
  readonly key: string;
  /** The steps that can follow. */
  readonly next: readonly string[];
}

/**
 * Reports violations to the world. If `isNew` holds for the state, it also checks that the advice leads back,
 * first with the current replicas, and then with all volumes.
 */
export async function playSequence(
  world: World,
  [installation, ...names]: readonly string[],
  isNew: (key: string) => boolean,
): Promise<State> {
  assert(
    INSTALLATIONS.some((name) => name === installation),
    `a sequence begins with ${INSTALLATIONS.join(' or ')}`,
  );
  const [site, hasArchive] = [new Site(world), installation === 'install-archived'];
  const release = new Release(site, { pods: PODS, hasArchive, syncMs: 2000 });
  const scene = { site, release, hasArchive, ledger: new Ledger(release.pods, { hasArchive }) };
  await release.tryUpgrade({ replicas: PODS });
  await settle(scene);
  for (const name of names) {
    const step = STEPS[name];
    assert(step !== undefined, `the steps are ${Object.keys(STEPS).join(', ')}`);
    const wasReady = release.pods.some(isReady);
    site.note(() => `! ${name}`);
    await step.play(scene);
    await settle(scene);
    if (step.isHarmless && wasReady && release.replicas > 0 && !release.pods.some(isReady))
      fail(scene, `${name} has stopped the cluster`);
  }
  const state = { key: keyOf(scene), next: Object.keys(STEPS).filter((name) => STEPS[name]?.applies(scene)) };
  if (isNew(state.key))
    for (const replicas of new Set([release.replicas || PODS, PODS])) await findWayBack(scene, replicas);
  return state;
}

/** Waits until nothing changes any more, writes through every ready member, and checks the invariants. */
async function settle(scene: Scene): Promise<void> {
  const { site, release, ledger } = scene;
  const { clock } = site.world;
  const endMs = clock.nowMs() + SETTLE_MS;
  for (
    let last = { key: '', sinceMs: 0 };
    last.key === '' || clock.nowMs() - last.sinceMs < (isWhole(scene) ? WHOLE_MS : STEADY_MS);
  ) {
    await clock.sleep(PROBE_MS);
    ledger.observe();
    if (keyOf(scene) !== last.key) last = { key: keyOf(scene), sinceMs: clock.nowMs() };
    if (clock.nowMs() > endMs) return fail(scene, 'the members keep changing');
  }
  const ready = release.pods.filter(isReady);
  for (const pod of ready) if (!(await ledger.write(pod))) fail(scene, `${pod.name} is ready, but accepts no write`);
  if (ready.length > 0) await clock.sleep(SPREAD_MS);
  ledger.observe();
  checkInvariants(scene, ready);
}

/** Reports whether the declared members form one cluster. */
const isWhole = ({ release, ledger }: Scene): boolean =>
  release.declared.every((pod) => isReady(pod) && ledger.heldBy(pod)?.voters.length === release.replicas);

/** Starts some Pods, and follows the first advice until all declared members form one cluster. */
async function findWayBack(scene: Scene, replicas: number): Promise<void> {
  const { site, release } = scene;
  if (site.world.isBroken || (release.replicas >= replicas && isWhole(scene))) return;
  site.note(() => '! the way back');
  for (const pod of release.pods) pod.schedule();
  await release.tryUpgrade({ replicas });
  await settle(scene);
  for (let left = MAX_REMEDIES; !isWhole(scene) && !site.world.isBroken; left--) {
    const [remedy] = findRemedies(scene);
    if (left === 0) return fail(scene, 'no printed advice leads back to one working cluster');
    site.note(() => `! the operator ${remedy === undefined ? 'repeats the upgrade' : `follows "${remedy.words}"`}`);
    await (remedy?.perform() ?? release.tryUpgrade({}));
    await settle(scene);
  }
}

/** Describes all that decides what later steps do, without IDs, revisions and times. */
function keyOf({ release, ledger, hasArchive }: Scene): string {
  const helds = release.pods.map((pod) => ledger.heldBy(pod));
  const generations = helds.map((held) => held?.generation);
  const describe = (pod: Pod, ordinal: number): unknown => {
    const held = helds[ordinal];
    const data = held && [
      generations.indexOf(held.generation),
      held.forks,
      held.voters.map((id) => helds.findIndex((other) => other?.id === id)).sort(),
      ledger.promised.every((key) => held.keys.has(key)),
      held.revision === release.values.recoverAt,
    ];
    // Members that have just joined report their failed attempts in a random order.
    const advice = pod.advice.replace(/\(.*\)|\b(?:[\da-f]{12,}|\d[\d:.TZ-]*)\b/g, '');
    return [pod.exists, pod.isPending, data ?? ledger.hasData(pod), isReady(pod) ? 'ready' : advice];
  };
  return JSON.stringify([hasArchive, release.describe(), release.pods.map(describe)]);
}
