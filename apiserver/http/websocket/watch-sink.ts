import type { WebSocketConnection } from '../../../net/websocket.ts';
import type { Sink } from '../../handlers/reply.ts';

/**
 * Sends a stream of events as messages, one for each event: JSON as text, protobuf as bytes. Every chunk that is
 * written must hold whole events, as watches write them.
 */
export function eventSink(socket: WebSocketConnection, contentType: string): Sink {
  const isText = contentType.startsWith('application/json');
  const split = isText ? lines : lengthDelimited;
  const write = (chunk: Buffer): boolean => {
    let isOpen = true;
    for (const event of split(chunk)) isOpen = socket.send(event, { isText });
    return isOpen;
  };
  return {
    write,
    writeParts: (parts) => write(Buffer.concat(parts)),
    drained: () => socket.drained(),
    closed: socket.closed,
    destroy: () => socket.destroy(),
  };
}

function* lines(chunk: Buffer): Generator<Buffer> {
  for (let start = 0; start < chunk.length; ) {
    const end = chunk.indexOf(0x0a, start);
    const next = end < 0 ? chunk.length : end + 1;
    yield chunk.subarray(start, next);
    start = next;
  }
}

/** Strips the four-byte length before each event, which a message does not need. */
function* lengthDelimited(chunk: Buffer): Generator<Buffer> {
  for (let start = 0; start + 4 <= chunk.length; ) {
    const end = start + 4 + chunk.readUInt32BE(start);
    yield chunk.subarray(start + 4, end);
    start = end;
  }
}
