import type { Duplex } from 'node:stream';
import { SPDY_LIMITS } from '../limits.ts';
import { controlFrame, dataFrames, lastFrame, readFrames, SpdyError, TYPE } from './frames.ts';
import { headerEncoder } from './headers.ts';

/** Data of a stream. `isLast`: the server has finished or reset the stream. */
export interface Piece<Name> {
  readonly name: Name;
  readonly data: Buffer;
  readonly isLast: boolean;
}

/** The client's end of a connection with a fixed set of streams, which differ in their header `streamType`. */
export class SpdyClient<Name extends string> {
  readonly #socket: Duplex;
  readonly #names: readonly Name[];
  readonly #reset = new Set<Name>();
  #onAccepted = (): void => undefined;
  /** The server drops data that arrives before its reply. */
  readonly #accepted = new Promise<void>((resolve) => {
    this.#onAccepted = resolve;
  });

  /** Opens the streams. The caller must then run `read`, and close the socket. */
  constructor(socket: Duplex, names: readonly Name[]) {
    this.#socket = socket;
    this.#names = names;
    const encode = headerEncoder();
    // The six bytes are the associated stream, the priority and the slot.
    for (const name of names)
      socket.write(
        controlFrame(TYPE.synStream, this.#idOf(name), Buffer.concat([Buffer.alloc(6), encode({ streamtype: name })])),
      );
  }

  /** Yields the server's data until the connection ends. Errors: SpdyError. */
  async *read(head: Buffer): AsyncGenerator<Piece<Name>> {
    const socket = this.#socket;
    const waiting = new Set(this.#names);
    const timer = setInterval(() => {
      if (waiting.size > 0) socket.destroy();
      // A server that has closed answers a ping with a reset, which discards the output that is still unread.
      else if (socket.readableLength === 0) this.#ping(1);
    }, SPDY_LIMITS.pingIntervalMs).unref();
    try {
      for await (const { type, id, payload, isLast } of readFrames(socket, head)) {
        // The IDs that a server chooses are even.
        if (type === TYPE.ping && id % 2 === 0) this.#ping(id);
        const name = this.#names[(id - 1) / 2];
        if (name === undefined) continue;
        if (type === TYPE.synReply && waiting.delete(name) && waiting.size === 0) this.#onAccepted();
        if (type === TYPE.data) yield { name, data: payload, isLast };
        if (type !== TYPE.rstStream) continue;
        if (waiting.has(name)) throw new SpdyError(`the stream ${name} was refused`);
        this.#reset.add(name);
        yield { name, data: Buffer.alloc(0), isLast: true };
      }
    } finally {
      clearInterval(timer);
      this.#onAccepted();
    }
  }

  /** Resolves when the data is sent. It is dropped if the stream is not open. */
  write(name: Name, data: Buffer): Promise<void> {
    return this.#send(name, (id) => dataFrames(id, data));
  }

  /** Finishes the client's side of a stream. */
  end(name: Name): Promise<void> {
    return this.#send(name, lastFrame);
  }

  async #send(name: Name, encode: (id: number) => Buffer): Promise<void> {
    await this.#accepted;
    if (this.#names.includes(name) && !this.#reset.has(name) && this.#socket.writable)
      await new Promise((resolve) => this.#socket.write(encode(this.#idOf(name)), resolve));
  }

  #ping(id: number): void {
    if (this.#socket.writable && !this.#socket.writableNeedDrain) this.#socket.write(controlFrame(TYPE.ping, id));
  }

  #idOf(name: Name): number {
    return 2 * this.#names.indexOf(name) + 1;
  }
}
