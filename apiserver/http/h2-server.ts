import type { Socket } from 'node:net';
import { type CancelSignal, whenAborted } from '../../base/cancel.ts';
import type { Logger } from '../../io/interfaces.ts';
import type { HeaderField } from '../../net/http2/header-field.ts';
import { ErrorCode, StreamError } from '../../net/http2/protocol.ts';
import { Session } from '../../net/http2/session.ts';
import { Sessions } from '../../net/http2/session-group.ts';
import type { Stream } from '../../net/http2/stream.ts';
import type { Accounts } from '../accounts/accounts.ts';
import { BodyBudget } from '../accounts/body-budget.ts';
import { Inlet } from '../accounts/inlet.ts';
import type { ApiRequest } from '../handlers/api-request.ts';
import type { Headers, Reply } from '../handlers/reply.ts';
import { clientIdentity } from './client-certificate.ts';
import { declaredLength, type H2Client, H2Request, parseHead } from './h2-request.ts';
import { HeaderBudget } from './header-budget.ts';
import { httpDate } from './http-date.ts';
import { HTTP_LIMITS } from './limits.ts';
import { type ResponseWriter, writeReply } from './write-reply.ts';

export interface H2ServerOptions {
  readonly handler: (request: ApiRequest) => Promise<Reply>;
  readonly logger: Logger;
  readonly accounts?: Accounts | undefined;
  /** Streams of one connection. Default: HTTP_LIMITS.maxConcurrentStreams. */
  readonly maxStreams?: number | undefined;
  readonly disablesCompression?: boolean | undefined;
}

/**
 * An API server's HTTP/2, implemented directly on the sockets, so that a request's only overhead is framing and HPACK.
 */
export class H2Server {
  readonly #options: H2ServerOptions;
  readonly #sessions: Sessions;
  #isDraining = false;
  #onEmpty: (() => void) | undefined;

  constructor(options: H2ServerOptions) {
    this.#options = options;
    const scheduler = options.accounts?.scheduler;
    this.#sessions = new Sessions(scheduler && ((flush) => scheduler.afterRun(flush)));
  }

