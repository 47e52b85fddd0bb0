/** The frames of SPDY/3.1 that Kubernetes uses. Its implementation has no flow control besides TCP's. */
import type { Duplex } from 'node:stream';
import { SPDY_LIMITS } from '../limits.ts';

/** The types of frames. Data frames have none on the wire. */
export const TYPE = { data: -1, synStream: 1, synReply: 2, rstStream: 3, ping: 6, goAway: 7 } as const;
const FIN = 1;
const HEAD_BYTES = 8;

/** A control frame, or a piece of a data frame. */
export interface Frame {
  readonly type: number;
  /** The ID of the stream or the ping. */
  readonly id: number;
  /** Of a control frame: the bytes after the ID. */
  readonly payload: Buffer;
  /** Whether the sender has finished the stream. */
  readonly isLast: boolean;
}

/** Thrown when the other end breaks the protocol. */
export class SpdyError extends Error {
  override readonly name = 'SpdyError';
}

/** Yields frames until the connection ends. Data is yielded as it arrives, and never collected. Errors: SpdyError. */
export async function* readFrames(socket: Duplex, head: Buffer): AsyncGenerator<Frame> {
  let held = head;
  const take = async (minBytes: number, maxBytes = minBytes): Promise<Buffer | undefined> => {
    while (held.length < minBytes) {
      const chunk = await nextChunk(socket);
      if (chunk === undefined) return undefined;
      held = held.length === 0 ? chunk : Buffer.concat([held, chunk]);
    }
    const taken = held.subarray(0, maxBytes);
    held = held.subarray(maxBytes);
    return taken;
  };
  for (let first = await take(HEAD_BYTES); first !== undefined; first = await take(HEAD_BYTES)) {
    const isControl = first.readInt8(0) < 0;
    const hasFin = (first.readUInt8(4) & FIN) !== 0;
    let leftBytes = first.readUIntBE(5, 3);
    if (isControl && (leftBytes < 4 || leftBytes > SPDY_LIMITS.controlBytes))
      throw new SpdyError(`a SPDY control frame has ${leftBytes} bytes`);
    do {
      const payload = await take(isControl ? leftBytes : Math.min(leftBytes, 1), leftBytes);
      if (payload === undefined) return;
      leftBytes -= payload.length;
      yield isControl
        ? { type: first.readUInt16BE(2), id: payload.readUInt32BE(0), payload: payload.subarray(4), isLast: hasFin }
        : { type: TYPE.data, id: first.readUInt32BE(0), payload, isLast: hasFin && leftBytes === 0 };
    } while (leftBytes > 0);
  }
}

/** Returns the next bytes, including those that arrived before a failure; undefined when the connection has ended. */
export function nextChunk(socket: Duplex): Promise<Buffer | undefined> {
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

/** Returns a control frame for a stream or a ping. */
export const controlFrame = (type: number, id: number, payload: Buffer = Buffer.alloc(0)): Buffer =>
  Buffer.concat([Buffer.of(0x80, 3, 0, type), uint32(4 + payload.length), uint32(id), payload]);

/** Returns the frames that carry some data. */
export function dataFrames(id: number, data: Buffer): Buffer {
  const parts: Buffer[] = [];
  for (let at = 0; at < data.length; at += SPDY_LIMITS.dataBytes) {
    const piece = data.subarray(at, at + SPDY_LIMITS.dataBytes);
    parts.push(uint32(id), uint32(piece.length), piece);
  }
  return Buffer.concat(parts);
}

/** Returns the frame that finishes the sender's side of a stream. */
export const lastFrame = (id: number): Buffer => Buffer.concat([uint32(id), Buffer.of(FIN, 0, 0, 0)]);

/** Returns a number in network order. */
export function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}
