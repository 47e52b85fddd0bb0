import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { cp, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../../io/node/free-ports.ts';
import { readCache } from '../../server/process/code-cache.ts';
import { startKeelson } from '../kit/etcd.ts';
import { poll } from '../kit/wait.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const SERVERS = ['member-program', 'apiserver-program', 'apiserver-part', 'workloads-program', 'embed-program'];
const BUNDLES = ['program', ...SERVERS];
const TIMEOUT = { timeout: 180_000 };
/** A package with only the bundles and their launcher, so that everything there runs from the bundles. */
let folder = '';
const main = (): string => join(folder, 'dist', 'cli', 'main.js');
const caches = (): string => join(folder, 'dist', 'bundle', 'caches');

before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'keelson-bundle-'));
  await mkdir(join(folder, 'dist', 'cli'), { recursive: true });
  for (const file of [
    'package.json',
    ...[
      'cli/main',
      'cli/launch',
      'cli/flags-file',
      'server/process/bundle',
      'server/process/code-cache',
      'server/process/started',
      'server/controllers/main',
      'io/node/collector',
      'fault-injection/suite-variables',
    ].map((name) => `dist/${name}.js`),
  ])
    await cp(join(ROOT, file), join(folder, file));
  for (const file of BUNDLES) await cp(join(ROOT, `dist/bundle/${file}.cjs`), join(folder, `dist/bundle/${file}.cjs`));
  await symlink(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
});
after(() => rm(folder, { recursive: true, force: true }));

function run(script: string, args: readonly string[], env: Readonly<Record<string, string>> = {}): Promise<string> {
  return new Promise((resolve) => {
    const child = spawn(process.execPath, [script, ...args], { env: { ...process.env, ...env }, timeout: 30_000 });
    let out = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => (out += chunk.toString()));
    child.on('close', (code) => resolve(`${out}exit code ${code}`));
  });
}

test('the bundles mean the same when they are read as one byte per character', async () => {
  for (const name of BUNDLES) {
    const code = await readFile(join(ROOT, 'dist', 'bundle', `${name}.cjs`), 'latin1');
    assert.equal(code.match(/[\u0080-\u00ff].{0,40}/)?.[0], undefined, name);
  }
});

test('every bundled package has its license in the notices', async () => {
  const read = (name: string): Promise<string> => readFile(join(ROOT, 'dist', 'bundle', name), 'utf8');
  const [code, notices] = await Promise.all([read('program.cjs'), read('THIRD-PARTY-NOTICES.txt')]);
  const bundled = code.matchAll(/"\.\.\/[^"]*?\/node_modules\/((?:@[\w-]+\/)?[\w.-]+)\//g);
  const names = new Set([...bundled].map(([, name]) => name));
  assert.ok(names.has('pino') && names.has('ws') && names.has('yaml'));
  for (const name of names) assert.match(notices, new RegExp(`^${name} \\d.*\\n=+\\n\\n\\S`, 'm'));
});

test('a replacement that finds nothing fails the build', async () => {
  const tool = new URL('../../../tools/bundle.mjs', import.meta.url);
  const { replaced } = (await import(tool.href)) as { replaced(code: string, text: string, by: string): string };
  assert.equal(replaced('a a', 'a', '$&b'), '$&b $&b');
  assert.throws(() => replaced('a', 'b', 'c'), /found nothing to replace for b/);
});

test('a bundle prints the same output as the modules', TIMEOUT, async () => {
  for (const args of [
    ['--help'],
    ['member', '--help'],
    ['member', '--version'],
    ['member', '--nonsense'],
    ['apiserver', '--help'],
    ['apiserver', '--nonsense'],
    ['up', '--help'],
    ['up', '--members', '0'],
    ['snapshot', 'status', '/nowhere'],
  ]) {
    const modules = await run(join(ROOT, 'dist', 'cli', 'main.js'), args, { KEELSON_NO_BUNDLE: '1' });
    assert.equal(await run(main(), args), modules, args.join(' '));
  }
});

