import { setTimeout as pause } from 'node:timers/promises';
import { markdown } from '../report.ts';
import { REPLICAS, rollOut } from './deployments.ts';
import { type Options, STEP_TIMEOUT_MS } from './options.ts';
import type { ControlPlane } from './plane.ts';
import { countExits, fillCluster, megabytes, seconds } from './table.ts';

const ROLLOUTS_AT_ONCE = 2;
/** Each of them starts this often, so that the load is the same throughout and on every side. */
const ROLLOUT_EVERY_MS = 10_000;
const HEAD = ['minute', 'rollouts', 'unfinished', 'small read: p99', 'longest', 'API', 'store', 'disk'];

/**
 * Fills the cluster and then rolls out one Deployment after another, while the masters are killed in turn. Returns
 * a table with one row for each interval between kills, and whether all rollouts finished and no program crashed.
 */
export async function soak(plane: ControlPlane, options: Options): Promise<{ table: string; isSound: boolean }> {
  const { client, probe, masters } = plane;
  const { soakMs, killEveryMs } = options;
  const deployments = Math.ceil((await fillCluster(plane, options)).ready / REPLICAS);
  for (const standby of masters.slice(1)) await standby.start();
  const startMs = performance.now();
  const counts = { started: 0, finished: 0, unfinished: 0 };
  const keepRolling = async (): Promise<void> => {
    while (performance.now() < startMs + soakMs) {
      const rolledOut = rollOut(client, counts.started++ % deployments, STEP_TIMEOUT_MS);
      const [isFinished] = await Promise.all([rolledOut, pause(ROLLOUT_EVERY_MS)]);
      counts[isFinished ? 'finished' : 'unfinished']++;
    }
  };
  const rolling = Promise.all(Array.from({ length: Math.min(ROLLOUTS_AT_ONCE, deployments) }, keepRolling));
  const rows: string[][] = [];
  probe.take();
  for (let kills = 0; kills * killEveryMs < soakMs; kills++) {
    const victim = masters[kills % masters.length];
    const before = counts.finished;
    await victim?.stop('SIGKILL');
    await victim?.start();
    const elapsedMs = Math.min((kills + 1) * killEveryMs, soakMs);
    await pause(Math.max(0, startMs + elapsedMs - performance.now()));
    const [usage, { p99Ms, maxMs }] = [plane.usage(), probe.take()];
    const sizes = [usage.api.residentBytes, usage.store.residentBytes, await plane.diskBytes()];
    const row = [
      ...[Number((elapsedMs / 60_000).toFixed(1)), counts.finished - before, counts.unfinished].map(String),
      ...[p99Ms, maxMs].map(seconds),
      ...sizes.map(megabytes),
    ];
    rows.push(row);
    process.stderr.write(`  ${row.map((cell, i) => `${HEAD[i]} ${cell}`).join(', ')}\n`);
  }
  await rolling;
  const exits = countExits(plane);
  const summary = `Unfinished rollouts: ${counts.unfinished}. Programs that exited by themselves: ${exits}.`;
  return { table: `${markdown(HEAD, rows)}\n\n${summary}`, isSound: counts.unfinished + exits === 0 };
}
