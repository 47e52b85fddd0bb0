import { setTimeout as delay } from 'node:timers/promises';
import type { Side } from '../servers.ts';
import { fileBytesOf } from '../usage.ts';
import { type GrowthRow, type Stage, take, takeAll } from './row.ts';

const MB = 1024 * 1024;
const MAX_ROUNDS = 3;
/**
 * After a start, garbage collection and deferred startup work are still pending. Memory has settled when it changes
 * little within a second, or at the deadline.
 */
const SETTLE_MS = 1000;
const MAX_SETTLES = 20;
const LITTLE = 1.02;
/** The idle time after which V8 has released all the memory that it will release. */
export const IDLE_MS = 45_000;

/**
 * Measures a member's memory with all keys, immediately and when idle, and its restart time and memory after the
 * restart.
 */
export async function memoryRows(stage: Stage): Promise<readonly GrowthRow[]> {
  const memory = async (side: Side): Promise<number> => side.usage().residentBytes / MB;
  const filled = await take({ ...stage, rounds: 1 }, { name: 'memory after the puts', unit: 'MB' }, memory);
  await delay(IDLE_MS);
  const idle = await takeAll(
    { ...stage, rounds: 1 },
    {
      all: { name: 'memory when idle', unit: 'MB' },
      files: { name: 'memory when idle: pages of files', unit: 'MB' },
    },
    async (side) => ({ all: await memory(side), files: fileBytesOf(side.store.processes[0]?.pid ?? 0) / MB }),
  );
  const started = await takeAll(
    { ...stage, rounds: Math.min(MAX_ROUNDS, stage.rounds) },
    {
      seconds: { name: 'start after a stop', unit: 's' },
      memory: { name: 'memory after a start', unit: 'MB' },
    },
    async (side) => {
      const seconds = await startSeconds(side);
      return { seconds, memory: await settled(() => memory(side)) };
    },
  );
  return [filled, idle.all, idle.files, started.seconds, started.memory];
}

/** Returns the value of `measure` once it has stopped growing. */
async function settled(measure: () => Promise<number>): Promise<number> {
  let now = 0;
  for (let i = 0; i < MAX_SETTLES; i++) {
    const before = now;
    await delay(SETTLE_MS);
    now = await measure();
    if (now <= before * LITTLE) break;
  }
  return now;
}

/** Stops the member cleanly, and measures the time from its restart until it is healthy. */
async function startSeconds(side: Side): Promise<number> {
  await side.store.processes[0]?.stop();
  const startedMs = performance.now();
  await side.store.restart(0);
  return (performance.now() - startedMs) / 1000;
}
