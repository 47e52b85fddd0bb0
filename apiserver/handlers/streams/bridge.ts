import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Clock } from '../../../io/interfaces.ts';
import { every } from '../../../io/timers.ts';
import type { Received } from '../../../net/http-response.ts';
import type { OnPiece } from '../../../net/websocket-pieces.ts';
import { HANDLER_LIMITS } from '../limits.ts';
import type { Reply } from '../reply.ts';

/** The connection to a kubelet. */
export type Upgraded = NonNullable<Received['upgraded']>;

/** The other end of a client's WebSocket. */
export interface Relay {
  /** Takes a piece of a message. Nothing more is read from the client until it resolves. It never rejects. */
  readonly receive: (...piece: Parameters<OnPiece>) => Promise<void>;
  /** The messages for the client, which are requested as it reads. The WebSocket is closed after the last one. */
  readonly messages: AsyncIterable<Buffer> | Iterable<Buffer>;
}

/** Returns the reply that accepts a WebSocket and connects it to a relay. `server` is closed when either has ended. */
export async function bridge(
  { key, protocol, clock }: { readonly clock: Clock; readonly key: string; readonly protocol: string | undefined },
  start: () => Relay,
  server?: Duplex,
): Promise<Reply> {
  const { acceptStreamingWebSocket } = await import('../../../net/websocket.ts');
  const open = async (client: Duplex, head: Buffer): Promise<void> => {
    let received = Promise.resolve();
    let isStalled = false;
    const probe = (): void => {
      isStalled = true;
      webSocket?.probe();
    };
    const webSocket = acceptStreamingWebSocket(client, {
      key,
      head,
      headers: { 'sec-websocket-protocol': protocol ?? [] },
      maxMessageBytes: HANDLER_LIMITS.maxStreamMessageBytes,
      highWaterBytes: 0,
      // A slow client still has output to read before it sees the close frame.
      closeTimeoutMs: HANDLER_LIMITS.tunnelFlushIdleMs,
      onPiece: (piece, position): void => {
        webSocket?.pause();
        const done = received.then(async (): Promise<void> => {
          const stopProbes = every(clock, HANDLER_LIMITS.stalledInputMs, probe);
          await relay.receive(piece, position);
          stopProbes();
          isStalled = false;
          if (received === done) webSocket?.resume();
        });
        received = done;
      },
    });
    if (webSocket === undefined) return void server?.destroy();
    const relay = start();
    limitIdleTime(client, HANDLER_LIMITS.streamIdleMs);
    webSocket.closed.addEventListener('abort', () => {
      if (isStalled) server?.destroy();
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
