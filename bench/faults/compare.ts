import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Fault } from '../../chaos/cluster/site/faults.ts';
import { UsageError } from '../flags.ts';
import { formatRow, type Stalls, TABLE_HEAD } from './report.ts';
import type { Trial } from './trial.ts';

const SIDES = ['keelson', 'kubernetes'] as const;

interface Options extends Pick<Trial, 'seconds' | 'logs'> {
  readonly rounds: number;
  /** The number of faults that are measured at the same time. */
  readonly jobs: number;
}

/** Measures faults on both sides, and yields the lines of the table. Errors: UsageError without root. */
export async function* compareFaults(
  faults: readonly Fault[],
  { rounds, jobs, seconds, logs }: Options,
): AsyncGenerator<string> {
  if (process.platform !== 'linux' || process.getuid?.() !== 0)
    throw new UsageError('the table of faults needs root on Linux; --only stores and --only masters do not');
  if (logs !== undefined) await mkdir(logs, { recursive: true });
  yield TABLE_HEAD;
  for (const waiting = [...faults]; waiting.length > 0; ) {
    const batch = waiting.splice(0, Math.ceil(jobs));
    const trials = batch.flatMap(({ name }) => SIDES.map((side) => ({ side, fault: name, seconds, logs })));
    const results: (readonly Stalls[])[] = [];
    while (results.length < rounds) results.push(await runTogether(trials));
    const ofTrials = trials.map((_, i) => results.flatMap((round) => round[i] ?? []));
    for (const { text } of batch) yield formatRow(text, ofTrials.splice(0, SIDES.length));
  }
  yield `\n"No recovery" means that a client did not recover within ${seconds} s.`;
}

/** Runs trials in lockstep, so that no cluster starts or stops while another is measured. */
export async function runTogether(trials: readonly Trial[]): Promise<readonly Stalls[]> {
  const command = ['--net', '--mount', process.execPath, join(import.meta.dirname, 'trial.js')];
  const children = trials.map((trial) =>
    spawn('unshare', [...command, JSON.stringify(trial)], {
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
      serialization: 'advanced',
      // Ctrl-C ends only this process, and the children then clean up.
      detached: true,
    }),
  );
  const exits = children.map((child) => once(child, 'exit'));
  const receive = (child: ChildProcess, i: number): Promise<Stalls> =>
    new Promise((resolve, reject) => {
      child.once('message', resolve);
      exits[i]?.then(() => reject(new Error(`the trial ${trials[i]?.fault} of ${trials[i]?.side} failed`)), reject);
    });
  try {
    await Promise.all(children.map(receive));
    for (const child of children) child.send('start');
    return await Promise.all(children.map(receive));
  } finally {
    for (const child of children) if (child.connected) child.disconnect();
    await Promise.all(exits);
  }
}
