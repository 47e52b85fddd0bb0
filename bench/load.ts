import { GrpcConnection } from './grpc-connection.ts';
import { LatencyHistogram } from './histogram.ts';

/** The result of one run of a load. Latencies in milliseconds. */
export interface LoadResult {
  readonly operations: number;
  readonly errors: number;
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly seconds: number;
  /**
   * The generator's own CPU time in seconds. If it is close to `seconds`, the generator was the bottleneck and the run
   * does not measure the server.
   */
  readonly generatorCpuSeconds: number;
}

/** How many connections, and how many closed loops on them. */
export interface Size {
  readonly connections: number;
  readonly clients: number;
}

export interface Load {
  readonly urls: readonly string[];
  readonly path: string;
  /** The request message of operation `n` (without gRPC's five bytes). */
  readonly message: (n: number) => Uint8Array;
  readonly connections: number;
  /** Closed loop: each client sends its next request when the last one is answered. Spread over the connections. */
  readonly clients: number;
  readonly seconds: number;
  /** Ends the run earlier when it is aborted. */
  readonly signal?: AbortSignal;
}

/** Drives one unary gRPC method with `clients` closed loops. Rejects when a server does not take connections. */
export async function runLoad(load: Load): Promise<LoadResult> {
  const { path, message, signal } = load;
  const connections = await openAll(load.urls, load.connections);
  const meter = new Meter();
  const endMs = performance.now() + load.seconds * 1000;
  let n = 0;
  const client = (connection: GrpcConnection): Promise<void> =>
    new Promise((resolve) => {
      const next = (): void => {
        const sentMs = performance.now();
        if (sentMs >= endMs || signal?.aborted === true || connection.isClosed) {
          resolve();
          return;
        }
        connection.unary(path, message(n++), {
          onMessage: () => undefined,
          onEnd: (status) => {
            if (status === 0) meter.latencies.add(performance.now() - sentMs);
            else meter.errors++;
            next();
          },
        });
      };
      next();
    });
  await Promise.all(
    Array.from({ length: load.clients }, (_, i) => client(connections[i % connections.length] as GrpcConnection)),
  );
  const result = meter.result(meter.latencies.count);
  for (const connection of connections) connection.close();
  return result;
}

/** Measures one run, from construction until `result`. */
export class Meter {
  readonly latencies = new LatencyHistogram();
  errors = 0;
  readonly #cpuBefore = process.cpuUsage();
  readonly #startedMs = performance.now();

  result(operations: number): LoadResult {
    const seconds = (performance.now() - this.#startedMs) / 1000;
    return {
      operations,
      errors: this.errors,
      perSecond: operations / seconds,
      p50Ms: this.latencies.quantile(0.5),
      p99Ms: this.latencies.quantile(0.99),
      seconds,
      generatorCpuSeconds: cpuSecondsSince(this.#cpuBefore),
    };
  }
}

export function openAll(urls: readonly string[], count: number): Promise<readonly GrpcConnection[]> {
  return Promise.all(Array.from({ length: count }, (_, i) => GrpcConnection.open(urls[i % urls.length] ?? '')));
}

/** Returns user and system time of this process since `before`. */
function cpuSecondsSince(before: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1e6;
}
