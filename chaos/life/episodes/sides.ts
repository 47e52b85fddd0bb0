/** Sets up and checks clusters of several generations that exist at once. */

import { sleep } from '../../../io/timers.ts';
import { awaitArchive } from '../disasters.ts';
import type { Box, Controls } from '../lab.ts';
import { callApi, type Life, runOrFail } from '../life.ts';
import { START_MS } from '../membership.ts';

/** A procedure that begins with a healthy cluster, and injects its own faults. */
export type Episode = (life: Life, controls: Controls) => Promise<void>;

/** The time in which connected masters find each other, and the report of a past conflict ends. */
const SETTLE_MS = 60_000;
/** A master that would wrongly stop does so within this time. */
const STEADY_MS = 12_000;
/** With a larger difference between two clocks, new certificates are not yet valid. */
const SKEW_MS = 240_000;

const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps';
const MARK = 'founded';

/** Writes the object that every later generation must have. */
export async function markData(life: Life): Promise<void> {
  await callApi(life, life.prng.pick(life.hosts), {
    method: 'POST',
    path: CONFIG_MAPS,
    body: { metadata: { name: MARK } },
  });
}

/** Sometimes removes all masters but one, and returns those that are left. The others join again in the repair. */
export async function drawOriginals(life: Life): Promise<readonly [Box, ...Box[]]> {
  const [first, ...others] = life.masters as [Box, ...Box[]];
  if (life.prng.chance(0.65)) return [first, ...others];
  for (const box of others) {
    box.history.isLeaving = true;
    await runOrFail(life, first, ['cluster remove', box.name]);
    await box.powerOff();
    box.history.isReplaced = true;
  }
  if (!(await awaitArchive(life))) life.lab.fail('the only master archives nothing');
  return [first];
}

export const drawSkewMs = ({ prng }: Life): number => prng.pick([0, 0, -SKEW_MS, SKEW_MS]);

/** Restores the archive on the last box, where clients do not find it. It may start without the archive. */
export async function restoreCopy(life: Life): Promise<Box> {
  const box = life.lab.boxes.at(-1) as Box;
  await box.powerOff();
  await box.erase();
  Object.assign(box.history, { isReplaced: true, isDamaged: false, isLeaving: false });
  box.archiveUrl = life.archiveUrl;
  await runOrFail(life, box, ['backup restore', `--timeline=${life.archived.timeline}`, '--allow-data-loss']);
  if (life.prng.chance(0.4)) box.archiveUrl = undefined;
  box.flags = { init: 'true' };
  return box;
}

export async function acceptsWrites(life: Life, box: Box): Promise<boolean> {
  const body = { metadata: { name: `probe-${life.nextNumber()}` } };
  return (await callApi(life, box, { method: 'POST', path: CONFIG_MAPS, body })) !== undefined;
}

export async function awaitWrites(life: Life, boxes: readonly Box[]): Promise<void> {
  for (const box of boxes)
    if (!(await life.until(START_MS, () => acceptsWrites(life, box))))
      life.lab.fail(`${box.name} accepts no writes: ${box.exit?.message}`);
}

/** Returns a function that fails the life if one of its arguments has stopped since this call. */
export function watchForStops(life: Life, controls: Controls): (boxes: readonly Box[]) => void {
  const starts = new Map(life.lab.boxes.map((box) => [box, controls.memberStarts(box)]));
  return (boxes) => {
    for (const box of boxes.filter((each) => !each.isReady || controls.memberStarts(each) !== starts.get(each)))
      life.lab.fail(`${box.name} has stopped, although its cluster ran throughout: ${box.exit?.message}`);
  };
}

interface Expected {
  readonly phase: string;
  /** The masters of each cluster that must accept writes. */
  readonly running: readonly (readonly Box[])[];
  /** The masters that must accept no writes, and must exit. */
  readonly stopped?: readonly Box[];
  /** How many of those may keep waiting for a quorum instead of exiting. */
  readonly mayWait?: number;
}

/** Heals the network. Checks that the right clusters run with their data, and report a conflict exactly if two do. */
export async function checkSides(life: Life, { phase, running, stopped = [], mayWait = 0 }: Expected): Promise<void> {
  const { lab } = life;
  const checkRunning = async (box: Box): Promise<string | undefined> => {
    if (!(await acceptsWrites(life, box))) return `${box.name} accepts no writes: ${box.exit?.message}`;
    if (!(await callApi(life, box, { path: `${CONFIG_MAPS}/${MARK}` }))) return `${box.name} has lost its data`;
    const status = await life.status(box);
    if (status?.unlistedMaster !== undefined) return `the status on ${box.name} describes the other cluster`;
    const reports = status?.problems.some(({ kind }) => kind === 'two-generations');
    return reports === running.length > 1 ? undefined : `${box.name} reports ${reports ? 'a' : 'no'} conflict`;
  };
  const mustExit = (): boolean => stopped.filter(({ exit }) => exit === undefined).length > mayWait;
  const checkStopped = async (box: Box): Promise<string | undefined> =>
    (box.exit === undefined && mustExit()) || (await acceptsWrites(life, box))
      ? `${box.name} runs beside its successor`
      : undefined;
  lab.heal({ disturbsSteps: false });
  lab.note(`== ${phase}`);
  let fault: string | undefined;
  for (let waitedMs = 0; waitedMs <= SETTLE_MS; waitedMs += STEADY_MS) {
    await sleep(lab.clock, STEADY_MS);
    fault = (await Promise.all([...running.flat().map(checkRunning), ...stopped.map(checkStopped)])).find(Boolean);
    if (fault === undefined) return;
  }
  lab.fail(`${phase}: ${fault}`);
}

/** Cuts the power of all boxes at once, and starts them again. */
export async function blackOut({ lab }: Life, boxes: readonly Box[]): Promise<void> {
  lab.note(`! reboot ${boxes.map(({ name }) => name).join(', ')}`);
  await Promise.all(boxes.map((box) => box.powerOff()));
  for (const box of boxes) box.start();
}
