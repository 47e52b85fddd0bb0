import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import type { Worker } from 'node:worker_threads';
import { temporaryFolder } from '../kit/cluster.ts';
import { run } from '../kit/process.ts';
import { until } from '../kit/wait.ts';

const load = (name: string) => import(new URL(`../../../tools/test/${name}.mjs`, import.meta.url).href);
const { writeCost } = await load('costs');
const { parseOptions } = await load('options');
const { planJobs } = await load('plan');
const { repeatUnderLoad } = await load('repeat');
const { Report } = await load('report');

type Result = readonly [kind: 'pass' | 'fail' | 'skip', text: string];

/** Returns whether some runs of one process with these results pass, and the last two lines of the report. */
function reportOf(args: readonly string[], runs: readonly (readonly Result[])[]): [boolean, ...string[]] {
  let printed = '';
  const options = parseOptions(args);
  const report = new Report(options, (text: string) => (printed += text));
  for (const results of runs) {
    const [job] = planJobs(['base/a']);
    for (const [kind, text] of [...results, ['end', '']]) report.add(job, { kind, names: ['a test'], text });
    report.end(job, { output: '', seconds: 1 });
    if (options.repeat !== undefined) report.endRun();
  }
  return [report.close(), ...printed.trimEnd().split('\n').slice(-2)];
}

const PASS: Result = ['pass', '0.1 s'];
const FAIL: Result = ['fail', 'an error'];

test('a run counts the tests that lack recordings, and --no-skips allows no others', () => {
  const results: readonly Result[] = [PASS, ['skip', 'no data: a'], ['skip', 'no data: b'], ['skip', 'needs root']];
  const line = '2 skipped for lack of recordings; see contributing/verification.md';
  assert.deepEqual(reportOf([], [results]), [true, line, '1 passed, 0 failed, 3 skipped']);
  assert.deepEqual(reportOf(['--no-skips'], [results]), [false, line, '1 passed, 1 failed, 2 skipped']);
});

test('--repeat counts the failed runs, and fails although the last one passes', () => {
  assert.deepEqual(reportOf(['--repeat=3'], [[PASS], [FAIL, FAIL], [PASS]]), [
    false,
    '1 of 3 runs under load failed',
    '2 passed, 2 failed, 0 skipped',
  ]);
});

test('--repeat has load during its runs only, and starts no run after an interruption', async (t) => {
  const threads = new Set<Worker>();
  const onWorker = (thread: Worker) => threads.add(thread.once('exit', () => threads.delete(thread)));
  process.on('worker', onWorker);
  t.after(() => process.off('worker', onWorker));
  for (const [interruptedRun, expected] of [
    [0, 3],
    [2, 2],
  ]) {
    const interruption = new AbortController();
    let runs = 0;
    const once = async (): Promise<void> => {
      await until(() => threads.size > 0);
      if (++runs === interruptedRun) interruption.abort();
    };
    await repeatUnderLoad(3, once, { signal: interruption.signal });
    assert.deepEqual([runs, threads.size], [expected, 0]);
  }
});

for (const [args, message] of [
  ['--repeat=0', /--repeat must be a whole number from 1 to 1000/],
  ['--repeat=raft', /--repeat must be a whole number/],
  ['--repeat=2 --record', /omit --name, --release and --repeat/],
] as const)
  test(`the runner rejects ${args}`, async () => {
    const { code, stderr } = await run(process.execPath, ['tools/test.mjs', '--list', ...args.split(' ')]);
    assert.equal(code, 2);
    assert.match(stderr, message);
  });

test('the measured costs keep the latest row of each process of CI', async (t) => {
  const folder = await temporaryFolder();
  t.after(folder.remove);
  const path = join(folder.path, 'new/costs.tsv');
  const jobs = planJobs(['base/a', 'base/b', 'raft/a', 'watch/a']);
  const write = (files: readonly string[], seconds: number): void =>
    writeCost(path, planJobs(files)[0], { cost: { seconds, cpuSeconds: seconds / 2 }, jobs });
  write(['watch/a'], 9);
  write(['raft/a'], 9);
  jobs.pop();
  write(['base/a', 'base/b'], 2.5);
  write(['base/a'], 7);
  write(['raft/a'], 8);
  assert.equal(readFileSync(path, 'utf8'), 'process\tseconds\tCPU seconds\nbase\t3\t2\nraft\t8\t4\n');
});

test('a shared process keeps the tests, hooks and uncaught errors of each file apart', async (t) => {
  const folder = await temporaryFolder();
  t.after(folder.remove);
  const files = {
    throws: `test('waits', async () => {
      await pause(1);
      setImmediate(() => { throw new Error('the cause'); });
      await new Promise(() => {});
    });`,
    late: `describe('a suite', async () => {
      await pause(1);
      test('adds a hook', async () => { await pause(1); after(() => { globalThis.isClean = true; }); });
    });`,
    last: "test('follows the hook', () => { if (!globalThis.isClean) throw new Error('not clean'); });",
  };
  const head =
    "import { after, describe, test } from 'node:test'; import { setTimeout as pause } from 'node:timers/promises';";
  mkdirSync(join(folder.path, 'dist/test'), { recursive: true });
  writeFileSync(join(folder.path, 'package.json'), '{"type": "module"}');
  for (const [name, code] of Object.entries(files))
    writeFileSync(join(folder.path, `dist/test/${name}.test.js`), head + code);
  const args = ['--test-reporter=tap', resolve('tools/test/process.mjs'), 'suites', ...Object.keys(files)];
  const { code, stdout } = await run(process.execPath, args, { cwd: folder.path });
  assert.deepEqual(
    stdout.match(/^(?:not )?ok .*/gm),
    ['not ok 1 - test/throws.test.ts', 'ok 2 - test/late.test.ts', 'ok 3 - test/last.test.ts'],
    stdout,
  );
  assert.match(stdout, /error: 'the cause'.*# Subtest: test\/late\.test\.ts.* ok 1 - adds a hook/s);
  assert.equal(code, 1);
});
