import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../../io/node/free-ports.ts';
import { BACKEND_LIMITS } from '../../storage/backend/limits.ts';
import { BUILD_TIMEOUT_MS } from '../kit/build-cache.ts';
import { WAIT } from '../kit/masters.ts';
import { start } from '../kit/process.ts';
import { IS_RELEASE_RUN, variants } from '../kit/variants.ts';
import { eventually } from '../kit/wait.ts';
import { buildTarball } from './packages.ts';

/**
 * The package as users install it, outside of a checkout, on every Node that it supports. npm fetches packages for it.
 */

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
/** One release of each supported line, except that of the Node that runs the tests. */
const NODES = ['20.20.2', '22.24.0', '24.24.0', '26.15.1'].filter(
  (version) => Number.parseInt(version, 10) !== Number.parseInt(process.versions.node, 10),
);
const NPM_FLAGS = ['--no-audit', '--no-fund', '--prefer-offline', '--loglevel=error'];
const WRITES_BEFORE_KILL = 20;

const tarball = await buildTarball();
let scratch = '';
let program = '';

before(async () => {
  scratch = await mkdtemp(join(tmpdir(), 'keelson-packaged-'));
  program = await installed('app', tarball);
});
after(() => rm(scratch, { recursive: true, force: true }));

test('the package has the program, its manual and its licence, and no tests', () => {
  const files = execFileSync('tar', ['tzf', tarball], {
    encoding: 'utf8',
  }).split('\n');
  const operating = ['masters.md', 'prometheus-rules.yml', 'grafana-dashboard.json', 'keelson-backup.sh'];
  for (const name of [
    'LICENSE',
    'CHANGELOG.md',
    'packaging/config.yaml',
    ...operating.map((each) => `docs/operating/${each}`),
  ])
    assert.ok(files.includes(`package/${name}`), name);
  assert.deepEqual(
    files.filter((name) => /\/(test|tools|chaos\/(sim|cluster|mutations))\/|\.map$/.test(name)),
    [],
  );
});

