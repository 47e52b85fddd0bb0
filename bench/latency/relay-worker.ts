// The thread that relays TCP connections and delays their bytes. It gets a port, and answers when it listens.
import { connect, createServer, type Socket } from 'node:net';
import { parentPort, workerData } from 'node:worker_threads';

const { delayMs, host } = workerData as { readonly delayMs: Float64Array; readonly host: string };
const SOCKET = { noDelay: true, allowHalfOpen: true };
/** Timers are accurate to this time, so the end of a delay is spent in short sleeps, between which sockets are read. */
const TIMER_MS = 1.5;
const SLEEP_MS = 0.1;
const NEVER_NOTIFIED = new Int32Array(new SharedArrayBuffer(4));

/** Ordered by time. The closed loops of the loads bound it. */
const queue: { readonly dueMs: number; readonly deliver: () => void }[] = [];

parentPort?.on('message', (port: number) => {
  const server = createServer(SOCKET, (client) => {
    const upstream = connect({ ...SOCKET, host: '127.0.0.1', port });
    forward(client, upstream);
    forward(upstream, client);
  });
  server.listen(port, host, () => parentPort?.postMessage(port));
});

function forward(from: Socket, to: Socket): void {
  from.on('data', (bytes) => delay(() => to.write(bytes)));
  from.on('end', () => delay(() => to.end()));
  from.on('error', () => delay(() => to.destroy()));
}

function delay(deliver: () => void): void {
  if (queue.push({ dueMs: performance.now() + (delayMs[0] ?? 0), deliver }) === 1) setImmediate(deliverDue);
}

function deliverDue(): void {
  while (queue[0] !== undefined && queue[0].dueMs <= performance.now()) queue.shift()?.deliver();
  if (queue[0] === undefined) return;
  const leftMs = queue[0].dueMs - performance.now();
  if (leftMs > TIMER_MS) {
    setTimeout(deliverDue, leftMs - TIMER_MS);
  } else {
    Atomics.wait(NEVER_NOTIFIED, 0, 0, Math.min(leftMs, SLEEP_MS));
    setImmediate(deliverDue);
  }
}
