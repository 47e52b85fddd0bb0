import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { chmod, cp, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { VERSION } from '../../base/version.ts';
import { BUILD_TIMEOUT_MS } from '../kit/build-cache.ts';
import { client, temporaryFolder } from '../kit/cluster.ts';
import { createNetwork } from '../kit/hosts.ts';
import { joinArgs, Machine, WAIT } from '../kit/masters.ts';
import { output, type Running, run } from '../kit/process.ts';
import { LATEST_RELEASE } from '../kit/releases.ts';
import { IS_RELEASE_RUN } from '../kit/variants.ts';
import { eventually } from '../kit/wait.ts';
import { assertAsShown, readManual, stepsOf } from './doc-steps.ts';
import { ManualReader } from './manual-reader.ts';
import { buildRelease } from './old-version.ts';
import { buildTarball } from './packages.ts';
import { bootSystem, SYSTEM_PATH } from './system-host.ts';

/**
 * The manual's pages on installing, upgrading, systemd, the steps by hand and uninstalling. The tests build on each
 * other.
 */

/** The hosts are in other network namespaces, so each attempt starts a process. */
const RETRY = { timeoutMs: 2 * WAIT.timeoutMs, everyMs: 5000 };
const PACKAGE = `keelson-${VERSION}.tgz`;
const DATA = '/var/lib/keelson';

const folder = await temporaryFolder();
const at = (name: string): string => join(folder.path, name);
const network = await createNetwork(3);
after(() => network.close().then(folder.remove));
const hosts = await Promise.all(network.hosts.map(bootSystem));
const masters = hosts.map((host) => new Machine(host, { folder: folder.path, clients: network.outside }));
const [first, second, third] = masters as [Machine, Machine, Machine];
const reader = new ManualReader(masters, SYSTEM_PATH, { hasSystem: true });
const BACKUP = `--backup-url=file://${at('archive')} --backup-key-file=${at('backup.key')}`;
let written: readonly string[] = [];

test('the package is built, and installed in a project', async () => {
  await mkdir(at('project'));
  await writeFile(at('project/package.json'), '{}');
  // These run on this machine, which reaches the registry, and so fill npm's cache for the hosts.
  const env = {
    npm_config_pack_destination: at('project'),
    npm_config_audit: 'false',
    npm_config_prefer_offline: 'true',
  };
  const follow = async (heading: string, cwd: string): Promise<void> => {
    for (const step of stepsOf(readManual(`start/install.md#${heading}`))) {
      const { code, stdout, stderr } = await run('bash', ['-c', step.command], {
        cwd,
        env,
        timeoutMs: BUILD_TIMEOUT_MS,
      });
      assertAsShown(step, stdout + stderr, code);
    }
  };
  if (IS_RELEASE_RUN) await follow('Build the npm package', '.');
  else await cp(await buildTarball(), at(`project/${PACKAGE}`));
  await follow('As a dependency of a project', at('project'));
  for (const { home } of masters) await cp(at(`project/${PACKAGE}`), join(home, PACKAGE));
});

test('three masters of the previous release are upgraded in turn under load, and no request fails', upgradeUnderLoad);

test('every write of the upgrade was stored, encrypted, archived and audited', checkWrites);

test('the service and its data are removed', async () => {
  await Promise.all(
    masters.map((on) => reader.follow('reference/without-setup.md#Remove the service and its data', { on })),
  );
});

test('erased machines form a new cluster with the unattended file and the shipped unit', async () => {
  const unattended = 'reference/without-setup.md#Unattended set-up';
  const config = settingsIn(unattended);
  for (const { home } of masters) {
    for (const name of ['edited', 'config.yaml']) await writeFile(join(home, name), config.join('\n'));
    await writeFile(join(home, 's3.env'), '');
  }
  await reader.follow(unattended, { prompt: 'm1', only: /^(?:keelson|chmod)/ });
  await reader.follow('reference/without-setup.md#A master');
  // The other two follow the unattended steps, after those that the Debian package would do.
  for (const on of [second, third]) {
    await cp(join(first.home, 'token'), join(on.home, 'token'));
    await reader.follow('reference/without-setup.md#A master', { on, only: /export|useradd| cp / });
    await reader.follow(unattended, { on, prompt: 'masters' });
  }
  for (const master of masters) await reader.type(master, 'systemctl start keelson-server');
  await eventually('health', () => reader.follow(unattended, { only: /status/ }), RETRY);
  const status = await eventually('health', () => reader.follow('operating/masters.md#Running commands'), RETRY);
  assert.match(status, /3 of 3 members/);
});

test('a master leaves nothing but the program behind, and the others continue', async () => {
  await reader.follow('operating/masters.md#Remove a master');
  await reader.follow('reference/without-setup.md#Remove the service and its data', { on: third });
  assert.equal(await reader.type(third, 'find /etc /var/lib -name "*keelson*"'), '');
  assert.match(await reader.type(second, 'keelson status'), /2 of 2 members/);
});

test('the units of the balancer and of a member serve', async () => {
  const get = (url: string): Promise<string> => reader.type(third, `curl -sSk --noproxy '*' ${url}`);
  await reader.follow('reference/without-setup.md#A master', { on: third, only: /useradd/ });
  await reader.follow('reference/without-setup.md#The balancer', { on: third });
  assert.equal(await get('https://127.0.0.1:7443/readyz'), 'ok');
  await reader.follow('start/install.md#In the place of etcd and kube-apiserver', { on: third });
  await reader.follow('reference/without-setup.md#A member', { on: third });
  assert.match(await get('http://127.0.0.1:2379/health'), /"health":"true"/);
});

test('the program is removed', async () => {
  // The upgrade has run the same command to install it.
  const installing = 'start/install.md#As a command';
  assert.ok((await reader.follow(installing, { on: third, only: /^keelson/ })).includes(VERSION));
  await reader.follow('reference/without-setup.md#Remove the program', { on: third });
  assert.equal(await reader.type(third, 'find /usr/local -maxdepth 3 -name keelson'), '');
  for (const place of [installing, 'operating/masters.md#Running commands'])
    assert.deepEqual(reader.skipped(place), []);
});

async function upgradeUnderLoad(t: TestContext): Promise<void> {
  await startOldMasters();
  const load = await startLoad(t, at('previous/dist/cli/main.js'));
  const names = (): readonly string[] => load.output().split('\n').slice(0, -1);
  const progress = async (): Promise<void> => {
    const wanted = names().length + 8;
    await eventually('more writes', () => names().length >= wanted || load.errors() || undefined, WAIT);
    assert.equal(load.errors(), '');
  };
  t.after(() => load.stop());
  await progress();
  const replace = { status: `status --data-dir ${DATA}`, 'before.db': `before.db --data-dir ${DATA}` };
  await eventually('health', () => reader.follow('operating/upgrading.md#Prepare', { replace, only: /status/ }), RETRY);
  await reader.follow('operating/upgrading.md#Prepare', { replace, only: /^(?!.*status)/ });
  for (const on of masters) {
    await upgrade(on);
    await assertProcesses(on);
    await progress();
  }
  const status = await eventually(
    'health',
    () => reader.follow('operating/upgrading.md#Check the result', { replace }),
    RETRY,
  );
  assert.ok(status.includes(VERSION), status);
  load.child.stdin?.end();
  assert.equal(await load.exited, 0, load.errors());
  written = names().toSorted();
  t.diagnostic(`${3 * written.length} requests`);
}

/** npm costs more than a restart, so the other masters copy the first one's installation, except before a release. */
async function upgrade(on: Machine): Promise<void> {
  const place = 'reference/without-setup.md#Upgrading with npm';
  const installed = 'bin/keelson lib/node_modules/keelson';
  await reader.follow(place, { on, only: /systemctl stop/ });
  if (on === first || IS_RELEASE_RUN) {
    // On a busy machine, npm needs longer than `follow` allows.
    const npm = reader.launch(place, { on, only: /npm install/ });
    const deadline = setTimeout(() => npm.stop('SIGKILL'), BUILD_TIMEOUT_MS);
    assert.equal(await npm.exited.finally(() => clearTimeout(deadline)), 0, npm.errors());
    await reader.type(on, `cd /usr/local; tar -cf '${at('installed.tar')}' ${installed}`);
  } else await reader.type(on, `cd /usr/local; rm ${installed}; tar -xf '${at('installed.tar')}'`);
  // The old release is a link, and may have the same version number as this checkout.
  await reader.type(on, 'test ! -L /usr/local/lib/node_modules/keelson');
  await reader.follow(place, { on, only: /systemctl start/ });
  assert.deepEqual(reader.skipped(place), []);
}

async function checkWrites(): Promise<void> {
  const list = `'${client('KUBECTL')}' --kubeconfig=${DATA}/kubeconfig get secrets -o name`;
  for (const master of masters) assert.deepEqual((await reader.type(master, list)).match(/(?<=secret\/).*/g), written);
  const store = ({ host }: Machine, path: string): string =>
    `cd ${DATA}/pki; curl -sS --noproxy '*' --cacert store-ca.crt --cert store-client.crt --key store-client.key https://${host.address}:2379${path}`;
  const range = JSON.stringify({
    key: btoa('/registry/secrets/default/'),
    range_end: btoa('/registry/secrets/default0'),
  });
  const { kvs, header } = JSON.parse(await reader.type(first, `${store(first, '/v3/kv/range')} -d '${range}'`));
  const prefixes = kvs.map(({ value }: { value: string }) => atob(value).slice(0, 18));
  assert.deepEqual([...new Set(prefixes)], ['k8s:enc:aesgcm:v1:']);
  const isArchived = async (): Promise<boolean> => {
    const pages = await Promise.all(masters.map((master) => reader.type(master, store(master, '/metrics'))));
    const revisions = pages.map((page) => Number(/^keelson_backup_revision (.*)/m.exec(page)?.[1]));
    return revisions.some((revision) => revision >= Number(header.revision));
  };
  await eventually('the archive has the last write', isArchived, RETRY);
  assert.match(await reader.type(first, `keelson backup verify ${BACKUP}`), /in timeline 1\.\nThe archive is sound/);
  const audited = (await Promise.all(masters.map((master) => reader.type(master, `cat ${DATA}/audit.log`)))).join();
  assert.deepEqual(
    written.filter((name) => !audited.includes(`/secrets/${name}"`)),
    [],
  );
}

/** Returns the lines of the configuration file in a section, without comments, for the test's network. */
function settingsIn(place: string): readonly string[] {
  const text = /```yaml\n([^`]+)/.exec(readManual(place))?.[1] ?? assert.fail(`${place} has no file`);
  const lines = text.replaceAll('10.0.0.', '192.0.2.').trim().split('\n');
  return lines.map((line) => line.replace(/#.*/, '').trim());
}

/** Starts masters with their own unit, and the encryption and API-server processes that `keelson setup` configures. */
async function startOldMasters(): Promise<void> {
  await writeFiles();
  // The service's user may be unable to read the checkout.
  await output(run('cp', ['-R', await buildRelease(LATEST_RELEASE), at('previous')], WAIT));
  await output(run('chmod', ['-R', 'a+rX', at('previous')], WAIT));
  const unit = await readFile(at('previous/packaging/keelson-server.service'), 'utf8');
  const flags = [
    `--data-dir=${DATA} --shutdown-delay-duration=2s`,
    '--secrets-encryption --apiserver-workers=2',
    `--audit-policy-file=${at('policy.yaml')} --audit-log-path=${DATA}/audit.log ${BACKUP}`,
  ];
  let args: readonly string[] = ['server', '--init', '--service-cluster-ip-range=10.200.0.0/24'];
  for (const master of masters) {
    const command = ['keelson', ...args, ...flags].join(' ');
    await writeFile(at('keelson-server.service'), unit.replace(/(?<=^ExecStart=).*/m, command));
    await reader.type(
      master,
      `mkdir -p /usr/local/lib/node_modules
      rm -rf /usr/local/lib/node_modules/keelson /usr/local/bin/keelson
      ln -s '${at('previous')}' /usr/local/lib/node_modules/keelson
      ln -s ../lib/node_modules/keelson/dist/cli/main.js /usr/local/bin/keelson
      useradd --system --user-group keelson
      install -d -o keelson ../archive '${at('previous')}/dist/bundle/caches'
      cp ../keelson-server.service /etc/systemd/system
      systemctl enable --now keelson-server`,
    );
    await assertProcesses(master);
    if (master === first) args = joinArgs(await reader.type(first, `keelson token create --data-dir=${DATA}`));
  }
}

async function assertProcesses(master: Machine): Promise<void> {
  assert.equal(await reader.type(master, "pgrep --count --full '^keelson: apiserver'"), '2\n');
}

/** Starts the writers behind the balancer of `program`. */
async function startLoad(t: TestContext, program: string): Promise<Running> {
  const servers = masters.map(({ url }) => url).join();
  const balancer = network.outside.start(process.execPath, [program, 'balance', `--servers=${servers}`]);
  t.after(() => balancer.stop('SIGKILL'));
  await balancer.waitFor(/(?:API server is ready[\s\S]*){3}/, WAIT.timeoutMs);
  await reader.type(first, `cp -r ${DATA}/pki ..`);
  const args = [join(import.meta.dirname, 'masters-upgrade-load.js'), at('pki'), 'https://127.0.0.1:6443'];
  return network.outside.start(process.execPath, args);
}

async function writeFiles(): Promise<void> {
  await chmod(folder.path, 0o755);
  await writeFile(at('backup.key'), randomBytes(32).toString('base64'));
  await writeFile(
    at('policy.yaml'),
    'apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{ level: Metadata, verbs: [update] }]\n',
  );
}
