import type { Duplex } from 'node:stream';
import { assert } from '../../../base/assert.ts';
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import { MessageReader, type MessageSink, PREFIX_BYTES } from '../../../etcd-client/message-reader.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { bufferMeter } from '../../../io/memory-gauge.ts';
import { nodeClock } from '../../../io/node/clock.ts';
import { collectBuffers } from '../../../io/node/memory.ts';
import { LINK_LIMITS } from './limits.ts';

const ID_BYTES = 6;

/** A payload, or a function that encodes it when the socket can take it. */
type Payload = Uint8Array | (() => Uint8Array);

interface Frame {
  readonly type: number;
  readonly id: number;
  readonly payload: Payload;
}

/** Sends and receives frames on a socket: a type, a length, the ID of a call or stream, and a payload. */
export class FrameSocket {
  readonly #socket: Duplex;
  readonly #clock: Clock;
  readonly #queue: Frame[] = [];
  readonly #bulk: Frame[] = [];
  /** Both processes copy the bytes that pass the link into several short-lived buffers. */
  readonly #countTraffic = bufferMeter(LINK_LIMITS.collectedBytes, collectBuffers);
  #isWriting = false;

  /** The length of the present run of writes that have only events, each within `gatherMs` of the one before. */
  #eventWrites = 0;
  #writtenMs = 0;
  #cancelGathering: (() => void) | undefined;

  constructor(socket: Duplex, onFrame: (type: number, id: number, payload: Uint8Array) => void, clock = nodeClock) {
    this.#socket = socket;
    this.#clock = clock;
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
    this.#enqueue(this.#queue, { type, id, payload });
  }

  /** Queues a frame that those of `send` may overtake, so that heartbeats and health checks do not wait for lists. */
  sendBulk(type: number, id: number, payload: Payload): void {
    this.#enqueue(this.#bulk, { type, id, payload });
  }

  /**
   * Like `send`, for events that no call waits for. While they are frequent and nothing else is sent, they are gathered,
   * because each write wakes the other process. Any other frame ends that wait.
   */
  sendEvents(type: number, id: number, payload: Payload): void {
    if (this.#socket.destroyed) return;
    this.#queue.push({ type, id, payload });
    if (this.#isWriting || this.#cancelGathering !== undefined) return;
    const { gatherMs, promptWrites } = LINK_LIMITS;
    this.#eventWrites = this.#clock.nowMs() - this.#writtenMs < gatherMs ? this.#eventWrites + 1 : 1;
    if (this.#eventWrites <= promptWrites) this.#startWriting();
    else this.#cancelGathering = this.#clock.after(gatherMs, () => this.#startWriting());
  }

  #enqueue(queue: Frame[], frame: Frame): void {
    if (this.#socket.destroyed) return;
    queue.push(frame);
    this.#eventWrites = 0;
    this.#startWriting();
  }

  #startWriting(): void {
    this.#cancelGathering?.();
    this.#cancelGathering = undefined;
    if (this.#isWriting) return;
    this.#isWriting = true;
    this.#writtenMs = this.#clock.nowMs();
    setImmediate(this.#flush);
  }

  readonly #flush = (): void => {
    this.#isWriting = this.#queue.length + this.#bulk.length > 0 && !this.#socket.destroyed;
    if (!this.#isWriting) return;
    const pieces: Uint8Array[] = [];
    const sizeBytes = takeBatch(this.#queue, pieces) + takeBatch(this.#bulk, pieces);
    this.#socket.write(Buffer.concat(pieces, sizeBytes), this.#flush);
    this.#countTraffic(sizeBytes);
  };
}

/** Moves one batch from a queue to `pieces`, and returns its size. */
function takeBatch(queue: Frame[], pieces: Uint8Array[]): number {
  let sizeBytes = 0;
  let count = 0;
  for (const { type, id, payload } of queue) {
    const bytes = typeof payload === 'function' ? payload() : payload;
    const head = Buffer.allocUnsafe(PREFIX_BYTES + ID_BYTES);
    head[0] = type;
    head.writeUInt32BE(ID_BYTES + bytes.length, 1);
    head.writeUIntBE(id, PREFIX_BYTES, ID_BYTES);
    pieces.push(head, bytes);
    count++;
    sizeBytes += head.length + bytes.length;
    if (sizeBytes >= LINK_LIMITS.batchBytes) break;
  }
  queue.splice(0, count);
  return sizeBytes;
}
