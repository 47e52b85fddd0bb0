import { once } from 'node:events';
import { type Duplex, PassThrough, Writable } from 'node:stream';
import { controlFrame, dataFrames, type Frame, lastFrame, readFrames, TYPE } from '../../net/spdy/frames.ts';
import { headerDecoder, headerEncoder } from '../../net/spdy/headers.ts';

/** The subset of SPDY/3.1 that a server needs for the streams of `exec` and `port-forward` clients. */

/** One stream that the client has opened. */
export interface SpdyStream {
  readonly headers: ReadonlyMap<string, string>;
  readonly input: PassThrough;
  readonly output: Writable;
}

export interface SpdyOptions {
  /** The bytes that the client sent after its request. */
  readonly head: Buffer;
  readonly protocol: string;
  /** Called for each stream once its headers have arrived. */
  readonly onStream: (stream: SpdyStream) => void;
}

/** Accepts an upgrade, and serves SPDY until the connection ends. Errors: those of a malformed frame. */
export async function serveSpdy(socket: Duplex, { head, protocol, onStream }: SpdyOptions): Promise<void> {
  const lines = ['connection: Upgrade', 'upgrade: SPDY/3.1', `x-stream-protocol-version: ${protocol}`];
  socket.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join('\r\n')}\r\n\r\n`);
  const streams = new Map<number, SpdyStream>();
  const [decode, encode] = [headerDecoder(), headerEncoder()];
  const take = async ({ type, id, payload, isLast }: Frame): Promise<void> => {
    const input = streams.get(id)?.input;
    if (type === TYPE.data && input?.writable && !input.write(payload)) await once(input, 'drain');
    if (type === TYPE.rstStream || (type === TYPE.data && isLast)) input?.end();
    if (type === TYPE.ping) socket.write(controlFrame(TYPE.ping, id));
    if (type === TYPE.goAway) socket.end();
    if (type !== TYPE.synStream) return;
    const stream = {
      headers: await decode(payload.subarray(6)),
      input: new PassThrough(),
      output: outputOf(socket, id),
    };
    streams.set(id, stream);
    socket.write(controlFrame(TYPE.synReply, id, encode({})));
    if (isLast) stream.input.end();
    onStream(stream);
  };
  try {
    for await (const frame of readFrames(socket, head)) await take(frame);
  } finally {
    for (const stream of streams.values()) stream.input.end();
    socket.destroy();
  }
}

/** Output for a client that has gone is dropped. */
const outputOf = (socket: Duplex, id: number): Writable =>
  new Writable({
    write: (data, _, done) => void socket.write(dataFrames(id, data), () => done()),
    final: (done) => void socket.write(lastFrame(id), () => done()),
  });
