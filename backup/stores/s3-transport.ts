import { type ClientRequest, Agent as HttpAgent, request as httpRequest, type IncomingMessage } from 'node:http';
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https';
import { isIP } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect, createSecureContext } from 'node:tls';
import type { Clock } from '../../io/interfaces.ts';
import { receiveResponse } from '../../net/http-response.ts';
import { hostOf, openTunnel, portOf, proxyHeaders } from '../../net/proxy.ts';
import { trustOptions } from '../../net/trust.ts';
import { ArchiveError } from '../archive-error.ts';
import { S3_LIMITS } from '../limits.ts';
import { type Attempt, TOO_SLOW } from './s3-attempts.ts';
import type { S3Settings } from './s3-settings.ts';

export interface HttpRequest {
  readonly method: string;
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: readonly Uint8Array[];
  /** Replaces the limit of that name. */
  readonly idleMs?: number | undefined;
}

/** Sends HTTP requests to S3 and the token services, directly or through a proxy, and watches their progress. */
export class S3Transport {
  readonly #settings: S3Settings;
  readonly #clock: Clock;
  /** The connections by origin. There are few origins: the bucket's, and those of the token services. */
  readonly #agents = new Map<string, HttpAgent>();
  /** The speed of the last large upload. */
  #msPerByte = 0;
  #isClosed = false;

  constructor(settings: S3Settings, clock: Clock) {
    this.#settings = settings;
    this.#clock = clock;
  }

  /** Returns a response whose body the caller must consume or destroy. Errors: network errors, ArchiveError. */
  async send(request: HttpRequest, attempt?: Attempt): Promise<IncomingMessage> {
    if (this.#isClosed || attempt?.signal.aborted) throw new ArchiveError('UNAVAILABLE', 'the archive is closed');
    const sizeBytes = request.body.reduce((sum, piece) => sum + piece.length, 0);
    const headers = { ...request.headers, ...(request.method !== 'GET' && { 'content-length': String(sizeBytes) }) };
    const startMs = this.#clock.nowMs();
    const sent = this.#open({ ...request, headers });
    const response = await this.#exchange(sent, request, attempt);
    if (sizeBytes >= S3_LIMITS.stepBytes && response.statusCode === 200)
      this.#msPerByte = (this.#clock.nowMs() - startMs) / sizeBytes;
    sent.setTimeout(request.idleMs ?? S3_LIMITS.idleMs, () => sent.destroy(new Error(TOO_SLOW)));
    // A server may respond before it has read the body.
    if (!sent.writableEnded) response.once('close', () => sent.destroy());
    return response;
  }

  close(): void {
    this.#isClosed = true;
    for (const agent of this.#agents.values()) agent.destroy();
  }

  #open({ method, url, headers }: HttpRequest): ClientRequest {
    const proxy = this.#settings.proxyFor(url);
    if (proxy !== undefined && !/^https?:$/.test(proxy.protocol))
      throw new ArchiveError('UNAVAILABLE', `the proxy scheme ${proxy.protocol} is not supported`);
    const agent = this.#agents.get(url.origin) ?? createAgent(url, { proxy, ca: this.#settings.ca });
    this.#agents.set(url.origin, agent);
    if (url.protocol === 'https:') return httpsRequest(url, { method, headers, agent });
    if (proxy === undefined) return httpRequest(url, { method, headers, agent });
    const forwarded = { ...headers, host: url.host, ...proxyHeaders(proxy) };
    const options = { method, path: url.href, headers: forwarded, agent };
    return (proxy.protocol === 'https:' ? httpsRequest : httpRequest)(proxy.origin, options);
  }

  /** Writes the body and waits for the response. Both limits on silence allow for bytes that are still in buffers. */
  async #exchange(
    sent: ClientRequest,
    { body, idleMs = S3_LIMITS.idleMs }: HttpRequest,
    attempt?: Attempt,
  ): Promise<IncomingMessage> {
    const slices = slicesOf(body, S3_LIMITS.sliceBytes);
    let sentBytes = 0;
    let timers: readonly (() => void)[] = [];
    let isWaiting = true;
    const watch = (): void => {
      for (const cancel of timers) cancel();
      if (!isWaiting) return;
      const bufferedBytes = Math.min(sentBytes, S3_LIMITS.bufferedBytes);
      const expectedMs = 2 * bufferedBytes * this.#msPerByte;
      const limitMs = idleMs + bufferedBytes / S3_LIMITS.slowestBytesPerMs;
      const timeOut = this.#clock.after(limitMs, () => sent.destroy(new Error(TOO_SLOW)));
      timers = attempt
        ? [timeOut, this.#clock.after(attempt.stallMs + expectedMs, () => this.#stall(attempt))]
        : [timeOut];
    };
    const writeNext = (error?: Error | null): void => {
      if (error || sent.destroyed) return;
      watch();
      const { value } = slices.next();
      sentBytes += value?.length ?? 0;
      if (value === undefined) sent.end();
      else sent.write(value, writeNext);
    };
    const received = receiveResponse(sent, { signal: attempt?.signal });
    writeNext();
    try {
      return (await received).response;
    } finally {
      isWaiting = false;
      watch();
    }
  }

  /** Closes the idle connections, so that the next attempt gets a new one: what broke one has often broken all. */
  #stall({ onStall }: Attempt): void {
    for (const agent of this.#agents.values())
      for (const socket of Object.values(agent.freeSockets).flat()) socket?.destroy();
    onStall();
  }
}

/** Returns the pool for one origin. Requests without TLS go to the proxy itself, the others through a tunnel. */
function createAgent(
  url: URL,
  { proxy, ca }: { readonly proxy: URL | undefined; readonly ca: string | undefined },
): HttpAgent {
  if (url.protocol === 'http:') {
    if (proxy?.protocol !== 'https:') return new HttpAgent({ keepAlive: true });
    return new HttpsAgent({ keepAlive: true, ...trustOptions(), servername: serverNameOf(proxy) });
  }
  const secureContext = createSecureContext(trustOptions(ca));
  const agent = new HttpsAgent({ keepAlive: true, secureContext });
  if (proxy === undefined) return agent;
  const createConnection = (_options: unknown, done: (error: unknown, socket?: Duplex) => void): void => {
    openTunnel(proxy, `${url.hostname}:${portOf(url)}`, S3_LIMITS.idleMs)
      .then((socket) => connect({ socket, secureContext, host: hostOf(url), servername: serverNameOf(url) }))
      .then((socket) => done(null, socket), done);
  };
  return Object.assign(agent, { createConnection });
}

const serverNameOf = (url: URL): string => (isIP(hostOf(url)) === 0 ? url.hostname : '');

/** Yields the bytes of a body in views of at most `sizeBytes`. */
export function* slicesOf(body: readonly Uint8Array[], sizeBytes: number): Generator<Uint8Array, undefined> {
  for (const piece of body)
    for (let at = 0; at < piece.length; at += sizeBytes) yield piece.subarray(at, at + sizeBytes);
}
