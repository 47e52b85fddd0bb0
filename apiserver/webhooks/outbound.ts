import {
  type ClientRequest,
  request as httpRequest,
  type IncomingHttpHeaders,
  type OutgoingHttpHeaders,
} from 'node:http';
import { request as httpsRequest } from 'node:https';
import { createGunzip } from 'node:zlib';
import { Cancellation, type CancelSignal } from '../../base/cancel.ts';
import { type Received, type ReceiveOptions, readBody, receiveResponse } from '../../net/http-response.ts';
import { RESPONSE_LIMITS } from '../../net/limits.ts';
import { hostOf, portOf, proxyFor, proxyHeaders } from '../../net/proxy.ts';
import { plainPool, securePool, type TlsSettings } from './connection-pool.ts';
import { networkErrorText } from './network-error.ts';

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

/** A whole request. */
export interface OutboundRequest extends RequestHead, ReceiveOptions {
  readonly body?: Buffer | string | undefined;
  /** Whether it may be sent again if the server had just closed the idle connection. */
  readonly isRepeatable: boolean;
}

/**
 * Sends a request on a pooled connection. Errors: those of `receiveResponse`; Error for unusable TLS settings or
 * headers.
 */
export async function sendRequest(url: URL, peer: Peer, request: OutboundRequest): Promise<Received> {
  // Each repetition uses up one idle connection.
  for (;;) {
    const sent = startRequest(url, peer, request);
    try {
      return await receiveResponse(sent.end(request.body), request);
    } catch (error) {
      if (!request.isRepeatable || !isStaleConnection(sent, error as Error)) throw error;
    }
  }
}

function startRequest(url: URL, peer: Peer, head: RequestHead): ClientRequest {
  const { method, path = `${url.pathname}${url.search}` } = head;
  const address = peer.address ?? { host: hostOf(url), port: portOf(url) };
  const proxy = peer.address === undefined ? (peer.proxy ?? proxyFor(url, process.env)) : undefined;
  const headers = { host: url.host, ...head.headers };
  const options = { ...address, method, path, headers, maxHeaderSize: RESPONSE_LIMITS.headerBytes };
  if (url.protocol === 'https:') {
    const agent = securePool({ ...peer, serverName: peer.serverName ?? hostOf(url) }, proxy);
    return httpsRequest({ ...options, agent });
  }
  if (proxy === undefined) return httpRequest({ ...options, agent: plainPool });
  const viaProxy = { method, headers: { ...headers, ...proxyHeaders(proxy) } };
  return startRequest(
    proxy,
    { address: { host: hostOf(proxy), port: portOf(proxy) } },
    { ...viaProxy, path: `${url.origin}${path}` },
  );
}

/** Reports whether a request failed because the server had just closed the idle connection that it was sent on. */
const isStaleConnection = ({ reusedSocket }: ClientRequest, { code }: NodeJS.ErrnoException): boolean =>
  reusedSocket && (code === 'ECONNRESET' || code === 'EPIPE');

/** A request that may safely be sent twice, and whose response is read completely. */
export interface Call extends RequestHead {
  readonly body?: Buffer | string;
  readonly timeoutMs: number;
  readonly maxAnswerBytes: number;
  readonly signal?: CancelSignal | undefined;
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
  readonly isTimeout: boolean;

  constructor(message: string, { isTimeout = false } = {}) {
    super(message);
    this.isTimeout = isTimeout;
  }
}

/** Sends a request and reads its response. Redirects are not followed. Errors: CallFailure. */
export async function call(url: URL, peer: Peer, options: Call): Promise<Answer> {
  const { timeoutMs, signal, maxAnswerBytes } = options;
  if (signal?.aborted) throw new CallFailure('context canceled');
  const stopped = new Cancellation();
  const stop = (): void => stopped.abort();
  const timer = setTimeout(stop, timeoutMs);
  signal?.addEventListener('abort', stop);
  try {
    const { response } = await sendRequest(url, peer, { ...options, signal: stopped, isRepeatable: true });
    const { statusCode: status = 0, headers } = response;
    const bytes = await readBody(response, maxAnswerBytes);
    const isCompressed = bytes.length > 0 && headers['content-encoding']?.toLowerCase() === 'gzip';
    const body = isCompressed ? await readBody(createGunzip().end(bytes), maxAnswerBytes) : bytes;
    return { status, headers, body: body.toString() };
  } catch (error) {
    if (signal?.aborted) throw new CallFailure('context canceled');
    if (stopped.aborted) throw new CallFailure('context deadline exceeded', { isTimeout: true });
    const { host, port } = peer.address ?? { host: hostOf(url), port: portOf(url) };
    throw new CallFailure(networkErrorText(error as Error, `${host.includes(':') ? `[${host}]` : host}:${port}`));
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', stop);
  }
}
