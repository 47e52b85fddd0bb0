import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { PeerRelay } from '../../test/kit/etcd.ts';

const HOST = '127.0.0.2';

/** Relays the connections between members. It starts without a delay, because kube-apiserver starts slowly with one. */
export class Relay {
  readonly #delayMs = new Float64Array(new SharedArrayBuffer(8));
  readonly #worker = new Worker(new URL('./relay-worker.js', import.meta.url), {
    workerData: { delayMs: this.#delayMs, host: HOST },
  });

  readonly listen: PeerRelay = async (ports) => {
    for (const port of ports) {
      this.#worker.postMessage(port);
      await once(this.#worker, 'message');
    }
    return HOST;
  };

  /** Delays each direction by half of `roundTripMs`. */
  setRoundTrip(roundTripMs: number): void {
    this.#delayMs[0] = roundTripMs / 2;
  }

  async close(): Promise<void> {
    await this.#worker.terminate();
  }
}
