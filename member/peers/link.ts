import { Backoff } from '../../base/backoff.ts';
import { messageOf } from '../../base/error-message.ts';
import type { Random } from '../../base/random.ts';
import { type Clock, type Connection, type Network, NetworkError } from '../../io/interfaces.ts';
import { Ticker } from '../../io/timers.ts';
import { decodePeerFrame, encodePeerFrame, type PeerFrame, type PeerHello } from '../../proto/gen/peer.ts';
import { PEER_LIMITS } from '../limits.ts';
import { FrameReader, framed } from './frames.ts';
import { takesCompressed } from './hello.ts';

/** The dependencies and callbacks of a link. */
export interface LinkOptions {
  readonly network: Network;
  readonly clock: Clock;
  readonly random: Random;
  /** The result of `createLinkChecks`. */
  readonly checks: Ticker;
  /** Returns the `host:port` for the next attempt, or undefined if none is known. */
  readonly address: () => string | undefined;
  /** Lets the peer open the connection, if this member cannot. See CallBacks. */
  readonly callBack: { canAsk(): boolean; ask(): Promise<Connection> };
  readonly hello: () => PeerHello;
  /** Returns the reason to reject the peer's hello, if any. */
  readonly refusal: (hello: PeerHello) => string | undefined;
  readonly onFrame: (frame: PeerFrame['frame']) => void;
  /** `dialFailure` is set if the peer has called back. */
  readonly onOpen: (events: { readonly roundTripMs: number; readonly dialFailure: string | undefined }) => void;
  /** Called when the connection or a connection attempt fails. If `wasOpen`, frames may have been lost. */
  readonly onDown: (reason: string, wasOpen: boolean) => void;
}

/** Returns the timer on which all links of a member look for silence. */
export const createLinkChecks = (clock: Clock, electionMs: number): Ticker =>
  new Ticker(clock, Math.max(PEER_LIMITS.leastCheckMs, electionMs / 2));

/**
 * An outgoing connection to a peer. It reconnects indefinitely, exchanges hellos, and sends frames in order while it is
 * open. If it is closed or its queue is full, `send` drops the frame and returns false.
 */
export class PeerLink {
  readonly #options: LinkOptions;
  #connection: Connection | undefined;
  #open = false;
  #takesCompressed = false;
  #openSinceMs: number | undefined;
  readonly #backoff = new Backoff({ firstMs: PEER_LIMITS.firstBackoffMs, longestMs: PEER_LIMITS.lastBackoffMs });
  #cancelTimer: () => void = () => undefined;
  #closed = false;
  /** Whether the link is waiting for its next connection attempt. */
  #isWaiting = false;
  /** Whether the last attempt dialed a peer that was known to run, and has not succeeded. */
  #isDialInVain = false;
  /** Why dialing failed, while the link uses a call back instead. */
  #dialFailure: string | undefined;
  #congested = false;
  #queue: (readonly Uint8Array[])[] = [];
  #queuedBytes = 0;
  #sentBytes = 0;
  #failedSends = 0;
  #receivedFrames = 0;
  #lastFailure = '';
  /** Counts checks rather than time, so that a pause of this process is not blamed on the peer. */
  #silentChecks = 0;

  constructor(options: LinkOptions) {
    this.#options = options;
    void this.#connect();
  }

  /** When the link opened, on the monotonic clock; undefined while it is closed. */
  get openSinceMs(): number | undefined {
    return this.#openSinceMs;
  }

  /** Whether the connected peer reads compressed snapshot chunks. */
  get takesCompressed(): boolean {
    return this.#takesCompressed;
  }

  /** The reason why the last connection or connection attempt failed. */
  get lastFailure(): string {
    return this.#lastFailure;
  }

