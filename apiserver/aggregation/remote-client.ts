import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import type { Duplex } from 'node:stream';
import type { CancelSignal } from '../../base/cancel.ts';
import { authorityOf, endpointOf } from '../admission/extensions/service-endpoint.ts';
import type { ClusterObjects } from '../admission/services.ts';
import type { APIService } from '../api/apiregistration/api-service.ts';
import type { UserInfo } from '../request.ts';
import { networkErrorText } from '../webhooks/network-error.ts';
import { isStaleConnection, type Peer, startRequest } from '../webhooks/outbound.ts';
import { AGGREGATION_LIMITS } from './limits.ts';

/** The PEM-encoded identity that lets aggregated servers trust this API server's user headers. */
export interface ProxyIdentity {
  readonly cert: string;
  readonly key: string;
}

export interface RemoteRequest {
  readonly method: string;
  /** Path and query. */
  readonly path: string;
  readonly user: UserInfo;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: Buffer | undefined;
  readonly signal?: CancelSignal;
}

/** The response, and the connection if the server agreed to an upgrade. */
export interface RemoteAnswer {
  /** The URL that the request was sent to. */
  readonly url: string;
  readonly response: IncomingMessage;
  readonly upgraded?: { readonly socket: Duplex; readonly head: Buffer };
}

export interface DocumentOptions extends Partial<Pick<RemoteRequest, 'method' | 'user'>> {
  readonly timeoutMs?: number;
}

export interface RemoteDocument {
  readonly url: string;
  readonly status: number;
  readonly text: string;
}

/** Thrown when an aggregated API server does not respond. */
export class RemoteFailure extends Error {
  override readonly name = 'RemoteFailure';
  /** The URL that the request was meant for. */
  readonly url: string;
  constructor(url: string, why: string) {
    super(why);
    this.url = url;
  }
}

/** Sends requests to the servers behind APIServices, on behalf of users. */
export class RemoteClient {
  readonly #objects: ClusterObjects;
  readonly #identity: (() => ProxyIdentity) | undefined;

  constructor(objects: ClusterObjects, identity: (() => ProxyIdentity) | undefined) {
    this.#objects = objects;
    this.#identity = identity;
  }

  /** Errors: UnknownEndpoint, RemoteFailure. */
  async send({ spec }: APIService, asked: RemoteRequest): Promise<RemoteAnswer> {
    const { namespace = '', name = '', port } = spec.service ?? {};
    const endpoint = await endpointOf({ namespace, name, port: port ?? 443 }, this.#objects);
    const authority = authorityOf(endpoint);
    const peer: Peer = {
      address: endpoint,
      serverName: `${name}.${namespace}.svc`,
      isInsecure: spec.insecureSkipTLSVerify || (endpoint.isLocal === true && !spec.caBundle),
      ca: spec.caBundle ? Buffer.from(spec.caBundle, 'base64').toString() : undefined,
      ...this.#identity?.(),
    };
    try {
      for (;;) {
        const answer = await attempt(authority, peer, asked);
        if (answer !== undefined) return answer;
      }
    } catch (error) {
      throw new RemoteFailure(`https://${authority}${asked.path}`, networkErrorText(error as Error, authority));
    }
  }

  /**
   * Fetches a complete response. The default is a GET as the aggregator itself. Errors: UnknownEndpoint, RemoteFailure.
   */
  async document(api: APIService, path: string, options: DocumentOptions = {}): Promise<RemoteDocument> {
    const { method = 'GET', user = AGGREGATOR, timeoutMs = AGGREGATION_LIMITS.documentTimeoutMs } = options;
    const cancelled = AbortSignal.timeout(timeoutMs);
    const headers = { accept: 'application/json' };
    const { url, response } = await this.send(api, { method, path, headers, user, signal: cancelled });
    const fail = (why: string): RemoteFailure => new RemoteFailure(url, why);
    const stop = (): void => void response.destroy(fail('context deadline exceeded'));
    cancelled.addEventListener('abort', stop);
    try {
      const parts: Buffer[] = [];
      let sizeBytes = 0;
      for await (const part of response as AsyncIterable<Buffer>) {
        parts.push(part);
        sizeBytes += part.length;
        if (sizeBytes > AGGREGATION_LIMITS.documentBytes) throw fail('the answer is too large');
      }
      return { url, status: response.statusCode ?? 0, text: Buffer.concat(parts).toString() };
    } finally {
      cancelled.removeEventListener('abort', stop);
      response.destroy();
    }
  }
}

/** Resolves to undefined when a read was sent on a connection that the server had just closed; it can be repeated. */
function attempt(authority: string, peer: Peer, asked: RemoteRequest): Promise<RemoteAnswer | undefined> {
  const { method, path, body, signal } = asked;
  const url = `https://${authority}${path}`;
  return new Promise((resolve, reject) => {
    const headers = { ...asked.headers, ...identityHeaders(asked.user), host: authority };
    const sent = startRequest(new URL(`https://${authority}`), peer, { method, path, headers });
    const stop = (): void => void sent.destroy(new Error('context canceled'));
    const timer = setTimeout(
      () => sent.destroy(new Error(`dial tcp ${authority}: i/o timeout`)),
      AGGREGATION_LIMITS.connectTimeoutMs,
    );
    signal?.addEventListener('abort', stop);
    sent.on('socket', (socket) => {
      if (sent.reusedSocket) clearTimeout(timer);
      else socket.once('secureConnect', () => clearTimeout(timer));
    });
    sent.on('response', (response) => resolve({ url, response }));
    sent.on('upgrade', (response, socket, head) => resolve({ url, response, upgraded: { socket, head } }));
    sent.on('error', (error) =>
      method === 'GET' && isStaleConnection(sent, error) ? resolve(undefined) : reject(error),
    );
    sent.on('close', () => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', stop);
    });
    sent.end(body);
  });
}

/** Source: kube-aggregator, the identity of its own requests. */
const AGGREGATOR: UserInfo = { name: 'system:kube-aggregator', uid: '', groups: ['system:masters'], extra: {} };

/** Source: client-go transport.SetAuthProxyHeaders. */
function identityHeaders({ name, uid, groups, extra }: UserInfo): OutgoingHttpHeaders {
  const headers: OutgoingHttpHeaders = { 'X-Remote-User': headerText(name), 'X-Remote-Group': groups.map(headerText) };
  if (uid !== '') headers['X-Remote-Uid'] = headerText(uid);
  for (const [key, values] of Object.entries(extra))
    headers[`X-Remote-Extra-${escapeKey(key)}`] = values.map(headerText);
  return headers;
}

/** Encodes a string's UTF-8 bytes as a header value. */
const headerText = (text: string): string =>
  Buffer.from(text)
    .toString('latin1')
    .replace(/[\r\n\0]/g, ' ');

/** Characters that a header's name cannot contain are escaped as in URLs. */
const escapeKey = (key: string): string =>
  Buffer.from(key.toLowerCase())
    .toString('latin1')
    .replace(/[^!#$&'*+.^_`|~0-9a-z-]/g, (c) => `%${c.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`);
