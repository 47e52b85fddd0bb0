import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { cp, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { temporaryFolder } from '../kit/cluster.ts';
import { createNetwork } from '../kit/hosts.ts';
import { Machine, WAIT } from '../kit/masters.ts';
import { output } from '../kit/process.ts';
import { eventually } from '../kit/wait.ts';
import { linkPrograms } from './doc-steps.ts';
import { WITHOUT_WORKLOADS } from './lean-masters.ts';
import { ManualReader } from './manual-reader.ts';
import { Load } from './masters-kit.ts';

/** The unattended set-up with the shipped file, and the moves of the manual. The tests build on each other. */

const folder = await temporaryFolder();
const network = await createNetwork(4);
after(() => network.close().then(folder.remove));
const options = { folder: folder.path, clients: network.outside, flags: [WITHOUT_WORKLOADS] };
const all = network.hosts.map((host) => new Machine(host, options));
for (const { home } of all) await mkdir(home);
const [first, second, third, spare] = all as [Machine, Machine, Machine, Machine];
const masters = [first, second, third];
const load = new Load(network.outside, masters);
const [configFile, tokenFile] = [join(folder.path, 'config.yaml'), join(folder.path, 'token')];
const SERVER = ['server', '--config-file', configFile];
const reader = new ManualReader(masters, await linkPrograms(folder.path));
const MOVING = 'reference/without-setup.md#Moving to new addresses';

async function configure(addresses: readonly string[]): Promise<void> {
  const shipped = await readFile(join(import.meta.dirname, '../../../packaging/config.yaml'), 'utf8');
  const text = shipped.replace(/^data-dir: .*/m, '').replace('/etc/keelson/token', tokenFile);
  await writeFile(configFile, text.replace(/^# join: .*/m, `join: [${addresses.join(', ')}]`));
}

const ip = ({ host }: Pick<Machine, 'host'>, ...commands: readonly string[]): Promise<string> =>
  output(host.run('ip', ['-batch', '-'], { input: `${commands.join('\n')}\n` }));
const renumber = (machine: Machine, address: string): Promise<string> =>
  ip(machine, 'addr flush dev eth0', `addr add ${address} dev eth0`);
const field = (machine: Machine, object: string, path: string): Promise<string> =>
  output(machine.kubectl(`get ${object} -o jsonpath={${path}}`));
const clusterInfo = (machine: Machine): Promise<string> =>
  field(machine, '-n kube-public configmap/cluster-info', '.data.kubeconfig');

/** Waits until the voters and the endpoints of the Service `kubernetes` have exactly these sorted addresses. */
async function expectAddresses(machine: Machine, addresses: readonly string[]): Promise<void> {
  let seen = '';
  const matches = async (): Promise<boolean> => {
    const { peers = '' } = JSON.parse(await readFile(join(machine.dataDir, 'master.json'), 'utf8')) as {
      peers?: string;
    };
    const voters = peers.split(',').map((peer) => /=https:\/\/\[?(.*?)\]?:2380$/.exec(peer)?.[1]);
    seen = `${voters.sort()}`;
    if (seen !== `${addresses}`) return false;
    seen += ` ${(await field(machine, 'endpointslices', '..addresses[*]')).split(' ').sort()}`;
    return seen === `${addresses} ${addresses}`;
  };
  await eventually(`masters at ${addresses}`, matches, { ...WAIT, everyMs: 1500, about: () => seen });
}

const ADDRESSES = masters.map(({ host }) => host.address);

test('one file on three blank dual-stack machines forms one cluster', async () => {
  await ip({ host: network.outside }, 'addr add fd00::fe/64 dev hub nodad');
  for (const [i, machine] of masters.entries()) await ip(machine, `addr add fd00::${i + 1}/64 dev eth0 nodad`);
  await writeFile(tokenFile, await output(first.keelson('token', 'generate')));
  await configure(ADDRESSES);
  const early = [third.start(SERVER), first.start(SERVER)];
  await first.server?.waitFor(/waiting for https:\/\/192.0.2.2:6443 \(connect ECONNREFUSED/, WAIT.timeoutMs);
  const printed = await Promise.all([...early, second.start(SERVER)]);
  assert.doesNotMatch(printed.join() + first.server?.errors(), /keelson[12]\./);
  await expectAddresses(third, ADDRESSES);
  assert.match(await output(second.keelson('token', 'list')), /^ID.*\n\w{8} +master +(?!never).+ +valid\n$/);
  const ranges = await field(second, '--server=https://[fd00::2]:6443 servicecidr/kubernetes', '.spec.cidrs[*]');
  assert.equal(ranges, '10.96.0.0/16 fd00:10:96::/112');
  await load.startWith(second);
});

test('neither a blank machine nor a copy takes the place of a running master', async () => {
  const empty = await spare.keelson(...SERVER, '--initial-advertise-peer-urls=https://192.0.2.3:2380');
  assert.match(empty.stderr, /the address https:\/\/192.0.2.3:2380 belongs to the master/);
  for (const name of ['pki', 'master.json', 'store/FORMAT'])
    await cp(join(third.dataDir, name), join(spare.dataDir, name), { recursive: true });
  const copy = await spare.keelson(...SERVER, '--advertise-address=192.0.2.4');
  assert.match(copy.stderr, /cannot move the master .* it is still running there/);
  await rm(spare.dataDir, { recursive: true });
});

test('a reinstalled first master waits for the others, and replaces its member', async () => {
  await Promise.all(masters.map(({ server }) => server?.stop('SIGKILL')));
  await rm(first.dataDir, { recursive: true });
  const started = first.start();
  await first.server?.waitFor(/waiting for https:\/\/192.0.2.2:6443 .*192.0.2.3:6443/, WAIT.timeoutMs);
  assert.ok(!existsSync(first.dataDir));
  await Promise.all([started, second.start(), third.start()]);
  await expectAddresses(first, ADDRESSES);
  await load.continues();
  await load.assertStoredOn(first);
});

test('a renumbered cluster, in which two masters swap addresses, keeps every write', async () => {
  await output(first.keelson('token', 'delete', await readFile(tokenFile, 'utf8')));
  await Promise.all(masters.map(({ server }) => server?.stop('SIGKILL')));
  await load.stop();
  const moved = ['192.0.2.11', '192.0.2.3', '192.0.2.2'];
  for (const [i, machine] of masters.entries()) await renumber(machine, `${moved[i]}/24`);
  await ip({ host: network.outside }, 'neigh flush dev hub');
  await configure(moved);
  for (const machine of masters) await reader.type(machine, `export KEELSON_CONFIG_FILE='${configFile}'`);
  await reader.follow(MOVING, { only: /--join/, replace: { '10.1.0.1,10.1.0.2,10.1.0.3': moved.join() } });
  for (const machine of masters) await load.assertStoredOn(machine);
  assert.match(await clusterInfo(second), /server: https:\/\/192.0.2.11:6443\n/);
});

test('a restart does not bring a deleted token back', async () => {
  assert.doesNotMatch(await output(first.keelson('token', 'list')), /master/);
  assert.match(first.server?.errors() ?? '', /the configured token has expired or was deleted/);
});

test('one master of three moves by starting at its new address, and the endpoints follow all moves', async () => {
  await third.server?.stop();
  await renumber(third, '192.0.2.33/24');
  await reader.follow(MOVING, { only: /--advertise-address/ });
  assert.deepEqual(reader.skipped(MOVING), []);
  await expectAddresses(third, ['192.0.2.11', '192.0.2.3', '192.0.2.33']);
  await Promise.all(masters.map(({ server }) => server?.stop('SIGKILL')));
});

test('a sole master on an IPv6-only machine has an IPv6 range, and moves', async () => {
  await renumber(spare, 'fd00::4/64 nodad');
  const mismatch = await spare.keelson('server', '--init', '--service-cluster-ip-range=10.96.0.0/16');
  assert.match(mismatch.stderr, /service IP family "10.96.0.0\/16" must match public address family "fd00::4"/);
  assert.equal(mismatch.code, 2);
  await spare.start(['server', '--init']);
  await spare.server?.stop();
  await renumber(spare, 'fd00::44/64 nodad');
  assert.match((await spare.keelson('server', '--init')).stderr, /start it once with --advertise-address/);
  await spare.start(['server', '--init', '--advertise-address=fd00::44']);
  await expectAddresses(spare, ['fd00::44']);
  assert.equal(await field(spare, 'service/kubernetes', '.spec.clusterIP'), 'fd00:10:96::1');
  assert.match(await clusterInfo(spare), /server: https:\/\/\[fd00::44\]:6443\n/);
});

test('a master that starts without a network reports it, and moves when the network is up', async () => {
  await spare.server?.stop('SIGKILL');
  await rm(spare.dataDir, { recursive: true });
  await ip(spare, 'link set eth0 down');
  assert.match(
    await spare.start(['server', '--init']),
    /ready at https:\/\/127.0.0.1:6443.*Only this machine reaches/s,
  );
  await spare.server?.stop();
  await ip(spare, 'link set eth0 up', 'addr add 192.0.2.4/24 dev eth0');
  await spare.start(['server', '--init', '--advertise-address=192.0.2.4']);
  assert.match(await output(spare.keelson('token', 'create', '--node')), /^kubeadm join 192.0.2.4:6443 /);
});
