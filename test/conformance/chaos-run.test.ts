import assert from 'node:assert/strict';
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Finding } from '../../fault-search/finding.ts';
import { RUNNER_LIMITS } from '../../fault-search/limits.ts';
import { chaosReplay, chaosRun } from '../../fault-search/main.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { run, start } from '../kit/process.ts';
import { variants } from '../kit/variants.ts';
import { eventually } from '../kit/wait.ts';
import { comparable, linkPrograms, MAIN, skip, stepsOf } from './doc-steps.ts';

const WORKER = join(import.meta.dirname, 'chaos-run-worker.js');
/** These programs retry at once. */
const BRIEF = ['--recovery-time', '2s', '--patience', '6s', '--jobs', '2'];
const timeoutMs = 540_000;

interface Report {
  readonly outcome: string;
  readonly failures: readonly { readonly faults: readonly unknown[]; readonly findings: readonly Finding[] }[];
}

/** The runs mostly wait, so several can share the machine. */
describe('keelson chaos run', { skip, concurrency: 6 }, async () => {
  const folder = await mkdtemp(join(tmpdir(), 'keelson-chaos-'));
  after(() => rm(folder, { recursive: true, force: true }));
  await cp('examples', join(folder, 'examples'), { recursive: true });
  const env = { PATH: `${await linkPrograms(folder)}:${process.env['PATH']}` };
  process.env['PATH'] = env.PATH;
  const chaos = async (...args: readonly string[]) =>
    run(process.execPath, [MAIN, 'chaos', 'run', ...BRIEF, ...args], {
      cwd: await mkdtemp(join(folder, 'test-')),
      env,
      timeoutMs,
    });

  it('works as the tutorial shows', async () => {
    const steps = stepsOf(await readFile('docs/testing/chaos-tutorial.md', 'utf8'), 'chaos');
    // The first run finds the bug, and others would only fill its wait.
    const script = steps
      .map(({ command }) => `${command.replace('chaos run', 'chaos run --runs 1')}\necho "@@ $?"`)
      .join('\n');
    const { stdout } = await run('bash', ['-c', `exec 2>&1\n${script}`], { cwd: folder, env, timeoutMs });
    const answers = stdout.split(/@@ (\d+)\n/);
    assert.deepEqual(
      answers.filter((_, i) => i % 2 === 1),
      ['0', '1', '1', '0'],
      stdout,
    );
    for (const [i, { shown }] of steps.entries())
      for (const line of shown)
        assert.ok(answers[2 * i]?.split('\n').map(comparable).includes(comparable(line)), `${line}\n${stdout}`);
  });

  for (const [bug, options, expected] of variants([
    ['stale-delete', 'stale --runs 1', 'deleted: ConfigMap default/orders-data'],
    ['no-fencing', 'leader', 'two-leaders: the program'],
    ['missed-delete', 'watch', 'missing: Secret default/orders-password'],
    ['double-create', 'kill', 'duplicated: Secret default/orders-password-*'],
    ['crash-on-410', 'watch --patience 0s', 'exited: the program'],
  ] as const))
    it(`finds the example's bug ${bug}, and reduces it to one fault`, async () => {
      const flags = { ...env, CHAOS_FLAGS: `${BRIEF.join(' ')} --faults ${options} --report-dir ${bug} -o json` };
      const { code, stdout, stderr } = await run('examples/operator/chaos.sh', ['--bug', bug], {
        cwd: folder,
        env: flags,
        timeoutMs,
      });
      assert.equal(code, 1, stderr);
      const [failure] = (JSON.parse(stdout) as Report).failures;
      assert.ok(
        failure?.findings.some(({ kind, subject }) => `${kind}: ${subject}` === expected),
        stdout,
      );
      assert.ok((failure?.faults.length ?? 2) <= 1, stdout);
    });

  const ETCD_TEST = ['--workload', 'etcdctl put /jobs/a x', '--faults', 'kill'];

  it('compares the keys of a program that uses only the etcd API', async () => {
    const mistakes = [
      '--accept=differs: Key /total',
      '--ignore=Key//total:valeu',
      '--ignore=Kye',
      '--ignore=namespaces',
    ];
    const { code, stdout, stderr } = await chaos(...ETCD_TEST, ...mistakes, '--runs=2', '--', process.execPath, WORKER);
    assert.equal(code, 1, stderr);
    assert.deepEqual(stderr.match(/(?<=^note: )--.*?(?= has no effect| matches nothing)/gm), [
      "--accept 'differs: Key /total'",
      '--ignore Key//total:valeu',
      '--ignore Kye',
    ]);
    assert.match(stdout, /^Finding: different: Key \/total differs in value$/m);
  });

  it('passes a correct program with a check and a fixed port', async () => {
    const check = ['--check', 'test "$(etcdctl get /total --print-value-only)" = 1'];
    const { code, stdout, stderr } = await chaos(
      ...ETCD_TEST,
      ...check,
      '--runs',
      '1',
      '--',
      process.execPath,
      WORKER,
      'atomic',
      String(await freePorts(1)),
    );
    assert.equal(code, 0, stderr);
    assert.match(
      stdout,
      /^PASSED: no failure in 1 run with 1 fault in .*; 1 of \d+ systematic faults tried; \d+ excluded by the flags$/m,
    );
    assert.match(stdout, /^kill +1 +0$/m);
    assert.match(stderr, /^making 1 run at a time/m);
  });

  /** Returns a new folder with a replay file in which the only write of a program fails. */
  async function writeReplay(flags: Readonly<Record<string, string>>) {
    const cwd = await mkdtemp(join(folder, 'patience-'));
    const file = {
      format: 'keelson-chaos-replay/1',
      program: [process.execPath, WORKER, 'atomic'],
      flags: { workload: 'etcdctl put /jobs/a x', 'recovery-time': '1s', patience: '1h', ...flags },
      faults: [{ kind: 'reject', status: 500, at: { step: 1, by: 'program', verb: 'txn', resource: 'keys', nth: 1 } }],
    };
    await writeFile(join(cwd, 'replay.json'), JSON.stringify(file));
    return cwd;
  }

  async function replay(t: TestContext, flags: Readonly<Record<string, string>>) {
    const cwd = await writeReplay(flags);
    const args = [MAIN, 'chaos', 'replay', 'replay.json', '--jobs', '2'];
    const running = start(process.execPath, args, { cwd, env });
    t.after(() => running.stop('SIGKILL'));
    const awaitWaiting = (count: number) =>
      running.waitFor(new RegExp(`(?:waiting up to .*?){${count}}`, 's'), timeoutMs);
    return { cwd, running, awaitWaiting };
  }

  it('waits for a late repair in more runs than it has jobs, and passes', async (t) => {
    const { cwd, running } = await replay(t, { env: 'RESUME=resume' });
    await running.waitFor(/^run 3\/3: waiting up to /m, timeoutMs);
    await writeFile(join(cwd, 'resume'), '');
    assert.equal(await running.exited, 0, running.errors());
    assert.match(running.output(), /^Repaired after [\d.]+ s: /m);
    // An overloaded run is repeated, and then has nothing to repair.
    assert.match(running.output(), /^PASSED: .*; [1-3] repaired after up to /m);
  });

  it('restarts a program that exits, and passes', async () => {
    const cwd = await writeReplay({ env: 'EXIT=1', patience: '1m' });
    const { outcome, text } = await chaosReplay(
      join(cwd, 'replay.json'),
      [],
      new Map([
        ['report-dir', cwd],
        ['jobs', '2'],
      ]),
    );
    assert.equal(outcome, 'passed', text);
    assert.match(text, /^Repaired after [\d.]+ s: exited: the program exited with code 1$/m);
  });

  it('gives no verdict if it is held up twice while it waits', async (t) => {
    const { running, awaitWaiting } = await replay(t, { env: 'RESUME=never' });
    for (const count of [3, 4]) {
      await awaitWaiting(count);
      running.child.kill('SIGSTOP');
      await sleep(RUNNER_LIMITS.maxStallMs + 500);
      running.child.kill('SIGCONT');
    }
    assert.equal(await running.exited, 2, running.errors());
    assert.match(running.errors(), /^ERROR: inconclusive: the machine is too busy/m);
  });

  for (const [args, message] of [
    [['--workload', 'true'], /^keelson: name the program after --/],
    [['--workload', 'true', '--no-program', '--shard', '3/2'], /--shard: must be I\/N/],
  ] as const)
    it(`gives no verdict for ${args.join(' ')}`, async () => {
      const { code, stderr } = await chaos(...args);
      assert.match(stderr, message);
      assert.equal(code, 2);
    });

  // These share this process, because a new one costs more than their runs.
  for (const [program, given, message] of [
    [[process.execPath, WORKER], { workload: 'etcdctl put /other x' }, /^ERROR: inconclusive: /m],
    [
      ['sh', '-c', 'echo oops; exit 3'],
      { workload: 'true' },
      /^ERROR: without any fault, the program exited with code 3.*\n {2}\| oops$/m,
    ],
    [
      [],
      { workload: 'echo oops; false' },
      /^ERROR: without any fault, --workload "echo oops; false" exited with code 1\n {2}\| oops$/m,
    ],
    [['sleep', '600'], { workload: 'true', 'step-timeout': '3s' }, /^ERROR: the program sent no request within 3 s/m],
  ] as const)
    it(`gives no verdict with ${message}`, async () => {
      const directory = await mkdtemp(join(folder, 'test-'));
      const flags = new Map(Object.entries({ 'recovery-time': '1s', ...given }));
      const { outcome, text } = await chaosRun(
        { directory, program, flags },
        new Map([
          ['report-dir', directory],
          ['jobs', '1'],
        ]),
      );
      assert.match(text, message);
      assert.equal(outcome, 'error');
    });

  for (const [signal, code] of [
    ['SIGINT', 130],
    ['SIGKILL', null],
  ] as const)
    it(`leaves no process behind after ${signal}`, async () => {
      const cwd = await mkdtemp(join(folder, 'signal-'));
      const program = ['sh', '-c', 'sleep 600 & echo $! > pid; wait'];
      const args = [
        MAIN,
        'chaos',
        'run',
        '--workload',
        'true',
        '--step-timeout',
        '10m',
        '--jobs',
        '1',
        '--',
        ...program,
      ];
      const running = start(process.execPath, args, { cwd, env: { TMPDIR: cwd } });
      const read = (path: string): Promise<string> => readFile(path, 'utf8').catch(() => '');
      const pid = await eventually('the program runs', async () => Number(await read(join(cwd, 'pid'))) || undefined, {
        timeoutMs,
      }).finally(async () => assert.equal(await running.stop(signal), code));
      // In a container without an init process, a killed orphan stays a zombie.
      await eventually(
        'its child is gone',
        async () => (/\(sleep\) [^Z]/.test(await read(`/proc/${pid}/stat`)) ? undefined : true),
        { timeoutMs: 60_000 },
      );
    });
});
