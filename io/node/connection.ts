import type { Socket } from 'node:net';
import type { Connection } from '../interfaces.ts';
import { formatAddress } from './address.ts';

/** The limits of one connection; see io/limits.ts. */
export interface ConnectionBounds {
  readonly highWaterBytes: number;
  readonly maxQueuedBytes: number;
  readonly writeStallMs: number;
  readonly keepAliveMs: number;
}

/** Writes in the same turn are concatenated up to this size. */
const MAX_JOINED_BYTES = 64 * 1024;
/** Its `then` queues a microtask without the async resource that Node creates for `queueMicrotask`. */
const SETTLED = Promise.resolve();

/**
 * A connected TCP or TLS socket. Nothing is read until there is a data listener, and a close listener that is added
 * late is still called. Closing is abrupt: members rely on their own protocol, never on a graceful shutdown, to know
 * what arrived.
 */
export class NodeConnection implements Connection {
  readonly remote: string;
  readonly #socket: Socket;
  readonly #bounds: ConnectionBounds;
  readonly #drainListeners: (() => void)[] = [];
  readonly #closeListeners: ((reason: string) => void)[] = [];
  #full = false;
  /** Whether the socket's timeout is set. It costs a timer refresh on every read and write. */
  #isTimed = false;
  /** Written parts that are not yet passed to the socket. */
  #gathered: Uint8Array[] = [];
  #gatheredBytes = 0;
  #reason: string | undefined;
  #closed = false;

  constructor(socket: Socket, bounds: ConnectionBounds) {
    this.remote = formatAddress(socket.remoteAddress ?? '?', socket.remotePort ?? 0);
    this.#socket = socket;
    this.#bounds = bounds;
    socket.setNoDelay(true);
    socket.setKeepAlive(true, bounds.keepAliveMs);
    socket.on('timeout', () => this.#onSilence());
    socket.on('error', (error) => this.#end(error.message));
    socket.on('end', () => this.#end('the other side closed the connection'));
    socket.on('close', () => this.#onClosed());
    if (socket.destroyed) queueMicrotask(() => this.#onClosed());
  }

  write(parts: readonly Uint8Array[]): boolean {
    const socket = this.#socket;
    if (this.#reason !== undefined || socket.destroyed) return false;
    if (this.#gathered.length === 0) void SETTLED.then(this.#flushSoon);
    for (const part of parts) {
      this.#gathered.push(part);
      this.#gatheredBytes += part.length;
    }
    const waitingBytes = socket.writableLength + this.#gatheredBytes;
    if (waitingBytes > this.#bounds.maxQueuedBytes) this.#end('too many bytes are queued for the peer');
    this.#full = waitingBytes > this.#bounds.highWaterBytes;
    return !this.#full;
  }

  /** Flushes and closes. A final message, such as the reason for a rejection, is often all that the peer receives. */
  close(): void {
    this.#flush();
    this.#end('closed here');
  }

  /**
   * Sends the pending writes with one system call, after the current microtasks. Frames are small and numerous, so
   * concatenating them is cheaper than writing each to the stream.
   */
  #flush(): void {
    const parts = this.#gathered;
    if (parts.length === 0) return;
    const joined = this.#gatheredBytes <= MAX_JOINED_BYTES ? Buffer.concat(parts, this.#gatheredBytes) : undefined;
    this.#gathered = [];
    this.#gatheredBytes = 0;
    const socket = this.#socket;
    if (socket.destroyed) return;
    // A callback costs an extra tick, and is needed only if the writer is waiting for a drain.
    const afterWrite = this.#full ? this.#afterWrite : undefined;
    if (joined !== undefined) socket.write(joined, afterWrite);
    else {
      const last = parts.length - 1;
      socket.cork();
      for (const [i, part] of parts.entries()) socket.write(part, i === last ? afterWrite : undefined);
      socket.uncork();
    }
    if (this.#isTimed || socket.writableLength === 0) return;
    this.#isTimed = true;
    socket.setTimeout(this.#bounds.writeStallMs);
  }

  readonly #flushSoon = (): void => this.#flush();

  onData(listener: (chunk: Uint8Array) => void): void {
    this.#socket.on('data', listener);
  }

  onDrain(listener: () => void): void {
    this.#drainListeners.push(listener);
  }

  onClose(listener: (reason: string) => void): void {
    if (this.#closed) queueMicrotask(() => listener(this.#reason ?? 'closed'));
    else this.#closeListeners.push(listener);
  }

  /** Emits the drain event. Node's own 'drain' refers to the stream's high-water mark, not to ours. */
  readonly #afterWrite = (): void => {
    if (!this.#full || this.#reason !== undefined || this.#socket.writableLength > this.#bounds.highWaterBytes) return;
    this.#full = false;
    for (const listener of this.#drainListeners) listener();
  };

  /** Handles the socket's timeout. An idle connection is closed only if it has unsent bytes. */
  #onSilence(): void {
    if (this.#socket.writableLength > 0) this.#end(`no bytes could be sent within ${this.#bounds.writeStallMs} ms`);
    this.#isTimed = false;
    this.#socket.setTimeout(0);
  }

  #end(reason: string): void {
    this.#reason ??= reason;
    this.#socket.destroy();
  }

  #onClosed(): void {
    if (this.#closed) return;
    this.#closed = true;
    const reason = (this.#reason ??= 'the connection was closed');
    for (const listener of this.#closeListeners) listener(reason);
  }
}
