/** A lost cluster is restored or recovered, and its masters return, perhaps cloned or with earlier disks. */

import { sleep } from '../../../io/timers.ts';
import { GENERATION_LIMITS } from '../../../server/master/state/generation/limits.ts';
import { checkServes, NODE } from '../balancers.ts';
import { awaitArchive, failToStart, keepUpTo, loseCluster, startSuccessor } from '../disasters.ts';
import { ARCHIVE, type Box, type Controls } from '../lab.ts';
import { type Life, runOrFail, succeeds } from '../life.ts';
import { START_MS } from '../membership.ts';
import { repair } from '../operator.ts';
import {
  acceptsWrites,
  awaitWrites,
  blackOut,
  checkSides,
  drawOriginals,
  drawSkewMs,
  type Episode,
  restoreCopy,
} from './sides.ts';

interface Sides {
  readonly old: readonly Box[];
  readonly successor: Box;
}

export const returnOldMasters: Episode = async (life, controls) => {
  const { lab, prng } = life;
  const originals = await drawOriginals(life);
  const images = await Promise.all(originals.map((box) => box.takeImage()));
  await awaitWrites(life, originals);
  keepUpTo(life, await loseCluster(life), life.replicated);
  await life.pause(60_000);
  const isRecovery = originals.length > 1 && prng.chance(0.4);
  const skewMs = isRecovery ? 0 : drawSkewMs(life);
  const successor = isRecovery ? originals[0] : await restoreCopy(life);
  if (isRecovery) await runOrFail(life, successor, ['cluster recover', '--allow-data-loss']);
  const hasArchive = isRecovery || successor.archiveUrl !== undefined;
  life.wanted.add(successor);
  controls.setClockSkew(successor, skewMs);
  const losesPower = prng.chance(0.5);
  if (losesPower) lab.faults['soon cut the power of']?.(successor);
  if (!(await startSuccessor(life, [successor]))) return failToStart(life, [successor]);
  lab.heal({ disturbsSteps: false });
  await awaitWrites(life, [successor]);
  // Otherwise the successor was in the archive when it became ready.
  if (hasArchive && losesPower) await awaitArchive(life).then(() => sleep(lab.clock, GENERATION_LIMITS.readArchiveMs));

  // A clone at another address learns of the successor only from the archive.
  const isClone = originals.length === 1 && hasArchive && prng.chance(0.4);
  const returning = isClone ? [...life.wanted].filter((box) => box !== originals[0]).slice(0, 1) : originals;
  const old = returning.filter((box) => box !== successor);
  const usesImages = isClone || prng.chance(0.4);
  let uninformed = 0;
  for (const box of old) {
    if (usesImages) await images[returning.indexOf(box)]?.(box);
    if (isClone) box.flags = { name: originals[0].name };
    // After a failed look at the archive, the clocks decide.
    const [reachesSuccessor, reachesArchive] = [prng.chance(0.3), skewMs !== 0 || prng.chance(0.4)];
    if (!reachesSuccessor) controls.partition([box], [successor]);
    if (!reachesArchive) controls.partition([box], [ARCHIVE]);
    const canKnow = (reachesArchive && hasArchive) || (reachesSuccessor && isRecovery);
    await life.pause(10_000);
    // A master that finds its cluster running leaves the decision to that.
    if (canKnow && 2 * uninformed <= originals.length) await expectNoStart(life, controls, [box]);
    else uninformed++;
    box.start();
  }
  life.hadUninformedMajority ||= 2 * uninformed > originals.length;
  const isLate = !isClone && prng.chance(0.15);
  await (isLate ? sleep(lab.clock, 1.2 * GENERATION_LIMITS.probationMs) : life.pause(40_000));
  const balancer = controls.startBalancer(NODE, [...old, successor]);
  await checkServes(life, balancer, { boxes: [successor], phase: 'beside old masters that have returned' });
  balancer.stop();
  const continuing = isLate ? await findWritable(life, old) : [];
  // Without the archive, only a quorum can receive the successor's notice, so a late minority never gets it.
  const mayWait = hasArchive ? 0 : Math.floor(originals.length / 2);
  if (continuing.length > 0)
    await checkSides(life, { phase: 'after a late return', running: [continuing, [successor]] });
  else await checkStopped(life, controls, { old, successor, mayWait });
  if (!isRecovery && !isClone && !isLate && old.every(({ exit }) => exit) && prng.chance(0.5))
    await overrule(life, { old, successor });
  controls.setClockSkew(successor, 0);
  if (!isRecovery && life.wanted.has(successor)) await retire(life, { old, successor });
};

async function expectNoStart(life: Life, controls: Controls, boxes: readonly Box[]): Promise<void> {
  const starts = boxes.map(controls.memberStarts);
  for (const box of boxes) box.start();
  await life.until(20_000, () => boxes.every(({ exit }) => exit !== undefined));
  for (const box of boxes.filter((each, i) => controls.memberStarts(each) !== starts[i]))
    life.lab.fail(`${box.name} serves although it knows of its successor, or could`);
}

async function findWritable(life: Life, boxes: readonly Box[]): Promise<readonly Box[]> {
  const accepts = await Promise.all(boxes.map((box) => acceptsWrites(life, box)));
  return boxes.filter((_, i) => accepts[i]);
}

/** The old masters stop, and stay down even when nothing reminds them of the successor. */
async function checkStopped(
  life: Life,
  controls: Controls,
  { old, successor, mayWait }: Sides & { readonly mayWait: number },
): Promise<void> {
  await checkSides(life, { phase: 'after the return', running: [[successor]], stopped: old, mayWait });
  const exited = old.filter(({ exit }) => exit !== undefined);
  await Promise.all(old.map((box) => box.powerOff()));
  controls.partition(old, [successor, ARCHIVE]);
  await expectNoStart(life, controls, exited);
  life.lab.heal({ disturbsSteps: false });
}

/** Declares the restore a mistake. The old cluster then continues, and the restored one stops. */
async function overrule(life: Life, { old, successor }: Sides): Promise<void> {
  keepUpTo(life, await loseCluster(life), life.replicated);
  life.wanted.delete(successor);
  for (const box of old) await runOrFail(life, box, ['cluster resume', '--allow-data-loss']);
  if (!(await startSuccessor(life, old))) return failToStart(life, old);
  await awaitWrites(life, old);
  await sleep(life.lab.clock, GENERATION_LIMITS.readArchiveMs);
  successor.start();
  await checkSides(life, { phase: 'after the resume', running: [old], stopped: [successor] });
}

/** Hands the cluster over to one of the usual boxes, so that the last one is free for the next copy. */
async function retire(life: Life, { old, successor }: Sides): Promise<void> {
  await Promise.all(old.map((box) => box.powerOff()));
  if (successor.archiveUrl === undefined) {
    successor.archiveUrl = life.archiveUrl;
    await blackOut(life, [successor]);
  }
  await awaitWrites(life, [successor]);
  await repair(life);
  successor.history.isLeaving = true;
  await life.until(START_MS, () => succeeds(life.run(['cluster remove', successor.name])));
  await successor.powerOff();
  successor.history.isReplaced = true;
  life.wanted.delete(successor);
}
