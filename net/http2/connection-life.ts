import type { Duplex } from 'node:stream';
import { HTTP2_LIMITS } from './limits.ts';
import { ConnectionError, ErrorCode, FrameType, MAX_STREAM_ID, putUint32 } from './protocol.ts';

/** Processes input, and returns the rest of it if that has more than `maxFrames` frames. */
type Push = (chunk: Buffer, maxFrames?: number) => Buffer | undefined;

/** The connection, as `ConnectionLife` uses it. */
export interface Living {
  /** Open streams. */
  readonly streamCount: number;
  /** The highest stream ID that the peer has used. */
  readonly lastStreamId: number;
  /** Whether the peer has begun a preface or header block that it must complete promptly. */
  readonly isUnfinished: boolean;
  /** Sends a frame that is not subject to flow control. */
  control(typeAndFlags: number, streamId: number, payload: Uint8Array): void;
  /** Flushes pending frames and ends the socket. */
  endSocket(): void;
  /** Drops all streams. */
  dropAll(): void;
  onClosed(): void;
  /** Called when an internal error ends the connection. */
  onDefect(error: unknown): void;
}

export interface LifeOptions {
  /**
   * Sends a ping after `timeMs` without a read (0 disables it), and closes the connection if nothing arrives within
   * `timeoutMs`. With `onlyInUse`, pings are sent only while a stream is open.
   */
  readonly keepalive: { readonly timeMs: number; readonly timeoutMs: number; readonly onlyInUse: boolean };
  /** The debug data of GOAWAY on a graceful shutdown. */
  readonly goodbye: string;
}

const KEEPALIVE_PING = Buffer.from('keelping', 'latin1');
const DRAIN_PING = Buffer.from('keeldrai', 'latin1');

/**
 * open: normal operation. draining: no new streams. closing: the final GOAWAY was sent and the socket is ending.
 * closed: the socket is closed.
 */
type State = 'open' | 'draining' | 'closing' | 'closed';

/** Manages a connection's lifecycle: keepalive pings, GOAWAY and deadlines. */
export class ConnectionLife {
  readonly #socket: Duplex;
  readonly #living: Living;
  readonly #options: LifeOptions;
  #state: State = 'open';
  /** Streams above this ID are not served, as announced by GOAWAY. */
  #lastServedId = MAX_STREAM_ID;
  /** The times of the last read, of the unanswered ping, and of the start of an unfinished block or of closing. */
  #readAtMs: number;
  #pingedAtMs: number | undefined;
  #sinceMs: number;
  #sweptStreamId = 0;
  /** The input that waits for a turn. */
  #waiting: Buffer | undefined;

  constructor(socket: Duplex, living: Living, options: LifeOptions) {
    this.#socket = socket;
    this.#living = living;
    this.#options = options;
    this.#sinceMs = this.#readAtMs = Date.now();
  }

