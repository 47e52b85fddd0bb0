import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { PREVIOUS_RELEASE, VERSION } from '../../base/version.ts';
import { temporaryFolder } from '../kit/cluster.ts';
import { type Host, LOOPBACK } from '../kit/hosts.ts';
import { Machine, WAIT } from '../kit/masters.ts';
import type { Running, RunOptions } from '../kit/process.ts';
import { IS_RELEASE_RUN } from '../kit/variants.ts';
import { eventually } from '../kit/wait.ts';
import { buildPackages } from './packages.ts';

/** The archive and the packages of `npm run package`. It needs no real clients, so it also runs on arm64. */

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const PROBE = new URL('offline-package-probe.js', import.meta.url);
const folder = await temporaryFolder();
after(() => folder.remove());
const at = (...names: readonly string[]): string => join(folder.path, ...names);
const built = (suffix: string): string => at('out', readdirSync(at('out')).find((name) => name.endsWith(suffix)) ?? '');
const run = (command: string, ...args: readonly string[]): string => execFileSync(command, args, { encoding: 'utf8' });
const needs = (program: string) => ({ skip: spawnSync(program, ['--version']).status !== 0 && `needs ${program}` });

before(async () => {
  symlinkSync(await buildPackages(), at('out'));
  for (const name of ['local', 'path']) mkdirSync(at(name));
  run('tar', '-C', at('local'), '-xzf', built('.tar.gz'));
  run('dpkg-deb', '--extract', built('.deb'), at('root'));
  // The only program that the launcher needs.
  symlinkSync(run('sh', '-c', 'command -v readlink').trim(), at('path', 'readlink'));
});

