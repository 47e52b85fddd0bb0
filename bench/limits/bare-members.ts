import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type PeerProcess, startPeer } from './peer-process.ts';

/** The events that a request waits for before its response, in increasing order of cost. */
export const WAITS = ['nobody', 'leader', 'majority', 'disks'] as const;
export type WaitsFor = (typeof WAITS)[number];

export interface BareOptions {
  /** A directory on the disk that the members use. */
  readonly folder: string;
  readonly members: number;
  readonly waitsFor: WaitsFor;
}

/** Starts members that have nothing of a store, the leader first, and stops them when `use` is done. */
export async function withBareMembers<T>(
  { folder, members, waitsFor }: BareOptions,
  use: (urls: readonly string[], pids: readonly number[]) => Promise<T>,
): Promise<T> {
  const started: PeerProcess[] = [];
  const logs = await mkdtemp(join(folder, 'bare-'));
  try {
    for (let i = 0; i < members; i++) {
      const leader = started[0] === undefined ? [] : [String(started[0].port)];
      started.push(await startPeer('bare-member.js', [waitsFor, String(members), join(logs, `log-${i}`), ...leader]));
    }
    const urls = started.map(({ port }) => `http://127.0.0.1:${port}`);
    const pids = started.map(({ pid }) => pid);
    return await use(urls, pids);
  } finally {
    await Promise.all(started.map((member) => member.stop()));
    await rm(logs, { recursive: true, force: true });
  }
}
