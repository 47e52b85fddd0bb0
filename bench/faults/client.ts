import { randomUUID } from 'node:crypto';
import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from 'node:http2';
import type { TLSSocket } from 'node:tls';
import type { Span } from '../../chaos/checkers/progress.ts';
import { TOKEN } from '../kube/servers.ts';

export const KINDS = ['writes', 'reads', 'watches'] as const;
export type Kind = (typeof KINDS)[number];

const NAMESPACE = '/api/v1/namespaces/default';
const EVERY_MS = 100;
/** The timeout of a kubelet's heartbeats. */
const TIMEOUT_MS = 10_000;

interface WatchEvent {
  readonly object?: {
    readonly code?: number;
    readonly metadata?: { readonly resourceVersion?: string };
    readonly data?: { readonly sentMs?: string };
  };
}

/**
 * Writes, reads and watches in an open loop. Like client-go, it uses one HTTP/2 connection until the other end closes
 * it or sends GOAWAY.
 */
export class Client {
  /** For a watch, a success lasts from the sending of any client's write to the arrival of its event. */
  readonly successes: Readonly<Record<Kind, Span[]>> = { writes: [], reads: [], watches: [] };
  readonly #url: string;
  #session: ClientHttp2Session | undefined;
  #watch: ClientHttp2Stream | undefined;
  #resourceVersion = '';
  #timer: NodeJS.Timeout | undefined;

  constructor(url: string) {
    this.#url = url;
  }

  start(): void {
    this.#timer = setInterval(() => this.#tick(), EVERY_MS);
  }

  /** The fingerprint of the connected server's certificate. */
  get server(): string | undefined {
    return (this.#session?.socket as TLSSocket | undefined)?.getPeerCertificate()?.fingerprint;
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#session?.destroy();
  }

  #tick(): void {
    const data = { sentMs: String(performance.now()), padding: 'x'.repeat(1000) };
    this.#send('writes', `${NAMESPACE}/configmaps`, { metadata: { name: randomUUID() }, data });
    this.#send('reads', NAMESPACE);
    if (this.#watch === undefined || this.#watch.closed || this.#watch.readableEnded) this.#resumeWatch();
  }

  #send(kind: Kind, path: string, body?: object): void {
    const startMs = performance.now();
    const stream = this.#request(path, body).resume();
    stream.setTimeout(TIMEOUT_MS, () => stream.close(constants.NGHTTP2_CANCEL));
    stream.on('response', (headers) => {
      if (Number(headers[':status']) < 300) this.successes[kind].push({ startMs, endMs: performance.now() });
    });
  }

  #resumeWatch(): void {
    let rest = '';
    this.#watch = this.#request(`${NAMESPACE}/configmaps?watch=1&resourceVersion=${this.#resourceVersion}`);
    this.#watch.setEncoding('utf8').on('data', (text: string) => {
      const lines = (rest + text).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) if (line.startsWith('{"type"')) this.#onEvent(JSON.parse(line) as WatchEvent);
    });
  }

  #onEvent({ object: { code, metadata, data } = {} }: WatchEvent): void {
    this.#resourceVersion = code === 410 ? '' : (metadata?.resourceVersion ?? this.#resourceVersion);
    if (data?.sentMs) this.successes.watches.push({ startMs: Number(data.sentMs), endMs: performance.now() });
  }

  #request(path: string, body?: object): ClientHttp2Stream {
    const headers = { ':path': path, authorization: `Bearer ${TOKEN}`, 'content-type': 'application/json' };
    const stream = this.#connect().request({ ':method': body ? 'POST' : 'GET', ...headers });
    stream.on('error', () => undefined); // A failure is a missing success.
    return body ? stream.end(JSON.stringify(body)) : stream;
  }

  #connect(): ClientHttp2Session {
    if (this.#session === undefined || this.#session.closed || this.#session.destroyed)
      this.#session = connect(this.#url, { rejectUnauthorized: false }).on('error', () => undefined);
    return this.#session;
  }
}
