// Reads and writes test/costs.tsv, which has what each test process cost when it was last recorded.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import process from 'node:process';
import { listTests } from './dependencies.mjs';
import { isAcceptance, planJobs } from './plan.mjs';

/** Has the same format, and the latest cost of each process that has passed in this checkout. */
const MEASURED_PATH = '.cache/costs.tsv';
const PATH = 'test/costs.tsv';
/** With a sum of 6,100, `.ci/run` has taken an hour on two cores. A machine without Go's build cache needs more. */
const BUDGET_CPU_SECONDS = 7000;

/** @typedef {import('./plan.mjs').Job} Job */
/** `seconds` omits the waits for a free core. @typedef {{ seconds: number, cpuSeconds: number }} Cost */

/** Returns the costs by the names of the jobs. @returns {Map<string, Cost>} */
export function readCosts(path = PATH) {
  const rows = existsSync(path) ? readFileSync(path, 'utf8').trimEnd().split('\n').slice(1) : [];
  return new Map(
    rows.map((row) => {
      const [name = '', seconds, cpuSeconds] = row.split('\t');
      return [name, { seconds: Number(seconds), cpuSeconds: Number(cpuSeconds) }];
    }),
  );
}

/**
 * Returns a function that writes a job's cost to .cache/costs.tsv, and with `record` to test/costs.tsv too.
 * @param {{ record: boolean }} options
 * @returns {(job: Job, outcome: import('./job.mjs').Outcome) => void}
 */
export function costRecorder({ record }) {
  const jobs = planJobs(listTests());
  return (job, { seconds, usage }) => {
    if (usage !== undefined) {
      const cost = { seconds: seconds - usage.stalledSeconds, cpuSeconds: usage.cpuSeconds };
      for (const path of record ? [MEASURED_PATH, PATH] : [MEASURED_PATH]) writeCost(path, job, { cost, jobs });
    } else if (record)
      process.stderr.write(`keelson: ${job.name} was not recorded, because that needs root and cgroup2\n`);
  };
}

/**
 * Replaces a job's row if one of CI's `jobs` has the same files, and removes the rows of deleted files.
 * @param {string} path @param {Job} job @param {{ cost: Cost, jobs: Job[] }} options
 */
export function writeCost(path, job, { cost, jobs }) {
  const costs = readCosts(path);
  const same = jobs.find(({ files }) => files.join() === job.files.join());
  if (same !== undefined) costs.set(same.name, cost);
  const rows = [...costs]
    .filter(([name]) => jobs.some((each) => each.name === name))
    .map(([name, { seconds, cpuSeconds }]) => `${name}\t${Math.ceil(seconds)}\t${Math.ceil(cpuSeconds)}\n`);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, `process\tseconds\tCPU seconds\n${rows.sort().join('')}`);
}

/** Returns one line for each acceptance file without a row, and one if the sum exceeds the budget. */
export function checkCosts() {
  const costs = readCosts();
  const problems = listTests()
    .filter((file) => isAcceptance(file) && !costs.has(file))
    .map((file) => `${PATH} has no row for ${file}: npm run acceptance -- --record test/${file}.test.ts`);
  const sum = [...costs.values()].reduce((total, { cpuSeconds }) => total + cpuSeconds, 0);
  if (!(sum <= BUDGET_CPU_SECONDS))
    problems.push(
      `${PATH}: the tests take ${sum} s of CPU time, and CI has ${BUDGET_CPU_SECONDS} s; make tests cheaper`,
    );
  return problems;
}
