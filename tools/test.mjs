// Builds what the tests need, and runs them with node:test. test/README.md describes the arguments.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { buildBundles, buildModules, waitForEdit } from './build.mjs';
import { costRecorder, readCosts } from './test/costs.mjs';
import { mayRunBundle } from './test/dependencies.mjs';
import { cleanEnvironment, fetchClients } from './test/environment.mjs';
import { runJob } from './test/job.mjs';
import { parseOptions, selectFiles } from './test/options.mjs';
import { isConformance, planJobs } from './test/plan.mjs';
import { runQueue } from './test/queue.mjs';
import { repeatUnderLoad } from './test/repeat.mjs';
import { Report } from './test/report.mjs';

process.chdir(join(import.meta.dirname, '..'));
const options = parseOptions(process.argv.slice(2));

while (options.watch) {
  const args = process.argv.slice(1).filter((arg) => arg !== '--watch');
  await waitForEdit(() => {
    spawnSync(process.execPath, args, { stdio: 'inherit' });
    process.stderr.write('keelson: waiting for a change; Ctrl-C stops\n');
  });
}

await buildModules();
const files = selectFiles(options);
if (options.list) process.stdout.write(files.map((file) => `test/${file}.test.ts\n`).join(''));
else if (files.length > 0) await runFiles();

async function runFiles() {
  if (mayRunBundle(files)) await buildBundles();
  if (files.some(isConformance)) fetchClients();
  const scratch = mkdtempSync(join(tmpdir(), 'keelson-test-'));
  process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));
  cleanEnvironment(scratch);
  process.env['KEELSON_TEST_RELEASE'] = String(options.release);

  const interruption = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => interruption.abort());
  process.stdout.on('error', () => interruption.abort());
  const { signal } = interruption;
  const report = new Report(options, (text) => process.stdout.write(text));
  const recordCost = costRecorder(options);
  /** @param {import('./test/plan.mjs').Job} job */
  const run = async (job) => {
    const outcome = await runJob(job, { ...options, signal, onResult: (result) => report.add(job, result) });
    if (signal.aborted) return void process.stderr.write(`keelson: stopped ${job.name}\n`);
    const hasPassed = report.end(job, outcome);
    if (options.isAsInCi && hasPassed) recordCost(job, outcome);
  };
  const runAll = () => runQueue(planJobs(files, options), { costs: readCosts(), run, signal });
  const runAndCount = async () => {
    await runAll();
    if (!signal.aborted) report.endRun();
  };
  await (options.repeat === undefined ? runAll() : repeatUnderLoad(options.repeat, runAndCount, { signal }));
  const hasPassed = report.close();
  if (signal.aborted) process.stderr.write('keelson: interrupted; not all tests have run\n');
  process.exitCode = hasPassed && !signal.aborted ? 0 : 1;
}
