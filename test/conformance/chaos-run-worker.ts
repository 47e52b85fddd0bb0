// A program under test that uses only the etcd API: it counts the jobs under /jobs/ and removes them.
// With the argument `atomic` it does both in one transaction; otherwise a fault between them counts a job twice.
// A second argument is a port to listen on. After an error, it pauses until the file that RESUME names exists,
// or exits if EXIT is set.
import { existsSync } from 'node:fs';
import { createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import {
  decodeKeyValue,
  EMPTY_DELETE_RANGE_REQUEST,
  EMPTY_PUT_REQUEST,
  EMPTY_RANGE_REQUEST,
} from '../../proto/gen/etcd.ts';

if (process.argv[3] !== undefined) createServer().listen(Number(process.argv[3]), '127.0.0.1');
const kv = connectKvClient({ endpoints: (process.env['ETCD_ENDPOINTS'] ?? '').split(',') });

async function first(key: string, rangeEnd = '') {
  const [row] = (await kv.range({ ...EMPTY_RANGE_REQUEST, key, rangeEnd })).kvs;
  return row && decodeKeyValue(row);
}

async function work(): Promise<void> {
  const job = await first('/jobs/', '/jobs0');
  if (job === undefined) return;
  const total = Number(Buffer.from((await first('/total'))?.value ?? []).toString());
  const requestPut = { ...EMPTY_PUT_REQUEST, key: '/total', value: Buffer.from(String(total + 1)) };
  const requestDeleteRange = { ...EMPTY_DELETE_RANGE_REQUEST, key: job.key };
  if (process.argv[2] === 'atomic') {
    const success = [
      { request: { case: 'requestPut', requestPut } },
      { request: { case: 'requestDeleteRange', requestDeleteRange } },
    ] as const;
    await kv.txn({ compare: [], success, failure: [] });
  } else {
    await kv.put(requestPut);
    await kv.deleteRange(requestDeleteRange);
  }
}

for (;;) {
  await work().catch(async (error: unknown) => {
    console.error(String(error));
    if (process.env['EXIT'] !== undefined) process.exit(1);
    while (!existsSync(process.env['RESUME'] ?? '.')) await sleep(100);
  });
  await sleep(100);
}
