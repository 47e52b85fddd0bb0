import assert from 'node:assert/strict';
import { cp, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { after, before, type TestContext, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { shell } from '../../../base/shell-word.ts';
import { VERSION } from '../../../base/version.ts';
import { clientAt, KEELSON, temporaryFolder } from '../../kit/cluster.ts';
import { output, readProc, run, start } from '../../kit/process.ts';
import { variants } from '../../kit/variants.ts';
import { eventually } from '../../kit/wait.ts';
import { goTests } from '../go/programs.ts';
import { startDecoy } from './decoy.ts';
import { javaScriptDriver } from './driver.ts';
import { type Call, MISTAKES, OPTIONS, SCENARIOS } from './scenarios.ts';

const WAIT = { timeoutMs: 300_000 };
const TIMEOUT = { timeout: 600_000 };
const folder = await temporaryFolder();
after(() => folder.remove());
const at = (name: string): string => join(folder.path, name);
const WHEEL = at(`pytest_keelson-${VERSION}-py3-none-any.whl`);
const ENV = { KEELSON_BIN: at('keelson'), PYTHONPATH: WHEEL, PYTHONDONTWRITEBYTECODE: '1' };
const python = clientAt('pypi/bin/python');
const go = await goTests('test-client');
const DRIVERS = { Go: [go, 'drive'], Python: [python, 'test/conformance/test-clients/driver.py'] } as const;

const writeScript = (name: string, text: string) => writeFile(at(name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });

before(async () => {
  await writeScript('keelson', shell`exec ${process.execPath} ${KEELSON} "$@"`);
  await writeScript('old', `echo "keelson: unknown command '$1'" >&2; exit 2`);
  await writeScript('future', `echo '{"versions": ["v9"], "keelson": "9.0.0"}'`);
  const { writeWheel } = await import(pathToFileURL(resolve('tools/package/wheel.mjs')).href);
  writeWheel(folder.path);
});

async function runScenarios(t: TestContext, call: Call): Promise<void> {
  const admin = await call<string>('start', OPTIONS);
  await t.test('mistakes have clear errors', async () => {
    for (const [method, args, message] of MISTAKES) await assert.rejects(call(method, args), { message });
  });
  for (const [name, scenario] of Object.entries(SCENARIOS)) await t.test(name, () => scenario(call, admin));
}

/** Starts a driver in its own process group. */
function startDriver(t: TestContext, [command, argument]: readonly [string, string], env: NodeJS.ProcessEnv) {
  const driver = start('setsid', [command, argument], { env: { ...ENV, ...env } });
  t.after(() => driver.stop('SIGKILL'));
  const replies = createInterface({ input: driver.child.stdout ?? assert.fail() })[Symbol.asyncIterator]();
  const call: Call = async (method, args = {}) => {
    driver.child.stdin?.write(`${JSON.stringify({ method, args })}\n`);
    const { result, error } = JSON.parse((await replies.next()).value ?? assert.fail(driver.errors()));
    if (error !== undefined) throw new Error(error);
    return result;
  };
  return { call, pid: driver.pid };
}

async function processesWith(variable: string): Promise<readonly string[]> {
  return (await readdir('/proc')).filter((pid) => readProc(Number(pid), 'environ').includes(variable));
}

async function examplesOf(page: string, language: string): Promise<readonly string[]> {
  const blocks = (await readFile(page, 'utf8')).matchAll(new RegExp(`^\`{3}${language} test\n(.*?)^\`{3}$`, 'gms'));
  const examples = [...blocks].map(([, text = '']) => text);
  assert.ok(examples.length > 0);
  return examples;
}

test('the scenarios in JavaScript', TIMEOUT, async (t) => {
  const call = javaScriptDriver();
  await runScenarios(t, call).finally(() => call('stop'));
});

for (const [language, line] of Object.entries(DRIVERS)) {
  test(`the scenarios in ${language}; a killed test leaves no process and no file`, TIMEOUT, async (t) => {
    const scratch = await mkdtemp(at('tmp-'));
    const { call, pid } = startDriver(t, line, { TMPDIR: scratch });
    await runScenarios(t, call);
    const count = async (): Promise<number> => (await processesWith(`TMPDIR=${scratch}`)).length;
    // The driver and the cluster. Python also has a process that removes its home directory.
    assert.equal(await count(), language === 'Python' ? 3 : 2);
    process.kill(-pid, 'SIGKILL');
    await eventually('the end of the cluster', async () => (await count()) === 0, WAIT);
    assert.deepEqual(await readdir(scratch), []);
  });

  test(`${language} explains a missing or unsuitable program`, TIMEOUT, async (t) => {
    for (const [name, message] of Object.entries({
      absent: /^cannot run the program: .*absent.*\nUnpack the tarball .* KEELSON_BIN/,
      old: /old is too old, or failed to start\nUnpack the tarball .*exit status 2\nkeelson: unknown command/s,
      future: /^release 9.0.0 does not serve the control interface v1/,
    }))
      await assert.rejects(startDriver(t, line, { KEELSON_BIN: at(name) }).call('start'), { message });
  });
}

test("the manual's Go tests pass with controller-runtime", TIMEOUT, async () => {
  const source = await readFile('test/conformance/go/test-client/manual_test.go', 'utf8');
  for (const example of await examplesOf('docs/testing/languages.md', 'go'))
    assert.ok(source.includes(example), example);
  await output(run(at('keelson'), ['envtest', '--allow-faults', '--dir', at('assets')], WAIT));
  const env = {
    ...ENV,
    KUBEBUILDER_ASSETS: at('assets'),
    KUBEBUILDER_CONTROLPLANE_START_TIMEOUT: '2m',
    KUBEBUILDER_CONTROLPLANE_STOP_TIMEOUT: '2m',
    XDG_CACHE_HOME: at('cache'),
  };
  const names = variants(['TestOperatorOnEnvtest', 'TestOperatorSurvivesFaults']);
  const { code, stdout, stderr } = await run(go, ['-test.v', `-test.run=${names.join('|')}`], { ...WAIT, env });
  assert.equal(code, 0, stdout + stderr);
  for (const name of names) assert.ok(stdout.includes(`--- PASS: ${name} `), stdout);
});

test("the manual's installation in Go leaves Kubebuilder's image build working", TIMEOUT, async () => {
  const [project, image] = [at('project'), at('image')];
  const goIn = (directory: string, ...args: string[]) =>
    output(run('bash', ['test/conformance/go/go.sh', '-C', directory, ...args], { ...WAIT, env: { GOPROXY: 'off' } }));
  const copyModule = async (from: string, to: string): Promise<void> => {
    await mkdir(to);
    for (const name of ['go.mod', 'go.sum']) await cp(join(from, name), join(to, name));
  };
  await copyModule('test/conformance/go', project);
  await goIn(project, 'mod', 'edit', '-droprequire=keelson.test/keelson', '-dropreplace=keelson.test/keelson');
  await cp('clients', at('installed/clients'), { recursive: true });
  const steps = (await examplesOf('docs/testing/languages.md', 'sh')).join('\n');
  await output(run('sh', ['-ec', steps.replaceAll('/usr/local/lib/keelson', at('installed'))], { cwd: project }));
  await rm(at('installed'), { recursive: true });
  await goIn(project, 'build', './third_party/keelson');
  // The Dockerfile runs this command when it has copied only these two files.
  await copyModule(project, image);
  await goIn(image, 'mod', 'download');
});

test("the manual's Python tests reach only their own clusters", TIMEOUT, async (t) => {
  const decoy = await startDecoy(at('home'));
  t.after(() => decoy.close());
  await cp('test/conformance/test-clients/isolation', at('suite'), { recursive: true });
  await writeFile(at('suite/pytest.ini'), (await examplesOf('docs/testing/languages.md', 'ini')).join('\n'));
  await writeFile(at('suite/test_manual.py'), (await examplesOf('docs/testing/languages.md', 'python')).join('\n'));
  const libraries = await output(run(python, ['-c', 'import site; print(site.getsitepackages()[0], end="")']));
  const scratch = await mkdtemp(at('tmp-'));
  const env = {
    ...ENV,
    ...decoy.env,
    PYTHONPATH: `${WHEEL}:${libraries}:${at('suite')}`,
    KUBECTL: clientAt('kubectl/usr/bin/kubectl'),
    TMPDIR: scratch,
  };
  // A version manager's `python3` may depend on HOME.
  const withPytest = await output(run('python3', ['-c', 'import sys; print(sys.executable, end="")']));
  const args = ['-m', 'pytest', '--strict-markers', '--strict-config', '-p', 'early_plugin'];
  const { code, stdout, stderr } = await run(withPytest, args, { ...WAIT, env, cwd: at('suite') });
  assert.equal(code, 0, stdout + stderr);
  assert.match(stdout, /FaultWarning: the fault .* cannot fire/);
  assert.equal(decoy.connections(), 0);
  assert.deepEqual(
    (await readdir(scratch)).filter((name) => name.startsWith('keelson')),
    [],
  );

  const plain = ['-m', 'pytest', '-c', '/dev/null', '--rootdir=.', 'without_option.py'];
  const byDefault = await run(withPytest, plain, { ...WAIT, env, cwd: at('suite') });
  assert.equal(byDefault.code, 0, byDefault.stdout + byDefault.stderr);
  assert.equal(decoy.connections(), 0);

  const control = [...args, '-o', 'keelson_isolate=false', 'test_isolation.py::test_without_a_cluster'];
  await run(withPytest, control, { ...WAIT, env, cwd: at('suite') });
  assert.ok(decoy.connections() > 0, 'with the option off, the test reaches the decoy');
});
