import type { Duplex } from 'node:stream';
import { assert } from '../../base/assert.ts';
import { HTTP2_LIMITS } from './limits.ts';

/**
 * A buffer that frames are collected in. Bytes before `used` have been passed to a socket and must not change until all
 * writes complete.
 */
interface Slab {
  readonly bytes: Buffer;
  used: number;
  /** Number of incomplete writes. */
  writes: number;
  state: 'held' | 'free' | 'full';
}

/**
 * The slabs shared by all connections. The rest of a slab serves the next connection, and a fully written slab is
 * reused.
 */
export class SlabPool {
  readonly #free: Slab[] = [];
  /** Allocating new slabs for each burst would trigger repeated full garbage collections. */
  #spare: WeakRef<Slab[]> | undefined;

  /** Returns a slab with space for a frame. */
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
    const hasRoom = slab.bytes.length - slab.used >= HTTP2_LIMITS.minSlabFreeBytes;
    if (!hasRoom) return;
    const slabs = this.#free.length < HTTP2_LIMITS.maxFreeSlabs ? this.#free : this.#spareSlabs();
    if (slabs.length >= HTTP2_LIMITS.maxSpareSlabs) return;
    slab.state = 'free';
    slabs.push(slab);
  }

  /** Records that one write has completed. */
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
  /** Called when there is data to flush. */
  onDirty(): void;
  /** Called when a write has completed. */
  onTaken(): void;
}

/** A pending piece of output: part of a slab, or a payload that its sender owns. */
interface Piece {
  readonly slab: Slab | undefined;
  readonly bytes: Uint8Array;
}

const NO_PIECES: Piece[] = [];

/**
 * Buffers a connection's output. Frames collect in slabs until `flush`. One write is in flight at a time, and frames
 * added during it go into the next. A plain socket accepts a list of buffers, so large payloads are not copied. TLS
 * would copy such a list again, so it gets one slab at a time, with all payloads copied in.
 */
export class FrameWriter {
  /** The buffer in which `reserve` made space. Frames are written starting at `at`. */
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

  /** The number of bytes that the system has not accepted yet. */
  get pendingBytes(): number {
    return this.at - this.#from + this.#pieceBytes + this.#writingBytes;
  }

  /** Whether DATA frames should wait. */
  get isFull(): boolean {
    return this.pendingBytes >= HTTP2_LIMITS.socketQueueBytes;
  }

  /** Reserves `sizeBytes` (at most one frame) starting at `at`, and schedules a flush. */
  reserve(sizeBytes: number): void {
    if (this.#slab !== undefined) {
      if (this.at + sizeBytes <= this.bytes.length) return;
      this.#seal();
    }
    // Flush for each slab, even during a write, because the flush detects a client that has stopped reading.
    this.#events.onDirty();
    const slab = this.#pool.take();
    this.#slab = slab;
    this.bytes = slab.bytes;
    this.at = slab.used;
    this.#from = slab.used;
  }

  /** Copies bytes into reserved space. */
  copy(bytes: Uint8Array): void {
    this.bytes.set(bytes, this.at);
    this.at += bytes.length;
  }

  /** Like `copy`, for an immutable payload, which may be referenced instead of copied. */
  append(payload: Uint8Array): void {
    if (payload.length <= this.#copiedBytes) {
      this.copy(payload);
      return;
    }
    this.#cut();
    this.#pieces.push({ slab: undefined, bytes: payload });
    this.#pieceBytes += payload.length;
  }

  /** Writes the pending output to the socket as soon as the previous write has completed. */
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
    if (!this.#socket.writable) return; // The peer has disconnected.
    this.#writing = pieces;
    this.#writingBytes = sizeBytes;
    this.#write(pieces);
  }

  /** Sends the pending output and ends the socket. */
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
