import type { HeaderField } from './header-field.ts';
import type { HpackEncoder } from './hpack-encoder.ts';
import type { ErrorCode } from './protocol.ts';

/** The user of a stream, which receives its frames: a request of the API server, or a gRPC call. */
export interface StreamUser {
  /**
   * Receives response headers or trailers: the first `count` fields, which are valid only until the next header block.
   */
  onHeaders(fields: readonly HeaderField[], count: number): void;
  /** Receives part of the body, as a view that may be kept. `Session.consume` credits its bytes. */
  onData(bytes: Buffer): void;
  /** Called when the peer has ended its half. */
  onEnd(): void;
  /** Called when the stream or its connection closes before both halves have ended. Nothing more can be sent. */
  onGone(code: ErrorCode): void;
  /** Called when the stream's queue has space again after a write filled it. */
  onRoom(): void;
  /** Server only: called when the whole response has been queued and the stream is closed. */
  onSent?(): void;
}

/** Writes the fields of a header block. */
export type WriteFields = (encoder: HpackEncoder) => void;

/** Shared; must stay empty. */
const NO_PARTS: Uint8Array[] = [];
const NO_BYTES = new Uint8Array(0);

/** The HTTP/2 state of one stream: its windows, its two halves and its send queue. */
export class Stream {
  readonly id: number;
  /** In sweeps of the connection. */
  readonly openedAt: number;
  user: StreamUser | undefined;

  /** The number of bytes that the peer may still send. */
  receiveWindow: number;
  /** Bytes that were received and that the user has not consumed. */
  heldBytes = 0;
  /** content-length minus the bytes received; -1 without the header. */
  declaredBytes = -1;
  isRemoteEnded = false;
  /** The last frame of our half was sent, or is queued as the end of the queue. */
  isLocalEnding = false;
  isLocalEnded = false;
  /** Nothing more may be sent. */
  isGone = false;
  /** DATA was sent. */
  isAnswered = false;

  /** The number of bytes that we may still send. Negative if the peer shrank its window. */
  sendWindow: number;
  /** Parts of DATA payloads from `#head` on, the first of them from `#headFrom` on. Most streams never have any. */
  #queue: Uint8Array[] = NO_PARTS;
  #head = 0;
  #headFrom = 0;
  queuedBytes = 0;
  /** The trailers that end the stream after its queue; undefined: the last DATA frame ends it. */
  trailers: WriteFields | undefined;
  /** Its user was asked to wait. */
  isWaitedFor = false;

  constructor(id: number, windows: { readonly send: number; readonly receive: number }, openedAt: number) {
    this.id = id;
    this.sendWindow = windows.send;
    this.receiveWindow = windows.receive;
    this.openedAt = openedAt;
  }

  /** Adds a part to the queue, which keeps it. */
  enqueue(part: Uint8Array): void {
    if (part.length === 0) return;
    if (this.#queue === NO_PARTS) this.#queue = [part];
    else this.#queue.push(part);
    this.queuedBytes += part.length;
  }

  /** Removes and returns at most `sizeBytes` of the first queued part. */
  dequeue(sizeBytes: number): Uint8Array {
    const part = this.#queue[this.#head] as Uint8Array;
    const from = this.#headFrom;
    const end = Math.min(part.length, from + sizeBytes);
    this.queuedBytes -= end - from;
    if (end < part.length) {
      this.#headFrom = end;
      return part.subarray(from, end);
    }
    this.#headFrom = 0;
    this.#queue[this.#head++] = NO_BYTES;
    if (this.#head === this.#queue.length) this.clearQueue();
    return from === 0 ? part : part.subarray(from);
  }

  /** Discards the queued data. */
  clearQueue(): void {
    this.#queue = NO_PARTS;
    this.#head = 0;
    this.#headFrom = 0;
    this.queuedBytes = 0;
  }
}
