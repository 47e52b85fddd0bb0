import assert from 'node:assert/strict';
import { Duplex } from 'node:stream';
import { ApiError } from '../../../apiserver/errors.ts';
import { negotiateOutput } from '../../../apiserver/handlers/negotiation.ts';
import { protocolsOf } from '../../../apiserver/handlers/streams/handshake.ts';
import { declaredLength, parseHead } from '../../../apiserver/http/h2-request.ts';
import { HTTP_LIMITS } from '../../../apiserver/http/limits.ts';
import { bytesOf } from '../../../base/bytes.ts';
import { SlabPool } from '../../../net/http2/frame-writer.ts';
import { HpackDecoder } from '../../../net/http2/hpack-decoder.ts';
import { HpackEncoder } from '../../../net/http2/hpack-encoder.ts';
import { CLIENT_PREFACE, ConnectionError, Flag, FrameType, Setting } from '../../../net/http2/protocol.ts';
import { Session, type SessionOptions } from '../../../net/http2/session.ts';
import { callFields, data, frame, headerBlock, headers, settings, uint32 } from '../../net/http2/frames.ts';
import { repeat, type Target } from '../harness.ts';

const { maxHeaderBytes } = HTTP_LIMITS;
const ignore = (): void => undefined;
const group = { slabs: new SlabPool(), flushSoon: ignore, flushLater: ignore };
const textOf = (...frames: Buffer[]): string => Buffer.concat(frames).toString('latin1');
const block = headerBlock(callFields('/a', { 'content-length': '2' }));
const FRAMES = [
  textOf(
    headers(1, callFields('/a')),
    data(1, Buffer.of(1, 7, 0), Flag.PADDED),
    headers(1, [['a', 'b']], Flag.END_STREAM),
  ),
  textOf(
    frame(FrameType.HEADERS, 0, 3, block.subarray(0, 9)),
    frame(FrameType.CONTINUATION, Flag.END_HEADERS, 3, block.subarray(9)),
    frame(FrameType.WINDOW_UPDATE, 0, 3, uint32(5)),
    settings([Setting.INITIAL_WINDOW_SIZE, 9], [Setting.HEADER_TABLE_SIZE, 0]),
    frame(FrameType.RST_STREAM, 0, 3, uint32(8)),
  ),
  textOf(
    frame(FrameType.PING, 0, 0, uint32(1, 2)),
    frame(FrameType.PRIORITY, 0, 1, Buffer.alloc(5)),
    frame(FrameType.GOAWAY, 0, 0, uint32(1, 0)),
  ),
];

/** Feeds frames to a session in pieces. Returns whether it is still open, followed by the URLs of its requests. */
function receive(role: SessionOptions['role'], text: string, pieceBytes: number): readonly unknown[] {
  const socket = new Duplex({ read: ignore, write: ignore });
  const [urls, defects]: [string[], unknown[]] = [[], []];
  const options: SessionOptions = {
    role,
    maxStreams: 100,
    maxHeaderBytes,
    streamWindowBytes: 65_536,
    keepalive: { timeMs: 60_000, timeoutMs: 60_000, onlyInUse: true },
    onRequest(stream, fields, count) {
      const head = parseHead(stream.id, fields, count);
      stream.declaredBytes = declaredLength(stream.id, head);
      urls.push(head.url);
      session.headers(stream, (encoder) => encoder.keep(':status', '200'), false);
      session.data(stream, block, true);
    },
    onClosed: ignore,
    onDefect: (error) => defects.push(error),
  };
  const session = new Session(socket, options, group);
  if (role === 'server') socket.emit('data', Buffer.from(CLIENT_PREFACE));
  else for (const isEnd of [true, false]) session.request((encoder) => encoder.keep(':path', '/'), isEnd);
  const bytes = Buffer.concat([settings([Setting.INITIAL_WINDOW_SIZE, 1]), bytesOf(text)]);
  for (let at = 0; at < bytes.length; at += pieceBytes) socket.emit('data', bytes.subarray(at, at + pieceBytes));
  const isOpen = !session.isClosed;
  session.destroy();
  socket.emit('close');
  assert.ifError(defects[0]);
  return [isOpen, ...urls];
}

const sessionTarget = (role: SessionOptions['role']): Target => ({
  samples: FRAMES,
  maxLength: maxHeaderBytes,
  run(text) {
    const whole = receive(role, text, 65_536);
    assert.deepEqual(receive(role, text, 7), whole);
    return whole[0];
  },
});

function decodeFields(bytes: Uint8Array): readonly (readonly [string, string])[] {
  const decoder = new HpackDecoder(maxHeaderBytes);
  decoder.decode(bytes, 0, bytes.length);
  return decoder.fields.map(({ name, value }) => [name, value]);
}

/** What an unauthenticated peer may send. */
export const HTTP_TARGETS: Readonly<Record<string, Target>> = {
  'http2-server': sessionTarget('server'),
  'http2-client': sessionTarget('client'),
  hpack: {
    // The second is a table size, and then RFC 7541 C.4.1 and C.4.2.
    samples: [
      textOf(block),
      textOf(Buffer.from('3fe101828684418cf1e3c2e5f23a6ba0ab90f4ff828684be5886a8eb10649cbf', 'hex')),
    ],
    maxLength: maxHeaderBytes,
    errors: [ConnectionError],
    run(text) {
      const [fields, encoder] = [decodeFields(bytesOf(text)), new HpackEncoder()];
      encoder.begin();
      for (const [name, value] of fields) encoder.keep(name, value);
      assert.doesNotThrow(() => assert.deepEqual(decodeFields(encoder.block), fields));
    },
  },
  'header-values': {
    samples: [
      'application/json;as=Table;g=meta.k8s.io;v="v1";q=0.9, */*',
      'keep-alive, Upgrade',
      'base64url.bearer.authorization.k8s.io.YQ, v5',
    ],
    maxLength: maxHeaderBytes,
    errors: [ApiError],
    run(text) {
      for (const connection of [text, 'upgrade'])
        protocolsOf({ upgrade: 'websocket', connection, 'sec-websocket-protocol': text });
      negotiateOutput(text, { forms: ['Table'] });
    },
    pumps: [repeat(['', 'a'])],
  },
};
