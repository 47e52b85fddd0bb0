import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { layOutMembers, type MemberLayout, memberFlags } from '../kit/etcd.ts';
import { type Running, start } from '../kit/process.ts';
import { SmallDisk } from '../kit/small-disk.ts';
import { eventually } from '../kit/wait.ts';
import { releaseProgram } from './old-version.ts';

const MIB = 2 ** 20;
/** 0.6.0 holds about 60 MB with this limit. Both releases take it from Node, so the test needs no cgroup. */
const LIMITED = `--import=data:text/javascript,process.constrainedMemory=()=>${320 * MIB}`;
const VALUE = randomBytes(500_000).toString('base64');
const WAIT = { timeoutMs: 90_000, everyMs: 500 };
const FULL = /database space exceeded/;

interface Response {
  readonly header?: { readonly revision: string };
  readonly message?: string;
  readonly hash?: number;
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

function startMember(program: string, member: MemberLayout, all: readonly MemberLayout[]): Running {
  return start(process.execPath, [LIMITED, program, 'member', ...memberFlags(member, all), '--unsafe-no-fsync']);
}

const untilServing = (member: MemberLayout) =>
  eventually('a read', async () => (await post(member, 'kv/range', { key: keyOf(0) })).header, {
    ...WAIT,
    everyMs: 100,
  });

test('the limit of 0.6.0 ends with the last upgrade, and 0.6.0 opens the data again once it fits', async (t) => {
  const older = await releaseProgram('0.6.0');
  const folder = await temporaryFolder();
  const all = await layOutMembers(folder.path, 3);
  const [first, second, third] = all as [MemberLayout, MemberLayout, MemberLayout];
  const running = new Map<MemberLayout, Running>();
  t.after(() => Promise.all([...running.values()].map((each) => each.stop('SIGKILL'))).then(folder.remove));
  const install = async (member: MemberLayout, program: string): Promise<void> => {
    await running.get(member)?.stop();
    running.set(member, startMember(program, member, all));
    await untilServing(member);
  };
  const assertSame = async (keys: number): Promise<void> => {
    const { revision } = await untilWritten(first, 0);
    for (const member of all)
      for (const n of [1, keys - 1])
        assert.ok(
          (await post(member, 'kv/range', { key: keyOf(n) })).kvs?.[0]?.value === VALUE,
          `${member.name}: ${n}`,
        );
    const hashes = await Promise.all(
      all.map(async (each) => (await post(each, 'maintenance/hashkv', { revision })).hash),
    );
    assert.ok(hashes[0] !== undefined);
    assert.deepEqual(hashes, [hashes[0], hashes[0], hashes[0]]);
  };
  const logOf = (member: MemberLayout): string => running.get(member)?.errors() ?? '';

  await Promise.all(all.map((member) => install(member, member === third ? older : KEELSON)));
  const held = await fill(first, Number.POSITIVE_INFINITY);
  assert.ok(held > 100 && held < 140, `${held} values`);
  assert.match(logOf(first), /"cause":"upgrade".*"msg":"shortage"/);
  assert.doesNotMatch(logOf(first), /downgradeNeedsMemory/);

  await install(third, KEELSON);
  for (let n = held; n < 200; n++) await untilWritten(first, n);
  for (const member of all) await running.get(member)?.waitFor(/downgradeNeedsMemory/, WAIT.timeoutMs);
  await install(second, KEELSON);
  assert.match(logOf(second), /fromCheckpoint.{1,2}true/);
  await assertSame(200);

  const { header } = await post(first, 'kv/deleterange', { key: keyOf(50), range_end: keyOf(200) });
  assert.ok((await post(first, 'kv/compaction', { revision: header?.revision })).header);
  await install(second, older);
  await untilWritten(second, 50);
  await assertSame(51);
  await install(second, KEELSON);
  await assertSame(51);
});

test('a compaction frees a disk that old values have filled', async (t) => {
  const folder = await temporaryFolder();
  const disk = await SmallDisk.make(folder.path, 'data');
  await disk.fill(200 * MIB);
  const all = await layOutMembers(disk.path, 1);
  const [member] = all as [MemberLayout];
  const running = startMember(KEELSON, member, all);
  t.after(() => running.stop('SIGKILL').then(() => disk.unmount().then(folder.remove)));
  await untilServing(member);
  await fill(member, 10);
  assert.ok((await post(member, 'kv/compaction', { revision: (await untilServing(member)).revision })).header);
  await untilWritten(member, 0);
  await eventually('free space', async () => (await disk.freeBytes()) > 120 * MIB, { ...WAIT, about: running.errors });
  assert.ok((await post(member, 'kv/range', { key: keyOf(9) })).kvs?.[0]?.value === VALUE);
});
