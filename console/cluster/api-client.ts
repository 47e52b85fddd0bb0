import { Agent as HttpAgent, request as httpRequest, type IncomingMessage } from 'node:http';
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https';
import { setTimeout as pause } from 'node:timers/promises';
import { receiveResponse } from '../../client/http-response.ts';
import { trustOptions } from '../../client/trust.ts';
import { ConsoleError } from '../errors.ts';
import { CONSOLE_LIMITS } from '../limits.ts';
import type { ApiServerState } from '../page/contract.ts';

/** The addresses of a cluster's API servers, and the settings that verify their certificates. */
export interface ApiServers {
  /** At least one URL of the form `https://host:port`, optionally followed by the API's path prefix. */
  readonly urls: readonly string[];
  /** The CA certificates in PEM. Defaults to Node's built-in CAs. */
  readonly ca?: string;
  /** The name in the server's certificate, if it differs from the URL's host. */
  readonly serverName?: string;
}

/** A user of the cluster: a client certificate, a bearer token, or no credentials. */
export interface Identity {
  readonly certificate?: { readonly cert: string; readonly key: string };
  readonly token?: string;
}

export interface ApiRequest {
  readonly method?: 'GET' | 'POST' | 'PUT' | 'PATCH';
  /** Path and query. */
  readonly path: string;
  readonly accept?: string;
  readonly body?: unknown;
  readonly contentType?: string;
  /** Whether the request is idempotent, and so is retried on another server after a failure. Default: reads only. */
  readonly repeatable?: boolean;
  /** Retry until the deadline instead of once per server. */
  readonly persistent?: true;
  /** The deadline of all attempts together, if it is not the usual one. */
  readonly timeoutMs?: number;
}

export interface ApiAnswer {
  readonly status: number;
  readonly body: unknown;
}

/** Sends requests to a cluster's API servers on behalf of one user. */
export class ApiClient {
  readonly #servers: ApiServers;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #agents: { readonly http: HttpAgent; readonly https: HttpsAgent };
  /** The index of the server that responded last. */
  #at = 0;

