import type { OutgoingHttpHeaders } from 'node:http';
import type { CancelSignal } from '../../base/cancel.ts';
import { messageOf } from '../../base/error-message.ts';
import type { Received } from '../../net/http-response.ts';
import { authorityOf, endpointOf } from '../admission/extensions/service-endpoint.ts';
import type { APIService } from '../api/apiregistration/api-service.ts';
import type { ClusterObjects, ServicePort } from '../api/cluster-objects.ts';
import type { UserInfo } from '../request.ts';
import { networkErrorText } from '../webhooks/network-error.ts';
import { call, type Peer, sendRequest } from '../webhooks/outbound.ts';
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

export interface DocumentOptions extends Partial<Pick<RemoteRequest, 'method' | 'user'>> {
  readonly timeoutMs?: number;
  readonly accept?: string | undefined;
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
  async send(api: APIService, asked: RemoteRequest): Promise<Received> {
    const { authority, peer } = await this.#locate(api);
    const headers = { ...asked.headers, ...identityHeaders(asked.user), host: authority };
    const { connectTimeoutMs } = AGGREGATION_LIMITS;
    const request = { ...asked, headers, connectTimeoutMs, isRepeatable: asked.method === 'GET' };
    try {
      return await sendRequest(new URL(`https://${authority}`), peer, request);
    } catch (error) {
      this.#objects.onCallFailure?.(serviceOf(api));
      throw new RemoteFailure(`https://${authority}${asked.path}`, networkErrorText(error as Error, authority));
    }
  }

  /**
   * Fetches a complete response. The default is a GET as the aggregator itself. Errors: UnknownEndpoint, RemoteFailure.
   */
  async document(api: APIService, path: string, options: DocumentOptions = {}): Promise<RemoteDocument> {
    const { method = 'GET', user = AGGREGATOR, timeoutMs = AGGREGATION_LIMITS.documentTimeoutMs } = options;
    const { authority, peer } = await this.#locate(api);
    const url = `https://${authority}${path}`;
    const { accept = 'application/json' } = options;
    const headers = { ...(accept !== '' && { accept }), ...identityHeaders(user), host: authority };
    const request = { method, path, headers, timeoutMs, maxAnswerBytes: AGGREGATION_LIMITS.documentBytes };
    try {
      const { status, body } = await call(new URL(url), peer, request);
      return { url, status, text: body };
    } catch (error) {
      this.#objects.onCallFailure?.(serviceOf(api));
      throw new RemoteFailure(url, messageOf(error));
    }
  }

  async #locate(api: APIService): Promise<{ readonly authority: string; readonly peer: Peer }> {
    const { spec } = api;
    const service = serviceOf(api);
    const endpoint = await endpointOf(service, this.#objects);
    const authority = authorityOf(endpoint);
    const lacksOwnBundle = !spec.caBundle || this.#objects.simulation?.fork !== undefined;
    const peer: Peer = {
      address: endpoint,
      serverName: `${service.name}.${service.namespace}.svc`,
      isInsecure: spec.insecureSkipTLSVerify || (endpoint.isLocal === true && lacksOwnBundle),
      ca: spec.caBundle ? Buffer.from(spec.caBundle, 'base64').toString() : undefined,
      ...this.#identity?.(),
    };
    return { authority, peer };
  }
}

function serviceOf({ spec }: APIService): ServicePort {
  const { namespace = '', name = '', port } = spec.service ?? {};
  return { namespace, name, port: port ?? 443 };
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

/** Encodes a string's UTF-8 bytes as a header value. A control character fails the request: without it, the name is another's. */
const headerText = (text: string): string => Buffer.from(text).toString('latin1');

/** Characters that a header's name cannot contain are escaped as in URLs. */
const escapeKey = (key: string): string =>
  Buffer.from(key.toLowerCase())
    .toString('latin1')
    .replace(/[^!#$&'*+.^_`|~0-9a-z-]/g, (c) => `%${c.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`);
