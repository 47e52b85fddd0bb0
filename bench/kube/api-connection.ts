import { connect, createSecureContext, type SecureContext, type TLSSocket } from 'node:tls';
import { ErrorCode, Flag, FrameType } from '../../net/http2/protocol.ts';
import { FrameConnection } from '../frame-connection.ts';

/** Events of one request. Views are only valid during the call. */
export interface AnswerEvents {
  /** Called when the headers arrive. */
  onStatus?(status: number): void;
  onData?(bytes: Buffer): void;
  /** Called when the response is complete. `status` is the HTTP status, or 0 if the connection or stream failed. */
  onEnd(status: number): void;
}

interface OpenRequest {
  readonly events: AnswerEvents;
  status: number;
}

/** The address of an API server and the credentials of the client. */
export interface ApiTarget {
  readonly host: string;
  readonly port: number;
  /** The bearer token. Empty if a client certificate is used. */
  readonly token: string;
  /** A client certificate and its key, as PEM. */
  readonly cert?: string;
  readonly key?: string;
  /** Default: the kernel's choice. */
  readonly localAddress?: string;
  /** Default: the handshake has no deadline. */
  readonly handshakeTimeoutMs?: number;
  /** Whether open requests continue after a GOAWAY, as in Go's client. Default: the connection is closed. */
  readonly drains?: boolean;
  /** Media types of responses and request bodies; default: JSON. */
  readonly accept?: string;
  readonly contentType?: string;
}

export type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';

const JSON_TYPE = 'application/json';
const NOTHING = Buffer.alloc(0);
/** The payload of RST_STREAM with the code CANCEL. */
const CANCEL = Buffer.from([0, 0, 0, ErrorCode.CANCEL]);
/** The first entry of HPACK's dynamic table. */
const FIRST_DYNAMIC = 62;
/** Go's clients send an X25519 key. A machine's OpenSSL may prefer P-384, which costs a server 4 times as much. */
const KEY_EXCHANGE = { ecdhCurve: 'X25519:P-256' };
/** By certificate. They are kept, because a context costs more than a handshake. */
const contexts = new Map<string | undefined, SecureContext>();

/** The context trusts nothing, so no time is spent on signatures of CAs. */
function contextOf({ cert, key }: ApiTarget): SecureContext {
  const context = contexts.get(cert) ?? createSecureContext({ ca: [], cert, key, ...KEY_EXCHANGE });
  contexts.set(cert, context);
  return context;
}

/**
 * The requests of a load generator to an API server, over TLS; responses are drained without parsing. The fields that
 * do not change are in the server's HPACK table after the first request, as with Go's client.
 */
export class ApiConnection extends FrameConnection {
  /** Whether new requests need another connection. */
  isDraining = false;
  readonly #drains: boolean;
  readonly #requests = new Map<number, OpenRequest>();
  readonly #fixed: Buffer;
  #knowsFixed = false;

