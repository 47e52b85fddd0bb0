/** The operator starts a second cluster while the first one runs. */

import { sleep } from '../../../io/timers.ts';
import { requireRecord, storeAccess } from '../../../server/master/state/directory.ts';
import { GENERATION_LIMITS } from '../../../server/master/state/generation/limits.ts';
import { checkServes, forbid, NODE } from '../balancers.ts';
import { revokeUser } from '../credentials.ts';
import { ARCHIVE, type Box, type Controls } from '../lab.ts';
import { type Life, recordOf, runOrFail } from '../life.ts';
import {
  awaitWrites,
  blackOut,
  checkSides,
  drawOriginals,
  drawSkewMs,
  type Episode,
  restoreCopy,
  watchForStops,
} from './sides.ts';

/** Restores a copy as a trial, while the original masters restart or are cut off, one at a time. */
export const tryRestore: Episode = async (life, controls) => {
  const { lab, prng } = life;
  const originals = await drawOriginals(life);
  const assertRan = watchForStops(life, controls);
  const undisturbed = new Set(originals);
  const [trial, skewMs] = [await restoreCopy(life), drawSkewMs(life)];
  const balancer = controls.startBalancer(NODE, [...originals, trial]);
  const allow = forbid(life, balancer, trial);
  const startTrial = async (): Promise<void> => {
    await life.pause(40_000);
    controls.setClockSkew(trial, skewMs);
    if (prng.chance(0.5)) controls.partition([trial], originals);
    // After a failed look at the archive, the clocks decide.
    if (skewMs === 0 && prng.chance(0.3)) controls.partition([ARCHIVE], originals);
    trial.start();
    await awaitWrites(life, [trial]);
  };
  const disturb = async (): Promise<void> => {
    for (let left = originals.length > 2 ? prng.between(0, 2) : 0; left > 0; left--) {
      const box = prng.pick(originals);
      undisturbed.delete(box);
      if (prng.chance(0.6)) controls.partition([box], originals);
      if (prng.chance(0.6)) await blackOut(life, [box]);
      await sleep(lab.clock, 40_000 * prng.unit());
      lab.heal({ disturbsSteps: false });
      await awaitWrites(life, originals);
      await sleep(lab.clock, GENERATION_LIMITS.interruptionMs);
    }
  };
  await Promise.all([startTrial(), disturb()]);
  await life.pause(20_000);
  await checkSides(life, { phase: 'beside a trial', running: [originals, [trial]] });
  assertRan([...undisturbed]);
  allow();
  balancer.stop();
  await restartBoth(life, originals, trial);
  controls.setClockSkew(trial, 0);
};

/** Takes a partition for the loss of the majority, and recovers the master that is cut off. */
export const recoverMinority: Episode = async (life, controls) => {
  const { lab, prng } = life;
  const box = prng.pick(life.masters);
  const majority = life.masters.filter((other) => other !== box);
  const assertRan = watchForStops(life, controls);
  const reachesArchive = prng.chance(0.5);
  controls.partition([box], reachesArchive ? majority : [...majority, ARCHIVE]);
  await life.pause(20_000);
  await box.powerOff();
  box.history.isReplaced = true;
  const { code, message } = await life.run(['cluster recover'], { on: box });
  if (code === 0) return lab.fail(`${box.name} was recovered without consent, although its cluster writes`);
  if (reachesArchive && !message.includes('is still running'))
    return lab.fail(`a running cluster is not seen: ${message}`);
  if (prng.chance(0.15)) {
    box.history.isReplaced = false;
    box.start();
    return checkSides(life, { phase: 'after a rejected recovery', running: [life.masters] });
  }
  await runOrFail(life, box, ['cluster recover', '--allow-data-loss']);
  const checkBalancers = watchBalancers(life, controls, { majority, box });
  box.start();
  await life.pause(30_000);
  await checkSides(life, { phase: 'beside a recovered minority', running: [majority, [box]] });
  assertRan(majority);
  await checkBalancers();
  const { problems = [] } = (await life.status(prng.pick(majority))) ?? {};
  // Other problems may remain from earlier faults.
  const ofConflict = problems.filter(
    ({ master, problem }) => master === box.name || /generation|another cluster/.test(problem),
  );
  if (ofConflict.length !== 1) lab.fail(`one conflict has these remedies: ${ofConflict.map(({ remedy }) => remedy)}`);
  for (const { name, paths } of majority)
    if (storeAccess(paths, requireRecord(paths)).endpoints.some((url) => url.includes(box.address)))
      lab.fail(`commands on ${name} may reach the other cluster`);
  if (prng.chance(0.5)) await revokeUser(life, life.run);
  if (prng.chance(0.5)) await restartBoth(life, majority, box);
  box.history.isLeaving = true;
  await runOrFail(life, prng.pick(majority), ['cluster remove', box.name]);
};

/**
 * Starts a balancer that is cut off with the recovered master. The returned function checks that only this one serves
 * that master once the network has returned.
 */
function watchBalancers(
  life: Life,
  controls: Controls,
  { majority, box }: { readonly majority: readonly Box[]; readonly box: Box },
): () => Promise<void> {
  const [servers, place] = [[box, ...majority], { name: 'a node beside it', address: 'other-node' }];
  const allow = life.balancer && forbid(life, life.balancer, box);
  controls.partition([place], majority);
  const stranded = controls.startBalancer(place, servers);
  return async () => {
    const late = controls.startBalancer(NODE, servers);
    await checkServes(life, late, { boxes: majority, phase: 'after its start beside a recovered minority' });
    const before = stranded.serves();
    await sleep(life.lab.clock, GENERATION_LIMITS.interruptionMs);
    await checkServes(life, stranded, { boxes: before.includes(box) ? [box] : majority, phase: 'after the partition' });
    allow?.();
    for (const balancer of [late, stranded]) balancer.stop();
  };
}

/** A cluster that has continued beside a successor ignores it from then on. */
async function restartBoth(life: Life, originals: readonly Box[], successor: Box): Promise<void> {
  const generationOf = (box: Box) => recordOf(box)?.lineage?.generation;
  const hasDecided = (box: Box): boolean =>
    generationOf(box)?.outlived.includes(generationOf(successor)?.id ?? '') === true;
  if (!(await life.until(1.2 * GENERATION_LIMITS.probationMs, () => originals.every(hasDecided))))
    life.lab.fail('the original masters never decide to continue');
  await blackOut(life, [...originals, successor]);
  await checkSides(life, { phase: 'after a blackout', running: [originals, [successor]] });
}
