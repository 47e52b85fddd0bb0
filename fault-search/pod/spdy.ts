import { once } from 'node:events';
import { type Duplex, PassThrough, Writable } from 'node:stream';
import { constants, createDeflate, createInflate, type Deflate, type Inflate } from 'node:zlib';

/** The subset of SPDY/3.1 that a server needs for the streams of `exec` and `port-forward` clients. */

const TYPE = { synStream: 1, synReply: 2, rstStream: 3, ping: 6, goAway: 7 } as const;
const FIN = 1;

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
  const inflate = createInflate({ dictionary: DICTIONARY });
  const deflate = createDeflate({ dictionary: DICTIONARY });
  const control = (type: number, payload: Buffer): void =>
    void socket.write(Buffer.concat([Buffer.from([0x80, 3, 0, type]), uint32(payload.length), payload]));
  const take = async (first: Buffer, payload: Buffer, flags: number): Promise<void> => {
    const id = payload.length >= 4 ? payload.readUInt32BE(0) & 0x7fffffff : 0;
    if ((first.readUInt8(0) & 0x80) === 0) {
      const input = streams.get(first.readUInt32BE(0))?.input;
      if (input?.writable && !input.write(payload)) await once(input, 'drain');
      if ((flags & FIN) !== 0) input?.end();
      return;
    }
    const type = first.readUInt16BE(2);
    if (type === TYPE.ping) control(TYPE.ping, payload);
    if (type === TYPE.rstStream) streams.get(id)?.input.end();
    if (type === TYPE.goAway) socket.end();
    if (type !== TYPE.synStream) return;
    const headers = headersOf(await inflated(inflate, payload.subarray(10)));
    const stream = { headers, input: new PassThrough(), output: outputOf(socket, id) };
    streams.set(id, stream);
    control(TYPE.synReply, Buffer.concat([uint32(id), await deflated(deflate, uint32(0))]));
    if ((flags & FIN) !== 0) stream.input.end();
    onStream(stream);
  };
  try {
    for await (const frame of framesOf(socket, head))
      await take(frame.subarray(0, 4), frame.subarray(8), frame.readUInt8(4));
  } finally {
    for (const stream of streams.values()) stream.input.end();
    socket.destroy();
  }
}

async function* framesOf(socket: Duplex, head: Buffer): AsyncGenerator<Buffer> {
  let held = Buffer.alloc(0);
  for (let chunk: Buffer | undefined = head; chunk !== undefined; chunk = await nextChunk(socket)) {
    held = Buffer.concat([held, chunk]);
    while (held.length >= 8) {
      const end = 8 + (held.readUInt32BE(4) & 0xffffff);
      if (held.length < end) break;
      yield held.subarray(0, end);
      held = held.subarray(end);
    }
  }
}

/** Output for a client that has gone is dropped. */
function outputOf(socket: Duplex, id: number): Writable {
  const send = (data: Buffer, flags: number, done: () => void): void =>
    void socket.write(Buffer.concat([uint32(id), lengthWith(flags, data.length), data]), () => done());
  return new Writable({
    write: (data, _, done) => send(data, 0, done),
    final: (done) => send(Buffer.alloc(0), FIN, done),
  });
}

const uint32 = (value: number): Buffer => {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
};
const lengthWith = (flags: number, length: number): Buffer => uint32(flags * 0x1000000 + length);

/** Undefined when the connection has ended. */
function nextChunk(socket: Duplex): Promise<Buffer | undefined> {
  const chunk = socket.read() as Buffer | null;
  if (chunk !== null) return Promise.resolve(chunk);
  if (socket.destroyed || socket.readableEnded) return Promise.resolve(undefined);
  return new Promise((resolve) => {
    const done = (): void => {
      for (const event of EVENTS) socket.off(event, done);
      resolve((socket.read() as Buffer | null) ?? (socket.readable ? Buffer.alloc(0) : undefined));
    };
    for (const event of EVENTS) socket.once(event, done);
  });
}
const EVENTS = ['readable', 'end', 'close', 'error'] as const;

/** Names and values, each with its length before it. */
function headersOf(block: Buffer): ReadonlyMap<string, string> {
  let at = 4;
  const text = (): string => {
    const end = at + 4 + block.readUInt32BE(at);
    const found = block.toString('utf8', at + 4, end);
    at = end;
    return found;
  };
  return new Map(Array.from({ length: block.readUInt32BE(0) }, () => [text(), text()]));
}

/** All header blocks of a direction are one stream of zlib, flushed after each. */
function inflated(inflate: Inflate, block: Buffer): Promise<Buffer> {
  return passed(inflate, (done) => inflate.write(block, done));
}
function deflated(deflate: Deflate, block: Buffer): Promise<Buffer> {
  return passed(deflate, (done) => {
    deflate.write(block);
    deflate.flush(constants.Z_SYNC_FLUSH, done);
  });
}
async function passed(through: Inflate | Deflate, feed: (done: () => void) => void): Promise<Buffer> {
  const chunks: Buffer[] = [];
  const onData = (chunk: Buffer): void => void chunks.push(chunk);
  through.on('data', onData);
  await new Promise<void>((resolve, reject) => {
    through.removeAllListeners('error').on('error', reject);
    feed(resolve);
  });
  await new Promise((resolve) => setImmediate(resolve));
  through.off('data', onData);
  return Buffer.concat(chunks);
}

/** Text that header blocks are compressed against, in the protocol's order. Source: SPDY/3, §2.6.10.1. */
const NAMES = `options head post put delete trace accept accept-charset accept-encoding accept-language accept-ranges age allow
  authorization cache-control connection content-base content-encoding content-language content-length content-location
  content-md5 content-range content-type date etag expect expires from host if-match if-modified-since if-none-match
  if-range if-unmodified-since last-modified location max-forwards pragma proxy-authenticate proxy-authorization range
  referer retry-after server te trailer transfer-encoding upgrade user-agent vary via warning www-authenticate method get
  status 200_OK version HTTP/1.1 url public set-cookie keep-alive origin`;
const REST = [
  '100101201202205206300302303304305306307402405406407408409410411412413414415416417502504505',
  '203 Non-Authoritative Information204 No Content301 Moved Permanently400 Bad Request401 Unauthorized403 Forbidden',
  '404 Not Found500 Internal Server Error501 Not Implemented503 Service Unavailable',
  'Jan Feb Mar Apr May Jun Jul Aug Sept Oct Nov Dec 00:00:00 Mon, Tue, Wed, Thu, Fri, Sat, Sun, GMT',
  'chunked,text/html,image/png,image/jpg,image/gif,application/xml,application/xhtml+xml,text/plain,text/javascript,',
  'publicprivatemax-age=gzip,deflate,sdchcharset=utf-8charset=iso-8859-1,utf-,*,enq=0.',
];
const DICTIONARY = Buffer.concat([
  ...NAMES.split(/\s+/).flatMap((name) => [uint32(name.length), Buffer.from(name.replace('_', ' '))]),
  Buffer.from(REST.join('')),
]);
