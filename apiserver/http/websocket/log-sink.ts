import type { WebSocketConnection } from '../../../net/websocket.ts';
import type { Sink } from '../../handlers/reply.ts';

const BINARY = 'binary.k8s.io';
const BASE64 = 'base64.binary.k8s.io';

/** Returns the sub-protocols for the response to a log request: one, or none if none was offered. */
export function logProtocols(offered: readonly string[]): readonly string[] | undefined {
  const chosen = offered.find((name) => name === BINARY || name === BASE64);
  return chosen !== undefined ? [chosen] : offered.length === 0 ? [] : undefined;
}

/** Sends a log as binary or base64 messages, after an empty one that opens the stream. Source: wsstream.Reader. */
export function logSink(socket: WebSocketConnection, protocol: string | undefined): Sink {
  const isText = protocol === BASE64;
  const write = (chunk: Buffer): boolean =>
    socket.send(isText ? Buffer.from(chunk.toString('base64')) : chunk, { isText });
  write(Buffer.alloc(0));
  return {
    write,
    writeParts: (parts) => write(Buffer.concat(parts)),
    drained: () => socket.drained(),
    closed: socket.closed,
    destroy: () => socket.destroy(),
  };
}
