import type { Duplex } from 'node:stream';
import { assert } from '../base/assert.ts';
import { HTTP2_LIMITS } from './limits.ts';

/**
 * A piece of memory that frames are gathered in. Bytes before `used` have been given to a socket and do not change
 * until all are taken.
 */
interface Slab {
  readonly bytes: Buffer;
  used: number;
  /** Writes that the system has not taken. */
  writes: number;
  state: 'held' | 'free' | 'full';
}

/**
 * The slabs of all connections: what is left of one serves the next connection, and one that was taken whole starts
 * over.
 */
export class SlabPool {
  readonly #free: Slab[] = [];
  /** New slabs for each burst would make V8 collect its whole heap again and again. */
  #spare: WeakRef<Slab[]> | undefined;

  /** One with room for a frame. */
  take(): Slab {
    const slab = this.#free.pop() ??
      this.#spare?.deref()?.pop() ?? {
        bytes: Buffer.allocUnsafeSlow(HTTP2_LIMITS.slabBytes),
        used: 0,
        writes: 0,
        state: 'held',
      };
    slab.state = 'held';
    return slab;
  }

  give(slab: Slab): void {
    if (slab.writes === 0) slab.used = 0;
    slab.state = 'full';
    const hasRoom = slab.bytes.length - slab.used >= HTTP2_LIMITS.minSlabRoomBytes;
    if (!hasRoom) return;
    const slabs = this.#free.length < HTTP2_LIMITS.maxFreeSlabs ? this.#free : this.#spareSlabs();
    if (slabs.length >= HTTP2_LIMITS.maxSpareSlabs) return;
    slab.state = 'free';
    slabs.push(slab);
  }

  /** The system has taken one write. */
  written(slab: Slab): void {
    slab.writes--;
    if (slab.writes > 0) return;
    if (slab.state === 'free') slab.used = 0;
    else if (slab.state === 'full') this.give(slab);
  }

  #spareSlabs(): Slab[] {
    let slabs = this.#spare?.deref();
    if (slabs === undefined) this.#spare = new WeakRef((slabs = []));
    return slabs;
  }
}

/** The events of a writer, for its connection. */
export interface FrameWriterEvents {
  /** There is something to flush. */
  onDirty(): void;
  /** The system has taken a write. */
  onTaken(): void;
}

/** A piece that waits to be written: a part of a slab, or a payload that belongs to its sender. */
interface Piece {
  readonly slab: Slab | undefined;
  readonly bytes: Uint8Array;
}

const NO_PIECES: Piece[] = [];

/**
 * What a connection is about to send. Frames gather in slabs until `flush`, and one write is under way at a time: what
 * comes meanwhile leaves in the next one. A plain socket takes a list of buffers at once, so large payloads pass
 * without a copy. TLS would copy such a list once more: it gets one slab after the other, with everything copied
 * together.
 */
export class FrameWriter {
  /** Where `reserve` made room; frames are written from `at` on. */
  bytes: Buffer = NOTHING;
  at = 0;

  readonly #socket: Duplex;
  readonly #pool: SlabPool;
  readonly #events: FrameWriterEvents;
  /** Larger payloads are not copied. */
  readonly #copiedBytes: number;
  #slab: Slab | undefined;
  #from = 0;
  /** Oldest first. */
  #pieces: Piece[] = [];
  #pieceBytes = 0;
  /** The pieces of the current write. */
  #writing: readonly Piece[] = NO_PIECES;
  #writingBytes = 0;
  #isEnding = false;

  constructor(socket: Duplex, pool: SlabPool, events: FrameWriterEvents) {
    this.#socket = socket;
    this.#pool = pool;
    this.#events = events;
    this.#copiedBytes = 'encrypted' in socket ? Number.POSITIVE_INFINITY : HTTP2_LIMITS.copiedBytes;
  }

  /** The bytes that the system has not taken yet. */
  get pendingBytes(): number {
    return this.at - this.#from + this.#pieceBytes + this.#writingBytes;
  }

  /** DATA should wait. */
  get isFull(): boolean {
    return this.pendingBytes >= HTTP2_LIMITS.socketQueueBytes;
  }

  /** Makes room for `sizeBytes` from `at` on, at most a frame, and has what is written there flushed soon. */
  reserve(sizeBytes: number): void {
    if (this.#slab !== undefined) {
      if (this.at + sizeBytes <= this.bytes.length) return;
      this.#seal();
    }
    // With each slab, also while a write is under way: the flush finds out whether a client has stopped reading.
    this.#events.onDirty();
    const slab = this.#pool.take();
    this.#slab = slab;
    this.bytes = slab.bytes;
    this.at = slab.used;
    this.#from = slab.used;
  }

  /** Adds bytes, for which there is room. */
  copy(bytes: Uint8Array): void {
    this.bytes.set(bytes, this.at);
    this.at += bytes.length;
  }

  /** The same for a payload that does not change any more: it may not be copied. */
  append(payload: Uint8Array): void {
    if (payload.length <= this.#copiedBytes) {
      this.copy(payload);
      return;
    }
    this.#cut();
    this.#pieces.push({ slab: undefined, bytes: payload });
    this.#pieceBytes += payload.length;
  }

  /** Gives what there is to the socket, as soon as it has taken what it was given before. */
  flush(): void {
    if (this.#writingBytes > 0) return;
    const isGathering = this.#copiedBytes !== Number.POSITIVE_INFINITY;
    if (isGathering || this.#pieces.length === 0) this.#seal();
    if (this.#pieces.length === 0) {
      if (this.#isEnding) this.#socket.end();
      return;
    }
    const pieces = isGathering ? this.#pieces : this.#pieces.splice(0, 1);
    if (isGathering) this.#pieces = [];
    let sizeBytes = 0;
    for (const { bytes } of pieces) sizeBytes += bytes.length;
    this.#pieceBytes -= sizeBytes;
    if (!this.#socket.writable) return; // The other side is gone.
    this.#writing = pieces;
    this.#writingBytes = sizeBytes;
    this.#write(pieces);
  }

  /** Sends what there is and ends the socket. */
  end(): void {
    this.#isEnding = true;
    this.flush();
  }

  #write(pieces: readonly Piece[]): void {
    const last = pieces.length - 1;
    if (last > 0) this.#socket.cork();
    for (let i = 0; i < last; i++) this.#socket.write((pieces[i] as Piece).bytes);
    this.#socket.write((pieces[last] as Piece).bytes, this.#onWritten);
    if (last > 0) this.#socket.uncork();
  }

  readonly #onWritten = (): void => {
    for (const { slab } of this.#writing) if (slab !== undefined) this.#pool.written(slab);
    this.#writing = NO_PIECES;
    this.#writingBytes = 0;
    this.#events.onTaken();
    this.flush();
  };

  /** Ends the piece that is being written. */
  #cut(): void {
    const slab = this.#slab;
    if (slab === undefined || this.at === this.#from) return;
    assert(this.at <= this.bytes.length, 'nothing is written beyond what was reserved');
    const bytes = slab.bytes.subarray(this.#from, this.at);
    this.#pieces.push({ slab, bytes });
    this.#pieceBytes += bytes.length;
    slab.writes++;
    slab.used = this.at;
    this.#from = this.at;
  }

  #seal(): void {
    const slab = this.#slab;
    if (slab === undefined) return;
    this.#cut();
    this.#slab = undefined;
    this.bytes = NOTHING;
    this.at = 0;
    this.#from = 0;
    this.#pool.give(slab);
  }
}

const NOTHING = Buffer.alloc(0);
