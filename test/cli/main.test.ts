import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { planCluster, savePlan } from '../../cli/up/plan.ts';

const MAIN = fileURLToPath(new URL('../../cli/main.js', import.meta.url));
let folder = '';
before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'keelson-main-'));
});
after(() => rm(folder, { recursive: true, force: true }));

/** Nothing but a data directory can be wrong with these. */
const FREE = [
  ...['--listen-client-urls', 'http://127.0.0.1:0', '--listen-peer-urls', 'http://127.0.0.1:0'],
  ...['--initial-advertise-peer-urls', 'http://127.0.0.1:1'],
];

function keelson(
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<{ code: number | null; out: string; err: string }> {
  return new Promise((resolve) => {
    const child = spawn(process.execPath, [MAIN, ...args], {
      cwd: folder,
      env: { ...process.env, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
      timeout: 120_000,
    });
    let out = '';
    let err = '';
    child.stdout.on('data', (chunk: Buffer) => (out += chunk.toString()));
    child.stderr.on('data', (chunk: Buffer) => (err += chunk.toString()));
    child.on('close', (code) => resolve({ code, out, err }));
  });
}

describe('an error is one line with exit code 2, and nothing is written', () => {
  const rows: readonly (readonly [readonly string[], RegExp])[] = [
    [['frobnicate'], /unknown command 'frobnicate'/],
    [['up', '--bogus=secret'], /unknown option '--bogus'/],
    [['server', '--init', `--token-file=keelson2.${'ab'.repeat(24)}`], /keelson2\.\[redacted\]:/],
    [['up', '--members', 'many'], /invalid value "many" for --members/],
    [['up', '--members', '10'], /invalid value "10" for --members: must be from 1 to 9/],
    [
      ['up', '--port', '8'],
      /--port is not supported with the value "8": only "0" is supported \(use --client-port and --api-port to choose ports\)/,
    ],
    [['up', '--token-auth-file', '/nope'], /cannot read \/nope: ENOENT: no such file or directory\n$/],
    [['up', 'extra'], /too many arguments/],
    [['up', '--port', '0', '--data-dir', ''], /--data-dir must not be empty/],
    [['apiserver', '--etcd-servers', 'http://127.0.0.1:1', '--cert-dir', ''], /--cert-dir must not be empty/],
    [['up', '--member', '3'], /unknown option '--member' \(Did you mean --members\?\)/],
    [['up', '--port', '0', '--host', '192.0.2.1'], /--host: .*192\.0\.2\.1 is not an address of this machine/],
    [['up', '--client-port', '6433'], /--client-port 6433 and --api-port 6443 assign port 6443 to two servers/],
    [['up', '--port', '0', '--data-dir', '/proc/none'], /--data-dir: cannot use \/proc\/none as a directory/],
    [['up', '--log-level', 'loud'], /invalid value "loud" for --log-level/],
    [['server', '--cluster-init'], /unknown option '--cluster-init' \(Did you mean --init\?\)/],
    [['server', '--tokne=a-long-secret'], /unknown option '--tokne' \(Did you mean --token\?\)\n$/],
    [['statsu'], /unknown command 'statsu' \(Did you mean status\?\)/],
    [['status', '--endpoints', 'http://a/b'], /invalid value "http:\/\/a\/b" for --endpoints/],
    [['status', '--data-dir', '/nope'], /--data-dir: cannot read \/nope\/endpoints\.json/],
    [['top', '--sort', 'size'], /invalid value "size" for --sort: .*cpu, memory, stored/],
    [['top', '--interval', '0s'], /invalid value "0s" for --interval: must be from 100ms to 1h/],
    [['completion', 'tcsh'], /Allowed choices are bash, zsh, fish/],
    [['member', '--nmae', 'm1'], /flag provided but not defined: -nmae \(Did you mean --name\?\)/],
    [['member', '--listen-client-urls', 'http://192.0.2.1:0'], /--listen-client-urls: .* is not an address of this/],
    [
      ['member', ...FREE, '--data-dir', '/dev/null'],
      /--data-dir: cannot use \/dev\/null as a directory: a file is in its place/,
    ],
    [['member', '--election-timeout', '1'], /--election-timeout\[1ms\]/],
    [['apiserver'], /--etcd-servers must be specified/],
    [['server', '--authorization-mode', 'x'], /"x" is not a valid mode/],
  ];
  for (const [args, text] of rows) {
    it(args.join(' '), async () => {
      const { code, out, err } = await keelson(args);
      assert.equal(code, 2);
      assert.equal(out, '');
      assert.match(err, text);
      assert.match(err, /^keelson: [^\n]*\n$/);
      assert.deepEqual(await readdir(folder), []);
    });
  }
});

it('a port in use is named with its flag, before a directory is created', async () => {
  const other = createServer();
  await new Promise<void>((done) => void other.listen(0, '127.0.0.1', done));
  const address = other.address();
  const port = typeof address === 'object' && address !== null ? address.port : 0;
  const url = `http://127.0.0.1:${port}`;
  const store = ['--etcd-servers', 'http://127.0.0.1:1', '--bind-address', '127.0.0.1'];
  try {
    for (const [flag, args] of [
      ['--listen-client-urls', ['member', '--listen-client-urls', url, '--listen-peer-urls', 'http://127.0.0.1:0']],
      ['--listen-peer-urls', ['member', '--listen-client-urls', 'http://127.0.0.1:0', '--listen-peer-urls', url]],
      ['--secure-port', ['apiserver', ...store, '--secure-port', String(port)]],
      ['--secure-port', ['server', ...FREE, '--bind-address', '127.0.0.1', '--secure-port', String(port)]],
      ['--client-port', ['up', '--client-port', String(port)]],
    ] as const) {
      const { code, err } = await keelson(args);
      assert.equal(code, 2, err);
      assert.match(err, new RegExp(`^keelson: [^\\n]*port ${port} is in use[^\\n]*\\n$`));
      assert.ok(err.includes(flag), err);
      assert.deepEqual(await readdir(folder), []);
    }
  } finally {
    other.close();
  }
});

it('--help has examples and --version is a version', async () => {
  for (const args of [
    ['--help'],
    ['up', '--help'],
    ['member', '--help'],
    ['apiserver', '--help'],
    ['server', '--help'],
    ['status', '--help'],
    ['completion', '--help'],
  ]) {
    const { code, out } = await keelson(args);
    assert.equal(code, 0);
    assert.match(out, /Examples:/);
  }
  assert.match((await keelson(['--version'])).out, /^\d+\.\d+\.\d+\n$/);
  const versions = JSON.parse((await keelson(['version', '--json'])).out) as Readonly<Record<string, string>>;
  assert.equal(versions['node'], process.version);
  assert.equal(versions['dataFormat'], 5);
  assert.match((await keelson(['version'])).out, /^Keelson: .*\netcd API: \d.*\nKubernetes API: v1\./);
});

it('--help lists flags without effect in a separate paragraph, and describes every flag', async () => {
  const { out } = await keelson(['apiserver', '--help']);
  assert.match(out, /for compatibility and ignored:\n(?: {2}--.*\n)*.*--profiling/);
  const [list = ''] = out.split('Accepted for compatibility');
  assert.doesNotMatch(list, /^ {2}--.*\n(?! {6})/m, 'a flag in the list has a line that explains it');
  assert.doesNotMatch(out, /preset/);
});

it('the help of server and up fits two screens, and --help-all has the defaults of each mode', async () => {
  for (const command of ['server', 'up']) {
    const lines = (await keelson([command, '--help'])).out.split('\n');
    assert.ok(lines.length < 80 && lines.every((line) => line.length <= 100), command);
  }
  const all = (await keelson(['server', '--help-all'])).out.replaceAll(/\s+/g, ' ');
  assert.match(all, /--authorization-mode MODES [^(]*\(default: RBAC; master: Node,RBAC\)/);
  assert.match(all, /--cert-dir DIR [^(]*\(default: DATA-DIR-pki; master: managed\)/);
});

describe('the plan of a local cluster', () => {
  const request = { host: '127.0.0.1', members: 3, clientPort: 2379, apiPort: 6443, freePorts: false };
  it('has ports by a simple rule', async () => {
    const { plan, isNew } = await planCluster({ ...request, dataDir: join(folder, 'none') });
    assert.equal(isNew, true);
    assert.deepEqual(plan.members, [
      { name: 'm1', clientPort: 2379, peerPort: 2380, securePort: 2381, apiPort: 6443 },
      { name: 'm2', clientPort: 2389, peerPort: 2390, securePort: 2391, apiPort: 6444 },
      { name: 'm3', clientPort: 2399, peerPort: 2400, securePort: 2401, apiPort: 6445 },
    ]);
  });
  it('is not attributed to another version when it is merely unreadable', async () => {
    const dataDir = await mkdtemp(join(folder, 'plan-'));
    await mkdir(join(dataDir, 'cluster.json'));
    await assert.rejects(planCluster({ ...request, dataDir }), /cannot read \S+cluster\.json: EISDIR/);
  });
  it('or free ones, and keeps them', async () => {
    const dataDir = await mkdtemp(join(folder, 'plan-'));
    try {
      const { plan } = await planCluster({ ...request, dataDir, freePorts: true });
      assert.equal(
        new Set(
          plan.members.flatMap((member) => [member.clientPort, member.peerPort, member.securePort, member.apiPort]),
        ).size,
        12,
      );
      await savePlan(dataDir, plan);
      assert.deepEqual((await planCluster({ ...request, dataDir, members: undefined })).plan, plan);
      const old = plan.members.map(({ securePort: _, ...member }) => member);
      await writeFile(join(dataDir, 'cluster.json'), JSON.stringify({ ...plan, members: old }));
      const { plan: renewed } = await planCluster({ ...request, dataDir, members: undefined });
      assert.deepEqual(
        renewed.members.map(({ securePort: _, ...member }) => member),
        old,
      );
      assert.ok(renewed.members.every(({ securePort }) => securePort > 0));
      await assert.rejects(planCluster({ ...request, dataDir, members: 5 }), /--members 5: .* holds a cluster of 3/);
      await writeFile(join(dataDir, 'cluster.json'), '{"formatVersion":9}');
      await assert.rejects(planCluster({ ...request, dataDir }), /is not a cluster that this version knows/);
    } finally {
      await rm(dataDir, { recursive: true });
    }
  });
});
