// Runs one test process.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants, setPriority } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { enterCgroup } from './cgroup.mjs';
import { needsOwnNetwork } from './dependencies.mjs';
import { isAcceptance } from './plan.mjs';
import { PLACEHOLDER } from './reporter.mjs';
import { HEAP_FLAGS } from './tuning.mjs';

/** @satisfies {Record<import('./plan.mjs').Priority, object>} */
const LIMITS = {
  low: { weight: 5, timeoutMinutes: 60 },
  normal: { weight: 100, timeoutMinutes: 20 },
  high: { weight: 150, timeoutMinutes: 50 },
  machines: { weight: 200, timeoutMinutes: 50 },
  exclusive: { weight: 150, timeoutMinutes: 50 },
};
/** A release run allows this many times as long. */
const RELEASE_FACTOR = 4;
const MAX_OUTPUT_CHARS = 20_000;

/**
 * `failure` says how the process ended, unless it succeeded. `output` is the end of what it printed.
 * @typedef {{ failure: string | undefined, output: string, seconds: number, usage: Usage | undefined }} Outcome
 * @typedef {import('./reporter.mjs').Result} Result
 * @typedef {import('./cgroup.mjs').Usage} Usage
 */

/**
 * Runs a job's tests, or those whose name matches `options.name`. Their own output is printed at once.
 * @param {import('./plan.mjs').Job} job
 * @param {import('./options.mjs').Options & { signal: AbortSignal, onResult(result: Result): void }} options
 * @returns {Promise<Outcome>}
 */
export async function runJob({ files, priority }, { name: pattern, release, signal, onResult }) {
  const timeoutMinutes = LIMITS[priority].timeoutMinutes * (release ? RELEASE_FACTOR : 1);
  const [command = '', ...args] = [
    ...(files.some(needsOwnNetwork) ? ['unshare', '--net'] : []),
    process.execPath,
    ...(files.length > 1 || priority === 'low' ? HEAP_FLAGS : []),
    `--test-reporter=${new URL('reporter.mjs', import.meta.url)}`,
    ...(pattern === undefined ? [] : [pattern, PLACEHOLDER]).map((each) => `--test-name-pattern=${each}`),
    join(import.meta.dirname, 'process.mjs'),
    files.some(isAcceptance) ? 'file' : 'suites',
    ...files,
  ];
  const startMs = performance.now();
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe', 'pipe'] });
  await once(child, 'spawn');
  const pid = Number(child.pid);
  const leaveCgroup = enterCgroup(pid, LIMITS[priority].weight);
  if (priority === 'low') setPriority(pid, constants.priority.PRIORITY_LOW);

  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream?.setEncoding('utf8').on('data', (text) => {
      process.stdout.write(text);
      output = (output + text).slice(-MAX_OUTPUT_CHARS);
    });
  const results = createInterface({ input: /** @type {import('node:stream').Readable} */ (child.stdio[3]) });
  // A killed process may leave half a line.
  results.on('line', (line) => line.endsWith('"}') && onResult(JSON.parse(line)));

  const kill = () => child.kill('SIGKILL');
  const timer = setTimeout(kill, timeoutMinutes * 60_000);
  signal.addEventListener('abort', kill);
  const [[code, signalName]] = await Promise.all([once(child, 'exit'), once(results, 'close')]);
  signal.removeEventListener('abort', kill);
  clearTimeout(timer);
  const seconds = (performance.now() - startMs) / 1000;
  const usage = await leaveCgroup();
  // Without a control group, a descendant may keep the pipes open.
  for (const stream of child.stdio) stream?.destroy();
  const end = child.killed ? `was killed after ${timeoutMinutes} minutes` : `exited with ${code ?? signalName}`;
  return { failure: code === 0 ? undefined : `the process ${end}`, output, seconds, usage };
}
