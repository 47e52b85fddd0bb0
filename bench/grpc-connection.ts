import { connect, type Socket } from 'node:net';
import { Flag, FrameType, putUint32, uint24At } from '../net/http2/protocol.ts';
import { FrameConnection } from './frame-connection.ts';

/** Events of one call. */
export interface CallEvents {
  /**
   * Receives one response message as bytes[start, end), without gRPC's five-byte prefix. The bytes are valid only
   * during the call.
   */
  onMessage(bytes: Buffer, start: number, end: number): void;
  /** Called when the call ends. `status` is the gRPC status, or 2 (UNKNOWN) if the connection or stream failed. */
  onEnd(status: number): void;
}

const UNKNOWN = 2;
/** All sockets read into one buffer, which is processed before the next read. */
const READ_BYTES = 256 * 1024;
const readBuffer = Buffer.allocUnsafeSlow(READ_BYTES);
const GRPC_PREFIX_BYTES = 5;

interface OpenCall {
  readonly events: CallEvents;
  /** The parts of a message that earlier frames brought, and their size. */
  parts: Buffer[];
  partBytes: number;
  /** The end of the current message, once its five-byte prefix has arrived. */
  endBytes: number;
}

/** The calls of a load generator of gRPC. */
export class GrpcConnection extends FrameConnection {
  readonly #calls = new Map<number, OpenCall>();
  readonly #blocks = new Map<string, Buffer>();
  readonly #authority: string;
  /** The five bytes before a message: not compressed, and its length. */
  readonly #prefix = Buffer.alloc(GRPC_PREFIX_BYTES);

  private constructor(socket: Socket, authority: string) {
    super(socket);
    this.#authority = authority;
  }

  /** Connects to `http://host:port`. Rejects when no server listens. */
  static open(url: string): Promise<GrpcConnection> {
    const { hostname, port, host } = new URL(url);
    return new Promise((resolve, reject) => {
      let connection: GrpcConnection | undefined;
      const callback = (sizeBytes: number): boolean => {
        connection?.received(readBuffer.subarray(0, sizeBytes));
        return true;
      };
      const socket = connect({ host: hostname, port: Number(port), onread: { buffer: readBuffer, callback } });
      socket.once('error', reject);
      socket.once('connect', () => {
        socket.off('error', reject);
        connection = new GrpcConnection(socket, host);
        resolve(connection);
      });
    });
  }

  /** Sends one message and half-closes. */
  unary(path: string, message: Uint8Array, events: CallEvents): void {
    this.send(this.stream(path, events), message, { isLast: true });
  }

  /** Opens a call whose messages are sent with `send`; returns its stream id. */
  stream(path: string, events: CallEvents): number {
    const id = this.nextStream();
    if (this.isClosed) {
      queueMicrotask(() => events.onEnd(UNKNOWN));
      return id;
    }
    this.#calls.set(id, { events, parts: [], partBytes: 0, endBytes: GRPC_PREFIX_BYTES });
    this.frame(FrameType.HEADERS, Flag.END_HEADERS, id, this.#blockOf(path));
    return id;
  }

  send(stream: number, message: Uint8Array, { isLast = false }: { readonly isLast?: boolean } = {}): void {
    putUint32(this.#prefix, 1, message.length);
    this.data(stream, this.#prefix, message, isLast);
  }

  /**
   * `:method POST`, `:scheme http`, path, authority, content-type and te as literals that enter no table (RFC 7541
   * §6.2.2).
   */
  #blockOf(path: string): Buffer {
    const known = this.#blocks.get(path);
    if (known !== undefined) return known;
    const literal = (head: readonly number[], text: string): Buffer =>
      Buffer.concat([Buffer.from([...head, text.length]), Buffer.from(text, 'latin1')]);
    const named = (name: string, value: string): Buffer => Buffer.concat([literal([0x00], name), literal([], value)]);
    const block = Buffer.concat([
      Buffer.from([0x83, 0x86]),
      literal([0x04], path),
      literal([0x01], this.#authority),
      literal([0x0f, 0x10], 'application/grpc'),
      named('te', 'trailers'),
    ]);
    this.#blocks.set(path, block);
    return block;
  }

  protected override onHeaderBlock(stream: number, flags: number, bytes: Buffer, start: number, end: number): void {
    this.hpack.decode(bytes, start, end);
    if ((flags & Flag.END_STREAM) === 0) return;
    let status = UNKNOWN;
    for (let i = 0; i < this.hpack.count; i++) {
      const field = this.hpack.fields[i];
      if (field?.name === 'grpc-status') status = Number(field.value);
    }
    this.#finish(stream, status);
  }

  protected override onPayload(stream: number, _flags: number, bytes: Buffer, start: number, end: number): void {
    const call = this.#calls.get(stream);
    if (call === undefined) return;
    const at = call.partBytes === 0 ? messagesIn(call.events, bytes, start, end) : start;
    if (at === end) return;
    call.parts.push(Buffer.from(bytes.subarray(at, end))); // the read buffer will be overwritten
    call.partBytes += end - at;
    if (call.partBytes >= call.endBytes) this.#onMessages(call);
  }

  protected override onReset(stream: number): void {
    this.#finish(stream, UNKNOWN);
  }

  protected override onClosed(): void {
    for (const stream of [...this.#calls.keys()]) this.#finish(stream, UNKNOWN);
  }

  /** Large messages span many frames, and are concatenated once, when they are complete. */
  #onMessages(call: OpenCall): void {
    const bytes = call.parts.length === 1 ? (call.parts[0] as Buffer) : Buffer.concat(call.parts);
    const at = messagesIn(call.events, bytes, 0, bytes.length);
    call.partBytes = bytes.length - at;
    call.parts = call.partBytes === 0 ? [] : [bytes.subarray(at)];
    call.endBytes = call.partBytes < GRPC_PREFIX_BYTES ? GRPC_PREFIX_BYTES : messageEnd(bytes, at) - at;
  }

  #finish(stream: number, status: number): void {
    const call = this.#calls.get(stream);
    this.#calls.delete(stream);
    call?.events.onEnd(status);
  }
}

/** Reports the complete messages in bytes[start, end), and returns the offset of the first incomplete one. */
function messagesIn(events: CallEvents, bytes: Buffer, start: number, end: number): number {
  let at = start;
  while (end - at >= GRPC_PREFIX_BYTES) {
    const next = messageEnd(bytes, at);
    if (next > end) break;
    events.onMessage(bytes, at + GRPC_PREFIX_BYTES, next);
    at = next;
  }
  return at;
}

/** Returns the end of the message whose five-byte prefix is at `at`. */
function messageEnd(bytes: Buffer, at: number): number {
  return at + GRPC_PREFIX_BYTES + (((bytes[at + 1] as number) << 24) | uint24At(bytes, at + 2));
}
