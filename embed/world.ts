import { setTimeout as pause } from 'node:timers/promises';
import { Prng } from '../base/prng.ts';
import type { RunOptions } from '../server/apiserver/run.ts';
import { Activity } from './activity.ts';
import { EMBED_LIMITS } from './limits.ts';
import type { MemberWorld } from './member.ts';
import { SteeredClock } from './steered-clock.ts';
import { StoreClock } from './store-clock.ts';

/** The clocks and random sources of a cluster's machines. */
export interface World {
  readonly clock: SteeredClock;
  readonly activity: Activity;
  readonly storeIo: MemberWorld['io'];
  readonly serverIo: Omit<RunOptions, 'storeServers'>;
}

/** Signals that show whether external programs are still active. */
export interface Outside {
  /** Returns the number of open connections. */
  readonly connections: () => Promise<number>;
  readonly revision: () => Promise<number>;
}

/** The initial wall-clock time of a seeded cluster. */
const SEEDED_START_MS = Date.UTC(2026, 0, 1);

/**
 * Returns the system clock, made advanceable, and the system's random source. With a `seed`, both are deterministic,
 * and time is frozen until it is advanced.
 */
export function worldOf(seed: number | undefined, outside: Outside): World {
  const standsAtMs = seed === undefined ? undefined : SEEDED_START_MS;
  const storeClock = new StoreClock(() => activity.isPending, SEEDED_START_MS);
  const activity = new Activity(() => (seed === undefined ? undefined : storeClock.go()));
  const settled = async (): Promise<void> => {
    await activity.idle();
    if ((await outside.connections()) > 0) await untilQuiet(outside.revision);
  };
  const clock = new SteeredClock({
    settled,
    onCall: (call) => activity.track(call),
    onTurn: () => activity.note(),
    standsAtMs,
  });
  if (seed === undefined) return { clock, activity, storeIo: {}, serverIo: { clock } };
  return {
    clock,
    activity,
    storeIo: { clock: storeClock, random: new Prng(seed) },
    serverIo: { clock, storeClock, random: new Prng(~seed) },
  };
}

/**
 * Resolves when `revision` has been stable for a few milliseconds, which means that external programs have stopped
 * writing. The wait is bounded.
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
