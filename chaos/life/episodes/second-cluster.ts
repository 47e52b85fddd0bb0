/** The operator starts a second cluster while the first one runs. */

import { sleep } from '../../../io/timers.ts';
import { requireRecord, storeAccess } from '../../../server/master/state/directory.ts';
import { GENERATION_LIMITS } from '../../../server/master/state/generation/limits.ts';
import { revokeUser } from '../credentials.ts';
import { ARCHIVE, type Box } from '../lab.ts';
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
  if (reachesArchive && code === 0) return lab.fail(`${box.name} was recovered although its cluster writes`);
  if (!reachesArchive && code !== 0) return lab.fail(`${box.name} cannot be recovered: ${message}`);
  if (reachesArchive && prng.chance(0.3)) {
    box.history.isReplaced = false;
    box.start();
    return checkSides(life, { phase: 'after a rejected recovery', running: [life.masters] });
  }
  if (reachesArchive) await runOrFail(life, box, ['cluster recover', '--force']);
  box.start();
  await life.pause(30_000);
  await checkSides(life, { phase: 'beside a recovered minority', running: [majority, [box]] });
  assertRan(majority);
  for (const { name, paths } of majority)
    if (storeAccess(paths, requireRecord(paths)).endpoints.some((url) => url.includes(box.address)))
      lab.fail(`commands on ${name} may reach the other cluster`);
  if (prng.chance(0.5)) await revokeUser(life, life.run);
  if (prng.chance(0.5)) await restartBoth(life, majority, box);
  box.history.isLeaving = true;
  await runOrFail(life, prng.pick(majority), ['cluster remove', box.name]);
};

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
