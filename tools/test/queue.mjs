// Runs just enough test processes at a time to keep the cores busy. More would cost CPU time: three idle masters take a
// tenth of a core or more, for as long as their test is delayed.
import { availableParallelism, cpus, totalmem } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { mayRunMasters } from './dependencies.mjs';
import { isAcceptance, isConformance } from './plan.mjs';

const SAMPLE_MS = 1000;
/** The idle share of a core from which a short job starts, although the recorded loads fill the machine. */
const IDLE_CORES = 0.4;
/** Limits how much the jobs slow each other when all stop waiting at once. */
const MAX_JOBS_PER_CORE = 2;
/** A job with machines counts as two jobs, and shares these cores only with jobs that can wait at no cost. */
const CORES_FOR_MACHINES = 2;
const BYTES_PER_JOB = 2 * 2 ** 30;
const UNKNOWN_COST = { seconds: 30, cpuSeconds: 24 };

/** @typedef {import('./plan.mjs').Job} Job */
/** `load` is the mean number of cores in use. @typedef {Job & { load: number, hasMasters: boolean }} Entry */
/** @typedef {{ cores: number, maxJobs: number, idleCores: number }} Capacity */

/**
 * Calls `run` for each job, the longest first, and resolves when all calls have. No job starts after `signal`.
 * @param {Job[]} jobs
 * @param {{ costs: Map<string, import('./costs.mjs').Cost>, run(job: Job): Promise<void>, signal: AbortSignal }} options
 */
export async function runQueue(jobs, { costs, run, signal }) {
  const costOf = (/** @type {Job} */ job) => costs.get(job.name) ?? UNKNOWN_COST;
  const waiting = jobs
    .toSorted((a, b) => costOf(b).seconds - costOf(a).seconds)
    .map((job) => ({
      ...job,
      // The jobs of `npm test` wait at no cost, so they start in order, and only short ones remain at the end.
      load: job.files.some(isAcceptance) ? costOf(job).cpuSeconds / costOf(job).seconds : 0,
      hasMasters: isConformance(job.name) && mayRunMasters(job.name),
    }));
  const cores = availableParallelism();
  const maxJobs = Math.min(cores * MAX_JOBS_PER_CORE, Math.ceil(totalmem() / BYTES_PER_JOB));
  /** @type {Map<Entry, Promise<number>>} */
  const running = new Map();
  /** @param {Entry} job */
  const start = async (job) => {
    await run(job);
    running.delete(job);
    return 0;
  };
  let idleCores = 0;
  while (waiting.length > 0 && !signal.aborted) {
    const job = nextJob(waiting, [...running.keys()], { cores, maxJobs, idleCores });
    const hasMachines = [...running.keys()].some(({ priority }) => priority === 'machines');
    if (job === undefined) idleCores = await Promise.race([measureIdleCores({ hasMachines }), ...running.values()]);
    else {
      waiting.splice(waiting.indexOf(job), 1);
      running.set(job, start(job));
      idleCores = 0;
    }
  }
  await Promise.all(running.values());
}

/**
 * Returns the job that starts now, if any.
 * @param {Entry[]} waiting @param {Entry[]} running @param {Capacity} capacity
 */
export function nextJob(waiting, running, { cores, maxJobs, idleCores }) {
  if (running.some(({ priority }) => priority === 'exclusive')) return undefined;
  const foreground = running.filter(({ priority }) => priority !== 'low');
  const withMachines = running.filter(({ priority }) => priority === 'machines').length;
  const hasFreeCores = withMachines < Math.max(1, Math.floor(cores / CORES_FOR_MACHINES));
  const candidates = waiting.filter(({ priority, hasMasters }) =>
    hasFreeCores ? priority !== 'low' && priority !== 'exclusive' : priority === 'normal' && !hasMasters,
  );
  const next = candidates.find(({ priority }) => priority === 'machines') ?? candidates[0];
  if (next !== undefined && foreground.length + withMachines < maxJobs) {
    const load = foreground.reduce((sum, job) => sum + job.load, next.load);
    if (next.priority === 'machines' || foreground.length < cores || load <= cores) return next;
    // The others may stop waiting at any time, so the shortest job fills the gap.
    if (idleCores >= IDLE_CORES) return candidates.at(-1);
  }
  const low = waiting.find(({ priority }) => priority === 'low');
  if (low !== undefined && running.length - foreground.length < (next === undefined ? cores : 1)) return low;
  return running.length === 0 ? waiting[0] : undefined;
}

/**
 * Resolves with the number of cores that were idle during one sample. Beside machines, the time of the simulations counts
 * as idle. That keeps them for the gaps between the tests with masters, where any other job would delay those.
 * @param {{ hasMachines: boolean }} options
 */
async function measureIdleCores({ hasMachines }) {
  const idleMs = () => cpus().reduce((sum, { times }) => sum + times.idle + (hasMachines ? times.nice : 0), 0);
  const [startMs, beforeMs] = [performance.now(), idleMs()];
  await delay(SAMPLE_MS, undefined, { ref: false });
  return (idleMs() - beforeMs) / (performance.now() - startMs);
}
