// Fills the directories of a release's members, and packs them. Arguments: the release's program, and the tar file.
import { rmSync, writeFileSync } from 'node:fs';
import { client } from '../../kit/cluster.ts';
import { untilHealthy } from '../../kit/etcd.ts';
import { WAIT } from '../../kit/masters.ts';
import { output, type Running, run, start } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import { call, MEMBER_URL, MEMBERS, readState, startMember, stopMember } from './members.ts';

const ETCD_URL = 'http://127.0.0.1:12379';
const ETCD_PEER_URL = 'http://127.0.0.1:12380';
const YEAR_SECONDS = 365 * 86_400;

const [program = '', tar = ''] = process.argv.slice(2);
const keelson = (...args: readonly string[]) => output(run(process.execPath, [program, ...args], WAIT));
const expected: Record<string, object> = {};

const declared = await startMember(program, 'declared', MEMBERS.declared);
await fill(MEMBER_URL);
await finish('declared', declared);

let etcd = await startEtcd();
await fill(ETCD_URL);
await etcd.stop('SIGTERM', WAIT.timeoutMs);
await keelson('snapshot', 'import', '--from=etcd', '--data-dir=imported');
await finish('imported', await startMember(program, 'imported', MEMBERS.imported));

etcd = await startEtcd();
const successor = await startMember(program, 'successor', [`--takeover-endpoints=${ETCD_URL}`]);
await eventually('a forwarded write', () => call('kv/put', { key: btoa('forwarded') }), WAIT);
await keelson('takeover', 'switch', `--endpoints=${MEMBER_URL}`);
await etcd.stop('SIGKILL');
await finish('successor', successor);

rmSync('etcd', { recursive: true });
writeFileSync('expected.json', JSON.stringify(expected));
// RocksDB's LOG describes the machine.
await output(run('tar', ['-cf', tar, '--sparse', '--sort=name', '--exclude=LOG', '--exclude=LOG.old.*', '.']));

async function startEtcd(): Promise<Running> {
  const running = start(client('ETCD'), [
    ...['--data-dir=etcd', `--listen-client-urls=${ETCD_URL}`, `--advertise-client-urls=${ETCD_URL}`],
    ...[`--listen-peer-urls=${ETCD_PEER_URL}`, `--initial-advertise-peer-urls=${ETCD_PEER_URL}`],
    `--initial-cluster=default=${ETCD_PEER_URL}`,
  ]);
  await untilHealthy(ETCD_URL, running);
  return running;
}

async function fill(url: string): Promise<void> {
  await call('lease/grant', { ID: 7, TTL: YEAR_SECONDS }, url);
  for (const value of ['1', '2']) await call('kv/put', { key: btoa('changed'), value: btoa(value) }, url);
  await call('kv/put', { key: btoa('leased'), value: btoa('x'), lease: 7 }, url);
  await call('auth/user/add', { name: 'alice', password: 'throwaway' }, url);
}

async function finish(name: keyof typeof MEMBERS, member: Running): Promise<void> {
  await call('kv/put', { key: btoa('own'), value: btoa(name) });
  expected[name] = await readState();
  await stopMember(member);
}
