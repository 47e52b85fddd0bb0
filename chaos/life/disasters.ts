/** The manual's procedures that begin a generation. */

import { EXIT } from '../../config/usage-error.ts';
import { sleep } from '../../io/timers.ts';
import { hasStore } from '../../server/master/state/directory.ts';
import { revokeAdmin } from './credentials.ts';
import { giveUpAtRestore } from './kms.ts';
import type { Box } from './lab.ts';
import { accepting, consentFlagIn, type Life, recordOf } from './life.ts';
import { reinstall, START_MS } from './membership.ts';
import { checkVolumes } from './volumes.ts';

/** Waits until the status shows that the archive has all promises so far, and reports whether it does. */
export async function awaitArchive(life: Life): Promise<boolean> {
  const { promises } = life;
  let goal: number | undefined;
  return life.until(20_000, async () => {
    const { revision, backup } = (await life.status()) ?? {};
    if (revision === undefined || backup === undefined) return false;
    goal ??= revision;
    if (backup.revision < goal || backup.failing) return false;
    life.archived = { promises, ...backup };
    return true;
  });
}

/** Switches all masters off for good, and returns the writes that they had acknowledged. */
export async function loseCluster(life: Life): Promise<Life['writes']> {
  life.lab.note('! all masters are switched off');
  life.epoch++;
  // One that is still joining may continue with the successor.
  for (const box of life.wanted) box.history.isReplaced ||= hasStore(box.paths) && recordOf(box)?.state !== 'joining';
  await Promise.all([...life.wanted].map((box) => box.powerOff()));
  await sleep(life.lab.clock, 100);
  const { withdrawn, retentions } = life.archived.promises;
  life.promises = { withdrawn, retentions: [...retentions, ...life.promises.retentions] };
  life.enforced = [];
  life.images.clear();
  return life.writes.splice(0);
}

/** Restores the newest or an earlier point on a box. */
export async function restore(
  life: Life,
  { box, run }: { readonly box: Box; readonly run: Life['run'] },
): Promise<Life['writes']> {
  const { prng, archived } = life;
  const isArchived = ({ revision }: { readonly revision: number }): boolean =>
    revision > life.archivedSince && revision <= archived.revision;
  const rescue = life.rescued.findLast((each) => each.epoch === life.epoch && isArchived(each));
  const writes = await loseCluster(life);
  const points = rescue === undefined ? writes.filter(isArchived) : [rescue];
  // The earliest points precede the most changes.
  const earlier = prng.chance(0.7) ? points[Math.floor(points.length * prng.unit() ** 5)] : undefined;
  const attempt = async (point: number | undefined): Promise<boolean> => {
    await reinstall(life, box);
    const timeline = String(archived.timeline);
    const isOffline =
      point === undefined &&
      prng.chance(0.3) &&
      (await run(['backup restore', `--timeline=${timeline}`], { on: box })).code === 0;
    box.flags = isOffline
      ? { init: 'true' }
      : point
        ? { restore: String(point) }
        : { restore: 'latest', 'restore-timeline': timeline };
    if (prng.chance(0.3)) box.flags = { ...box.flags, 'pause-controllers': 'true' };
    return startSuccessor(life, [box]);
  };
  // An earlier point may have been pruned, or be in several timelines.
  const isEarlier = earlier !== undefined && (await attempt(earlier.revision));
  const isRejected = box.exit?.code === EXIT.usage && box.exit.message.includes('timeline') && !hasStore(box.paths);
  if (earlier && !isEarlier && !isRejected) failToStart(life, [box]);
  if (!isEarlier && !(await attempt(undefined))) failToStart(life, [box]);
  if (isEarlier && rescue && !box.output.includes(rescue.name))
    life.lab.fail(`the plan omits the volume ${rescue.name}`);
  keepUpTo(life, writes, isEarlier ? earlier.revision : archived.revision);
  return writes;
}

/** Restores a snapshot with an earlier copy of `pki/`, or the archive if Keelson rejects that. */
export async function restoreSnapshot(life: Life, run: Life['run']): Promise<unknown> {
  const on = life.prng.pick(life.hosts);
  const pki = await on.savePki();
  const file = `${pki}-${life.nextNumber()}.db`;
  if (life.prng.chance(0.6)) await revokeAdmin(life, life.run, on);
  const isSaved = (await life.run(['snapshot save', file], { on })).code === 0;
  if (!isSaved || on.history.isDamaged || on.history.isLeaving) return restore(life, { box: on, run });
  const writes = await loseCluster(life);
  await reinstall(life, on);
  const line = ['snapshot restore', file, `--pki=${pki}`] as const;
  const first = await accepting(run)(line, { on });
  if ((first.code ?? (await accepting(life.run)(line, { on })).code) !== 0) {
    life.writes = writes;
    return restore(life, { box: on, run });
  }
  on.flags = { init: 'true' };
  if (!(await startSuccessor(life, [on]))) failToStart(life, [on]);
  return keepUpTo(life, writes, life.replicated);
}

