// What write-members.ts and open-members.ts share. Both run in their own namespaces.
import assert from 'node:assert/strict';
import { untilHealthy } from '../../kit/etcd.ts';
import { WAIT } from '../../kit/masters.ts';
import { type Running, start } from '../../kit/process.ts';

/** The default client URL. */
export const MEMBER_URL = 'http://localhost:2379';

/** The flags of each member after its first start, by the name of its directory. */
export const MEMBERS = {
  declared: ['--declared-members', '--name=m1', '--initial-cluster=m1=http://localhost:2380'],
  imported: [],
  successor: [],
} as const;

/** Starts a member on its directory, and waits until it serves. */
export async function startMember(program: string, name: string, flags: readonly string[]): Promise<Running> {
  const member = start(process.execPath, [program, 'member', `--data-dir=${name}`, ...flags]);
  await untilHealthy(MEMBER_URL, member);
  return member;
}

/** Stops a member, which must succeed. */
export async function stopMember(member: Running): Promise<void> {
  assert.equal(await member.stop('SIGTERM', WAIT.timeoutMs), 0, member.errors());
}

/** Calls the JSON gateway, which must succeed, and returns the parsed response. */
export async function call(path: string, body: object = {}, url = MEMBER_URL) {
  const init = { method: 'POST', body: JSON.stringify(body), signal: AbortSignal.timeout(WAIT.timeoutMs) };
  const response = await fetch(`${url}/v3/${path}`, init);
  const text = await response.text();
  assert.equal(response.status, 200, text);
  return JSON.parse(text);
}

/** Returns the running member's identity, keys, history, leases and users. */
export async function readState(): Promise<object> {
  const all = { key: btoa('\0'), range_end: btoa('\0') };
  const { header, kvs } = await call('kv/range', all);
  return {
    ids: [header.cluster_id, header.member_id],
    revision: header.revision,
    kvs,
    history: (await call('kv/range', { ...all, revision: 2 })).kvs,
    leases: (await call('lease/leases')).leases,
    users: (await call('auth/user/list')).users,
  };
}
