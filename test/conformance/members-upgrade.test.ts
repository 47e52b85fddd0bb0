/** Plain members go from the previous release to this version and back, one at a time, while clients write. */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { layOutMembers, type MemberLayout, memberFlags, untilHealthy } from '../kit/etcd.ts';
import { type Running, start } from '../kit/process.ts';
import { LATEST_RELEASE } from '../kit/releases.ts';
import { eventually } from '../kit/wait.ts';
import { releaseProgram } from './old-version.ts';

const WAIT = { timeoutMs: 90_000 };

interface Response {
  readonly header: { readonly revision: string; readonly member_id: string };
  readonly ID: string;
  readonly hash: number;
  readonly kvs: readonly { readonly key: string }[];
  readonly result: { readonly TTL: string };
}

async function post({ clientUrl }: MemberLayout, path: string, body: object): Promise<Response> {
  const request = { method: 'POST', body: JSON.stringify(body), signal: AbortSignal.timeout(20_000) };
  const response = await fetch(`${clientUrl}/v3/${path}`, request);
  const text = await response.text();
  assert.ok(response.ok, text);
  return JSON.parse(text) as Response;
}

test(`members of ${LATEST_RELEASE} and of this version lead, follow and send snapshots to each other, and lose no write`, async (t) => {
  const previous = await releaseProgram(LATEST_RELEASE);
  const folder = await temporaryFolder();
  const all = await layOutMembers(folder.path, 3);
  const [first, second, third] = all as [MemberLayout, MemberLayout, MemberLayout];
  const running = new Map<MemberLayout, Running>();
  const acknowledged: string[] = [];
  let isDone = false;
  t.after(async () => {
    isDone = true;
    await Promise.all([...running.values()].map((each) => each.stop('SIGKILL')));
    await folder.remove();
  });

  const launch = (member: MemberLayout, program: string, ...flags: readonly string[]): Promise<void> => {
    running.set(member, start(process.execPath, [program, 'member', ...memberFlags(member, all), ...flags]));
    return untilHealthy(member.clientUrl, running.get(member));
  };
  const install = async (member: MemberLayout, program: string): Promise<void> => {
    assert.equal(await running.get(member)?.stop(), 0);
    await launch(member, program);
  };
  /** Replaces a member with an empty one, which receives a snapshot. */
  const replace = async (member: MemberLayout, program: string, via: MemberLayout): Promise<void> => {
    const ID = (await post(member, 'maintenance/status', {})).header.member_id;
    await running.get(member)?.stop();
    await eventually('the removal', () => post(via, 'cluster/member/remove', { ID }), WAIT);
    await rm(member.dataDir, { recursive: true });
    await eventually('the addition', () => post(via, 'cluster/member/add', { peerURLs: [member.peerUrl] }), WAIT);
    await launch(member, program, '--initial-cluster-state=existing');
    const metrics = await (await fetch(`${member.clientUrl}/metrics`)).text();
    assert.match(metrics, /^keelson_snapshots_installed_total [1-9]/m);
  };
  /** Makes a member the leader, and has every member renew a lease and write. */
  const lead = async (member: MemberLayout): Promise<void> => {
    const targetID = (await post(member, 'maintenance/status', {})).header.member_id;
    const move = (from: MemberLayout) => post(from, 'maintenance/transfer-leadership', { targetID });
    await eventually(`${member.name} leads`, () => Promise.any(all.map(move)), WAIT);
    const { ID } = await eventually('a lease', () => post(member, 'lease/grant', { TTL: 600 }), WAIT);
    for (const each of all) {
      const renew = async () => (await post(each, 'lease/keepalive', { ID })).result.TTL === '600';
      await eventually(`${each.name} renews`, renew, WAIT);
      const count = (): number => acknowledged.filter((key) => key.startsWith(each.name)).length;
      const before = count();
      await eventually(`${each.name} writes`, () => count() > before + 4, WAIT);
    }
  };

  await Promise.all(all.map((member) => launch(member, previous)));
  // This version reads so large a store on another thread, and could compress its last part.
  for (let i = 0; i < 24; i++) {
    const value = (i < 20 ? randomBytes(1e6) : Buffer.alloc(1e6, `text ${i}`)).toString('base64');
    await eventually('a large value', () => post(first, 'kv/put', { key: btoa(`large/${i}`), value }), WAIT);
  }
  // Two writers on each member make a follower forward batches.
  const writers = [...all, ...all].map(async (member, writer) => {
    for (let i = 0; !isDone; i++) {
      const key = `${member.name}/${writer}/${i}`;
      await post(member, 'kv/put', { key: btoa(key) }).then(
        () => acknowledged.push(key),
        () => undefined,
      );
      await pause(50);
    }
  });

  await install(first, KEELSON);
  await lead(second);
  await replace(third, KEELSON, second);
  await lead(first);
  await replace(third, previous, first);
  await lead(first);
  await install(second, KEELSON);
  await install(third, KEELSON);
  await lead(first);
  await replace(second, KEELSON, first);
  await lead(third);
  await install(first, previous);
  await lead(first);
  isDone = true;
  await Promise.all(writers);

  const everything = { key: btoa('m'), range_end: btoa('n'), keys_only: true };
  const { revision } = (await post(first, 'kv/range', everything)).header;
  const hashes = new Set<number>();
  for (const member of all) {
    const stored = new Set((await post(member, 'kv/range', everything)).kvs.map(({ key }) => atob(key)));
    assert.deepEqual(
      acknowledged.filter((key) => !stored.has(key)),
      [],
    );
    hashes.add((await post(member, 'maintenance/hashkv', { revision })).hash);
    assert.doesNotMatch(running.get(member)?.errors() ?? '', /runs a release|checksum/);
  }
  assert.equal(hashes.size, 1);
});
