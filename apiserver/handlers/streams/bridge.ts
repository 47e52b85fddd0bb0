import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Received } from '../../../net/http-response.ts';
import { HANDLER_LIMITS } from '../limits.ts';
import type { Reply } from '../reply.ts';

/** The connection to a kubelet. */
export type Upgraded = NonNullable<Received['upgraded']>;

/** The other end of a client's WebSocket. */
export interface Relay {
  /** Takes a message of the client, from which nothing more is read until it resolves. It never rejects. */
  readonly receive: (message: Buffer) => Promise<void>;
  /** The messages for the client, which are requested as it reads. The WebSocket is closed after the last one. */
  readonly messages: AsyncIterable<Buffer> | Iterable<Buffer>;
}

/** Returns the reply that accepts a WebSocket and connects it to a relay. `server` is closed when either has ended. */
export async function bridge(
  { key, protocol }: { readonly key: string; readonly protocol: string | undefined },
  start: () => Relay,
  server?: Duplex,
): Promise<Reply> {
  const { acceptWebSocket } = await import('../../../net/websocket.ts');
  const open = async (client: Duplex, head: Buffer): Promise<void> => {
    let received = Promise.resolve();
    const webSocket = acceptWebSocket(client, {
      key,
      head,
      headers: { 'sec-websocket-protocol': protocol ?? [] },
      maxMessageBytes: HANDLER_LIMITS.maxStreamMessageBytes,
      highWaterBytes: 0,
      // A slow client still has output to read before it sees the close frame.
      closeTimeoutMs: HANDLER_LIMITS.tunnelFlushIdleMs,
      onMessage: (message): void => {
        webSocket?.pause();
        const done = received.then(async (): Promise<void> => {
          await relay.receive(message);
          if (received === done) webSocket?.resume();
        });
        received = done;
      },
    });
    if (webSocket === undefined) return void server?.destroy();
    const relay = start();
    limitIdleTime(client, HANDLER_LIMITS.streamIdleMs);
    webSocket.closed.addEventListener('abort', () => {
      limitIdleTime(server, HANDLER_LIMITS.tunnelFlushIdleMs);
      void received.then(() => server?.end(() => server.destroy()));
    });
    try {
      for await (const message of relay.messages)
        if (!webSocket.send(message, { isText: false })) await webSocket.drained();
    } finally {
      server?.destroy();
      limitIdleTime(client, HANDLER_LIMITS.tunnelFlushIdleMs);
      webSocket.close();
    }
  };
  return { type: 'tunnel', status: 101, headers: {}, open };
}

function limitIdleTime(socket: Duplex | undefined, timeoutMs: number): void {
  if (socket instanceof Socket) socket.setTimeout(timeoutMs, () => socket.destroy());
}
