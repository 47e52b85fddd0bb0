import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { PeerRelay } from '../../test/kit/etcd.ts';

const HOST = '127.0.0.2';

/** Calls `use` with a relay that adds half of `roundTripMs` in each direction, without limiting the bandwidth. */
export async function withRelay<T>(roundTripMs: number, use: (relay: PeerRelay) => Promise<T>): Promise<T> {
  const workerData = { delayMs: roundTripMs / 2, host: HOST };
  const worker = new Worker(new URL('./relay-worker.js', import.meta.url), { workerData });
  try {
    return await use(async (ports) => {
      for (const port of ports) {
        worker.postMessage(port);
        await once(worker, 'message');
      }
      return HOST;
    });
  } finally {
    await worker.terminate();
  }
}
