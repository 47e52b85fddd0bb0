/** The manual's procedures that add and replace masters. */

import { apiUrlOf, type Box, type Result } from './lab.ts';
import { type Life, runOrFail } from './life.ts';

/** Forms a cluster, from one list with a pre-shared token or with --init. */
export async function found(life: Life, size: number): Promise<void> {
  const { lab, prng } = life;
  const boxes = lab.boxes.slice(0, size);
  const own = {
    'emulated-version': prng.pick(['1.35', '1.36']),
    'secrets-encryption': String(prng.chance(0.5)),
  };
  const isListed = prng.chance(0.4);
  for (const box of isListed ? boxes : boxes.slice(0, 1)) {
    box.flags = {
      ...own,
      ...(isListed ? { join: boxes.map(apiUrlOf).join(), ...LASTING_TOKEN } : { init: 'true' }),
    };
    box.archiveUrl = life.archiveUrl;
    life.wanted.add(box);
    box.start();
  }
  await life.until(START_MS, () => life.masters.length > 0);
  for (const box of boxes.filter((each) => !life.wanted.has(each))) await joinBox(life, box);
  await life.until(START_MS, () => boxes.every(({ isReady }) => isReady));
}

export const PRESHARED_TOKEN = 'keelson2.0123456789abcdef0123456789abcdef';
/** A master may be reinstalled days after the founding. */
export const LASTING_TOKEN = { token: PRESHARED_TOKEN, 'token-never-expires': 'true' } as const;
/** How long the operator waits for a master to start. */
export const START_MS = 90_000;

/** Empties a box, and starts it with a new token. It does nothing and returns false if no master issues one. */
export async function joinBox(life: Life, box: Box): Promise<boolean> {
  const others = life.masters.filter((other) => other !== box && other.isReady);
  const on = life.hosts.find((host) => others.includes(host)) ?? others[0];
  const { output } = on === undefined ? { output: '' } : await life.run(['token create'], { on });
  const [, join, token] = /--join (\S+) --token (\S+)/.exec(output) ?? [];
  if (join === undefined || token === undefined) return false;
  await reinstall(life, box);
  box.flags = { join, token };
  box.start();
  return true;
}

/** Switches a box off, and empties it. */
export async function reinstall(life: Life, box: Box): Promise<void> {
  life.lab.note(`empty ${box.name}`);
  life.wanted.add(box);
  life.images.delete(box);
  await box.powerOff();
  await life.unlessAbandoned(box.erase());
  box.archiveUrl = life.archiveUrl;
  Object.assign(box.history, { isReplaced: false, isDamaged: false });
}

/** Removes a master and switches it off, so that its box is a spare again. */
export async function retire(life: Life, box: Box): Promise<void> {
  box.history.isLeaving = true;
  await runOrFail(life, life.prng.pick(life.hosts), ['cluster remove', box.name]);
  await box.powerOff();
  life.wanted.delete(box);
  box.history.isLeaving = false;
}

/** Runs `cluster rebuild` through `run`, and starts the master again. */
export async function rebuild(box: Box, run: Life['run']): Promise<Result> {
  await box.powerOff();
  box.history.isLeaving = true;
  const result = await run(['cluster rebuild'], { on: box });
  box.start();
  return result;
}
