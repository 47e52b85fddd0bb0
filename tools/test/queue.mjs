// Runs as many test processes at a time as keep the cores busy. Most acceptance files wait for much of their time.
import { availableParallelism, cpus, totalmem } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';

const SAMPLE_MS = 2000;
/** The unused share of a core from which a job starts, although the recorded loads fill the machine. */
const SPARE_CORES = 0.4;
/** Limits how much the jobs slow each other when all stop waiting at once. */
const MAX_JOBS_PER_CORE = 2;
const BYTES_PER_JOB = 2 * 2 ** 30;
const UNKNOWN_COST = { seconds: 30, cpuSeconds: 24 };

/** @typedef {import('./plan.mjs').Job} Job */
/** `load` is the mean number of cores in use. @typedef {Job & { load: number }} Entry */
/** @typedef {{ cores: number, maxJobs: number, spareCores: number }} Capacity */

/**
 * Calls `run` for each job, the longest first, and resolves when all calls have. No job starts after `signal`.
 * @param {Job[]} jobs
 * @param {{ costs: Map<string, import('./costs.mjs').Cost>, run(job: Job): Promise<void>, signal: AbortSignal }} options
 */
export async function runQueue(jobs, { costs, run, signal }) {
  const costOf = (/** @type {Job} */ job) => costs.get(job.name) ?? UNKNOWN_COST;
  const waiting = jobs
    .toSorted((a, b) => costOf(b).seconds - costOf(a).seconds)
    .map((job) => ({ ...job, load: costOf(job).cpuSeconds / costOf(job).seconds }));
  const cores = availableParallelism();
  const maxJobs = Math.min(cores * MAX_JOBS_PER_CORE, totalmem() / BYTES_PER_JOB);
  /** @type {Map<Entry, Promise<number>>} */
  const running = new Map();
  /** @param {Entry} job */
  const start = async (job) => {
    await run(job);
    running.delete(job);
    return 0;
  };
  let spareCores = 0;
  while (waiting.length > 0 && !signal.aborted) {
    const job = nextJob(waiting, [...running.keys()], { cores, maxJobs, spareCores });
    if (job === undefined) spareCores = await Promise.race([measureSpareCores(), ...running.values()]);
    else {
      waiting.splice(waiting.indexOf(job), 1);
      running.set(job, start(job));
      spareCores = 0;
    }
  }
  await Promise.all(running.values());
}

/**
 * Returns the job that starts now, if any.
 * @param {Entry[]} waiting @param {Entry[]} running @param {Capacity} capacity
 */
export function nextJob(waiting, running, { cores, maxJobs, spareCores }) {
  if (running.some(({ priority }) => priority === 'exclusive')) return undefined;
  const foreground = running.filter(({ priority }) => priority !== 'low');
  const admitsHigh = running.filter(({ priority }) => priority === 'high').length < cores;
  const next = waiting.find(({ priority }) => priority === 'normal' || (priority === 'high' && admitsHigh));
  const load = foreground.reduce((sum, job) => sum + job.load, 0);
  const fits = foreground.length === 0 || load + (next?.load ?? 0) / 2 <= cores || spareCores >= SPARE_CORES;
  if (next !== undefined && fits && foreground.length < maxJobs) return next;
  const low = waiting.find(({ priority }) => priority === 'low');
  if (low !== undefined && running.length - foreground.length < (next === undefined ? cores : 1)) return low;
  return running.length === 0 ? waiting[0] : undefined;
}

/** Resolves with the number of cores that were idle, or only ran jobs of low priority, during one sample. */
async function measureSpareCores() {
  const spareMs = () => cpus().reduce((sum, { times }) => sum + times.idle + times.nice, 0);
  const [startMs, beforeMs] = [performance.now(), spareMs()];
  await delay(SAMPLE_MS, undefined, { ref: false });
  return (spareMs() - beforeMs) / (performance.now() - startMs);
}
