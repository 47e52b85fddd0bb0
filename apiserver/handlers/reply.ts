import type { Duplex } from 'node:stream';
import type { CancelSignal } from '../../base/cancel.ts';
import type { Pacer } from '../../io/pacer.ts';

/** The destination of a long response: a socket with flow control. */
export interface Sink {
  /** Returns false if the socket is full. The caller must then wait for `drained`. */
  write(chunk: Buffer): boolean;
  /** Like `write`, for several immutable buffers. */
  writeParts(parts: readonly Buffer[]): boolean;
  /** Resolves when more may be written, or when the client is gone. */
  drained(): Promise<void>;
  /** Aborted when the client is gone. */
  readonly closed: CancelSignal;
  /** Drops the connection (HTTP/1.1) or the stream (HTTP/2). */
  destroy(): void;
}

/** Returns a sink with some of its methods replaced. */
export const sinkWith = (sink: Sink, replaced: Partial<Sink>): Sink => ({
  write: (chunk) => sink.write(chunk),
  writeParts: (parts) => sink.writeParts(parts),
  drained: () => sink.drained(),
  closed: sink.closed,
  destroy: () => sink.destroy(),
  ...replaced,
});

export type Headers = Readonly<Record<string, string | readonly string[]>>;

/** A response. `chunks` and `stream` bypass the HTTP framework. */
export type Reply = {
  readonly document?: Document | undefined;
  /** The rest of the request's timeout, after which an unsent body is cut off. */
  readonly timeLeftMs?: number;
} & (
  | { readonly type: 'bytes'; readonly status: number; readonly headers: Headers; readonly body: Buffer }
  | {
      readonly type: 'chunks';
      readonly status: number;
      readonly headers: Headers;
      /** The body in chunks, each a list of buffers. They are produced as the client reads. */
      readonly chunks: Iterable<readonly Buffer[]> | AsyncIterable<readonly Buffer[]>;
      /** Undefined if it is known only at the end. */
      readonly sizeBytes: number | undefined;
      /** An estimate of the memory that the response occupies while its client does not read. */
      readonly heldBytes: number;
      /** Divides the writing into slices, because a fast client never fills the socket. */
      readonly pacer: Pacer;
    }
  /**
   * Hands the connection over to another server, for clients that requested an upgrade. `early` holds the bytes that
   * they sent after the request.
   */
  | {
      readonly type: 'tunnel';
      readonly status: number;
      readonly headers: Headers;
      readonly open: (client: Duplex, early: Buffer) => Promise<void>;
    }
  /**
   * An open-ended response. The headers are sent immediately, and it ends when `run` resolves. `onBegun` is called once
   * the initial state has been sent.
   */
  | {
      readonly type: 'stream';
      readonly status: number;
      readonly headers: Headers;
      /** Set if the stream may use gzip. Reports whether its current part is worth compressing. */
      readonly isCompressing?: () => boolean;
      readonly run: (sink: Sink, onBegun?: () => void) => Promise<void>;
    }
);

/**
 * The API object of the response as JSON, whatever format the client requested, for the audit log. A function builds it
 * lazily.
 */
type Document = Buffer | (() => Buffer);

export function bytesReply(status: number, contentType: string, body: Buffer | string, headers: Headers = {}): Reply {
  const bytes = typeof body === 'string' ? Buffer.from(body) : body;
  return { type: 'bytes', status, headers: { 'content-type': contentType, ...headers }, body: bytes };
}

export const textReply = (status: number, text: string, headers: Headers = {}): Reply =>
  bytesReply(status, 'text/plain; charset=utf-8', text, { 'x-content-type-options': 'nosniff', ...headers });
