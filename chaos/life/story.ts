/** Draws a life from a seed, and plays it. */

import { Prng } from '../../base/prng.ts';
import { sleep } from '../../io/timers.ts';
import { withTimeout } from '../../server/host/wait.ts';
import { restartBalancer } from './balancers.ts';
import { checkHealthy } from './checks.ts';
import { startClients } from './clients.ts';
import { awaitArchive } from './disasters.ts';
import { markData } from './episodes/sides.ts';
import { FAULTS } from './faults.ts';
import type { Lab } from './lab.ts';
import { consentFlagIn, Life, type Script, settle } from './life.ts';
import { found, START_MS } from './membership.ts';
import { repair } from './operator.ts';
import { DISASTERS, EPISODES, PROCEDURE_NAMES, PROCEDURES, type ProcedureName } from './procedures.ts';

const STEPS = 4;

/** Returns the procedures of a life. With n procedures, any n² consecutive seeds begin with every ordered pair. */
export function drawProcedures(seed: number): readonly ProcedureName[] {
  const prng = new Prng(seed ^ 0x11fe);
  const pair = [seed, seed + Math.floor(seed / PROCEDURE_NAMES.length) + 5].map(
    (i) => PROCEDURE_NAMES[i % PROCEDURE_NAMES.length] as ProcedureName,
  );
  return [...pair, ...Array.from({ length: STEPS - 2 }, () => prng.pick(PROCEDURE_NAMES))];
}

/** Returns the number of masters. A lab needs two more boxes: a spare, and one for a trial restore. */
export const sizeOf = (seed: number): number => (seed % 8 === 0 ? 5 : 3);

/** Returns the line of the trace that reports a completed procedure. */
export const completionOf = (name: string): string => `== ${name} is complete`;

/** Plays a script or a list of procedures, and reports violations to the lab. */
export async function playLife(
  lab: Lab,
  seed: number,
  steps: Script | readonly string[] = drawProcedures(seed),
): Promise<void> {
  const names = typeof steps === 'function' ? [] : steps;
  if (!names.every((name): name is ProcedureName => Object.hasOwn(PROCEDURES, name)))
    throw new Error(`the procedures are ${PROCEDURE_NAMES.join(', ')}`);
  const life = new Life(lab, new Prng(seed ^ 0x57047));
  const stopping = new AbortController();
  await found(life, sizeOf(seed));
  await markData(life);
  restartBalancer(life);
  const informers = startClients(life, stopping.signal);
  const running: Promise<unknown>[] = [];
  const recuperate = async (): Promise<void> => {
    lab.heal({ disturbsSteps: false });
    await withTimeout(lab.clock, 30_000, Promise.all(running), () => []);
    // A command that is left waits for a master, and may go on once that is repaired.
    for (const box of life.masters) if (!box.isActive && box.exit === undefined) box.start();
    if (!(await withTimeout(lab.clock, 30_000, Promise.all(running).then(Boolean), () => false))) await repair(life);
    await Promise.all(running.splice(0));
    await lab.controls?.drain();
    if (await repair(life)) await checkHealthy(life, informers);
    await noteHealthy(life);
  };
  try {
    // A restore can then return to a point before all procedures.
    await life.until(START_MS, () => life.writes.length > 0);
    await noteHealthy(life);
    if (typeof steps === 'function') await steps(life, recuperate);
    for (const name of names) {
      if (name in EPISODES) {
        if (running.length > 0) await recuperate();
        lab.note(`== ${name}`);
        await perform(life, name);
        await recuperate();
        continue;
      }
      const isDisaster = name in DISASTERS;
      // A resume needs a majority of the original masters.
      const isWhole = [...life.wanted].every(
        (box) =>
          box.history.isReplaced || (life.masters.includes(box) && !box.history.isLeaving && !box.history.isDamaged),
      );
      if ((name === 'resume' && !isWhole) || life.prng.chance(0.08) || (isDisaster && !(await awaitArchive(life))))
        await recuperate();
      lab.note(`== ${name}`);
      lab.heal({ disturbsSteps: life.prng.chance(0.3) });
      running.push(settle(injectFault(life, name)));
      await life.pause(1000);
      const done = settle(perform(life, name));
      running.push(done);
      if (isDisaster) await done.then(() => startReplaced(life));
      else await Promise.race([done, sleep(lab.clock, life.prng.chance(0.3) ? 6000 * life.prng.unit() ** 2 : 50_000)]);
    }
    if (running.length > 0 || names.length === 0) await recuperate();
  } finally {
    stopping.abort();
    life.balancer?.stop();
  }
}

async function noteHealthy(life: Life): Promise<void> {
  life.replicated = life.writes.at(-3)?.revision ?? 0;
  if (!(await awaitArchive(life))) life.lab.fail('healthy masters archive nothing');
  for (const box of life.wanted) {
    Object.assign(box.history, { isDamaged: false, isLeaving: false });
    life.images.set(box, await box.takeImage());
  }
}

async function perform(life: Life, name: ProcedureName): Promise<void> {
  if (await PROCEDURES[name](life, drawManner(life))) life.lab.note(completionOf(name));
}

/** Returns how a procedure runs its command: once, interrupted, or twice at once, if possible on two machines. */
function drawManner(life: Life): Life['run'] {
  const { prng } = life;
  const interrupted: Life['run'] = (line, options) =>
    life.run(line, { ...options, killAfterMs: 8000 * prng.unit() ** 4 });
  const twice: Life['run'] = async (...args) => {
    const results = await Promise.all([life.run(...args), life.pause(2000).then(() => life.run(...args))]);
    // On real processes, the second command may get the directory's lock first.
    const [first, second] = results;
    const isOvertaken = /uses this directory/.test(first.message ?? '') && consentFlagIn(second.message) !== undefined;
    return results.find(({ code }) => code === 0) ?? (isOvertaken ? second : first);
  };
  return prng.pick([life.run, life.run, interrupted, twice]);
}

/** The faults that a procedure must notice before it does harm. They often precede it. */
const AIMED: Partial<Record<ProcedureName, readonly string[]>> = {
  'rotate-cas': ['switch off', 'let another store accept only the CAs of'],
  revoke: ['switch off', 'fill the store of all and'],
};

async function injectFault(life: Life, procedure: ProcedureName): Promise<void> {
  const { lab, prng } = life;
  const aimed = prng.chance(0.4) ? AIMED[procedure] : undefined;
  if (!aimed && prng.chance(0.35)) return;
  if (!aimed && prng.chance(0.6)) await life.pause(8000);
  const boxes = [...life.wanted].filter(({ history }) => !history.isReplaced);
  const [box, name] = [prng.pick(boxes), prng.pick(aimed ?? Object.keys({ ...FAULTS, ...lab.faults }))];
  if (boxes.length === 0) return;
  lab.note(`! ${name} ${box.name}`);
  await (FAULTS[name]?.(life, box) ?? lab.faults[name]?.(box));
}

/** Sometimes lets the old masters return. */
function startReplaced({ wanted, prng }: Life): void {
  if (prng.chance(0.4)) for (const box of wanted) if (box.history.isReplaced) box.start();
}