  private constructor(
    socket: TLSSocket,
    { host, port, token, drains = false, accept = JSON_TYPE, contentType = JSON_TYPE }: ApiTarget,
  ) {
    super(socket);
    this.#drains = drains;
    this.#fixed = Buffer.concat([
      indexed(1, `${host}:${port}`),
      // Always send the field, because the indexes below count it. Servers ignore an unknown scheme.
      indexed(23, token === '' ? 'None' : `Bearer ${token}`),
      indexed(19, accept),
      indexed(31, contentType),
      indexed(58, 'keelson-bench'),
    ]);
  }

  /** Rejects when no server listens, or when the server does not speak HTTP/2. */
  static open(target: ApiTarget): Promise<ApiConnection> {
    return new Promise((resolve, reject) => {
      const { host, port, localAddress } = target;
      const options = { host, port, localAddress, secureContext: contextOf(target) };
      const socket = connect({ ...options, ALPNProtocols: ['h2'], rejectUnauthorized: false });
      socket.once('error', reject);
      socket.setTimeout(target.handshakeTimeoutMs ?? 0, () => socket.destroy(new Error('the handshake timed out')));
      socket.once('secureConnect', () => {
        socket.off('error', reject).setTimeout(0);
        if (socket.alpnProtocol === 'h2') resolve(new ApiConnection(socket, target));
        else reject(new Error('the server does not speak HTTP/2'));
      });
    });
  }

  static openAll(target: ApiTarget, count: number): Promise<readonly ApiConnection[]> {
    return Promise.all(Array.from({ length: count }, () => ApiConnection.open(target)));
  }

  /** Sends one request; returns its stream id. */
  request(method: Method, path: string, body: Uint8Array | undefined, events: AnswerEvents): number {
    const id = this.nextStream();
    if (this.isClosed || this.isDraining) {
      queueMicrotask(() => events.onEnd(0));
      return id;
    }
    this.#requests.set(id, { events, status: 0 });
    const end = body === undefined ? Flag.END_STREAM : 0;
    this.frame(FrameType.HEADERS, Flag.END_HEADERS | end, id, this.#blockOf(method, path));
    if (body !== undefined) this.data(id, NOTHING, body, true);
    return id;
  }

  /** Cancels a request. No further events are delivered for it. */
  cancel(stream: number): void {
    if (this.#requests.delete(stream)) this.frame(FrameType.RST_STREAM, 0, stream, CANCEL);
  }

  /** Cancels a request, which then ends with the status 0. */
  abort(stream: number): void {
    if (this.#requests.has(stream)) this.frame(FrameType.RST_STREAM, 0, stream, CANCEL);
    this.#finish(stream, 0);
  }

  /** Returns the complete response, for requests that are not measured. */
  async fetch(method: Method, path: string, body?: object): Promise<{ status: number; body: string }> {
    const { status, bytes } = await this.exchange(method, path, body && Buffer.from(JSON.stringify(body)));
    return { status, body: bytes.toString('utf8') };
  }

  /** Like `fetch`, for bodies in any encoding. As in client-go, a request is cancelled after its `timeout=` in seconds. */
  async exchange(method: Method, path: string, body?: Uint8Array): Promise<{ status: number; bytes: Buffer }> {
    const parts: Buffer[] = [];
    const seconds = /[?&]timeout=(\d+)s/.exec(path)?.[1];
    let timer: NodeJS.Timeout | undefined;
    const status = await new Promise<number>((onEnd) => {
      const stream = this.request(method, path, body, { onData: (bytes) => parts.push(Buffer.from(bytes)), onEnd });
      if (seconds !== undefined) timer = setTimeout(() => this.abort(stream), 1_000 * Number(seconds));
    });
    clearTimeout(timer);
    return { status, bytes: Buffer.concat(parts) };
  }

  #blockOf(method: Method, path: string): Buffer {
    const start = [METHODS[method], HTTPS, literal(4, path)];
    if (this.#knowsFixed) return Buffer.concat([...start, FIXED_INDEXES]);
    this.#knowsFixed = true;
    return Buffer.concat([...start, this.#fixed]);
  }

  protected override onHeaderBlock(stream: number, flags: number, bytes: Buffer, start: number, end: number): void {
    this.hpack.decode(bytes, start, end);
    const request = this.#requests.get(stream);
    const first = this.hpack.fields[0];
    if (request !== undefined && this.hpack.count > 0 && first?.name === ':status') {
      request.status = Number(first.value);
      request.events.onStatus?.(request.status);
    }
    if ((flags & Flag.END_STREAM) !== 0) this.#finish(stream, request?.status ?? 0);
  }

  protected override onPayload(stream: number, flags: number, bytes: Buffer, start: number, end: number): void {
    const request = this.#requests.get(stream);
    if (request === undefined) return;
    request.events.onData?.(bytes.subarray(start, end));
    if ((flags & Flag.END_STREAM) !== 0) this.#finish(stream, request.status);
  }

  protected override onGoAway(lastStream: number): void {
    this.isDraining = this.#drains;
    if (!this.#drains) super.onGoAway(lastStream);
    else for (const stream of [...this.#requests.keys()]) if (stream > lastStream) this.#finish(stream, 0);
  }

  protected override onReset(stream: number): void {
    this.#finish(stream, 0);
  }

  protected override onClosed(): void {
    for (const stream of [...this.#requests.keys()]) this.#finish(stream, 0);
  }

  #finish(stream: number, status: number): void {
    const request = this.#requests.get(stream);
    this.#requests.delete(stream);
    request?.events.onEnd(status);
  }
}

/** Encodes an HPACK integer after a bit pattern (RFC 7541 §5.1). */
function integer(pattern: number, mask: number, value: number): number[] {
  if (value < mask) return [pattern | value];
  const bytes = [pattern | mask];
  let rest = value - mask;
  for (; rest >= 0x80; rest >>>= 7) bytes.push(0x80 | (rest & 0x7f));
  return [...bytes, rest];
}

function textOf(text: string): Buffer {
  return Buffer.concat([Buffer.from(integer(0, 0x7f, text.length)), Buffer.from(text, 'latin1')]);
}

/** Encodes a field with a name from the static table, without indexing (§6.2.2). */
function literal(name: number, value: string): Buffer {
  return Buffer.concat([Buffer.from(integer(0, 0x0f, name)), textOf(value)]);
}

/** Like `literal`, but adds the field to the dynamic table (§6.2.1). */
function indexed(name: number, value: string): Buffer {
  return Buffer.concat([Buffer.from(integer(0x40, 0x3f, name)), textOf(value)]);
}

const HTTPS = Buffer.from([0x87]);
const METHODS: Readonly<Record<Method, Buffer>> = {
  GET: Buffer.from([0x82]),
  POST: Buffer.from([0x83]),
  PUT: literal(2, 'PUT'),
  PATCH: literal(2, 'PATCH'),
  DELETE: literal(2, 'DELETE'),
};
/** The HPACK indexes of the five fields of `#fixed`. The first inserted has the highest index. */
const FIXED_INDEXES = Buffer.from([4, 3, 2, 1, 0].map((deep) => 0x80 | (FIRST_DYNAMIC + deep)));