test('every relative link in the package leads to one of its files', () => {
  const root = join(program, '..', '..');
  const names = readdirSync(root, { recursive: true, encoding: 'utf8' });
  const pages = names.filter((name) => name.endsWith('.md') && !name.includes('node_modules'));
  const links = pages.flatMap((page) => {
    const targets = readFileSync(join(root, page), 'utf8').match(/(?<=\]\(|src=")(?!https?:)[^)"#\s]+/g) ?? [];
    return targets.map((target) => ({ page, target }));
  });
  assert.ok(links.length > 100);
  const dead = links.filter(({ page, target }) => !existsSync(join(root, page, '..', target)));
  assert.deepEqual(dead, []);
});

test('Node of this machine: acknowledged writes survive a kill', () => survivesKill(process.execPath));

for (const version of variants(NODES)) {
  test(`Node ${version}: acknowledged writes survive a kill`, async () => {
    const folder = join(scratch, `node${version}`);
    await mkdir(folder);
    await writeFile(join(folder, 'package.json'), '{}');
    const name = `node-${process.platform}-${process.arch}`;
    npm(folder, 'install', '--no-save', `${name}@${version}`);
    await survivesKill(join(folder, 'node_modules', name, 'bin', 'node'));
  });
}

test('a program starts a cluster of its own, and its types are available', async () => {
  const folder = join(scratch, 'app');
  const text = `import { type Cluster, startCluster } from 'keelson';
const cluster: Cluster = await startCluster({ members: 3 });
await cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'mine' } });
console.log(cluster.urls.length, cluster.kubeconfig.length > 0);
await cluster.stop();
`;
  await writeFile(join(folder, 'program.mts'), text);
  const common = "import { startCluster } from 'keelson';\nconsole.log(typeof startCluster);\n";
  await writeFile(join(folder, 'common.cts'), common);
  const compiler = join(ROOT, 'node_modules', 'typescript', 'bin', 'tsc');
  const flags = ['--module', 'nodenext', '--target', 'es2022', '--strict', '--types', '', 'program.mts', 'common.cts'];
  execFileSync(process.execPath, [compiler, '--ignoreConfig', ...flags], { cwd: folder, stdio: 'inherit' });
  assert.equal(execFileSync(process.execPath, ['program.mjs'], { cwd: folder, encoding: 'utf8' }), '3 true\n');
  assert.equal(execFileSync(process.execPath, ['common.cjs'], { cwd: folder, encoding: 'utf8' }), 'function\n');
});

if (IS_RELEASE_RUN)
  test('a git URL installs a program that runs', async () => {
    const installedProgram = await installed('from-git', `git+file://${ROOT}`);
    assert.match(execFileSync(installedProgram, ['member', '--help'], { encoding: 'utf8' }), /etcd v3 API/);
    assert.ok(existsSync(join(scratch, 'from-git', 'node_modules', 'keelson', 'dist', 'native')));
  });

test('a member that npx started ends with npx', async (t) => {
  const client = await freeUrl();
  const flags = await memberFlags('npx', client);
  const npx = spawn('npx', ['keelson', 'member', ...flags], { cwd: join(scratch, 'app'), stdio: 'ignore' });
  t.after(() => killNow(npx));
  await untilHealthy(client);
  npx.kill('SIGKILL'); // its shell keeps running
  await eventually('the member exits', async () => !(await isHealthy(client)), WAIT);
});

// This is the last test, because it changes the installation.
test('a large store is read on another thread, also without the package of the native binary', async (t) => {
  const scope = join(scratch, 'app', 'node_modules', '@harperfast');
  for (const name of readdirSync(scope))
    if (name.startsWith('rocksdb-js-')) await rm(join(scope, name), { recursive: true });
  const client = await freeUrl();
  const member = start(process.execPath, [program, 'member', ...(await memberFlags('large', client))]);
  t.after(() => member.stop('SIGKILL'));
  await untilHealthy(client);
  for (let i = 0; i < (1.1 * BACKEND_LIMITS.leastAwaitedThreadedBytes) / 1e6; i++)
    await call(client, 'put', { key: base64(`${i}`), value: randomBytes(1e6).toString('base64') });
  assert.ok((await fetch(`${client}/v3/maintenance/hashkv`, { method: 'POST', body: '{}' })).ok);
  assert.deepEqual(readdirSync(join(scratch, 'large', 'backend', '1', 'frozen')), []);
  assert.equal(await member.stop(), 0);
  assert.doesNotMatch(member.errors(), /serving thread/);
});

/** Writes, sends SIGKILL during the writes, restarts, and reads. */
async function survivesKill(node: string): Promise<void> {
  const client = await freeUrl();
  const flags = await memberFlags(`data-${client.slice(-5)}`, client);
  let acknowledged = 0;
  for (let life = 0; life < 3; life++) {
    const member = spawn(node, [program, 'member', ...flags], { stdio: ['ignore', 'ignore', 'inherit'] });
    try {
      await untilHealthy(client);
      const { kvs } = await call(client, 'range', { key: base64('n') });
      if (acknowledged > 0) assert.ok(Number(Buffer.from(kvs?.[0]?.value ?? '', 'base64')) >= acknowledged);
      const least = acknowledged + WRITES_BEFORE_KILL;
      for (;;) {
        const value = acknowledged + 1;
        const answer = await call(client, 'put', { key: base64('n'), value: base64(`${value}`) }).catch(
          () => undefined,
        );
        if (answer?.header === undefined) break;
        acknowledged = value;
        if (acknowledged === least) setTimeout(() => member.kill('SIGKILL'), 20);
      }
      assert.ok(acknowledged >= least, 'a write failed before the kill');
    } finally {
      await killNow(member);
    }
  }
}

interface Answer {
  readonly header?: unknown;
  readonly kvs?: readonly { readonly value: string }[];
}

async function call(client: string, method: string, body: unknown): Promise<Answer> {
  const init = { method: 'POST', body: JSON.stringify(body), signal: AbortSignal.timeout(WAIT.timeoutMs) };
  return (await (await fetch(`${client}/v3/kv/${method}`, init)).json()) as Answer;
}

async function isHealthy(client: string): Promise<boolean> {
  const answer = await fetch(`${client}/health`, { signal: AbortSignal.timeout(WAIT.timeoutMs) }).catch(
    () => undefined,
  );
  return answer?.ok ?? false;
}

async function untilHealthy(client: string): Promise<void> {
  await eventually('the member is healthy', () => isHealthy(client), WAIT);
}

async function killNow(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const closed = once(child, 'close');
  child.kill('SIGKILL');
  await closed;
}

async function memberFlags(name: string, client: string): Promise<readonly string[]> {
  const peer = await freeUrl();
  return [
    ['--name', 'm1', '--data-dir', join(scratch, name), '--initial-cluster', `m1=${peer}`],
    ['--listen-client-urls', client, '--advertise-client-urls', client],
    ['--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer],
  ].flat();
}

async function freeUrl(): Promise<string> {
  const [port] = await freePorts(1);
  return `http://127.0.0.1:${port}`;
}

/** Installs the package in a folder of its own; returns its program. */
async function installed(folder: string, what: string): Promise<string> {
  const path = join(scratch, folder);
  await mkdir(path);
  await writeFile(join(path, 'package.json'), '{}');
  npm(path, 'install', what);
  return join(path, 'node_modules', 'keelson', 'bin', 'keelson.mjs');
}

function npm(cwd: string, ...args: readonly string[]): void {
  execFileSync('npm', [...args, ...NPM_FLAGS], {
    cwd,
    stdio: ['ignore', 'ignore', 'inherit'],
    timeout: BUILD_TIMEOUT_MS,
    killSignal: 'SIGKILL',
  });
}

const base64 = (text: string): string => Buffer.from(text).toString('base64');
