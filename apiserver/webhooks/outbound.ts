import {
  type ClientRequest,
  request as httpRequest,
  type IncomingHttpHeaders,
  type OutgoingHttpHeaders,
} from 'node:http';
import { request as httpsRequest } from 'node:https';
import { plainPool, securePool, type TlsSettings } from './connection-pool.ts';
import { networkErrorText } from './network-error.ts';
import { hostOf, portOf, proxyFor, proxyHeaders } from './proxy.ts';

/** Another server, and how to connect to it. */
export interface Peer extends TlsSettings {
  /** The endpoint of a Service, to connect to in place of the URL's host. It is never reached through a proxy. */
  readonly address?: { readonly host: string; readonly port: number } | undefined;
  /** Default: the proxy that the environment chooses. */
  readonly proxy?: URL | undefined;
}

/** The start of a request. */
export interface RequestHead {
  readonly method: string;
  readonly headers: OutgoingHttpHeaders;
  /** The path and query as they are sent. Default: those of the URL. */
  readonly path?: string;
}

/** Starts a request on a pooled connection; the caller ends it. Errors: Error for unusable TLS settings or headers. */
export function startRequest(url: URL, peer: Peer, head: RequestHead): ClientRequest {
  const { method, path = `${url.pathname}${url.search}` } = head;
  const address = peer.address ?? { host: hostOf(url), port: portOf(url) };
  const proxy = peer.address === undefined ? (peer.proxy ?? proxyFor(url, process.env)) : undefined;
  const headers = { host: url.host, ...head.headers };
  if (url.protocol === 'https:') {
    const agent = securePool({ ...peer, serverName: peer.serverName ?? hostOf(url) }, proxy);
    return httpsRequest({ ...address, method, path, headers, agent });
  }
  if (proxy === undefined) return httpRequest({ ...address, method, path, headers, agent: plainPool });
  const viaProxy = { method, headers: { ...headers, ...proxyHeaders(proxy) } };
  return startRequest(
    proxy,
    { address: { host: hostOf(proxy), port: portOf(proxy) } },
    { ...viaProxy, path: `${url.origin}${path}` },
  );
}

/** Reports whether a request failed because the server had just closed the idle connection that it was sent on. */
export const isStaleConnection = ({ reusedSocket }: ClientRequest, { code }: NodeJS.ErrnoException): boolean =>
  reusedSocket && (code === 'ECONNRESET' || code === 'EPIPE');

/** A request that may safely be sent twice, and whose response is read completely. */
export interface Call extends RequestHead {
  readonly body?: Buffer | string;
  readonly timeoutMs: number;
  readonly maxAnswerBytes: number;
  readonly signal?: AbortSignal;
}

/** The response to a call, with any status. */
export interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/** Thrown when a call gets no response. The message is kube-apiserver's. */
export class CallFailure extends Error {
  override readonly name = 'CallFailure';
}

/** Sends a request and reads its response. Redirects are not followed. Errors: CallFailure. */
export async function call(url: URL, peer: Peer, options: Call): Promise<Answer> {
  const { timeoutMs, signal } = options;
  const stopped = new AbortController();
  const timer = setTimeout(() => stopped.abort(new Error('context deadline exceeded')), timeoutMs);
  const cancel = (): void => stopped.abort(new Error('context canceled'));
  signal?.addEventListener('abort', cancel);
  if (signal?.aborted) cancel();
  try {
    // Each repetition uses up one idle connection.
    for (;;) {
      stopped.signal.throwIfAborted();
      const answer = await attempt(startRequest(url, peer, options), options, stopped.signal);
      if (answer !== undefined) return answer;
    }
  } catch (error) {
    const { host, port } = peer.address ?? { host: hostOf(url), port: portOf(url) };
    throw new CallFailure(networkErrorText(error as Error, `${host.includes(':') ? `[${host}]` : host}:${port}`));
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', cancel);
  }
}

/** Resolves to undefined when the connection was stale. */
function attempt(
  sent: ClientRequest,
  { body, maxAnswerBytes }: Call,
  stopped: AbortSignal,
): Promise<Answer | undefined> {
  return new Promise((resolve, reject) => {
    // A request that still waits for its tunnel emits no error when it is destroyed.
    const fail = (error: unknown): void => {
      reject(error);
      sent.destroy();
    };
    let isAnswered = false;
    stopped.addEventListener('abort', () => fail(stopped.reason));
    sent.on('error', (error) => (!isAnswered && isStaleConnection(sent, error) ? resolve(undefined) : fail(error)));
    sent.on('response', (response) => {
      isAnswered = true;
      const parts: Buffer[] = [];
      let sizeBytes = 0;
      response.on('data', (part: Buffer) => {
        sizeBytes += part.length;
        if (sizeBytes > maxAnswerBytes) fail(new Error('the answer is too large'));
        else parts.push(part);
      });
      response.on('error', fail);
      const { statusCode: status = 0, headers } = response;
      response.on('end', () => resolve({ status, headers, body: Buffer.concat(parts).toString() }));
    });
    sent.end(body);
  });
}
