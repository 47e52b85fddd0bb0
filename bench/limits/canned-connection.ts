import type { Socket } from 'node:net';
import { FrameReader, type FrameSink } from '../../http2/frame-reader.ts';
import {
  Flag,
  FRAME_HEADER_BYTES,
  FrameType,
  MAX_WINDOW_BYTES,
  putFrameHeader,
  putUint32,
  Setting,
  uint31At,
} from '../../http2/protocol.ts';

/** `:status: 200` and `content-type: application/grpc`, without which etcd's own client rejects a response. */
const HEADERS = Buffer.concat([Buffer.from([0x88, 0x0f, 0x10, 0x10]), Buffer.from('application/grpc', 'latin1')]);
/** `grpc-status: 0`, as a literal that is not added to the dynamic table. */
const OK_TRAILERS = Buffer.concat([
  Buffer.from([0x00, 0x0b]),
  Buffer.from('grpc-status', 'latin1'),
  Buffer.from([0x01, 0x30]),
]);
const CANNED_BYTES = 64;
/** Field 3 of a LeaseKeepAliveResponse. Without it etcd's client takes the lease for expired. */
const TTL = [0x18, 60];
const CREDIT_BYTES = 1024 * 1024;

const ANSWER_BYTES = 3 * FRAME_HEADER_BYTES + HEADERS.length + 5 + CANNED_BYTES + OK_TRAILERS.length;

/** The three frames of a response, and the offsets of their stream ids. */
export interface CannedAnswer {
  readonly frames: Buffer;
  readonly idPlaces: readonly number[];
}

/** Every etcd response begins with a header. This one is padded with an unknown field of zeros. */
function messageEndingWith(fields: readonly number[]): Buffer {
  const message = Buffer.alloc(CANNED_BYTES);
  const headerEnd = CANNED_BYTES - fields.length;
  message.set([0x0a, headerEnd - 2, 0x3a, headerEnd - 4]);
  message.set(fields, headerEnd);
  return message;
}

export function cannedAnswer({ isOfLease }: { readonly isOfLease: boolean }): CannedAnswer {
  const frames = Buffer.alloc(ANSWER_BYTES);
  const places: number[] = [];
  let at = 0;
  const frame = (length: number, typeAndFlags: number): void => {
    places.push(at + 5);
    at = putFrameHeader(frames, at, length, typeAndFlags, 0);
  };
  frame(HEADERS.length, (FrameType.HEADERS << 8) | Flag.END_HEADERS);
  at += HEADERS.copy(frames, at);
  frame(5 + CANNED_BYTES, FrameType.DATA << 8);
  at = putUint32(frames, at + 1, CANNED_BYTES);
  at += messageEndingWith(isOfLease ? TTL : []).copy(frames, at);
  frame(OK_TRAILERS.length, (FrameType.HEADERS << 8) | Flag.END_HEADERS | Flag.END_STREAM);
  OK_TRAILERS.copy(frames, at);
  return { frames, idPlaces: places };
}

/** Called with the number of requests in a read. It calls `answer` when they may be answered. */
export type OnRequests = (count: number, answer: () => void) => void;

/** Answers every HTTP/2 request with the same gRPC message, as cheaply as possible. */
export class CannedConnection implements FrameSink {
  readonly #socket: Socket;
  readonly #canned: CannedAnswer;
  readonly #onRequests: OnRequests;
  readonly #reader = new FrameReader(this);
  readonly isClosed = false;
  #streams: number[] = [];
  #uncreditedBytes = 0;

  constructor(socket: Socket, canned: CannedAnswer, onRequests: OnRequests) {
    this.#socket = socket;
    this.#canned = canned;
    this.#onRequests = onRequests;
    socket.write(greeting());
  }

  read(chunk: Buffer): void {
    this.#reader.push(chunk);
    const streams = this.#streams;
    if (streams.length === 0) return;
    this.#streams = [];
    this.#onRequests(streams.length, () => this.#answer(streams));
  }

  onFrame(bytes: Buffer, at: number, end: number): void {
    const type = bytes[at + 3] as number;
    const flags = bytes[at + 4] as number;
    if (type === FrameType.PING && (flags & Flag.ACK) === 0) this.#socket.write(acknowledged(bytes.subarray(at, end)));
    // A request is one frame. Its stream need not end: etcd's program leaves that of a keep-alive open.
    if (type !== FrameType.DATA || end - at === FRAME_HEADER_BYTES) return;
    this.#uncreditedBytes += end - at - FRAME_HEADER_BYTES;
    this.#streams.push(uint31At(bytes, at + 5));
  }

  /** Sends the responses to all requests of one read in one write. */
  #answer(streams: readonly number[]): void {
    const { frames, idPlaces } = this.#canned;
    const answers = Buffer.allocUnsafe(streams.length * ANSWER_BYTES);
    for (const [i, stream] of streams.entries()) {
      const at = i * ANSWER_BYTES;
      frames.copy(answers, at);
      for (const place of idPlaces) putUint32(answers, at + place, stream);
    }
    this.#socket.write(answers);
    if (this.#uncreditedBytes < CREDIT_BYTES) return;
    this.#socket.write(credit(this.#uncreditedBytes));
    this.#uncreditedBytes = 0;
  }
}

function acknowledged(ping: Buffer): Buffer {
  const answer = Buffer.from(ping);
  answer[4] = Flag.ACK;
  return answer;
}

/** Settings that let a client send without end. */
function greeting(): Buffer {
  const settings = Buffer.alloc(FRAME_HEADER_BYTES + 6);
  const at = putFrameHeader(settings, 0, 6, FrameType.SETTINGS << 8, 0);
  settings.writeUInt16BE(Setting.INITIAL_WINDOW_SIZE, at);
  settings.writeUInt32BE(MAX_WINDOW_BYTES, at + 2);
  return Buffer.concat([settings, credit(MAX_WINDOW_BYTES - 65_535)]);
}

function credit(sizeBytes: number): Buffer {
  const frame = Buffer.alloc(FRAME_HEADER_BYTES + 4);
  putUint32(frame, putFrameHeader(frame, 0, 4, FrameType.WINDOW_UPDATE << 8, 0), sizeBytes);
  return frame;
}