  constructor(servers: ApiServers, identity: Identity) {
    this.#servers = servers;
    this.#headers = identity.token === undefined ? {} : { authorization: `Bearer ${identity.token}` };
    const pool = { keepAlive: true, maxSockets: CONSOLE_LIMITS.maxApiSockets };
    this.#agents = {
      http: new HttpAgent(pool),
      https: new HttpsAgent({
        ...pool,
        ...trustOptions(servers.ca),
        ...(servers.serverName !== undefined && { servername: servers.serverName }),
        ...identity.certificate,
      }),
    };
  }

  /**
   * Returns the response, even an error response. A request fails over to the next server if no server has received it
   * yet; a repeatable request also fails over after a server failure.
   * Errors: ConsoleError 502 if no server responds.
   */
  async send(request: ApiRequest): Promise<ApiAnswer> {
    const { urls } = this.#servers;
    const isRepeatable = request.repeatable ?? (request.method ?? 'GET') === 'GET';
    const untilMs = Date.now() + (request.timeoutMs ?? CONSOLE_LIMITS.apiMs);
    for (let tries = 1; ; tries++) {
      const at = this.#at;
      const leftMs = Math.max(1, untilMs - Date.now());
      const timeoutMs = isRepeatable ? Math.min(CONSOLE_LIMITS.apiAttemptMs, leftMs) : leftMs;
      const outcome = await this.#attempt(urls[at] ?? '', request, timeoutMs);
      const isAnswer = 'status' in outcome;
      if (isAnswer && !(isRepeatable && outcome.status >= 500)) return outcome;
      if (this.#at === at) this.#at = (at + 1) % urls.length;
      const isOver = request.persistent === true ? Date.now() >= untilMs : tries >= urls.length;
      if (isOver || !(isRepeatable || (!isAnswer && outcome.isUnseen))) {
        if (isAnswer) return outcome;
        throw new ConsoleError(502, `no API server answers: ${outcome.why}`);
      }
      if (tries % urls.length === 0) await pause(CONSOLE_LIMITS.apiPauseMs);
    }
  }

  /** Returns the body of a successful response. Errors: ConsoleError with the API server's message. */
  async get(path: string, accept?: string): Promise<unknown> {
    return successOf(await this.send({ path, ...(accept !== undefined && { accept }) }));
  }

  /** Returns each server's readiness. */
  readiness(): Promise<readonly ApiServerState[]> {
    const ask = async (url: string): Promise<ApiServerState> => {
      const outcome = await this.#attempt(url, { path: '/readyz' }, CONSOLE_LIMITS.apiAttemptMs);
      if (!('status' in outcome)) return { url, state: 'down', problem: outcome.why };
      if (outcome.status === 200) return { url, state: 'ready', problem: '' };
      const failed = JSON.stringify(outcome.body).match(/(?<=\[-\])\S+/g);
      return {
        url,
        state: 'not ready',
        problem: failed === null ? `/readyz returned ${outcome.status}` : `failed checks: ${failed.join(', ')}`,
      };
    };
    return Promise.all(this.#servers.urls.map(ask));
  }

  close(): void {
    this.#agents.http.destroy();
    this.#agents.https.destroy();
  }

  #attempt(server: string, request: ApiRequest, timeoutMs: number): Promise<ApiAnswer | Unanswered> {
    const { method = 'GET', path, accept = 'application/json', body, contentType = 'application/json' } = request;
    const text = body === undefined ? undefined : JSON.stringify(body);
    const url = `${server.replace(/\/$/, '')}${path}`;
    const isTls = url.startsWith('https:');
    const signal = AbortSignal.timeout(timeoutMs);
    return new Promise((resolve) => {
      const failed = (error: NodeJS.ErrnoException): void => {
        const why = signal.aborted
          ? `${server} did not respond within ${Math.ceil(timeoutMs / 1000)} s`
          : error.message;
        resolve({ why: why || String(error.code), isUnseen: error.code === 'ECONNREFUSED' });
      };
      const options = {
        method,
        headers: { ...this.#headers, accept, ...(text !== undefined && { 'content-type': contentType }) },
        agent: isTls ? this.#agents.https : this.#agents.http,
        signal,
      };
      try {
        const sent = (isTls ? httpsRequest : httpRequest)(url, options);
        receiveResponse(sent)
          .then(({ response }) => read(response))
          .then(resolve, failed);
        sent.end(text);
      } catch (error) {
        resolve({ why: String(error), isUnseen: true });
      }
    });
  }
}

interface Unanswered {
  readonly why: string;
  /** True if the request reached no server. */
  readonly isUnseen: boolean;
}

async function read(response: IncomingMessage): Promise<ApiAnswer> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > CONSOLE_LIMITS.maxAnswerBytes) throw new ConsoleError(502, 'the answer is too large');
    chunks.push(chunk);
  }
  const text = Buffer.concat(chunks).toString('utf8');
  try {
    return { status: response.statusCode ?? 0, body: JSON.parse(text) };
  } catch {
    return { status: response.statusCode ?? 0, body: { message: text.slice(0, 500) } };
  }
}

/** The metadata of a list that was read with a limit. */
export interface ListMetadata {
  readonly continue?: string;
  readonly remainingItemCount?: number;
}

/**
 * Returns the number of items in a truncated list, and the total if the server reports it. Returns undefined for a
 * complete list.
 */
export function truncationOf(
  { continue: next = '', remainingItemCount }: ListMetadata = {},
  shown: number,
): { readonly shown: number; readonly total?: number } | undefined {
  if (next === '') return undefined;
  return { shown, ...(remainingItemCount !== undefined && { total: shown + remainingItemCount }) };
}

/** Returns the body of a successful response. Errors: ConsoleError with the API server's status and message. */
export function successOf({ status, body }: ApiAnswer): unknown {
  if (status >= 200 && status < 300) return body;
  const message = (body as { readonly message?: unknown } | null)?.message;
  throw new ConsoleError(
    status,
    typeof message === 'string' && message !== '' ? message : `the API server answered ${status}`,
  );
}
