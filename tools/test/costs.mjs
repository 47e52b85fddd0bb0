// Reads and writes test/costs.tsv, which has what each test process cost when it was last recorded.
import { readFileSync, writeFileSync } from 'node:fs';
import process from 'node:process';
import { listTests } from './dependencies.mjs';
import { isAcceptance, planJobs } from './plan.mjs';

const PATH = 'test/costs.tsv';
/** With a sum of 7,200, `.ci/run` has taken 53 to 62 minutes on two cores; with 8,200 and no caches, 82. */
const BUDGET_CPU_SECONDS = 7950;

/** `seconds` omits the waits for a free core. @typedef {{ seconds: number, cpuSeconds: number }} Cost */

/** Returns the costs by the names of the jobs. @returns {Map<string, Cost>} */
export function readCosts() {
  const rows = readFileSync(PATH, 'utf8').trimEnd().split('\n').slice(1);
  return new Map(
    rows.map((row) => {
      const [name = '', seconds, cpuSeconds] = row.split('\t');
      return [name, { seconds: Number(seconds), cpuSeconds: Number(cpuSeconds) }];
    }),
  );
}

/**
 * Replaces a job's row if CI runs the same files as one job, and removes the rows of deleted files.
 * @param {import('./plan.mjs').Job} job @param {import('./job.mjs').Outcome} outcome
 */
export function recordCosts(job, { seconds, usage }) {
  const jobs = planJobs(listTests());
  if (usage === undefined) {
    process.stderr.write(`keelson: ${job.name} was not recorded, because that needs root and cgroup2\n`);
    return;
  }
  const costs = readCosts();
  if (jobs.some(({ files }) => files.join() === job.files.join()))
    costs.set(job.name, { seconds: seconds - usage.stalledSeconds, cpuSeconds: usage.cpuSeconds });
  const rows = [...costs]
    .filter(([name]) => jobs.some((each) => each.name === name))
    .map(([name, cost]) => `${name}\t${Math.ceil(cost.seconds)}\t${Math.ceil(cost.cpuSeconds)}\n`);
  writeFileSync(PATH, `process\tseconds\tCPU seconds\n${rows.sort().join('')}`);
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
