import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { WAITS, withBareMembers } from '../../bench/limits/bare-members.ts';
import { boundOf } from '../../bench/limits/bound.ts';
import { openAll, runLoad } from '../../bench/load.ts';
import { usageOf } from '../../bench/usage.ts';
import type { Workload } from '../../bench/workloads.ts';
import { decodeLeaseKeepAliveResponse } from '../../proto/gen/etcd.ts';
import { temporaryFolder } from '../kit/cluster.ts';
import { run } from './runs.ts';

/** How many members have a log. */
async function logsIn(folder: string): Promise<number> {
  const [logs = ''] = await readdir(folder);
  return (await readdir(join(folder, logs))).length;
}

const REQUEST = new Uint8Array(280);

for (const waitsFor of WAITS) {
  test(`bare members answer requests that wait for ${waitsFor}`, async () => {
    const { path: folder, remove } = await temporaryFolder();
    try {
      await withBareMembers({ folder, members: 3, waitsFor }, async (urls) => {
        const load = { urls, path: '/etcdserverpb.KV/Put', message: () => REQUEST };
        const run = await runLoad({ ...load, connections: 3, clients: 30, seconds: 0.3 });
        assert.ok(run.operations >= 30);
        assert.equal(run.errors, 0);
        assert.equal(await logsIn(folder), waitsFor === 'disks' ? 3 : 0);
      });
    } finally {
      await remove();
    }
  });
}

test('a keep-alive on a stream that stays open gets a live lease', { timeout: 30_000 }, async () => {
  const { path: folder, remove } = await temporaryFolder();
  try {
    await withBareMembers({ folder, members: 1, waitsFor: 'leader' }, async (urls) => {
      const [connection] = await openAll(urls, 1);
      assert.ok(connection !== undefined);
      const answer = await new Promise<Buffer>((resolve) => {
        const onMessage = (bytes: Buffer, start: number, end: number) =>
          resolve(Buffer.from(bytes.subarray(start, end)));
        const stream = connection.stream('/etcdserverpb.Lease/LeaseKeepAlive', { onMessage, onEnd: () => undefined });
        connection.send(stream, REQUEST);
      });
      connection.close();
      assert.equal(decodeLeaseKeepAliveResponse(answer).TTL, 60);
    });
  } finally {
    await remove();
  }
});

test('bare members and etcd take turns, and the bound is the ratio of their pairs', { timeout: 30_000 }, async () => {
  const { path: folder, remove } = await temporaryFolder();
  const etcd = { urls: ['etcd'], usage: () => usageOf([process.pid]), diskUse: async () => ({ syncs: 0, seconds: 0 }) };
  const etcdRates = [100, 200, 50];
  const turns: string[] = [];
  const workload: Workload = {
    ...{ name: 'put', sizes: [] },
    run: async (urls) => {
      turns.push(urls === etcd.urls ? 'etcd' : 'bare');
      return run({ perSecond: urls === etcd.urls ? (etcdRates.shift() ?? 0) : 400 });
    },
  };
  try {
    const options = { folder, members: 1, waitsFor: 'nobody', etcd, extraRounds: 0, log: () => undefined } as const;
    const { perSecond, toEtcd } = await boundOf({ workload, size: { connections: 1, clients: 1 } }, options);
    assert.deepEqual({ perSecond, toEtcd }, { perSecond: 400, toEtcd: { min: 2, median: 4, max: 8 } });
    assert.equal(turns.join(' '), 'bare bare etcd etcd bare bare etcd'); // The first run is the warm-up.
  } finally {
    await remove();
  }
});