  /** Bytes of frames that were sent or queued, and how many frames were dropped and received. */
  get traffic(): { readonly sentBytes: number; readonly failedSends: number; readonly receivedFrames: number } {
    return { sentBytes: this.#sentBytes, failedSends: this.#failedSends, receivedFrames: this.#receivedFrames };
  }

  /** Queues one frame with the given payload parts. Returns false if it was dropped. */
  send(...payload: readonly Uint8Array[]): boolean {
    const sizeBytes = lengthOf(payload);
    const isSent = this.#send(payload, sizeBytes);
    if (isSent) this.#sentBytes += sizeBytes;
    else this.#failedSends++;
    return isSent;
  }

  #send(payload: readonly Uint8Array[], sizeBytes: number): boolean {
    if (!this.#open || this.#connection === undefined) return false;
    // One frame always fits into an empty queue, whatever its size.
    if (this.#queuedBytes > 0 && this.#queuedBytes + sizeBytes > PEER_LIMITS.maxQueuedBytes) return false;
    const parts = framed(...payload);
    if (!this.#congested) {
      this.#congested = !this.#connection.write(parts);
    } else {
      this.#queue.push(parts);
      this.#queuedBytes += lengthOf(parts);
    }
    return true;
  }

  /** Skips the reconnect backoff. Called when the peer has just shown that it is up. */
  hurry(): void {
    if (!this.#isWaiting) return;
    this.#cancelTimer();
    this.#dial();
  }

  /** Replaces the current connection, if there is one. */
  reconnect(reason: string): void {
    if (this.#connection !== undefined) this.#abandon(this.#connection, reason);
  }

  close(): void {
    this.#closed = true;
    this.#cancelTimer();
    this.#connection?.close();
    this.#reset();
  }

  async #connect(): Promise<void> {
    const { network, address, clock, callBack } = this.#options;
    const startMs = clock.nowMs();
    const canAsk = callBack.canAsk();
    const asks = canAsk && this.#isDialInVain;
    this.#isDialInVain = canAsk && !asks;
    this.#dialFailure = asks ? this.#lastFailure : undefined;
    const target = asks ? '' : address();
    if (target === undefined) {
      this.#retry('no address is known', false);
      return;
    }
    try {
      const connection = await (asks
        ? callBack.ask()
        : network.connect(target, { timeoutMs: PEER_LIMITS.connectTimeoutMs }));
      if (this.#closed) connection.close();
      else this.#greet(connection);
    } catch (error) {
      // A call back must not get around a certificate that this member rejects.
      if (error instanceof NetworkError && error.code === 'TLS') this.#isDialInVain = false;
      this.#retry(messageOf(error), false, clock.nowMs() - startMs);
    }
  }

  #greet(connection: Connection): void {
    const { clock, hello } = this.#options;
    const startMs = clock.nowMs();
    const reader = new FrameReader(PEER_LIMITS.maxFrameBytes);
    this.#connection = connection;
    connection.onClose((reason) => {
      if (this.#connection === connection) this.#retry(reason, this.#open);
    });
    connection.onDrain(() => this.#drain());
    connection.onData((chunk) => this.#receive(connection, reader, chunk, startMs));
    connection.write(framed(encodePeerFrame({ frame: { case: 'hello', hello: hello() } })));
    this.#cancelTimer = clock.after(PEER_LIMITS.helloTimeoutMs, () =>
      this.#abandon(connection, 'timed out waiting for the hello'),
    );
  }

  #receive(connection: Connection, reader: FrameReader, chunk: Uint8Array, startMs: number): void {
    if (this.#connection !== connection) return;
    this.#silentChecks = 0;
    try {
      for (const payload of reader.read(chunk)) this.#onFrame(connection, decodePeerFrame(payload).frame, startMs);
    } catch (error) {
      this.#abandon(connection, messageOf(error));
    }
  }

  #onFrame(connection: Connection, frame: PeerFrame['frame'], startMs: number): void {
    if (this.#connection !== connection) return;
    if (this.#open) {
      this.#receivedFrames++;
      this.#options.onFrame(frame);
      return;
    }
    if (frame?.case !== 'hello') {
      this.#abandon(connection, 'the first frame was not a hello');
      return;
    }
    const refusal = this.#options.refusal(frame.hello);
    if (refusal !== undefined) {
      this.#abandon(connection, refusal);
      return;
    }
    this.#cancelTimer();
    this.#open = true;
    this.#takesCompressed = takesCompressed(frame.hello);
    this.#isDialInVain = false;
    this.#openSinceMs = this.#options.clock.nowMs();
    this.#backoff.reset();
    this.#watchSilence(connection);
    this.#options.onOpen({ roundTripMs: this.#openSinceMs - startMs, dialFailure: this.#dialFailure });
  }

  /** Gives up a silent connection. TCP would retransmit ever more rarely, and for minutes. */
  #watchSilence(connection: Connection): void {
    this.#cancelTimer = this.#options.checks.add(() => {
      if (++this.#silentChecks >= PEER_LIMITS.silentChecks) this.#abandon(connection, 'the peer does not respond');
      else if (this.#silentChecks >= PEER_LIMITS.pingChecks) this.#send([], 0);
    });
  }

  #drain(): void {
    this.#congested = false;
    while (!this.#congested) {
      const parts = this.#queue.shift();
      if (parts === undefined) return;
      this.#queuedBytes -= lengthOf(parts);
      this.#congested = this.#connection?.write(parts) === false;
    }
  }

  #abandon(connection: Connection, reason: string): void {
    if (this.#connection !== connection) return;
    this.#retry(reason, this.#open);
    connection.close();
  }

  #retry(reason: string, wasOpen: boolean, attemptMs = 0): void {
    if (this.#closed) return;
    this.#reset();
    this.#lastFailure = reason;
    this.#options.onDown(reason, wasOpen);
    const { clock, random } = this.#options;
    const jitter = 1 - random.uint32() / 2 ** 33;
    const delayMs = Math.max(PEER_LIMITS.firstBackoffMs, this.#backoff.nextMs() - attemptMs) * jitter;
    this.#isWaiting = true;
    this.#cancelTimer = clock.after(delayMs, () => this.#dial());
  }

  #dial(): void {
    this.#isWaiting = false;
    void this.#connect();
  }

  #reset(): void {
    this.#cancelTimer();
    this.#isWaiting = false;
    this.#connection = undefined;
    this.#open = false;
    this.#openSinceMs = undefined;
    this.#congested = false;
    this.#queue = [];
    this.#queuedBytes = 0;
  }
}

function lengthOf(parts: readonly Uint8Array[]): number {
  let sizeBytes = 0;
  for (const { length } of parts) sizeBytes += length;
  return sizeBytes;
}
