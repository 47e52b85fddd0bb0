import { readFile } from 'node:fs/promises';
import { type Agent, request as httpRequest, type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import type { Socket } from 'node:net';
import { Cancellation } from '../base/cancel.ts';
import { userText } from '../io/user-text.ts';
import { BodyTooLarge, readBody, receiveResponse } from '../net/http-response.ts';
import type { Access } from './access.ts';
import { createAgent, retireAgent } from './agent.ts';
import { expireCredentials, obtainCredentials } from './exec-plugin.ts';
import { KUBE_CLIENT_LIMITS } from './limits.ts';

/** One request to one server. */
export interface HttpRequest {
  readonly url: string;
  /** Default: GET. */
  readonly method?: string | undefined;
  /** A string is sent as it is, and any other value as JSON. */
  readonly body?: unknown;
  /** Both default to JSON. */
  readonly accept?: string | undefined;
  readonly contentType?: string | undefined;
  /** The deadline of the whole response. It starts after an exec plugin has finished. */
  readonly timeoutMs: number;
  /** The limit of the body, or of each line if there is `onLine`. */
  readonly maxBytes?: number;
  readonly signal?: AbortSignal | undefined;
  /** Called with each line of a response with status 200, whose `text` is then empty. */
  readonly onLine?: (line: string) => void;
  /** Called with the connection and the status when the response begins. */
  readonly onResponse?: (socket: Socket, status: number) => void;
}

/** A whole response, with any status. */
export interface HttpResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
  /** The address from which the request was sent. */
  readonly localAddress: string;
}

/** Thrown when a request gets no complete response. */
export class NoResponse extends Error {
  override readonly name = 'NoResponse';
  /** The system's error code; ETIMEDOUT after the deadline. */
  readonly code: string;
  /** Whether the server may have received the request. */
  readonly wasSent: boolean;
  constructor(cause: { readonly message: string; readonly code?: string }, wasSent: boolean) {
    const { message, code = '' } = cause;
    super(message || code, { cause });
    this.code = code;
    this.wasSent = wasSent;
  }
}

/** Sends one request on a new connection. Errors: as `Connections.send`. */
export function sendOnce(access: Access, request: HttpRequest): Promise<HttpResponse> {
  const connections = new Connections(access);
  return connections.send(request).finally(() => connections.close());
}

/** One user's persistent connections to any number of servers. A request is never retried. */
export class Connections {
  readonly #access: () => Access;
  readonly #maxSockets: number | undefined;
  /** The pool for each scheme, and the settings that it was created with. */
  readonly #pools = new Map<boolean, { readonly agent: Agent; readonly settings: readonly unknown[] }>();

  /** A function is called for each request, so that renewed credentials take effect. */
  constructor(access: Access | (() => Access), { maxSockets }: { readonly maxSockets?: number } = {}) {
    this.#access = typeof access === 'function' ? access : () => access;
    this.#maxSockets = maxSockets;
  }

  /** Returns the response. Errors: NoResponse; StatusError 401 if an exec plugin fails. */
  async send(request: HttpRequest): Promise<HttpResponse> {
    const { url, method, body, timeoutMs, signal } = request;
    const access = await refreshCredentials(this.#access());
    const stopped = new Cancellation();
    const stop = (): void => stopped.abort();
    const timer = setTimeout(stop, timeoutMs);
    signal?.addEventListener('abort', stop);
    let wasSent = false;
    const markSent = (): void => {
      wasSent = true;
    };
    try {
      signal?.throwIfAborted();
      const isTls = /^https:/i.test(url);
      const text = body === undefined || typeof body === 'string' ? body : JSON.stringify(body);
      const options = { method, headers: headersOf(access, request, text), agent: this.#agentFor(access, isTls) };
      const sent = (isTls ? httpsRequest : httpRequest)(url, options).on('socket', (socket) =>
        socket.connecting ? socket.once(isTls ? 'secureConnect' : 'connect', markSent) : markSent(),
      );
      const { response } = await receiveResponse(sent.end(text && Buffer.from(text)), { signal: stopped });
      if (response.statusCode === 401 && access.exec !== undefined) expireCredentials(access.exec);
      return await readResponse(response, request);
    } catch (error) {
      if (!stopped.aborted || signal?.aborted) throw new NoResponse(error as Error, wasSent);
      const message = `${new URL(url).origin} did not respond within ${Math.ceil(timeoutMs / 1000)} s`;
      throw new NoResponse({ message, code: 'ETIMEDOUT' }, wasSent);
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener('abort', stop);
    }
  }

  close(): void {
    for (const { agent } of this.#pools.values()) agent.destroy();
  }

  #agentFor(access: Access, isTls: boolean): Agent {
    const settings = [access.ca, access.cert, access.serverName, access.isInsecure, access.proxy?.href];
    const pool = this.#pools.get(isTls);
    if (pool?.settings.every((value, i) => value === settings[i])) return pool.agent;
    const agent = createAgent(access, { isTls, maxSockets: this.#maxSockets });
    if (pool !== undefined) retireAgent(pool.agent);
    this.#pools.set(isTls, { agent, settings });
    return agent;
  }
}

async function refreshCredentials(access: Access): Promise<Access> {
  if (access.exec !== undefined) return { ...access, ...(await obtainCredentials(access.exec)) };
  if (access.tokenFile === undefined) return access;
  const read = await readFile(access.tokenFile).then(userText, () => undefined);
  return { ...access, token: (read !== undefined && 'text' in read && read.text.trim()) || access.token };
}

function headersOf({ token, headers }: Access, request: HttpRequest, body: string | undefined): IncomingHttpHeaders {
  const { accept = 'application/json', contentType = 'application/json' } = request;
  return {
    ...headers,
    accept,
    ...(token !== undefined && { authorization: `Bearer ${token}` }),
    // Node declares no length for the body of a DELETE.
    ...(body !== undefined && { 'content-type': contentType, 'content-length': String(Buffer.byteLength(body)) }),
  };
}

async function readResponse(response: IncomingMessage, request: HttpRequest): Promise<HttpResponse> {
  const { maxBytes = KUBE_CLIENT_LIMITS.maxResponseBytes, onLine, onResponse } = request;
  const { statusCode: status = 0, headers, socket } = response;
  const head = { status, headers, localAddress: socket.localAddress ?? '' };
  onResponse?.(socket, status);
  if (onLine === undefined || status !== 200) return { ...head, text: (await readBody(response, maxBytes)).toString() };
  let rest = '';
  for await (const piece of response.setEncoding('utf8') as AsyncIterable<string>) {
    const [first = '', ...others] = piece.split('\n');
    rest += first;
    for (const next of others) {
      onLine(rest);
      rest = next;
    }
    if (rest.length > maxBytes) throw new BodyTooLarge();
  }
  return { ...head, text: '' };
}
