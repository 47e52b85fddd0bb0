import { setTimeout as pause } from 'node:timers/promises';
import { Prng } from '../base/prng.ts';
import type { RunOptions } from '../cli/run/apiserver.ts';
import { Activity } from './activity.ts';
import { EMBED_LIMITS } from './limits.ts';
import type { MemberWorld } from './member.ts';
import { SteeredClock } from './steered-clock.ts';
import { StoreClock } from './store-clock.ts';

/** What the machines of a cluster see of the world. */
export interface World {
  readonly clock: SteeredClock;
  readonly activity: Activity;
  readonly storeIo: MemberWorld['io'];
  readonly serverIo: Omit<RunOptions, 'storeServers'>;
}

/** What tells whether programs outside still work. */
export interface Outside {
  /** How many are connected. */
  readonly connections: () => Promise<number>;
  readonly revision: () => Promise<number>;
}

/** Where the calendar of a cluster with a seed begins. */
const SEEDED_START_MS = Date.UTC(2026, 0, 1);

/**
 * The machine's time, which can be put forward, and its chance. With a `seed` both are the same in every run, and time
 * stands until it is told to pass.
 */
export function worldOf(seed: number | undefined, outside: Outside): World {
  const standsAtMs = seed === undefined ? undefined : SEEDED_START_MS;
  const storeClock = new StoreClock(() => activity.isPending, SEEDED_START_MS);
  const activity = new Activity(() => (seed === undefined ? undefined : storeClock.go()));
  const settled = async (): Promise<void> => {
    await activity.idle();
    if ((await outside.connections()) > 0) await untilQuiet(outside.revision);
  };
  const clock = new SteeredClock({ settled, onTurn: () => activity.note(), standsAtMs });
  if (seed === undefined) return { clock, activity, storeIo: {}, serverIo: { clock } };
  return {
    clock,
    activity,
    storeIo: { clock: storeClock, random: new Prng(seed) },
    serverIo: { clock, storeClock, random: new Prng(~seed) },
  };
}

/**
 * Resolves when `revision` has stayed the same for a few milliseconds: no program outside writes any more. One that
 * writes all the time is not waited for beyond a bound.
 */
async function untilQuiet(revision: () => Promise<number>): Promise<void> {
  const endMs = performance.now() + EMBED_LIMITS.quietMs;
  let last = await revision();
  for (let quiet = 0; quiet < QUIET_TIMES && performance.now() < endMs; ) {
    await pause(1);
    const now = await revision();
    quiet = now === last ? quiet + 1 : 0;
    last = now;
  }
}

const QUIET_TIMES = 3;
