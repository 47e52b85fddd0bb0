/** A script with every ordered pair of the commands that begin a generation. */

import { assert } from '../../base/assert.ts';
import { revokeUser } from './credentials.ts';
import { awaitArchive, failToStart, keepUpTo, loseCluster, startSuccessor } from './disasters.ts';
import type { Box } from './lab.ts';
import { type Life, runOrFail, type Script } from './life.ts';
import { reinstall, START_MS } from './membership.ts';
import { completionOf } from './story.ts';

/** What remains of a generation whose masters are switched off. */
interface Generation {
  readonly writes: Life['writes'];
  /** The last revision that the first master is known to have. A revocation and more writes follow it. */
  readonly point: number;
  readonly putDisksBack: () => Promise<unknown>;
}

interface Remains {
  readonly first: Box;
  readonly lost: Generation;
  /** The generation that `lost` replaced. */
  readonly replaced: Generation | undefined;
  /** From the first generation, with the keys from before all revocations. */
  readonly snapshot: { readonly file: string; readonly pki: string; readonly writes: Life['writes'] };
}

/** Each prepares a new generation, and returns the masters to start. */
export const RECOVERIES = {
  async recover(life, { first, lost }) {
    if ((await life.run(['cluster recover'], { on: first })).code === 0)
      life.lab.fail('archived writes are dropped unasked');
    await runOrFail(life, first, ['cluster recover', '--allow-data-loss']);
    keepUpTo(life, lost.writes, lost.point);
    return [first];
  },
  async restore(life, { first, lost }) {
    await reinstall(life, first);
    first.flags = { restore: String(lost.point) };
    keepUpTo(life, lost.writes, lost.point);
    return [first];
  },
  async snapshot(life, { first, snapshot }) {
    await reinstall(life, first);
    await runOrFail(life, first, ['snapshot restore', snapshot.file, `--pki=${snapshot.pki}`]);
    first.flags = { init: 'true' };
    keepUpTo(life, snapshot.writes, Number.POSITIVE_INFINITY);
    return [first];
  },
  async resume(life, { replaced }) {
    assert(replaced !== undefined, 'a resume follows another recovery');
    await replaced.putDisksBack();
    for (const box of life.wanted) {
      await runOrFail(life, box, ['cluster resume', '--allow-data-loss']);
      box.flags = {};
    }
    keepUpTo(life, replaced.writes, Number.POSITIVE_INFINITY);
    return [...life.wanted];
  },
} satisfies Record<string, (life: Life, remains: Remains) => Promise<readonly Box[]>>;

/** Takes one cluster through all pairs. After each recovery, the other masters join and all checks of a life run. */
export const recoveryPairs: Script = async (life, recuperate) => {
  const [first] = life.masters;
  assert(first !== undefined, 'the cluster is founded');
  const writes = [...life.writes];
  const pki = await first.savePki();
  const snapshot = { file: `${pki}.db`, pki, writes };
  await runOrFail(life, first, ['snapshot save', snapshot.file]);
  let replaced: Generation | undefined;
  let previous = 'the founding';
  for (const name of chainAllPairs(Object.keys(RECOVERIES) as (keyof typeof RECOVERIES)[])) {
    life.lab.note(`== ${name} after ${previous}`);
    const lost = await loseGeneration(life, first);
    const boxes = await RECOVERIES[name](life, { first, lost, replaced, snapshot });
    if (!(await startSuccessor(life, boxes))) return failToStart(life, boxes);
    await recuperate();
    life.lab.note(completionOf(`${name} after ${previous}`));
    replaced = lost;
    previous = name;
  }
};

/** Returns a de Bruijn sequence, in which each ordered pair of items is adjacent once. */
function chainAllPairs<T>(items: readonly T[]): readonly T[] {
  const cycle = items.flatMap((item, i) => [item, ...items.slice(i + 1).flatMap((later) => [item, later])]);
  return [...cycle, ...items.slice(0, 1)];
}

/** Switches `first` off, and the other masters once they have archived a revocation and a write that it lacks. */
async function loseGeneration(life: Life, first: Box): Promise<Generation> {
  const point = life.archived.revision;
  await first.powerOff();
  const count = life.writes.length;
  const isAhead =
    (await life.until(START_MS, () => life.writes.length > count)) &&
    (await revokeUser(life, life.run)) &&
    (await awaitArchive(life));
  if (!isAhead) life.lab.fail(`the masters do not continue without ${first.name}`);
  const writes = await loseCluster(life);
  const images = await Promise.all([...life.wanted].map((box) => box.takeImage()));
  return { writes, point, putDisksBack: () => Promise.all(images.map((putBack) => putBack())) };
}
