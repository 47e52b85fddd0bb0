import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { createNetwork } from '../kit/hosts.ts';
import { Machine, WAIT } from '../kit/masters.ts';
import type { Running } from '../kit/process.ts';
import { eventually, soon } from '../kit/wait.ts';
import { linkPrograms, readManual, stepsOf } from './doc-steps.ts';
import { ManualReader } from './manual-reader.ts';

/** Damages plain members, and repairs them with the commands of the manual. The tests build on each other. */

const REBUILD = 'replacing/members.md#Rebuild a member';
const ALONE = 'replacing/members.md#Continue with one member';
const READY = /ready to serve client requests/;
const DATA = { '/var/lib/keelson': 'data' };

const folder = await temporaryFolder();
const network = await createNetwork(4);
after(() => network.close().then(folder.remove));
const machines = network.hosts.map((host) => new Machine(host, { folder: folder.path, clients: network.outside }));
for (const { home } of machines) await mkdir(home);
const [m1, m2, m3, m4] = machines as [Machine, Machine, Machine, Machine];
const founders = [m1, m2, m3];
const reader = new ManualReader(machines, await linkPrograms(folder.path));

/** Returns the replacements that adapt a command of m1 to a machine. */
const adaptedTo = (machine: Machine): Readonly<Record<string, string>> => ({
  ...DATA,
  '--name m1': `--name m${machines.indexOf(machine) + 1}`,
  'urls http://10.0.0.1': `urls http://${machine.host.address}`,
});

/** Starts a member with the flags of the page on running one. */
function startMember(on: Machine, { place = REBUILD, more = '' } = {}): Running {
  const usual = stepsOf(readManual('replacing/members.md#Start the members'))[0]?.command.replace('keelson member', '');
  const replace = { $FLAGS: `${usual} --snapshot-count 200 ${more}`, ...adaptedTo(on) };
  on.server = reader.launch(place, { only: /^keelson member/, on, replace });
  return on.server;
}

const startFounders = (): Promise<unknown> =>
  Promise.all(founders.map((machine) => startMember(machine).waitFor(READY, WAIT.timeoutMs)));
const killAll = (): Promise<unknown> => Promise.all(machines.map(({ server }) => server?.stop('SIGKILL')));
const etcdctl = (machine: Machine, args: string): Promise<string> =>
  reader.type(machine, `etcdctl --endpoints ${machine.host.address}:2379 ${args}`);
const exitOf = ({ child, output }: Running): Promise<number> =>
  eventually('the end of the process', () => child.exitCode ?? undefined, { ...WAIT, about: output });

async function put(machine: Machine, count: number): Promise<void> {
  const body = JSON.stringify({ key: btoa('filler'), value: btoa('x'.repeat(200)) });
  const url = `http://${machine.host.address}:2379/v3/kv/put?n=[1-${count}]`;
  await eventually('writes', () => reader.type(machine, `curl -sSf --noproxy '*' -d '${body}' '${url}'`), WAIT);
}

/** Asserts that exactly these machines vote, accept a write, and have equal data that includes the first write. */
async function assertCluster(voters: readonly Machine[]): Promise<void> {
  for (const voter of voters) await put(voter, 1);
  assert.equal(await etcdctl(m1, 'get first'), 'first\nkept\n');
  await soon('equal hashes on all voters', async () => {
    const listed = (await etcdctl(m1, 'member list')).match(/[\d.]+(?=:2379, false)/g);
    assert.deepEqual(
      listed?.sort(),
      voters.map(({ host }) => host.address),
    );
    assert.equal(new Set((await etcdctl(m1, 'endpoint hashkv --cluster')).match(/, \d+/g)).size, 1);
  });
}

async function flipBits(directory: string, names: RegExp, share: number): Promise<void> {
  for (const name of (await readdir(directory)).filter((each) => names.test(each))) {
    const bytes = await readFile(join(directory, name));
    const end = bytes.findLastIndex((byte) => byte !== 0) + 1; // the log reserves space ahead
    const at = Math.floor(end * share);
    bytes[at] = (bytes[at] ?? 0) ^ 0x01;
    await writeFile(join(directory, name), bytes);
  }
}