  /**
   * Starts reading from the socket. `push` receives the data once `admit` allows it, and throws to end the connection.
   * Call it once, after `living` is initialized.
   */
  begin(push: Push, admit?: (sizeBytes: number) => Promise<void>): void {
    const socket = this.#socket;
    socket.on('data', (chunk: Buffer) => {
      if (admit === undefined) this.#onData(chunk, push);
      else if (this.#waiting === undefined) void this.#readInTurns(chunk, push, admit);
      else this.#append(this.#waiting, chunk);
    });
    socket.on('error', () => undefined); // 'close' follows.
    socket.on('end', () => socket.end());
    socket.on('close', () => this.#onSocketClosed());
    socket.resume();
    // Defer it, because the caller does not have the connection yet.
    if (socket.destroyed) process.nextTick(() => this.#onSocketClosed());
  }

  get isOpen(): boolean {
    return this.#state === 'open';
  }

  get isClosed(): boolean {
    return this.#state === 'closing' || this.#state === 'closed';
  }

  takesStream(streamId: number): boolean {
    return streamId <= this.#lastServedId;
  }

  /** Lets streams finish and accepts no new ones: GOAWAY twice, with a round trip between them (RFC 9113 §6.8). */
  drain(): void {
    if (this.#state !== 'open') return;
    this.#state = 'draining';
    this.#goAway(MAX_STREAM_ID, ErrorCode.NO_ERROR, this.#options.goodbye);
    this.#living.control(FrameType.PING << 8, 0, DRAIN_PING);
  }

  destroy(): void {
    this.#socket.destroy();
    this.#onSocketClosed();
  }

  /** Checks the connection's deadlines. Called every `sweepMs`. */
  sweep(nowMs: number): void {
    // A busy connection may be inside another block at every sweep, and one whose input waits cannot finish its block.
    const { lastStreamId, isUnfinished } = this.#living;
    const isStalled = isUnfinished && lastStreamId === this.#sweptStreamId && this.#waiting === undefined;
    this.#sweptStreamId = lastStreamId;
    if (this.isClosed) {
      if (nowMs - this.#sinceMs > HTTP2_LIMITS.closeGraceMs) this.destroy();
    } else if (isStalled) {
      if (nowMs - this.#sinceMs > HTTP2_LIMITS.unfinishedTimeoutMs) this.destroy();
    } else {
      this.#sinceMs = nowMs;
      if (this.#waiting === undefined) this.#keepAlive(nowMs);
    }
  }

  /** Handles a ping acknowledgement. Once the client has seen the first GOAWAY, it opens no further streams. */
  onPingAnswered(payload: Buffer): void {
    if (this.#state !== 'draining' || !payload.equals(DRAIN_PING)) return;
    const { lastStreamId } = this.#living;
    this.#goAway(lastStreamId, ErrorCode.NO_ERROR, this.#options.goodbye);
    this.onGoAway(lastStreamId);
  }

  /**
   * Handles a GOAWAY from either side. Streams above `lastStreamId` are not served, and the connection closes after its
   * last stream.
   */
  onGoAway(lastStreamId: number): void {
    if (this.#state === 'open') this.#state = 'draining';
    this.#lastServedId = lastStreamId;
    this.#closeIfDone();
  }

  /** Called when a stream closes. */
  onStreamGone(): void {
    if (this.#lastServedId !== MAX_STREAM_ID) this.#closeIfDone();
  }

  #closeIfDone(): void {
    if (this.#state === 'draining' && this.#living.streamCount === 0) this.#close();
  }

  /** One read can hold a thousand requests, so it takes several turns. */
  async #readInTurns(chunk: Buffer, push: Push, admit: (sizeBytes: number) => Promise<void>): Promise<void> {
    for (this.#waiting = chunk; this.#waiting !== undefined; ) {
      await admit(this.#waiting.length);
      this.#waiting = this.#onData(this.#waiting, push, HTTP2_LIMITS.framesPerTurn);
    }
    this.#socket.resume();
  }

  /**
   * Go's client sends each frame by itself. If each needed a turn, a request would pass the queue of an overloaded server
   * several times, and its cancellation would come too late.
   */
  #append(waiting: Buffer, chunk: Buffer): void {
    if (waiting.length + chunk.length <= HTTP2_LIMITS.joinedInputBytes) this.#waiting = Buffer.concat([waiting, chunk]);
    else this.#socket.pause().unshift(chunk);
  }

  #onData(chunk: Buffer, push: Push, maxFrames?: number): Buffer | undefined {
    if (this.isClosed) return undefined;
    this.#readAtMs = Date.now();
    this.#pingedAtMs = undefined;
    try {
      return push(chunk, maxFrames);
    } catch (error) {
      this.#onError(error);
      return undefined;
    }
  }

  #onError(error: unknown): void {
    const { lastStreamId } = this.#living;
    if (error instanceof ConnectionError) this.#goAway(lastStreamId, error.code, error.message);
    else {
      this.#living.onDefect(error);
      this.#goAway(lastStreamId, ErrorCode.INTERNAL_ERROR, '');
    }
    this.#close();
    this.#living.dropAll();
  }

  /** Flushes pending frames and ends the socket. Input is read and discarded until the peer closes too. */
  #close(): void {
    this.#state = 'closing';
    this.#sinceMs = Date.now();
    this.#living.endSocket();
  }

  #onSocketClosed(): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#living.dropAll();
    this.#living.onClosed();
  }

  #goAway(lastStreamId: number, code: ErrorCode, text: string): void {
    const shown = text.slice(0, HTTP2_LIMITS.maxGoAwayText);
    const payload = Buffer.allocUnsafe(8 + Buffer.byteLength(shown));
    putUint32(payload, putUint32(payload, 0, lastStreamId), code);
    payload.write(shown, 8);
    this.#living.control(FrameType.GOAWAY << 8, 0, payload);
  }

  #keepAlive(nowMs: number): void {
    const { timeMs, timeoutMs, onlyInUse } = this.#options.keepalive;
    if (this.#pingedAtMs !== undefined) {
      if (nowMs - this.#pingedAtMs > timeoutMs) this.destroy();
    } else if (timeMs > 0 && nowMs - this.#readAtMs > timeMs && (!onlyInUse || this.#living.streamCount > 0)) {
      this.#pingedAtMs = nowMs;
      this.#living.control(FrameType.PING << 8, 0, KEEPALIVE_PING);
    }
  }
}
