import type { Duplex } from 'node:stream';
import { assert } from '../../../base/assert.ts';
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import { MessageReader, type MessageSink, PREFIX_BYTES } from '../../../etcd-client/message-reader.ts';
import { collectBuffers } from '../../../io/node/memory.ts';
import { LINK_LIMITS } from './limits.ts';

const ID_BYTES = 6;

/** A payload, or a function that encodes it when the socket can take it. */
type Payload = Uint8Array | (() => Uint8Array);

/** Sends and receives frames on a socket: a type, a length, the ID of a call or stream, and a payload. */
export class FrameSocket {
  readonly #socket: Duplex;
  readonly #queue: { readonly type: number; readonly id: number; readonly payload: Payload }[] = [];
  #isWriting = false;
  #uncollectedBytes = 0;

  constructor(socket: Duplex, onFrame: (type: number, id: number, payload: Uint8Array) => void) {
    this.#socket = socket;
    const reader = new MessageReader(Number.POSITIVE_INFINITY);
    const sink: MessageSink = {
      onMessage: (bytes, type) => onFrame(type, (bytes as Buffer).readUIntBE(0, ID_BYTES), bytes.subarray(ID_BYTES)),
      onTooLarge: () => assert(false, 'frames have no maximum size'),
    };
    socket.on('data', (chunk: Buffer) => {
      this.#countTraffic(chunk.length);
      try {
        reader.push(chunk, 0, chunk.length, sink);
      } catch (error) {
        socket.destroy(error as Error);
      }
    });
    socket.on('error', () => undefined); // 'close' follows
  }

  /** Queues a frame. The frames of one turn of the event loop share a write. */
  send(type: number, id: number, payload: Payload = EMPTY_BYTES): void {
    if (this.#socket.destroyed) return;
    this.#queue.push({ type, id, payload });
    if (!this.#isWriting) setImmediate(this.#flush);
    this.#isWriting = true;
  }

  readonly #flush = (): void => {
    this.#isWriting = this.#queue.length > 0 && !this.#socket.destroyed;
    if (!this.#isWriting) return;
    const pieces: Uint8Array[] = [];
    let sizeBytes = 0;
    for (const { type, id, payload } of this.#queue) {
      const bytes = typeof payload === 'function' ? payload() : payload;
      const head = Buffer.allocUnsafe(PREFIX_BYTES + ID_BYTES);
      head[0] = type;
      head.writeUInt32BE(ID_BYTES + bytes.length, 1);
      head.writeUIntBE(id, PREFIX_BYTES, ID_BYTES);
      pieces.push(head, bytes);
      sizeBytes += head.length + bytes.length;
      if (sizeBytes >= LINK_LIMITS.batchBytes) break;
    }
    this.#queue.splice(0, pieces.length / 2);
    this.#socket.write(Buffer.concat(pieces, sizeBytes), this.#flush);
    this.#countTraffic(sizeBytes);
  };

  /** Both processes copy what passes the link into several short-lived buffers. */
  #countTraffic(sizeBytes: number): void {
    this.#uncollectedBytes += sizeBytes;
    if (this.#uncollectedBytes < LINK_LIMITS.collectedBytes) return;
    this.#uncollectedBytes = 0;
    collectBuffers();
  }
}
