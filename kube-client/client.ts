import { setTimeout as pause } from 'node:timers/promises';
import type { ApiServers, Identity } from './access.ts';
import { Connections, type HttpRequest, type HttpResponse, NoResponse } from './connections.ts';
import { KUBE_CLIENT_LIMITS } from './limits.ts';
import { probeReadiness, type Readiness } from './ready.ts';
import { retryDelayMs } from './retries.ts';
import { StatusError } from './status-error.ts';

/** A request to any of a cluster's API servers. */
export interface ApiRequest extends Pick<HttpRequest, 'method' | 'accept' | 'body' | 'contentType' | 'maxBytes'> {
  /** Path and query. */
  readonly path: string;
  /** Whether the request is idempotent, and so is retried on another server after a failure. Default: reads only. */
  readonly repeatable?: boolean;
  /** Retry until the deadline instead of once per server. */
  readonly persistent?: true;
  /** The deadline of all attempts together, if it is not the usual one. */
  readonly timeoutMs?: number;
}

/** A response. A body that is not JSON becomes `{ message }`. */
export interface ApiAnswer {
  readonly status: number;
  readonly body: unknown;
}

/** Sends requests to a cluster's API servers on behalf of one user. */
export class KubeClient {
  readonly urls: readonly string[];
  readonly #connections: Connections;
  readonly #timeoutMs: number | undefined;
  readonly #retries: number;
  /** The index of the server that responded last. */
  #at = 0;

  /** `timeoutMs` replaces the usual deadlines of a request and of each attempt. `retries` is for a busy cluster. */
  constructor(
    servers: ApiServers,
    identity: Identity,
    {
      timeoutMs,
      retries = KUBE_CLIENT_LIMITS.retries,
    }: { readonly timeoutMs?: number; readonly retries?: number } = {},
  ) {
    this.urls = servers.urls;
    this.#connections = new Connections({ ...servers, ...identity }, { maxSockets: KUBE_CLIENT_LIMITS.maxSockets });
    this.#timeoutMs = timeoutMs;
    this.#retries = retries;
  }

  /**
   * Returns the response, even an error response. A request fails over to the next server if no server has received it
   * yet; a repeatable request also fails over after a server failure. If the cluster is busy, the request is sent again
   * later (`retries.ts`). Those delays count only against a deadline that the caller has set.
   * Errors: StatusError 502 if no server responds, 401 if an exec plugin fails.
   */
  async send(request: ApiRequest): Promise<ApiAnswer> {
    return parseResponse(await this.sendForText(request));
  }

  /** Like `send`, but leaves the body unparsed. */
  async sendForText(request: ApiRequest): Promise<HttpResponse> {
    const isHarmless = request.repeatable === true || (request.method ?? 'GET') === 'GET';
    const limitMs = request.timeoutMs ?? this.#timeoutMs;
    const untilMs = limitMs === undefined ? undefined : Date.now() + limitMs;
    for (let retries = 0; ; retries++) {
      const outcome = await this.#failOver(request, untilMs ?? Date.now() + KUBE_CLIENT_LIMITS.requestMs);
      const hasPersisted = request.persistent && (outcome instanceof NoResponse || outcome.status >= 500);
      const delayMs = retries < this.#retries && !hasPersisted ? retryDelayMs(outcome, { isHarmless }) : undefined;
      if (delayMs !== undefined && (untilMs === undefined || Date.now() + delayMs < untilMs)) await pause(delayMs);
      else if (outcome instanceof NoResponse) throw new StatusError(502, `no API server answers: ${outcome.message}`);
      else return outcome;
    }
  }

  async #failOver(request: ApiRequest, untilMs: number): Promise<HttpResponse | NoResponse> {
    const urls = this.urls;
    const isRepeatable = request.repeatable ?? (request.method ?? 'GET') === 'GET';
    for (let tries = 1; ; tries++) {
      const at = this.#at;
      const leftMs = Math.max(1, untilMs - Date.now());
      const timeoutMs = isRepeatable ? Math.min(this.#timeoutMs ?? KUBE_CLIENT_LIMITS.attemptMs, leftMs) : leftMs;
      const outcome = await this.#attempt({ ...request, url: urls[at] + request.path, timeoutMs });
      const isAnswer = 'status' in outcome;
      if (isAnswer && !(isRepeatable && outcome.status >= 500)) return outcome;
      if (this.#at === at) this.#at = (at + 1) % urls.length;
      const isOver = request.persistent === true ? Date.now() >= untilMs : tries >= urls.length;
      if (isOver || !(isRepeatable || (!isAnswer && !outcome.wasSent))) return outcome;
      if (tries % urls.length === 0) await pause(KUBE_CLIENT_LIMITS.pauseMs);
    }
  }

  /** Returns the body of a successful response. Errors: StatusError with the API server's message. */
  async get(path: string, accept?: string): Promise<unknown> {
    return successOf(await this.send({ path, ...(accept !== undefined && { accept }) }));
  }

  /** Returns each server's readiness. */
  readiness(): Promise<readonly Readiness[]> {
    return Promise.all(
      this.urls.map((url) => probeReadiness(this.#connections, { url, timeoutMs: KUBE_CLIENT_LIMITS.attemptMs })),
    );
  }

  /** Sends a request once, to any server of this cluster. Errors: StatusError 401 if an exec plugin fails. */
  async sendTo(request: HttpRequest): Promise<ApiAnswer | NoResponse> {
    const outcome = await this.#attempt(request);
    return outcome instanceof NoResponse ? outcome : parseResponse(outcome);
  }

  #attempt(request: HttpRequest): Promise<HttpResponse | NoResponse> {
    return this.#connections.send(request).catch((error: unknown) => {
      if (error instanceof NoResponse) return error;
      throw error;
    });
  }

  close(): void {
    this.#connections.close();
  }
}

/** Parses the body of a response. */
export function parseResponse({ status, text }: HttpResponse): ApiAnswer {
  try {
    return { status, body: JSON.parse(text) };
  } catch {
    return { status, body: { message: text.slice(0, 500) } };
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

/** Returns the body of a successful response. Errors: StatusError with the API server's status and message. */
export function successOf({ status, body }: ApiAnswer): unknown {
  if (status >= 200 && status < 300) return body;
  const message = (body as { readonly message?: unknown } | null)?.message;
  throw new StatusError(
    status,
    typeof message === 'string' && message !== '' ? message : `the API server answered ${status}`,
  );
}
