import { Client } from './client.ts';

const EVERY_MS = 100;

export interface Latencies {
  readonly p99Ms: number;
  readonly maxMs: number;
  /** Reads that a server answered with an error. Those during which no master was listening are not counted. */
  readonly rejected: number;
}

/** Reads one small object ten times a second. It is an open loop: a slow read does not delay the next one. */
export class Probe {
  readonly #client: Client;
  readonly #timer: NodeJS.Timeout;
  readonly #pending = new Set<{ readonly startMs: number }>();
  #waitsMs: number[] = [];
  #rejected = 0;

  constructor(ports: readonly number[]) {
    this.#client = new Client(ports);
    this.#timer = setInterval(() => void this.#read(), EVERY_MS);
  }

  /** Returns the latencies since the last call. A read that is still waiting counts with its time so far. */
  take(): Latencies {
    const waiting = [...this.#pending].map(({ startMs }) => performance.now() - startMs);
    const sorted = [...this.#waitsMs, ...waiting].sort((a, b) => a - b);
    const rejected = this.#rejected;
    [this.#waitsMs, this.#rejected] = [[], 0];
    return { p99Ms: sorted[Math.floor(sorted.length * 0.99)] ?? 0, maxMs: sorted.at(-1) ?? 0, rejected };
  }

  stop(): Promise<void> {
    clearInterval(this.#timer);
    return this.#client.close();
  }

  async #read(): Promise<void> {
    const read = { startMs: performance.now() };
    this.#pending.add(read);
    const { status } = await this.#client.send('GET', '/api/v1/namespaces/default');
    this.#pending.delete(read);
    if (status !== 0) this.#waitsMs.push(performance.now() - read.startMs);
    if (status !== 0 && status !== 200) this.#rejected++;
  }
}
