import { finished } from 'node:stream/promises';
import { createGzip, gzip } from 'node:zlib';
import { HANDLER_LIMITS } from '../handlers/limits.ts';
import type { Headers, Reply, Sink } from '../handlers/reply.ts';
import { gzipStream } from './gzip-stream.ts';
import { HTTP_LIMITS } from './limits.ts';

/** The destination of a response, independent of the protocol. Header names are lowercase. */
export interface ResponseWriter extends Sink {
  readonly isGone: boolean;
  /** Writes the status and headers of a streamed body. */
  head(status: number, headers: Headers): void;
  /** Writes a complete response. The body is undefined if there is none. */
  whole(status: number, headers: Headers, body: Buffer | undefined): void;
  end(): void;
}

export interface ReplyContext {
  readonly method: string;
  readonly acceptEncoding: string | undefined;
}

/**
 * Fast rather than small: the server's time costs more than the network. Source: apiserver writers.go. zlib runs in the
 * thread pool, but needs a turn of this thread for each piece of its output, so the pieces are large.
 */
const GZIP = { level: 1, chunkSize: HANDLER_LIMITS.chunkBytes } as const;
const GZIPPED: Headers = { 'content-encoding': 'gzip', vary: 'Accept-Encoding' };
/** A longer timer would fire immediately. */
const MAX_TIMER_MS = 2 ** 31 - 1;

/**
 * Writes a response and ends it. Returns a promise that resolves when all data is handed over, or undefined if it
 * already is.
 */
export function writeReply(response: ResponseWriter, reply: Reply, context: ReplyContext): Promise<void> | undefined {
  const writing = writeBody(response, reply, context);
  if (reply.type === 'stream' && reply.timeLeftMs === undefined) return writing?.then(() => limitSending(response));
  limitSending(response, reply.timeLeftMs);
  return writing;
}

/** Cuts a response off unless it is sent in time. Source: apiserver pkg/server/filters/timeout.go. */
export function limitSending(
  sink: Pick<Sink, 'closed' | 'destroy'>,
  timeoutMs: number = HTTP_LIMITS.sendTimeoutMs,
): void {
  if (sink.closed.aborted) return;
  const delayMs = Math.min(Math.max(timeoutMs, HTTP_LIMITS.minSendMs), MAX_TIMER_MS);
  const timer = setTimeout(() => sink.destroy(), delayMs).unref();
  sink.closed.addEventListener('abort', () => clearTimeout(timer), { once: true });
}

function writeBody(response: ResponseWriter, reply: Reply, context: ReplyContext): Promise<void> | undefined {
  switch (reply.type) {
    case 'bytes':
      return writeBytes(response, reply, context);
    case 'chunks':
      return writeChunks(response, reply, context);
    case 'tunnel':
      // A client that did not ask for an upgrade never gets one.
      response.destroy();
      return undefined;
    case 'stream':
      return writeStream(response, reply, context);
  }
}

async function writeStream(
  response: ResponseWriter,
  reply: Reply & { type: 'stream' },
  context: ReplyContext,
): Promise<void> {
  const { status, headers, isCompressing } = reply;
  const isZipped = isCompressing !== undefined && takesGzip(context, headers);
  response.head(status, isZipped ? { ...headers, ...GZIPPED } : headers);
  const zip = isZipped ? gzipStream(response, isCompressing) : undefined;
  await reply.run(zip?.sink ?? response);
  zip?.finish();
  response.end();
}

function writeBytes(
  response: ResponseWriter,
  reply: Reply & { type: 'bytes' },
  context: ReplyContext,
): Promise<void> | undefined {
  const { status, headers, body } = reply;
  const isLong = status === 200 && body.length > HANDLER_LIMITS.gzipThresholdBytes;
  const write = (bytes: Buffer, more: Headers): void => {
    const length: Headers = status === 304 ? {} : { 'content-length': String(bytes.length) };
    const isHidden = context.method === 'HEAD' || status === 304;
    response.whole(status, { ...headers, ...more, ...length }, isHidden ? undefined : bytes);
  };
  if (!isLong || !takesGzip(context, headers)) {
    write(body, {});
    return undefined;
  }
  return compress(body).then((zipped) => {
    if (!response.isGone) write(zipped, GZIPPED);
  });
}

function compress(body: Buffer): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    gzip(body, GZIP, (error, zipped) => (error === null ? resolve(zipped) : reject(error)));
  });
}

async function writeChunks(
  response: ResponseWriter,
  reply: Reply & { type: 'chunks' },
  context: ReplyContext,
): Promise<void> {
  const zipped = takesGzip(context, reply.headers);
  const length: Headers = reply.sizeBytes === undefined ? {} : { 'content-length': String(reply.sizeBytes) };
  const headers = { ...reply.headers, ...(zipped ? GZIPPED : length) };
  if (context.method === 'HEAD') {
    response.whole(reply.status, headers, undefined);
    return;
  }
  response.head(reply.status, headers);
  const zip = zipped ? createGzip(GZIP).on('data', (piece: Buffer) => response.write(piece)) : undefined;
  zip?.on('error', () => response.destroy());
  try {
    for await (const chunk of reply.chunks) {
      if (zip === undefined) response.writeParts(chunk);
      else await new Promise((resolve) => zip.write(Buffer.concat(chunk), resolve));
      await response.drained();
      if (reply.pacer.isDue()) await reply.pacer.pause();
      if (response.isGone) return;
    }
    if (zip !== undefined) await finished(zip.end());
    response.end();
  } finally {
    zip?.destroy();
  }
}

function takesGzip({ method, acceptEncoding }: ReplyContext, headers: Headers): boolean {
  const readable = method === 'GET' || method === 'HEAD';
  return (
    readable &&
    acceptEncoding !== undefined &&
    headers['content-encoding'] === undefined &&
    /(^|[\s,])gzip([\s,;]|$)/.test(acceptEncoding) &&
    !/gzip\s*;\s*q=0(\.0*)?(\s|,|$)/.test(acceptEncoding)
  );
}