test('three members found a cluster', async () => {
  await startFounders();
  await eventually('a write', () => etcdctl(m1, 'put first kept'), WAIT);
  await assertCluster(founders);
});

test('a damaged log: the member names the command, which resumes after an interruption', async () => {
  await put(m3, 100);
  await m3.server?.stop();
  await flipBits(join(m3.home, 'data', 'wal'), /\.wal$/, 0.5);
  const refused = startMember(m3);
  assert.equal(await exitOf(refused), 5);
  const [, command = ''] = /On this machine: keelson (cluster rebuild [^"\n]*)/.exec(refused.errors()) ?? [];
  assert.ok(command.includes(m1.host.address) && command.includes(m2.host.address), command);

  const first = m3.host.start(process.execPath, [KEELSON, ...command.trim().split(' ')]);
  await first.waitFor(/adding m3 as a learner/, WAIT.timeoutMs);
  await first.stop('SIGKILL');
  const second = reader.launch(REBUILD, { only: /rebuild/, replace: DATA });
  await second.waitFor(/start m3 now/, WAIT.timeoutMs);
  assert.match(first.output() + second.output(), /the old data is in .*data\/damaged-1/);
  startMember(m3);
  assert.equal(await exitOf(second), 0);
  assert.deepEqual(await readdir(m3.home), ['data']);
  await assertCluster(founders);
});

test('a damaged database: the member fetches the state of another one automatically, and logs it', async () => {
  await put(m2, 300);
  await m2.server?.stop();
  await flipBits(join(m2.home, 'data', 'backend', '1'), /^MANIFEST/, 0.3);
  const member = startMember(m2);
  await member.waitFor(/"rebuilt"/, WAIT.timeoutMs);
  assert.match(member.errors(), /backend\/damaged-1/);
  await assertCluster(founders);
});

test('all members are restored from a snapshot', async () => {
  await etcdctl(m1, 'snapshot save ../backup.db');
  await killAll();
  for (const on of founders) {
    await rm(join(on.home, 'data'), { recursive: true });
    const replace = { ...adaptedTo(on), 'backup.db': '../backup.db' };
    await reader.follow('backup/snapshots.md#Plain members', { on, replace });
  }
  await startFounders();
  await assertCluster(founders);
});

test('a dead member is replaced by one that starts with the printed command', async () => {
  await m3.server?.stop('SIGKILL');
  await put(m1, 1);
  const replacing = reader.launch('replacing/members.md#Replace a member');
  await replacing.waitFor(/keelson member .*\n/, WAIT.timeoutMs);
  const [, printed = ''] = /keelson (member .*)/.exec(replacing.output()) ?? [];
  const args = printed.replaceAll('HOST:PORT', `${m4.host.address}:2379`).split(' ');
  m4.launch(args);
  assert.equal(await exitOf(replacing), 0);
  await assertCluster([m1, m2, m4]);
});

test('one member continues without the majority, and another is rebuilt from it', async () => {
  await Promise.all([m2, m4].map(({ server }) => server?.stop('SIGKILL')));
  assert.match(await reader.follow(ALONE, { only: /status/ }), /RAFT INDEX/);
  for (const place of [ALONE, REBUILD]) {
    await m1.server?.stop();
    await startMember(m1, { place }).waitFor(READY, WAIT.timeoutMs);
  }
  const rebuilding = reader.launch(REBUILD, { only: /rebuild/, replace: { ...DATA, ',http://10.0.0.2:2379': '' } });
  await rebuilding.waitFor(/start m3 now/, WAIT.timeoutMs);
  startMember(m3, { more: `--initial-cluster ${/--initial-cluster: (\S+)/.exec(rebuilding.output())?.[1]}` });
  assert.equal(await exitOf(rebuilding), 0);
  await assertCluster([m1, m3]);
  assert.deepEqual([...reader.skipped(REBUILD), ...reader.skipped(ALONE)], []);
});
