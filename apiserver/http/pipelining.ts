import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Inlet } from '../accounts/inlet.ts';
import { HTTP_LIMITS } from './limits.ts';

/**
 * Serves the requests of an HTTP/1.1 connection one at a time, as Go's server does. Node would parse all that has
 * arrived at once, and one read can hold thousands of pipelined requests. Long input therefore waits for slices, and
 * none is parsed while a request waits for an earlier response.
 */
export class Pipeline {
  readonly inlet: Inlet | undefined;
  readonly #socket: Socket;
  readonly #parse: (chunk: Buffer | null) => boolean;
  /** The input that is not parsed yet. null ends it. */
  readonly #held: (Buffer | null)[] = [];
  #heldBytes = 0;
  /** The requests that wait for earlier responses. */
  #waiting = 0;
  #isReleasing = false;

  /** The HTTP server must have taken the socket already. */
  constructor(socket: Socket, inlet: Inlet | undefined) {
    this.inlet = inlet;
    this.#socket = socket;
    this.#parse = socket.push.bind(socket);
    socket.push = (chunk: Buffer | null) => this.#receive(chunk);
    // A listener makes Node's parser read from the stream instead of the socket's handle.
    const ignore = (): void => undefined;
    socket.on('data', ignore).off('data', ignore);
  }

  /** Calls `serve` once the earlier responses have been sent. */
  serveInOrder(response: ServerResponse, serve: () => void): void {
    if (response.socket !== null) {
      serve();
      return;
    }
    this.#waiting++;
    response.once('socket', () => {
      this.#waiting--;
      void this.#release();
      if (!this.#socket.destroyed) serve();
    });
  }

  /** Reports whether the socket should continue to read. While requests wait, it does, to notice its end. */
  #receive(chunk: Buffer | null): boolean {
    const sizeBytes = chunk?.length ?? 0;
    const isWaiting = this.#waiting > 0;
    if (isWaiting ? chunk === null : this.#held.length === 0 && sizeBytes <= HTTP_LIMITS.parsedInputBytes) {
      this.#held.length = 0;
      return this.#parse(chunk);
    }
    this.#held.push(chunk);
    this.#heldBytes += sizeBytes;
    if (isWaiting && this.#heldBytes > HTTP_LIMITS.maxPipelinedBytes) this.#socket.destroy();
    else void this.#release();
    return isWaiting;
  }

  async #release(): Promise<void> {
    if (this.#isReleasing || this.#waiting > 0 || this.#held.length === 0) return;
    this.#isReleasing = true;
    await this.inlet?.admit(this.#heldBytes);
    while (this.#waiting === 0 && this.#held.length > 0 && !this.#socket.destroyed) this.#parse(this.#takePiece());
    this.#isReleasing = false;
  }

  #takePiece(): Buffer | null {
    const chunk = this.#held.shift() ?? null;
    const piece = chunk?.subarray(0, HTTP_LIMITS.parsedInputBytes) ?? null;
    if (chunk !== null && chunk.length > HTTP_LIMITS.parsedInputBytes)
      this.#held.unshift(chunk.subarray(HTTP_LIMITS.parsedInputBytes));
    this.#heldBytes -= piece?.length ?? 0;
    return piece;
  }
}
