import type { IncomingHttpHeaders } from 'node:http';
import { Cancellation, type CancelSignal } from '../../base/cancel.ts';
import { FieldKind, type HeaderField } from '../../net/http2/header-field.ts';
import { ErrorCode, StreamError } from '../../net/http2/protocol.ts';
import type { Session } from '../../net/http2/session.ts';
import type { Stream, StreamUser } from '../../net/http2/stream.ts';
import type { BodyBudget, Reservation } from '../accounts/body-budget.ts';
import type { Inlet } from '../accounts/inlet.ts';
import { badRequest, tooLarge } from '../errors.ts';
import type { AdmitBody, ApiRequest } from '../handlers/api-request.ts';
import { ownOf, setOwn } from '../scheme/json.ts';
import type { ClientIdentity } from './client-certificate.ts';
import type { HeaderBudget } from './header-budget.ts';
import { HTTP_LIMITS } from './limits.ts';
import { TOO_LARGE } from './read-body.ts';

/** The data that all requests of one connection share. */
export interface H2Client {
  /** Returns the client's current identity. */
  readonly identity: () => ClientIdentity;
  readonly address: string;
  readonly bodies: BodyBudget;
  readonly headers: HeaderBudget;
  readonly inlet: Inlet | undefined;
}

/** The part of a request that comes from its headers. */
interface Head {
  readonly method: string;
  readonly url: string;
  readonly authority: string | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly rawHeaders: readonly string[];
}

/** One request on a stream of HTTP/2, which receives the events of its stream. */
export class H2Request implements ApiRequest, StreamUser {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly rawHeaders: readonly string[];
  readonly serverAddress: string;
  readonly #session: Session;
  readonly #stream: Stream;
  readonly #client: H2Client;
  readonly #over = new Cancellation();
  #onRoom: (() => void) | undefined;

  #body: Promise<Buffer> | undefined;
  #settle: { readonly resolve: (body: Buffer) => void; readonly reject: (error: Error) => void } | undefined;
  #chunks: Buffer[] = [];
  #sizeBytes = 0;
  #isComplete = false;
  #reservation: Reservation | undefined;
  #admit: AdmitBody | undefined;
  #isGranted = false;
  #isDropped = false;

  /** Errors: StreamError for a malformed head. */
  constructor(session: Session, stream: Stream, client: H2Client, head: Head) {
    this.#session = session;
    this.#stream = stream;
    this.#client = client;
    this.method = head.method;
    this.url = head.url;
    this.headers = head.headers;
    this.rawHeaders = head.rawHeaders;
    this.serverAddress = head.headers.host ?? head.authority ?? '';
  }

  get clientCertificate(): ApiRequest['clientCertificate'] {
    return this.#client.identity().certificate;
  }

  get clientAddress(): string {
    return this.#client.address;
  }

  get badCertificate(): boolean {
    return this.#client.identity().bad;
  }

  get certificateFault(): string | undefined {
    return this.#client.identity().fault;
  }

  get shownChain(): ApiRequest['shownChain'] {
    return this.#client.identity().chain;
  }

  get signal(): CancelSignal {
    return this.#over;
  }

  get isGone(): boolean {
    return this.#over.aborted;
  }

  get inlet(): Inlet | undefined {
    return this.#client.inlet;
  }

