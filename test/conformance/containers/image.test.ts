import assert from 'node:assert/strict';
import { chown, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { parse } from 'yaml';
import { PROCESS_SETTINGS } from '../../../io/node/process-settings.ts';
import { Authority } from '../../kit/authority.ts';
import { KEELSON, temporaryFolder } from '../../kit/cluster.ts';
import { createNetwork, type Host } from '../../kit/hosts.ts';
import { WAIT } from '../../kit/masters.ts';
import { output, type Running, type RunResult, run } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import { buildImageAndChart, IMAGE } from './built.ts';

/** Runs the image's files as compose files do: with its user and variables, on a read-only root. */

interface Container {
  readonly host: Host;
  readonly environment?: Readonly<Record<string, string>>;
  /** Where a volume is mounted. Default: the image's own volume. */
  readonly mountPath?: string;
  /** The name of that volume. */
  readonly volume: string;
}

/** `added` has the files that a runtime and the user add to the image. */
const MOUNT = `root=$1 added=$2 volume=$3 target=$4; shift 4
mount -t overlay -o "ro,lowerdir=$added:$root" none "$root"
mount --bind "$volume" "$root$target"
mount -t proc proc "$root/proc"
mount --bind /dev/null "$root/dev/null"
exec "$@"`;
const BITNAMI_CHECK = '/opt/bitnami/scripts/etcd/healthcheck.sh';
const HEALTH = ['etcdctl', 'endpoint', 'health'];

const folder = await temporaryFolder();
const network = await createNetwork(3);
const [first, second, third] = network.hosts as [Host, Host, Host];
const at = (...names: readonly string[]): string => join(folder.path, ...names);
const readJson = async (path: string) => JSON.parse(await readFile(at('layout', path), 'utf8'));
let config: { readonly User: string; readonly Env: readonly string[]; readonly Cmd: readonly string[] };

before(async () => {
  for (const path of ['layout', 'root', 'added/proc', 'added/dev', 'added/etc'])
    await mkdir(at(path), { recursive: true });
  await output(run('tar', ['-C', at('layout'), '-xf', (await buildImageAndChart()).image], WAIT));
  const [{ Config, Layers, RepoTags }] = await readJson('manifest.json');
  assert.deepEqual(RepoTags, [IMAGE]);
  ({ config } = await readJson(Config));
  for (const layer of Layers) await output(run('tar', ['-C', at('root'), '-xzf', at('layout', layer)], WAIT));
  await writeFile(at('added/dev/null'), '');
  const hosts = network.hosts.map(({ address }, i) => `${address} m${i + 1}\n`);
  await writeFile(at('added/etc/hosts'), `127.0.0.1 localhost\n${hosts.join('')}`);
});
after(() => network.close().then(folder.remove));

/** Returns the arguments of `unshare` that run a command as the first process of a container. */
async function argumentsOf(container: Container, command: readonly string[]): Promise<readonly string[]> {
  const { environment = {}, mountPath = '/var/lib/etcd', volume } = container;
  await mkdir(at(volume), { recursive: true });
  await chown(at(volume), Number.parseInt(config.User, 10), 0);
  const variables = [...config.Env, ...Object.entries(environment).map((pair) => pair.join('='))];
  const [uid, gid] = config.User.split(':');
  const unshare = (await output(run('sh', ['-c', 'command -v unshare']))).trim();
  const enter = ['env', '-i', ...variables, unshare, `--root=${at('root')}`, `--setuid=${uid}`, `--setgid=${gid}`];
  const mounted = ['sh', '-ec', MOUNT, 'sh', at('root'), at('added'), at(volume), mountPath];
  // A change of the user clears the signal of --kill-child, so a shell stays root, and takes the container along.
  return ['--mount', '--pid', '--kill-child', 'sh', '-c', '"$@"; exit', 'sh', ...mounted, ...enter, ...command];
}

async function runIn(container: Container, command: readonly string[]): Promise<RunResult> {
  return container.host.run('unshare', await argumentsOf(container, command), WAIT);
}

async function startIn(container: Container, command = config.Cmd): Promise<Running> {
  return container.host.start('unshare', await argumentsOf(container, command));
}

function untilPasses(container: Container, check: readonly string[], member: Running): Promise<string> {
  return eventually(check.join(' '), () => output(runIn(container, check)), { ...WAIT, about: member.errors });
}

test('the image has an unprivileged user, the process settings, and the licenses of its libraries', async () => {
  assert.equal(config.User, '1001:1001');
  for (const pair of Object.entries(PROCESS_SETTINGS)) assert.ok(config.Env.includes(pair.join('=')), pair[0]);
  assert.match(await readFile(at('root/usr/share/doc/libc6/copyright'), 'utf8'), /Lesser General Public/);
  const container = { host: first, volume: 'none' };
  assert.match((await runIn(container, ['sh', '-c', ': > /tmp/a'])).stderr, /Read-only file system/);
  assert.match(await output(runIn(container, ['keelson', 'version'])), /keelson/i);
});

test('the compose file forms a cluster, whose health check fails without a quorum', async () => {
  const { services } = parse(await readFile('packaging/compose.yaml', 'utf8'), { merge: true });
  const containers = [first, second, third].map((host, i) => {
    const { image, environment, volumes } = services[`m${i + 1}`];
    assert.equal(image, IMAGE);
    const [volume, mountPath] = volumes[0].split(':');
    return { host, environment, volume, mountPath };
  });
  const [m1 = assert.fail()] = containers;
  const members = await Promise.all(containers.map((container) => startIn(container)));
  const [member = assert.fail(), ...others] = members;
  const [form, ...check] = services.m1.healthcheck.test;
  assert.equal(form, 'CMD');
  await untilPasses(m1, check, member);
  const allHealthy = /^(http:\/\/m\d:2379 is healthy: .*\n){3}$/;
  const checkAll = async () => allHealthy.exec(await output(runIn(m1, [...HEALTH, '--cluster']))) ?? undefined;
  await eventually('three healthy members', checkAll, { ...WAIT, about: member.errors });

  await Promise.all(others.map((other) => other.stop('SIGKILL')));
  await eventually(
    'an unhealthy member',
    async () => {
      const { code, stderr } = await runIn(m1, [...check, '--command-timeout=1s']);
      return code === 1 && /^127.0.0.1:2379 is unhealthy: /.test(stderr);
    },
    WAIT,
  );
  assert.equal((await runIn(m1, ['curl', '-f', 'http://localhost:2379/health'])).code, 1);
  await member.stop('SIGKILL');
});

test("a member takes the command line of Milvus' compose file, and its health checks pass", async () => {
  const environment = { ETCD_AUTO_COMPACTION_MODE: 'revision', ETCD_AUTO_COMPACTION_RETENTION: '1000' };
  const container = { host: first, environment, volume: 'milvus', mountPath: '/etcd' };
  const urls = '-advertise-client-urls=http://127.0.0.1:2379 -listen-client-urls http://0.0.0.0:2379';
  const member = await startIn(container, `/usr/local/bin/etcd ${urls} --data-dir /etcd`.split(' '));
  await untilPasses(container, HEALTH, member);
  await untilPasses(
    container,
    ['/bin/sh', '-c', 'ETCDCTL_API=3 etcdctl --endpoints=localhost:2379 endpoint health || exit 1'],
    member,
  );
  assert.match(
    await untilPasses(container, ['curl', '-fsS', 'http://localhost:2379/health'], member),
    /"health":"true"/,
  );
  assert.ok(await readFile(at('milvus/FORMAT')));
  await member.stop('SIGKILL');
});

test("a member takes the variables and the volume of a compose file for Bitnami's image", async () => {
  const environment = { ETCD_ENABLE_V2: 'true', ALLOW_NONE_AUTHENTICATION: 'yes' };
  const container = { host: second, environment, volume: 'apisix', mountPath: '/bitnami' };
  const member = await startIn(container);
  await untilPasses(container, [BITNAMI_CHECK], member);
  await untilPasses({ host: third, volume: 'none' }, [...HEALTH, '--endpoints=http://m2:2379'], member);
  assert.ok(await readFile(at('apisix/etcd/data/FORMAT')));
  await member.stop('SIGKILL');
});

test("a command that is a container's first process ends at SIGTERM", async (t) => {
  const shrink = [KEELSON, 'cluster', 'shrink', '--to=a=http://127.0.0.1:1', '--wait=1h'];
  const outer = await third.start('unshare', ['--pid', '--kill-child', process.execPath, ...shrink]);
  t.after(() => outer.stop('SIGKILL'));
  // A signal that arrives while Node starts is dropped.
  const signal = async (): Promise<number | undefined> => {
    if (outer.child.exitCode !== null) return outer.child.exitCode;
    const children = await readFile(`/proc/${outer.pid}/task/${outer.pid}/children`, 'utf8');
    if (children !== '') process.kill(Number(children), 'SIGTERM');
    return undefined;
  };
  assert.equal(await eventually('its exit', signal, WAIT), 143);
});

test('the health checks take TLS and a user, from flags and from variables', async () => {
  const authority = await Authority.create(at('added/etc'), 'tls');
  await authority.issue('member', { commonName: '', names: ['DNS:localhost'] });
  await writeFile(at('added/etc/tls/password'), 'sesame\n');
  await output(run('chmod', ['-R', 'a+rX', at('added/etc/tls')]));
  const [ca, cert, key] = ['ca.crt', 'member.crt', 'member.key'].map((name) => `/etc/tls/${name}`);
  const url = 'https://localhost:2479';
  const container = { host: third, volume: 'secure' };
  const configured = {
    ...container,
    environment: {
      ETCD_LISTEN_CLIENT_URLS: 'https://0.0.0.0:2479',
      ETCD_CFG_CERT_FILE: `${cert}`,
      ETCD_CFG_KEY_FILE: `${key}`,
      ETCD_CFG_TRUSTED_CA_FILE: `${ca}`,
      ETCD_ROOT_PASSWORD_FILE: '/etc/tls/password',
    },
  };
  const member = await startIn(configured);
  await untilPasses(configured, [BITNAMI_CHECK], member);
  const tls = `--cacert ${ca} --cert ${cert} --key ${key}`.split(' ');
  const check = [...HEALTH, `--endpoints=${url}`, ...tls];
  await untilPasses(container, [...check, '--user', 'root', '--password', 'sesame'], member);
  await untilPasses(container, ['curl', '-f', ...tls, `${url}/readyz`], member);
  const variables = { ENDPOINTS: url, CACERT: ca, CERT: cert, KEY: key, USER: 'root:sesame' };
  const environment = Object.fromEntries(
    Object.entries(variables).map(([name, text]) => [`ETCDCTL_${name}`, `${text}`]),
  );
  await untilPasses({ ...container, environment }, HEALTH, member);
  const { code, stderr } = await runIn(container, [...check, '--user=root:wrong', '--dial-timeout=1m']);
  assert.match(stderr, /is unhealthy: .*authentication failed/);
  assert.equal(code, 1);
  const unnamed = await runIn(configured, [...HEALTH, '--cacert', `${ca}`]);
  assert.match(unnamed.stderr, /is unhealthy: .*certificate/);
  await member.stop('SIGKILL');
});