test('both files have the same tree, with the units, the manual, checksums and components', () => {
  const ofDebian = ['lintian', 'copyright', 'changelog.gz', 'NEWS.gz'].map((name) => `--exclude=${name}`);
  run('diff', '--recursive', '--no-dereference', ...ofDebian, at('local'), at('root', 'usr'));
  assert.equal(
    execFileSync('sha256sum', ['--check', 'SHA256SUMS'], { cwd: at('out'), encoding: 'utf8' }).match(/OK/g)?.length,
    readdirSync(at('out')).length - 1,
  );
  assert.match(run('tar', '-tzf', at('out', `keelson-${VERSION}.tgz`)), /^package\/bin\/keelson\.mjs$/m);
  assert.match(readFileSync(at('local', 'lib/systemd/system/keelson-server.service'), 'utf8'), /^ExecStart=keelson /m);
  assert.match(readFileSync(at('local', 'share/doc/keelson/start/install.md'), 'utf8'), /^# Installing/);
  const components = readFileSync(built('.cdx.json'), 'utf8');
  for (const purl of [`generic/node@${process.versions.node}"`, 'npm/fastify@', 'npm/%40aws-sdk/core@'])
    assert.ok(components.includes(`"pkg:${purl}`), purl);
  assert.ok(!components.includes('typescript'));
});

test('the RPM has that tree too, and the scripts', needs('rpmbuild'), () => {
  const query = (flag: string): string => run('rpm', `--dbpath=${at('rpmdb')}`, '-qp', flag, built('.rpm'));
  const listed = new Set(query('--list').split('\n'));
  for (const path of run('find', at('local'), '!', '-type', 'd', '-printf', '/usr/%P\n').split('\n'))
    assert.ok(listed.has(path), path);
  assert.match(query('--scripts'), /useradd.*systemctl stop/s);
});

test("the binaries need no more than RHEL 9's glibc and libstdc++", needs('objdump'), () => {
  const paths = run('find', at('local'), '-type', 'f', '-regex', '.*[./]node').trim().split('\n');
  const headers = run('objdump', '-p', ...paths);
  for (const [prefix, newest] of Object.entries({ GLIBC_2: 34, 'GLIBCXX_3.4': 29, 'CXXABI_1.3': 13 }))
    for (const [name, minor] of headers.matchAll(new RegExp(`${prefix}\\.(\\d+)`, 'g')))
      assert.ok(Number(minor) <= newest, name);
});

test('lintian finds no error', needs('lintian'), () => {
  run('cp', '-al', at('root'), at('lean'));
  run('dpkg-deb', '--control', built('.deb'), at('lean/DEBIAN'));
  // The binaries of Node and the dependencies take a minute.
  if (!IS_RELEASE_RUN)
    for (const path of ['bin/node', 'node_modules', 'dist'])
      rmSync(at('lean/usr/lib/keelson', path), { recursive: true });
  // The thousands of scripts and pages would take several more.
  const bulk = [
    '-regextype',
    'egrep',
    '-type',
    'f',
    '!',
    '-executable',
    '-regex',
    '.*/[^./][^/]*[.](.?[jt]s|json|md|map)',
  ];
  run('find', at('lean/usr/lib/keelson'), '(', ...bulk, '-o', '-empty', ')', '-delete');
  run('dpkg-deb', '--root-owner-group', '-Zgzip', '-z1', '--build', at('lean'), at('lean.deb'));
  assert.doesNotMatch(run('lintian', '--fail-on=none', at('lean.deb')), /^E:/m);
});

test('an upgrade needs the previous release, and leaves the services running; a purge stops them, and keeps the data', {
  skip: process.getuid?.() !== 0 && 'needs root',
}, () => {
  assert.equal(
    run('unshare', '--mount', 'bash', join(ROOT, 'test/conformance/package-life.sh'), built('.deb'), at('life')),
    `Keelson 0.6.0 is installed; install ${PREVIOUS_RELEASE} on all machines first.\n` +
      'upgraded\nstop keelson-server\nstop keelson-balance\ndata\n',
  );
});

test('a link with the name etcd runs a member', () => {
  symlinkSync(at('local', 'bin', 'keelson'), at('etcd'));
  assert.match(
    execFileSync(at('etcd'), ['--version'], { env: { PATH: at('path') }, encoding: 'utf8' }),
    /^etcd Version/,
  );
});

test('masters, the balancer and commands run without Node and npm on the path, from precompiled code', async (t) => {
  const env = ['-i', `PATH=${at('path')}`, 'KEELSON_CONFIG_FILE=none', `NODE_OPTIONS=--import=${PROBE}`];
  const started: Running[] = [];
  t.after(() => Promise.all(started.map((each) => each.stop('SIGKILL'))));
  const launch = (line: readonly string[], options?: RunOptions): Running => {
    const running = LOOPBACK.start('env', [...env, ...line], options);
    started.push(running);
    return running;
  };
  const host: Host = { ...LOOPBACK, start: (_node, line, options) => launch(line, options) };
  const ofArchive = at('local/bin/keelson');
  const ofDebian = at('root/usr/bin/keelson');
  const first = await Machine.onLoopback(at('m1'), { host, program: ofArchive, flags: ['--apiserver-workers=2'] });
  const second = await Machine.onLoopback(at('m2'), { host, program: ofDebian });
  const third = await Machine.onLoopback(at('m3'), { host, program: ofDebian });
  writeFileSync(at('backup.key'), randomBytes(32).toString('base64'));
  const backup = [`--backup-url=file://${at('archive')}`, `--backup-key-file=${at('backup.key')}`];
  for (const master of [first, second, third])
    await master.start([...master.argsWith(first), '--secrets-encryption', ...backup]);
  assert.equal((await first.send('POST', '/api/v1/namespaces', { metadata: { name: 'offline' } })).code, 201);
  const balancer = launch([ofDebian, 'balance', '--listen=127.0.0.1:0', `--servers=${first.url}`]);
  await balancer.waitFor(/API server is ready/, WAIT.timeoutMs);
  assert.equal(await launch([ofDebian, 'token', 'list', `--data-dir=${first.dataDir}`]).exited, 0);

  const reports = () => new Set(started.flatMap((each) => each.errors().match(/(?<=code cache of ).*/g) ?? []));
  const expected = [
    'apiserver-part: precompiled',
    'dispatcher-program: precompiled',
    'program-balance: precompiled',
    'program-server: precompiled',
    'program: precompiled',
    'proof-program: precompiled',
    'workloads-program: precompiled',
  ];
  const about = (): string => [...reports()].join('\n');
  await eventually('every process has started', () => reports().size >= expected.length, {
    ...WAIT,
    about,
  });
  assert.deepEqual([...reports()].sort(), expected);

  await first.server?.stop('SIGTERM', WAIT.timeoutMs);
  await third.untilServing();
  assert.equal((await third.send('GET', '/api/v1/namespaces/offline')).code, 200);
});

test('a command also runs with V8 flags that do not match the precompiled code', () => {
  const env = { PATH: at('path'), NODE_OPTIONS: `--import=${PROBE} --interpreted-frames-native-stack` };
  const { status, stderr } = spawnSync(at('local/bin/keelson'), ['version'], { env, encoding: 'utf8' });
  assert.equal(stderr, 'code cache of program: none\n');
  assert.equal(status, 0);
});
