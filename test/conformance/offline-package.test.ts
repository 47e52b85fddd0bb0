import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { temporaryFolder } from '../kit/cluster.ts';
import { LOOPBACK } from '../kit/hosts.ts';
import { Machine, startMasters } from '../kit/masters.ts';
import { buildPackages } from './packages.ts';

/** The archive and the packages of `npm run package`. It needs no real clients, so it also runs on arm64. */

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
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
  // It takes minutes for the thousands of scripts and pages.
  run('dpkg-deb', '--raw-extract', built('.deb'), at('lean'));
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

test('an upgrade leaves the services running; a purge stops them, and keeps the data', {
  skip: process.getuid?.() !== 0 && 'needs root',
}, () => {
  assert.equal(
    run('unshare', '--mount', 'bash', join(ROOT, 'test/conformance/package-life.sh'), built('.deb'), at('life')),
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

test('three masters run without Node and npm on the path', { timeout: 300_000 }, async (t) => {
  const start: typeof LOOPBACK.start = (_node, [command = '', ...args], options) =>
    LOOPBACK.start('env', ['-i', `PATH=${at('path')}`, command, ...args], options);
  const host = { ...LOOPBACK, start };
  const machines = await Promise.all(
    ['local', 'root/usr', 'root/usr'].map((prefix, i) =>
      Machine.onLoopback(at(`m${i}`), { host, program: at(prefix, 'bin', 'keelson') }),
    ),
  );
  t.after(() => Promise.all(machines.map(({ server }) => server?.stop('SIGKILL'))));
  await startMasters(machines);
  const [first, , last] = machines as [Machine, Machine, Machine];
  assert.equal((await first.send('POST', '/api/v1/namespaces', { metadata: { name: 'offline' } })).code, 201);
  await first.server?.stop();
  assert.equal((await last.send('GET', '/api/v1/namespaces/offline')).code, 200);
});
