import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { layOutMembers, type MemberLayout, memberFlags } from '../kit/etcd.ts';
import { type Running, start } from '../kit/process.ts';
import { SmallDisk } from '../kit/small-disk.ts';
import { eventually } from '../kit/wait.ts';

const MIB = 2 ** 20;
/** The member takes its memory limit from Node, so the test needs no cgroup. */
const LIMITED = `--import=data:text/javascript,process.constrainedMemory=()=>${320 * MIB}`;
const VALUE = randomBytes(500_000).toString('base64');
const WAIT = { timeoutMs: 90_000, everyMs: 500 };
const FULL = /database space exceeded/;

interface Response {
  readonly header?: { readonly revision: string };
  readonly message?: string;
  readonly kvs?: readonly { readonly value: string }[];
}

async function post({ clientUrl }: MemberLayout, path: string, body: object): Promise<Response> {
  const request = { method: 'POST', body: JSON.stringify(body), signal: AbortSignal.timeout(20_000) };
  return (await (await fetch(`${clientUrl}/v3/${path}`, request)).json()) as Response;
}

const keyOf = (n: number): string => btoa(String(n).padStart(4, '0'));
const put = (member: MemberLayout, n: number): Promise<Response> =>
  post(member, 'kv/put', { key: keyOf(n), value: VALUE });
const untilWritten = (member: MemberLayout, n: number) =>
  eventually('a write', async () => (await put(member, n)).header, WAIT);

/** Writes until the store is full, and returns the number of writes. */
async function fill(member: MemberLayout, keys: number): Promise<number> {
  for (let n = 0; n < 400; n++) {
    const { message } = await put(member, n % keys);
    if (message === undefined) continue;
    assert.match(message, FULL);
    return n;
  }
  return assert.fail('the store has no limit');
}

function startMember(member: MemberLayout, all: readonly MemberLayout[]): Running {
  return start(process.execPath, [LIMITED, KEELSON, 'member', ...memberFlags(member, all), '--unsafe-no-fsync']);
}

const untilServing = (member: MemberLayout) =>
  eventually('a read', async () => (await post(member, 'kv/range', { key: keyOf(0) })).header, {
    ...WAIT,
    everyMs: 100,
  });

test('a member holds more values than its cache, and restarts from its saved index', async (t) => {
  const folder = await temporaryFolder();
  const all = await layOutMembers(folder.path, 1);
  const [member] = all as [MemberLayout];
  let running = startMember(member, all);
  t.after(() => running.stop('SIGKILL').then(folder.remove));
  for (let n = 0; n < 200; n++) await untilWritten(member, n);
  await running.stop();
  running = startMember(member, all);
  await untilServing(member);
  assert.match(running.errors(), /fromCheckpoint.{1,2}true/);
  for (const n of [0, 199]) assert.ok((await post(member, 'kv/range', { key: keyOf(n) })).kvs?.[0]?.value === VALUE);
});

test('a compaction frees a disk that old values have filled', async (t) => {
  const folder = await temporaryFolder();
  const disk = await SmallDisk.make(folder.path, 'data');
  await disk.fill(200 * MIB);
  const all = await layOutMembers(disk.path, 1);
  const [member] = all as [MemberLayout];
  const running = startMember(member, all);
  t.after(() => running.stop('SIGKILL').then(() => disk.unmount().then(folder.remove)));
  await untilServing(member);
  await fill(member, 10);
  assert.ok((await post(member, 'kv/compaction', { revision: (await untilServing(member)).revision })).header);
  await untilWritten(member, 0);
  await eventually('free space', async () => (await disk.freeBytes()) > 120 * MIB, { ...WAIT, about: running.errors });
  assert.ok((await post(member, 'kv/range', { key: keyOf(9) })).kvs?.[0]?.value === VALUE);
});
