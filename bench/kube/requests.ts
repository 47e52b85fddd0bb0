import { type LoadResult, Meter } from '../load.ts';
import { ApiConnection, type ApiTarget, type Method } from './api-connection.ts';

/** One request, and the parts of its response that the load needs. */
export interface PlannedRequest {
  readonly method: Method;
  readonly path: string;
  readonly body?: Uint8Array;
}

export interface RequestLoad {
  readonly target: ApiTarget;
  readonly connections: number;
  /** The number of closed-loop clients, spread over the connections. */
  readonly clients: number;
  readonly seconds: number;
  /** The n-th request of a loop. */
  readonly request: (n: number) => PlannedRequest;
  readonly wantedStatus: number;
}

/** Drives an API server with closed loops; responses are drained and counted. */
export async function runRequests(load: RequestLoad): Promise<LoadResult> {
  const connections = await ApiConnection.openAll(load.target, load.connections);
  const meter = new Meter();
  let n = 0;
  const endMs = performance.now() + load.seconds * 1000;
  const client = (connection: ApiConnection): Promise<void> =>
    new Promise((resolve) => {
      const next = (): void => {
        const sentMs = performance.now();
        if (sentMs >= endMs || connection.isClosed) {
          resolve();
          return;
        }
        const { method, path, body } = load.request(n++);
        const onEnd = (status: number): void => {
          if (status === load.wantedStatus) meter.latencies.add(performance.now() - sentMs);
          else meter.errors++;
          next();
        };
        connection.request(method, path, body, { onEnd });
      };
      next();
    });
  await Promise.all(
    Array.from({ length: load.clients }, (_, i) => client(connections[i % connections.length] as ApiConnection)),
  );
  const result = meter.result(meter.latencies.count);
  for (const connection of connections) connection.close();
  return result;
}

/** Lists a collection in pages repeatedly; an operation is one whole list. */
export async function runPagedLists(load: {
  readonly target: ApiTarget;
  readonly path: string;
  readonly pageObjects: number;
  readonly seconds: number;
}): Promise<LoadResult> {
  const connection = await ApiConnection.open(load.target);
  const meter = new Meter();
  const endMs = performance.now() + load.seconds * 1000;
  while (performance.now() < endMs) {
    const sentMs = performance.now();
    let token: string | undefined = '';
    while (token !== undefined) {
      const after: string = token === '' ? '' : `&continue=${encodeURIComponent(token)}`;
      const page = await headOf(connection, `${load.path}?limit=${load.pageObjects}${after}`);
      if (page.status !== 200) meter.errors++;
      token = /"continue":"([^"]+)"/.exec(page.head)?.[1];
    }
    meter.latencies.add(performance.now() - sentMs);
  }
  const result = meter.result(meter.latencies.count);
  connection.close();
  return result;
}

/** The prefix that contains a list's metadata in both servers' responses. */
const HEAD_BYTES = 2_048;

async function headOf(
  connection: ApiConnection,
  path: string,
): Promise<{ readonly status: number; readonly head: string }> {
  let head = '';
  const status = await new Promise<number>((onEnd) => {
    connection.request('GET', path, undefined, {
      onData: (piece) => {
        if (head.length < HEAD_BYTES) head += piece.toString('latin1', 0, HEAD_BYTES);
      },
      onEnd,
    });
  });
  return { status, head };
}
