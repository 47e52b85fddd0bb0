import { PREFIX_BYTES } from '../../etcd-client/message-reader.ts';
import { GrpcCode, type GrpcStatus } from '../../etcd-client/status.ts';
import type { FieldSet, HpackEncoder } from '../../net/http2/hpack-encoder.ts';
import { putUint32 } from '../../net/http2/protocol.ts';
import type { Session } from '../../net/http2/session.ts';
import type { Stream, WriteFields } from '../../net/http2/stream.ts';

/** Longer status messages are truncated. */
const MAX_STATUS_TEXT = 1_024;

/** The status of a successful call. */
export const OK: GrpcStatus = { code: GrpcCode.OK, text: '' };

// All responses have the same headers, so HPACK encodes each in one byte after the first response.
const HEADERS: FieldSet = [
  [':status', '200'],
  ['content-type', 'application/grpc'],
];
const OK_TRAILERS: FieldSet = [['grpc-status', '0']];

/** Writes the response headers. */
export const writeHeaders: WriteFields = (encoder) => encoder.keepAll(HEADERS);
const writeOk: WriteFields = (encoder) => encoder.keepAll(OK_TRAILERS);

/** Returns a writer for a call's trailers. */
export function statusWriter(status: GrpcStatus): WriteFields {
  return status === OK ? writeOk : (encoder) => putStatus(encoder, status);
}

/** The message prefix: the compression flag (always 0) and the length. It is reused, and copied when it is sent. */
const prefix = new Uint8Array(PREFIX_BYTES);

/** Sends the response headers. Call it once, before the first message. */
export function sendHeaders(session: Session, stream: Stream): void {
  session.headers(stream, writeHeaders, false);
}

/**
 * Sends `message` and `tail` as one message. Returns false if the stream's queue is full; `onRoom` reports when it
 * drains.
 */
export function sendMessage(session: Session, stream: Stream, message: Uint8Array, tail: Uint8Array): boolean {
  putUint32(prefix, 1, message.length + tail.length);
  return session.framed(stream, prefix, message, tail);
}

/** Sends the trailers after the queued messages. The headers must have been sent. */
export function sendStatus(session: Session, stream: Stream, status: GrpcStatus): void {
  session.trailers(stream, statusWriter(status));
}

/** Sends a trailers-only response. `acceptEncoding` adds the list of supported compressions. */
export function refuse(
  session: Session,
  stream: Stream,
  status: GrpcStatus,
  { httpStatus = 200, acceptEncoding = false } = {},
): void {
  session.headers(
    stream,
    (encoder) => {
      encoder.keep(':status', String(httpStatus));
      encoder.keep('content-type', 'application/grpc');
      if (acceptEncoding) encoder.once('grpc-accept-encoding', 'gzip');
      putStatus(encoder, status);
    },
    true,
  );
}

function putStatus(encoder: HpackEncoder, { code, text }: GrpcStatus): void {
  encoder.once('grpc-status', String(code));
  if (text !== '') encoder.once('grpc-message', percentEncoded(text.slice(0, MAX_STATUS_TEXT)));
}

/** Percent-encodes a grpc-message: every UTF-8 byte except printable ASCII. Source: gRPC over HTTP/2. */
function percentEncoded(text: string): string {
  if (/^[ -$&-~]*$/.test(text)) return text;
  return Array.from(Buffer.from(text, 'utf8'), (byte) =>
    byte >= 0x20 && byte <= 0x7e && byte !== 0x25
      ? String.fromCharCode(byte)
      : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`,
  ).join('');
}