  body(admit?: AdmitBody): Promise<Buffer> {
    this.#admit ??= admit;
    this.#body ??= new Promise((resolve, reject) => {
      this.#settle = { resolve, reject };
      this.#advanceBody();
    });
    return this.#body;
  }

  /** Resolves when the stream takes more, or is gone. */
  room(): Promise<void> {
    if (this.isGone) return Promise.resolve();
    return new Promise((resolve) => {
      this.#onRoom = resolve;
    });
  }

  /** Called when the response is complete and the rest of the body is not needed. */
  finished(): void {
    this.#drop();
  }

  onHeaders(): void {
    // On a server these can only be trailers, which are ignored.
  }

  onData(bytes: Buffer): void {
    if (this.#sizeBytes > HTTP_LIMITS.maxBodyBytes) return;
    this.#sizeBytes += bytes.length;
    this.#chunks.push(bytes);
    if (this.#isGranted) this.#session.consume(this.#stream, bytes.length);
    this.#advanceBody();
  }

  onEnd(): void {
    this.#isComplete = true;
    this.#advanceBody();
  }

  onGone(): void {
    this.#drop();
    this.#settle?.reject(badRequest('the request was broken off before its body was complete'));
    this.#over.abort();
    this.onRoom();
  }

  onSent(): void {
    this.#over.abort();
  }

  onRoom(): void {
    const onRoom = this.#onRoom;
    this.#onRoom = undefined;
    onRoom?.();
  }

  #advanceBody(): void {
    if (this.#settle === undefined) return;
    const announced = Number(this.headers['content-length'] ?? 0);
    if (this.#sizeBytes > HTTP_LIMITS.maxBodyBytes || announced > HTTP_LIMITS.maxBodyBytes) {
      this.#drop();
      this.#settle.reject(tooLarge(TOO_LARGE));
    } else if (this.#isComplete) {
      const body = this.#chunks.length === 1 ? (this.#chunks[0] as Buffer) : Buffer.concat(this.#chunks);
      this.#drop();
      this.#settle.resolve(body);
    } else if (this.isGone) this.onGone();
    else if (this.#reservation === undefined && this.#sizeBytes >= HTTP_LIMITS.initialWindowBytes / 2)
      this.#reserve(announced || HTTP_LIMITS.maxBodyBytes);
  }

  /** Until the reservation is granted, the stream's window is not credited and the client waits. */
  #reserve(sizeBytes: number): void {
    const onGranted = (): void => {
      this.#isGranted = true;
      this.#session.admit(this.#stream, sizeBytes - this.#sizeBytes);
      this.#session.consume(this.#stream, this.#sizeBytes);
    };
    const reservation = { sizeBytes, onGranted };
    this.#reservation = reservation;
    const reserve = (): void => void (this.#isDropped || this.#client.bodies.reserve(reservation));
    if (this.#admit === undefined) reserve();
    else void this.#admit(sizeBytes).then(reserve);
  }

  #drop(): void {
    this.#isDropped = true;
    if (this.#reservation !== undefined) this.#client.bodies.release(this.#reservation);
    this.#chunks = [];
  }
}

/**
 * Reads the first `count` fields of a request. Errors: StreamError PROTOCOL_ERROR for a malformed request (RFC 9113
 * §8).
 */
export function parseHead(streamId: number, fields: readonly HeaderField[], count: number): Head {
  const malformed = (what: string): StreamError => new StreamError(streamId, ErrorCode.PROTOCOL_ERROR, what);
  let method: string | undefined;
  let scheme: string | undefined;
  let url: string | undefined;
  let authority: string | undefined;
  const headers: Record<string, string> = {};
  const rawHeaders: string[] = [];
  let isPastPseudo = false;
  for (let i = 0; i < count; i++) {
    const { name, value: sent, kind } = fields[i] as HeaderField;
    const value = withoutBlanks(sent);
    if (kind === FieldKind.MALFORMED) throw malformed('a malformed field');
    if (name.charCodeAt(0) === 0x3a) {
      if (isPastPseudo) throw malformed('a pseudo-header after other fields');
      if (name === ':method' && method === undefined) method = value;
      else if (name === ':path' && url === undefined) url = value;
      else if (name === ':scheme' && scheme === undefined) scheme = value;
      else if (name === ':authority' && authority === undefined) authority = value;
      else throw malformed('a pseudo-header twice, or one that does not exist');
      continue;
    }
    isPastPseudo = true;
    if (kind === FieldKind.TE && value !== 'trailers') throw malformed('te is not trailers');
    rawHeaders.push(name, value);
    const known = ownOf(headers, name);
    if (known === undefined) setOwn(headers, name, value);
    else if (!SINGLE.has(name)) headers[name] = `${known}${name === 'cookie' ? '; ' : ', '}${value}`;
  }
  if (method === undefined || scheme === undefined || url === undefined || url === '') {
    throw malformed('a pseudo-header is missing');
  }
  return { method, url, authority, headers: headers as IncomingHttpHeaders, rawHeaders };
}

/** Trims a value as HTTP/1.1 does, so that a server to which it is forwarded reads the same one. */
function withoutBlanks(value: string): string {
  let start = 0;
  let end = value.length;
  while (start < end && isBlank(value.charCodeAt(start))) start++;
  while (start < end && isBlank(value.charCodeAt(end - 1))) end--;
  return value.slice(start, end);
}

const isBlank = (code: number): boolean => code === 0x20 || code === 0x09;

/** Headers of which only the first one counts, as in Node's IncomingMessage. */
const SINGLE: ReadonlySet<string> = new Set([
  ...['age', 'authorization', 'content-length', 'content-type', 'etag', 'expires', 'from', 'host'],
  ...['if-modified-since', 'if-unmodified-since', 'last-modified', 'location', 'max-forwards'],
  ...['proxy-authorization', 'referer', 'retry-after', 'server', 'user-agent'],
]);

/** Returns the length a request announces; -1 when it announces none. Errors: StreamError PROTOCOL_ERROR. */
export function declaredLength(streamId: number, { headers }: Head): number {
  const text = headers['content-length'];
  if (text === undefined) return -1;
  if (!/^\d{1,15}$/.test(text)) throw new StreamError(streamId, ErrorCode.PROTOCOL_ERROR, 'a malformed content-length');
  return Number(text);
}