  /** Takes a connection that has agreed on h2, and returns the function that sends its GOAWAY. */
  accept(socket: Socket): () => void {
    const inlet = this.#options.accounts && new Inlet(this.#options.accounts);
    const client: H2Client = {
      inlet,
      identity: () => clientIdentity(socket),
      address: socket.remoteAddress ?? '',
      bodies: new BodyBudget(HTTP_LIMITS.maxReservedBodyBytes),
      headers: new HeaderBudget(this.#options.maxStreams),
    };
    const session: Session = new Session(
      socket,
      {
        role: 'server',
        maxStreams: this.#options.maxStreams ?? HTTP_LIMITS.maxConcurrentStreams,
        streamWindowBytes: HTTP_LIMITS.initialWindowBytes,
        maxHeaderBytes: HTTP_LIMITS.maxHeaderBytes,
        keepalive: { timeMs: HTTP_LIMITS.pingIntervalMs, timeoutMs: HTTP_LIMITS.pingTimeoutMs, onlyInUse: false },
        admitInput: inlet && ((sizeBytes) => inlet.admit(sizeBytes)),
        onRequest: (stream, fields, count, isTooLarge) =>
          this.#begin(session, stream, client, { fields, count, isTooLarge }),
        onClosed: () => this.#closed(session),
        onDefect: (error) =>
          this.#options.logger.error({ err: error }, 'a connection failed on a defect of the server'),
      },
      this.#sessions,
    );
    this.#sessions.add(session);
    if (this.#isDraining) session.drain();
    return () => session.drain();
  }

  /** Sends GOAWAY on the open connections. */
  dismiss(): void {
    for (const session of this.#sessions) session.drain();
  }

  /** Sends GOAWAY to all present and future clients, and resolves when the last connection has closed. */
  drain(): Promise<void> {
    this.#isDraining = true;
    this.dismiss();
    if (this.#sessions.size === 0) return Promise.resolve();
    return new Promise((resolve) => {
      this.#onEmpty = resolve;
    });
  }

  destroy(): void {
    for (const session of [...this.#sessions]) session.destroy();
  }

  #closed(session: Session): void {
    this.#sessions.remove(session);
    if (this.#sessions.size === 0) this.#onEmpty?.();
  }

  #begin(
    session: Session,
    stream: Stream,
    client: H2Client,
    head: { readonly fields: readonly HeaderField[]; readonly count: number; readonly isTooLarge: boolean },
  ): void {
    if (head.isTooLarge) {
      session.headers(stream, (encoder) => encoder.once(':status', '431'), true);
      return;
    }
    const parsed = parseHead(stream.id, head.fields, head.count);
    stream.declaredBytes = declaredLength(stream.id, parsed);
    const release = client.headers.reserve(`${parsed.method}${parsed.authority ?? ''}${parsed.url}`, parsed.rawHeaders);
    if (release === undefined) throw new StreamError(stream.id, ErrorCode.REFUSED_STREAM, 'too many large headers');
    const request = new H2Request(session, stream, client, parsed);
    stream.user = request;
    // A handler may outlast its stream, and a stream its handler.
    void this.#serve(session, stream, request).then(() => whenAborted(request.signal, release));
  }

  async #serve(session: Session, stream: Stream, request: H2Request): Promise<void> {
    try {
      const reply = await this.#options.handler(request);
      if (!request.isGone) {
        const response = new H2Response(session, stream, request);
        const writing = writeReply(response, reply, {
          method: request.method,
          acceptEncoding: this.#options.disablesCompression
            ? undefined
            : (request.headers['accept-encoding'] as string | undefined),
        });
        if (writing !== undefined) await writing;
      }
    } catch (error) {
      this.#options.logger.error({ err: error, url: request.url }, 'cannot write a response');
      session.reset(stream, ErrorCode.INTERNAL_ERROR);
      request.onGone();
    } finally {
      request.finished();
    }
  }
}

/**
 * The response on a stream. Writers must heed the result of `write`, which bounds the bytes that wait for the socket.
 */
class H2Response implements ResponseWriter {
  readonly #session: Session;
  readonly #stream: Stream;
  readonly #request: H2Request;

  constructor(session: Session, stream: Stream, request: H2Request) {
    this.#session = session;
    this.#stream = stream;
    this.#request = request;
  }

  get closed(): CancelSignal {
    return this.#request.signal;
  }

  get isGone(): boolean {
    return this.#request.isGone;
  }

  head(status: number, headers: Headers): void {
    this.#head(status, headers, false);
  }

  whole(status: number, headers: Headers, body: Buffer | undefined): void {
    const isEmpty = body === undefined || body.length === 0;
    this.#head(status, headers, isEmpty);
    if (!isEmpty) this.#session.data(this.#stream, body, true);
  }

  write(chunk: Buffer): boolean {
    return this.isGone || this.#session.data(this.#stream, chunk);
  }

  writeParts(parts: readonly Buffer[]): boolean {
    return this.isGone || this.#session.parts(this.#stream, parts);
  }

  drained(): Promise<void> {
    return this.#stream.isWaitedFor ? this.#request.room() : Promise.resolve();
  }

  end(): void {
    if (!this.isGone) this.#session.data(this.#stream, NOTHING, true);
  }

  destroy(): void {
    const { user } = this.#stream;
    this.#session.reset(this.#stream, ErrorCode.CANCEL);
    user?.onGone(ErrorCode.CANCEL);
  }

  #head(status: number, headers: Headers, isEnd: boolean): void {
    this.#session.headers(
      this.#stream,
      (encoder) => {
        encoder.keep(':status', String(status));
        for (const name in headers) {
          const value = headers[name] as string | readonly string[];
          if (typeof value !== 'string') for (const one of value) encoder.once(name, one);
          else if (CHANGING.has(name)) encoder.once(name, value);
          else encoder.keep(name, value);
        }
        encoder.keep('date', httpDate());
      },
      isEnd,
    );
  }
}

/** Fields whose values rarely repeat between responses. */
const CHANGING: ReadonlySet<string> = new Set(['audit-id', 'content-length', 'etag', 'warning']);
const NOTHING = Buffer.alloc(0);
