import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { after, describe, it } from 'node:test';
import { readChange } from '../../fault-search/suite/change.ts';
import type { Fault } from '../../fault-search/suite/fault.ts';
import { replayText } from '../../fault-search/suite/replay-file.ts';
import { BUILD_TIMEOUT_MS } from '../kit/build-cache.ts';
import { output, readProc, run, start } from '../kit/process.ts';
import { eventually } from '../kit/wait.ts';
import { MAIN } from './doc-steps.ts';

const GO = resolve('test/conformance/go/go.sh');
const SPEC = 'creates a Secret (once)';
const CREATE = { sender: 'controller', verb: 'create', resource: 'secrets', nth: 1, site: '' } as const;
const UPDATE = { ...CREATE, verb: 'update', resource: 'configmaps' } as const;

async function commitAll(cwd: string): Promise<void> {
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgSign=false'];
  for (const args of [
    ['init', '-q'],
    ['add', '-A'],
    [...author, 'commit', '-qm', 'change'],
  ])
    await output(run('git', args, { cwd }));
}

describe('keelson chaos test', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'keelson-'));
  after(() => rm(folder, { recursive: true, force: true }));
  const temporary = join(folder, 'tmp');
  await mkdir(temporary);
  const binary = join(folder, 'suite.test');
  const goEnv = JSON.parse(await output(run('bash', [GO, 'env', '-json', 'GOFLAGS', 'GOTOOLCHAIN', 'CGO_ENABLED'])));
  const options = {
    cwd: 'test/conformance/go/suite',
    env: { ...goEnv, TMPDIR: temporary },
    timeoutMs: BUILD_TIMEOUT_MS,
  };
  const chaosTest = [MAIN, 'chaos', 'test', '--report-dir', folder];

  it("passes a correct controller, and spares the tests' own requests", async () => {
    const command = ['flock', GO, 'go', 'test', '-vet=off', '-o', binary, '.'];
    const text = await output(run(process.execPath, [...chaosTest, '--faults=error', '--', ...command], options));
    assert.match(text, /^PASSED: \d+ of \d+ faults tried, in 5 of 7 tests/m);
  });

  it('replays each kind of fault in a compiled binary, and shows a dropped error', async () => {
    const faults: Fault[] = [
      { ...UPDATE, kind: 'lose-response', test: 'TestPlain/a' },
      { ...UPDATE, kind: 'conflict', test: 'TestPlain/b' },
      { ...UPDATE, kind: 'delay-watch', test: 'TestPlain/c' },
      { ...UPDATE, kind: 'expire-watch', test: 'TestPlain/d' },
      { ...CREATE, kind: 'error', test: SPEC },
    ];
    const test = { name: SPEC, spec: SPEC, group: SPEC, goTest: 'TestSpecs' };
    const scope = [{ name: 'TestPlain', group: 'TestPlain', goTest: 'TestPlain' }, test];
    const file = join(folder, 'replay.json');
    await writeFile(file, replayText({ suite: '.', test, scope, faults }));
    const args = [...chaosTest, '--replay', file, '--', 'env', 'DROPS_ERRORS=1', binary];
    const { code, stdout, stderr } = await run(process.execPath, args, options);
    assert.equal(code, 1, stdout + stderr);
    assert.match(stdout, /\| suite_test.go:\d+: .*attempt 1:\n +\| secrets "parent-\w+" not found/);
    assert.match(stdout, /^FAILED: 1 failure; 5 of 5 faults tried/m);
    const log = await readFile(join(folder, 'test-replay-1.log'), 'utf8');
    for (const line of [/got 504/, /got 409/, /got 500/, /--- PASS: TestPlain \(/]) assert.match(log, line);
  });

  /** Returns the variables of a repository whose only commit has the suite with one replacement. */
  async function repositoryWith(from: string, to: string): Promise<Record<string, string>> {
    const old = await mkdtemp(join(folder, 'git-'));
    const source = await readFile(join(options.cwd, 'suite_test.go'), 'utf8');
    await writeFile(join(old, 'suite_test.go'), source.replace(from, to));
    await commitAll(old);
    return { GIT_DIR: join(old, '.git'), GIT_WORK_TREE: resolve(options.cwd) };
  }

  it("finds the error that a changed function drops from another goroutine's write, with Ginkgo's flags for CI", async () => {
    const env = { ...options.env, ...(await repositoryWith('DROPS_ERRORS', 'OLD')), GITHUB_ACTIONS: 'true' };
    const ginkgo = ['--ginkgo.timeout=1h', '--ginkgo.fail-on-empty', '--test.run=TestSpecs'];
    const args = [...chaosTest, '--since=HEAD', '--', 'env', 'DROPS_ERRORS=1', binary, ...ginkgo];
    const { code, stdout, stderr } = await run(process.execPath, args, { ...options, env });
    assert.equal(code, 1, stdout + stderr);
    assert.doesNotMatch(stdout, /Problem/);
    const [, line = ''] =
      /create #1 of secrets \(suite_test.go:\d+, called from suite_test.go:(\d+)\)/.exec(stdout) ?? [];
    const source = await readFile(join(options.cwd, 'suite_test.go'), 'utf8');
    assert.match(source.split('\n')[Number(line) - 1] ?? stdout, /createSecret\(ctx, &parent\)/);
    assert.match(stderr, new RegExp(`^::error file=suite_test.go,line=${line},title=`, 'm'));
    assert.match(await readFile(join(folder, 'junit.xml'), 'utf8'), /name="creates a Secret \(once\)".*<failure/);
  });

  it('passes at once if no function has changed', async () => {
    const env = { ...options.env, ...(await repositoryWith('nothing would retry', 'nobody retries')) };
    const text = await output(
      run(process.execPath, [...chaosTest, '--since=HEAD', '--', 'false'], { ...options, env }),
    );
    assert.match(text, /no Go function has changed since HEAD\nPASSED: the change touches no write/);
  });

  it('reads what has changed since a branch began, whatever the files are called', async () => {
    const root = await mkdtemp(join(folder, 'git-'));
    const git = (...args: string[]): Promise<string> => output(run('git', args, { cwd: root }));
    const put = (name: string, ...bodies: string[]): Promise<void> =>
      writeFile(join(root, name), ['package a', ...bodies.map((body) => `func ${body}`)].join('\n'));
    await put('a.go', 'edited() {}', 'moved() {}', 'editedOnMain() {}');
    await put('deleted.go', 'deleted() {}');
    await commitAll(root);
    await git('branch', 'topic');
    await put('a.go', 'edited() {}', 'moved() {}', 'editedOnMain() { x() }');
    await commitAll(root);
    await git('tag', 'upstream');
    await git('checkout', '-q', 'topic');
    await rm(join(root, 'deleted.go'));
    await put('a.go', 'editedOnMain() {} // Why.', 'edited() { x() }');
    await put('"ü b".go', 'moved() {}', 'committed() {}');
    await commitAll(root);
    await put('new.go', 'untracked() {}');
    await mkdir(join(root, 'below'));
    const { functions } = await readChange('upstream', join(root, 'below'));
    assert.deepEqual(
      functions.map(({ name, file, firstLine }) => `${name} ${file}:${firstLine}`),
      ['committed "ü b".go:3', 'edited a.go:3', 'untracked new.go:2'],
    );
    for (const bad of ['missing', '--output=x', '']) await assert.rejects(readChange(bad, root), /no revision/);
    await assert.rejects(readChange('HEAD', temporary), /needs git and a repository/);
  });

  it('says why its API server did not start', async () => {
    const script = '"$TEST_ASSET_KUBE_APISERVER" --no-such-flag >/dev/null 2>&1';
    const { stderr } = await run(process.execPath, [...chaosTest, '--', 'sh', '-c', script], options);
    assert.match(stderr, /\| kube-apiserver: .*--no-such-flag/);
  });

  it('leaves no process and no saved binary after Ctrl-C', async (t) => {
    const processes = (): string[] =>
      readdirSync('/proc')
        .map((pid) => readProc(Number(pid), 'cmdline'))
        .filter((line) => line.includes(temporary));
    const wait = { timeoutMs: 120_000, everyMs: 200 };
    const running = start(process.execPath, [...chaosTest, '--', binary], options);
    t.after(() => running.stop());
    await eventually('an API server', () => processes().find((line) => line.includes('--etcd-servers')), wait);
    assert.equal(await running.stop('SIGINT', 60_000), 130);
    await eventually('no process', () => processes().length === 0, wait);
    assert.doesNotMatch(readdirSync(temporary, { recursive: true }).join(), /suites/);
  });
});
