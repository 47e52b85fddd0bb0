import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { utf8Bytes } from '../../base/bytes.ts';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import {
  decodeKeyValue,
  EMPTY_DELETE_RANGE_REQUEST,
  EMPTY_PUT_REQUEST,
  EMPTY_RANGE_REQUEST,
  EMPTY_WATCH_CREATE_REQUEST,
} from '../../proto/gen/etcd.ts';
import { checkEtcd } from '../../takeover/control.ts';
import { Authority, pemOf } from '../kit/authority.ts';
import { client, KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { type Running, run, start } from '../kit/process.ts';
import { eventually } from '../kit/wait.ts';

const folder = await temporaryFolder();
const authority = await Authority.create(folder.path, 'ca');
const identity = await authority.issue('store', { commonName: 'store', names: ['IP:127.0.0.1'] });
const tls = { ca: await readFile(authority.ca), ...(await pemOf(identity)) };
const FILES = [`cacert=${authority.ca}`, `cert=${identity.cert}`, `key=${identity.key}`];
const CREDENTIALS = [...FILES.map((flag) => `--${flag}`), '--user=root:pw'];
const ETCD = ['e1', 'e2', 'e3'];
const NAMES = [...ETCD, 'k1', 'k2', 'back'];
const ports = await freePorts(2 * NAMES.length);
const urlOf = (name: string): string => `https://127.0.0.1:${ports[2 * NAMES.indexOf(name)]}`;
const peerOf = (name: string): string => `http://127.0.0.1:${ports[2 * NAMES.indexOf(name) + 1]}`;
const USER_FILE = join(folder.path, 'user');
const TAKEOVER = [...FILES, `endpoints=${ETCD.map(urlOf)}`, `user-file=${USER_FILE}`].map(
  (flag) => `--takeover-${flag}`,
);
const ALL = { ...EMPTY_RANGE_REQUEST, key: '\0', rangeEnd: '\0' };
const processes = new Map<string, Running>();
const clients: KvClient[] = [];

after(async () => {
  await Promise.all([...clients.map((kv) => kv.close()), ...NAMES.map(kill)]);
  await folder.remove();
});

const kill = (name: string) => processes.get(name)?.stop('SIGKILL');
const put = (kv: KvClient, key: string, lease = 0n) =>
  kv.put({ ...EMPTY_PUT_REQUEST, key, value: utf8Bytes(key), lease });
const keysOf = async (kv: KvClient, revision = 0) =>
  (await kv.range({ ...ALL, revision })).kvs.map((each) => decodeKeyValue(Buffer.from(each)));
const optionsOf = (name: string, username = 'root') => ({
  endpoints: [urlOf(name)],
  tls,
  user: { username, password: 'pw' },
});
const takeover = (verb: string, at = 'k2') =>
  run(process.execPath, [KEELSON, 'takeover', verb, `--endpoints=${urlOf(at)}`, ...CREDENTIALS]);
const retry = <T>(what: string, probe: () => Promise<T>) =>
  eventually(what, probe, {
    timeoutMs: 60_000,
    about: () => [...processes.values()].map((each) => each.errors().slice(-800)).join('\n'),
  });

function placeOf(name: string, cluster: readonly string[]): string[] {
  const members = cluster.map((each) => `${each}=${peerOf(each)}`);
  return [
    `--name=${name}`,
    `--data-dir=${join(folder.path, name)}`,
    `--initial-cluster=${members}`,
    `--initial-advertise-peer-urls=${peerOf(name)}`,
  ];
}

function launch(name: string, cluster: readonly string[], more: readonly string[] = []): Running {
  const args = [
    ...placeOf(name, cluster),
    ...[`--listen-client-urls=${urlOf(name)}`, `--advertise-client-urls=${urlOf(name)}`],
    ...[`--cert-file=${identity.cert}`, `--key-file=${identity.key}`, `--trusted-ca-file=${authority.ca}`],
    ...[`--listen-peer-urls=${peerOf(name)}`, '--bcrypt-cost=4', ...more],
  ];
  const running = name.startsWith('k')
    ? start(process.execPath, [KEELSON, 'member', ...args])
    : start(client('ETCD'), args);
  processes.set(name, running);
  return running;
}

function connect(name: string, username?: string): KvClient {
  const kv = connectKvClient(optionsOf(name, username));
  clients.push(kv);
  return kv;
}

async function etcdctl(name: string, ...commands: readonly string[]): Promise<void> {
  for (const command of commands) {
    const { code, stderr } = await run(client('ETCDCTL'), [
      `--endpoints=${urlOf(name)}`,
      ...CREDENTIALS,
      ...command.split(' '),
    ]);
    assert.equal(code, 0, stderr);
  }
}

/** Repeats calls until the returned function is called, which throws their first error or returns the longest call. */
function keepCalling(calls: readonly ((round: number) => Promise<unknown>)[]): () => Promise<number> {
  let isOver = false;
  let longestMs = 0;
  const loops = Promise.all(
    calls.map(async (call) => {
      for (let round = 0; !isOver; round++) {
        const startMs = performance.now();
        await call(round);
        longestMs = Math.max(longestMs, performance.now() - startMs);
        await delay(5);
      }
    }),
  );
  loops.catch(() => (isOver = true));
  return () => {
    isOver = true;
    return loops.then(() => longestMs);
  };
}

test('members copy an etcd with TLS and users, and resume after a kill', async () => {
  for (const name of ETCD) launch(name, ETCD);
  await retry('etcd', () => put(connect('e1'), 'first'));
  await etcdctl('e1', 'user add root:pw', 'auth enable');
  await writeFile(USER_FILE, '\ufeffroot:pw\r\n');
  const [etcd, k1] = [connect('e1'), connect('k1')];
  launch('k1', ['k1'], TAKEOVER);
  await retry('the founder', () => put(k1, 'forwarded'));
  await kill('k1');
  await put(etcd, 'missed');
  await etcdctl(
    'e1',
    'user add app:pw',
    'role add app',
    'role grant-permission app --prefix readwrite app/',
    'user grant-role app app',
  );
  assert.deepEqual(await checkEtcd(optionsOf('e1', 'app')), ["the user needs etcd's root role"]);
  assert.equal(await launch('k1', ['k1']).exited, 2);
  launch('k1', ['k1'], TAKEOVER);
  const app = connect('k1', 'app');
  await retry('the new user', () => put(app, 'app/1'));
  await assert.rejects(put(app, 'other'), { code: 'AUTH_PERMISSION_DENIED' });
  await assert.rejects(etcdctl('k1', 'role add other'), /make this change in etcd/);
  assert.deepEqual(
    (await keysOf(k1)).map(({ key }) => key),
    ['app/1', 'first', 'forwarded', 'missed'],
  );
  const { member } = await k1.memberAdd({ peerURLs: [peerOf('k2')], isLearner: true });
  launch('k2', ['k1', 'k2'], [...TAKEOVER, '--initial-cluster-state=existing']);
  await retry('the promotion', () => k1.memberPromote({ ID: member?.ID ?? 0n }));
  const k2 = connect('k2');
  assert.deepEqual(await retry('the second member', () => keysOf(k2)), await keysOf(etcd));
});

test('the switch fails no call, and keeps revisions, leases and watches', async (t) => {
  const [etcd, k1, k2] = [connect('e2'), connect('k1'), connect('k2')];
  const unused = await etcd.leaseGrant({ ID: 0n, TTL: 777 });
  const short = await k2.leaseGrant({ ID: 0n, TTL: 3 });
  const first = (await put(k2, 'leased', short.ID)).header?.revision ?? 0;
  const watch = k2.watch();
  watch.create({ ...EMPTY_WATCH_CREATE_REQUEST, key: '\0', rangeEnd: '\0', startRevision: first });
  const acknowledged = ['leased'];
  const write = async (kv: KvClient, key: string): Promise<void> => {
    acknowledged[((await put(kv, key)).header?.revision ?? 0) - first] = key;
  };
  const stop = keepCalling([
    ...[k1, k2, k1, k2].map((kv, i) => (round: number) => write(kv, `load/${i}/${round}`)),
    (round) => write(etcd, `forgotten/${round}`).catch((error) => assert.equal(error.code, 'CORRUPT')),
    async () => assert.equal((await k2.leaseKeepAlive(short.ID)).TTL, 3),
  ]);
  // By now only etcd's renewals have kept the lease alive.
  await delay(4000);
  const { stdout, stderr } = await takeover('switch');
  await write(k1, 'after');
  t.diagnostic(`longest call: ${Math.round(await stop())} ms; ${acknowledged.length} writes`);
  assert.match(stdout, /^switched/, stderr);
  // The last event is the lease's expiry.
  const seen: string[] = [];
  while (seen.lastIndexOf('leased') < 1)
    for (const { events } of (await watch.next()) ?? assert.fail('the watch has ended'))
      seen.push(...events.map(({ kv }) => decodeKeyValue(kv ?? assert.fail()).key));
  assert.deepEqual(seen, [...acknowledged, 'leased']);
  assert.deepEqual(await keysOf(k1, (await etcd.range(ALL)).header?.revision), await keysOf(etcd));
  assert.equal((await k1.leaseTimeToLive({ ID: unused.ID, keys: false })).grantedTTL, 777);
  assert.match((await takeover('abandon')).stderr, /cannot abandon: the members decide all writes/);
});

test('etcd stays fenced after a restart, and the members no longer need it', async () => {
  await Promise.all([...ETCD, 'k1'].map(kill));
  for (const name of ETCD) launch(name, ETCD);
  launch('k1', ['k1']);
  const [etcd, app] = [connect('e3'), connect('k1', 'app')];
  await retry('etcd', () => keysOf(etcd));
  await assert.rejects(put(etcd, 'late'), { code: 'CORRUPT' });
  await assert.rejects(etcd.deleteRange({ ...EMPTY_DELETE_RANGE_REQUEST, key: 'first' }), { code: 'CORRUPT' });
  assert.match((await checkEtcd(optionsOf('e3'))).join(), /another takeover has fenced it/);
  await Promise.all(ETCD.map(kill));
  await retry('a write', () => put(app, 'app/2'));
});

test('the way back keeps everything that was written since', async () => {
  const [k1, back] = [connect('k1'), connect('back')];
  const file = join(folder.path, 'back.db');
  assert.doesNotMatch((await takeover('status')).stdout, /frozen/);
  assert.equal((await takeover('freeze')).code, 0);
  assert.match((await takeover('status')).stdout, /^switched, revision \d+: the members are frozen/);
  await assert.rejects(put(k1, 'late'), { code: 'CORRUPT' });
  await etcdctl('k2', `snapshot save ${file}`, `snapshot restore ${file} ${placeOf('back', ['back']).join(' ')}`);
  launch('back', ['back']);
  assert.deepEqual(await retry('the restored etcd', () => keysOf(back)), await keysOf(k1));
  assert.deepEqual((await back.leaseLeases()).leases, (await k1.leaseLeases()).leases);
  const { header } = await put(connect('back', 'app'), 'app/3');
  assert.equal(header?.revision, ((await k1.range(ALL)).header?.revision ?? 0) + 1);
});
