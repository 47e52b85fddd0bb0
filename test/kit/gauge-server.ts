/** Loaded into each process that `gauge.ts` measures. A line on its socket asks for its memory, or names a snapshot. */
import { createServer } from 'node:net';
import { join } from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { getHeapSpaceStatistics, writeHeapSnapshot } from 'node:v8';
import { isMainThread } from 'node:worker_threads';
import { collect } from './collect.ts';
import type { Memory } from './gauge.ts';

async function measure(snapshotPath: string): Promise<Memory> {
  // V8 keeps the subject of the last match, and frees buffers after the collection that finds them.
  /./.test('a');
  collect();
  await turn();
  collect();
  if (snapshotPath !== '') writeHeapSnapshot(snapshotPath);
  const { heapUsed, external } = process.memoryUsage();
  const large = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'large_object_space');
  return { heap: heapUsed, large: large?.space_used_size ?? 0, buffers: external };
}

if (isMainThread)
  createServer((socket) =>
    socket.once('data', async (line) => socket.end(JSON.stringify(await measure(String(line).trim())))),
  )
    .listen(join(new URL(import.meta.url).searchParams.get('folder') ?? '', `${process.pid}.sock`))
    .unref();