/** Recovers a survivor, sometimes after another one by mistake. Without one, it restores the archive and returns false. */
export async function recover(life: Life, run: Life['run']): Promise<boolean> {
  const intact = life.masters.filter(({ history }) => !history.isDamaged && !history.isLeaving);
  const box = intact.find(({ isActive }) => !isActive) ?? life.prng.pick(intact);
  if (intact.length === 0) {
    await restore(life, { box: life.prng.pick([...life.wanted]), run });
    return false;
  }
  const writes = await loseCluster(life);
  const rival = life.prng.chance(0.3) ? intact.find((other) => other !== box) : undefined;
  if (rival !== undefined) await accepting(life.run)(['cluster recover'], { on: rival });
  // The operator has switched the others off, and gives up their last writes.
  const first = await accepting(run)(['cluster recover'], { on: box });
  const isRepeated = first.code === undefined || life.prng.chance(0.2);
  const { code, message, output } = isRepeated ? await accepting(life.run)(['cluster recover'], { on: box }) : first;
  const [earlier, point = 0] = [first.output, output].map((text) =>
    Number(/Point: +revision (\d+)/.exec(text)?.[1] ?? 0),
  );
  if (earlier && point && earlier !== point)
    life.lab.fail(`a repeated recovery names revision ${point}, not ${earlier}`);
  if (code !== 0) life.lab.fail(`${box.name} cannot be recovered: ${message}`);
  rival?.start();
  if (!(await startSuccessor(life, [box]))) failToStart(life, [box]);
  keepUpTo(life, writes, Math.max(point, life.replicated));
  return true;
}

/** Restores a copy, lets `meanwhile` change it, declares it a mistake, and resumes the original. */
export async function resume(
  life: Life,
  { run, meanwhile }: { readonly run: Life['run']; readonly meanwhile: () => Promise<unknown> },
): Promise<void> {
  const { lab } = life;
  const originals = life.masters;
  const trial = lab.boxes.at(-1) as Box;
  const { retentions } = life.promises;
  const writes = await restore(life, { box: trial, run: life.run });
  await meanwhile();
  lab.heal({ disturbsSteps: false });
  if (!(await awaitArchive(life))) lab.fail('the restored copy archives nothing');
  await loseCluster(life);
  life.wanted.delete(trial);
  life.promises = { ...life.promises, retentions: [...retentions, ...life.promises.retentions] };
  for (const on of originals) {
    const first = await accepting(run)(['cluster resume'], { on });
    const { code, message } = first.code === undefined ? await accepting(life.run)(['cluster resume'], { on }) : first;
    if (code !== 0 && !on.history.isDamaged) lab.fail(`${on.name} cannot be resumed: ${message}`);
  }
  if (!(await startSuccessor(life, originals))) failToStart(life, originals);
  keepUpTo(life, writes, Number.POSITIVE_INFINITY);
}

/** Starts masters, and reports whether one became ready, if need be after the faults have ended. */
export async function startSuccessor(life: Life, boxes: readonly Box[]): Promise<boolean> {
  for (const box of boxes) {
    box.history.isReplaced = false;
    box.start();
  }
  const isDecided = (): boolean => boxes.some(({ isReady }) => isReady) || !boxes.some(({ isActive }) => isActive);
  if (!(await life.until(30_000, isDecided))) life.lab.heal({ disturbsSteps: false });
  const lacksKeys = ({ exit }: Box): boolean => exit?.action === 'give-up-at-restore';
  const needsConsent = ({ exit }: Box): boolean => consentFlagIn(exit?.message) !== undefined;
  await life.until(START_MS, () => isDecided() || boxes.some((box) => lacksKeys(box) || needsConsent(box)));
  for (const box of boxes.filter(needsConsent)) {
    await box.powerOff();
    box.flags = { ...box.flags, 'allow-data-loss': 'true' };
    box.start();
    await life.until(START_MS, () => isDecided() || lacksKeys(box));
  }
  for (const box of boxes) if (lacksKeys(box)) await giveUpAtRestore(life, box);
  await life.until(START_MS, isDecided);
  const ready = boxes.find(({ isReady }) => isReady);
  if (ready !== undefined) await checkVolumes(life, ready);
  return ready !== undefined;
}

/** Fails the life with the exit messages of these masters. */
export const failToStart = ({ lab }: Life, boxes: readonly Box[]): void =>
  lab.fail(
    `the new generation does not start: ${boxes.map(({ name, exit }) => `${name}: ${exit?.message}`).join('; ')}`,
  );

/** Expects the new generation to have those of its predecessor's writes that do not follow `point`. */
export function keepUpTo(life: Life, writes: Life['writes'], point: number): void {
  life.replicated = Math.min(life.replicated, point);
  life.writes.unshift(...writes.filter(({ revision }) => revision <= point));
}
