import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

/** Live bytes. `large` is the part of the heap in objects of over 128 KiB, which compiled code hardly changes. */
export type Memory = Readonly<Record<'heap' | 'large' | 'buffers', number>>;

/** Returns the NODE_OPTIONS that make each process report its memory on a socket in `folder`. */
export const gaugeOptions = (folder: string): string =>
  `--import=${new URL(`gauge-server.js?${new URLSearchParams({ folder })}`, import.meta.url)}`;

/** Returns the memory of such a process after a full collection. It also writes a heap snapshot if given a path. */
export async function liveMemory(folder: string, pid: number, snapshotPath = ''): Promise<Memory> {
  const socket = connect({ path: join(folder, `${pid}.sock`), signal: AbortSignal.timeout(300_000) });
  socket.write(`${snapshotPath}\n`);
  return JSON.parse(await text(socket));
}

/** Returns a process and its descendants, parents first. */
export function familyOf(pid: number): readonly number[] {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean);
  return [pid, ...children.map(Number).flatMap(familyOf)];
}