test(
  'compiled code is kept by a process that has settled, and is not used when a bit of it changed',
  TIMEOUT,
  async () => {
    const [client, peer] = await freePorts(2);
    const peerUrl = `http://127.0.0.1:${peer}`;
    const clientUrl = `http://127.0.0.1:${client}`;
    const child = spawn(process.execPath, [
      ...[main(), 'member', '--name', 'm1', '--data-dir', join(folder, 'data'), '--initial-cluster', `m1=${peerUrl}`],
      ...['--listen-client-urls', clientUrl, '--advertise-client-urls', clientUrl],
      ...['--listen-peer-urls', peerUrl, '--initial-advertise-peer-urls', peerUrl],
    ]);
    const kept = async (): Promise<string | undefined> =>
      (await readdir(caches()).catch(() => [])).find((name) => /^member-program-[0-9a-f]+-[0-9a-f]+$/.test(name));
    try {
      await poll(kept, { everyMs: 100 });
    } finally {
      const ended = new Promise((resolve) => child.once('exit', resolve));
      child.kill('SIGTERM');
      await ended;
    }
    const name = await kept();
    assert.ok(name !== undefined);
    const version = await run(main(), ['member', '--version']);
    const path = join(caches(), name);
    const whole = await readFile(path);
    assert.ok(whole.length > 100_000, `${whole.length} bytes: what a start runs`);
    const middle = whole.length >> 1;
    for (const damaged of [
      Buffer.concat([whole.subarray(0, middle), Buffer.of((whole[middle] as number) ^ 1), whole.subarray(middle + 1)]),
      whole.subarray(0, middle),
      Buffer.alloc(0),
    ]) {
      await writeFile(path, damaged);
      assert.equal(await run(main(), ['member', '--version']), version);
    }
  },
);

test('a short command adds its code to the cache in its first three successful runs', TIMEOUT, async () => {
  const runsAfter = async (...args: readonly string[]): Promise<string | undefined> => {
    await run(main(), args);
    const name = (await readdir(caches()).catch(() => [])).find((each) => /^program-[0-9a-f]+-[0-9a-f]+$/.test(each));
    return name && readCache(join(caches(), name))?.runs.join();
  };
  await rm(caches(), { recursive: true, force: true });
  assert.equal(await runsAfter('version', '--help'), undefined);
  assert.equal(await runsAfter('version', '--nonsense'), undefined);
  assert.equal(await runsAfter('version'), 'version');
  assert.equal(await runsAfter('completion', 'bash'), 'version,completion');
  await runsAfter('version');
  assert.equal(await runsAfter('version'), 'version,completion,version,version');
  assert.equal(await runsAfter('version'), 'version,completion,version,version');
});

test('a program that ends soon after it had a cluster keeps the compiled code, too', TIMEOUT, async () => {
  await mkdir(join(folder, 'dist', 'embed'), { recursive: true });
  for (const file of ['dist/embed/index.js', 'dist/embed/real-time.js']) await cp(join(ROOT, file), join(folder, file));
  const script = join(folder, 'short.mjs');
  await writeFile(
    script,
    `import { startCluster } from './dist/embed/index.js';\nawait (await startCluster()).stop();\nprocess.exit(0);\n`,
  );
  assert.equal(await run(script, []), 'exit code 0');
  const kept = (await readdir(caches())).filter((name) => name.startsWith('embed-program-'));
  assert.equal(kept.length, 1);
});

test("a server's bundle wraps almost none of Keelson's modules for loading on demand", async () => {
  const wrappedIn = async (name: string): Promise<readonly string[]> =>
    (await readFile(join(ROOT, 'dist', 'bundle', `${name}.cjs`), 'latin1')).match(/(?<=__esm\(\{"\.\.\/)\w[^"]+/g) ??
    [];
  assert.ok((await wrappedIn('program')).length > 100, 'the pattern finds wrappers');
  for (const name of SERVERS) {
    const wrapped = await wrappedIn(name);
    assert.ok(wrapped.length <= 10, `an import() in ${name} reaches ${wrapped.join(', ')}`);
  }
});

test('a member detaches no buffer, which would slow down every access to a typed array', TIMEOUT, async () => {
  const [flag, detached] = ['--trace-protector-invalidation', /ArrayBufferDetaching/];
  const control = 'const buffer = new ArrayBuffer(1); structuredClone(buffer, { transfer: [buffer] })';
  assert.match(await run(flag, ['-e', control]), detached, 'V8 reports a detached buffer');
  const store = await startKeelson(join(folder, 'traced'), 1, [], { program: main(), nodeArgs: [flag] });
  await store.stop();
  assert.doesNotMatch(store.processes.map((member) => member.output()).join(''), detached);
});

test('a bundle that cannot be read counts as missing', TIMEOUT, async () => {
  const dist = join(folder, 'unreadable');
  // Permissions would not stop root, but nobody can read a directory as a file.
  await mkdir(join(dist, 'bundle', 'program.cjs'), { recursive: true });
  await cp(join(folder, 'dist', 'server', 'process'), join(dist, 'server', 'process'), { recursive: true });
  const script = join(dist, 'open.mjs');
  await writeFile(
    script,
    `import { openBundle } from './server/process/bundle.js';\nconsole.log(typeof openBundle('program'));\n`,
  );
  assert.equal(await run(script, []), 'undefined\nexit code 0');
});
