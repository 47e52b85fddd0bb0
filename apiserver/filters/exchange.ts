import { assert } from '../../base/assert.ts';
import type { CancelSignal } from '../../base/cancel.ts';
import type { Random } from '../../base/random.ts';
import { READINESS_STREAM } from '../../base/readiness-stream.ts';
import { resume } from '../../io/pacer.ts';
import type { RequestCharge } from '../accounts/charge.ts';
import type { AuditRecord } from '../audit/record.ts';
import type { ApiRequest } from '../handlers/api-request.ts';
import type { Headers, Reply } from '../handlers/reply.ts';
import type { ExcusedTime, RequestInfo, UserInfo } from '../request.ts';
import type { Json } from '../scheme/json.ts';
import { type Route, type Routes, resolveRequest } from './route.ts';
import { Warnings } from './warnings.ts';

/** Serves a request, or throws an ApiError. */
export type Handler = (exchange: Exchange) => Promise<Reply>;
/** One step before the handler. It may reject the request, add to the exchange, or change the response from `next`. */
export type Filter = (exchange: Exchange, next: Handler) => Promise<Reply>;
/** Serves some paths, and returns undefined for all others. */
export type Endpoint = (exchange: Exchange) => Promise<Reply | undefined>;

/** One request in the handler chain, with the information that the filters have gathered. */
export class Exchange {
  readonly request: ApiRequest;
  /** The client's audit ID, or a generated one. */
  readonly auditId: string;
  readonly query: URLSearchParams;
  readonly info: RequestInfo;
  readonly route: Route;
  /** Whether the server was still starting when it resolved the route. */
  readonly isEarly: boolean;
  /** Watches, streams of readiness and connections to containers are exempt from timeouts and in-flight limits. */
  readonly isLongRunning: boolean;
  readonly warnings = new Warnings();
  readonly excused: ExcusedTime = { ms: 0 };
  /** When the request arrived, for the audit log. */
  receivedAt = '';
  /** By `Clock.nowMs`. Absent for a long-running request. */
  deadlineMs: number | undefined;
  /** What authentication has to say in the audit log, whose record begins later. */
  annotations: Readonly<Record<string, string>> | undefined;
  /** Absent until the request is known to be recorded. */
  audit: AuditRecord | undefined;
  /** Headers that filters add to every response. */
  headers: Headers | undefined;
  /** Set by an interceptor: a read that allows stale data is served as of this revision. */
  staleRevision: number | undefined;
  /** Set by an interceptor: called with the object, patch or options that an update, patch or delete has sent. */
  onSent: ((sent: Json) => void) | undefined;
  /** What the request costs its user. Absent until the user is known. */
  charge: RequestCharge | undefined;
  #user: UserInfo | undefined;
  #signal: CancelSignal | undefined;

  constructor(request: ApiRequest, server: Routes & { readonly random: Random; readonly isStarting?: () => boolean }) {
    const given = request.headers['audit-id'];
    this.request = request;
    this.auditId = typeof given === 'string' && /^[\x20-\x7e]{1,256}$/.test(given) ? given : server.random.uuid();
    const { info, query, route } = resolveRequest(server, request.method, request.url);
    this.info = info;
    this.query = query;
    this.route = route;
    this.isEarly = server.isStarting?.() === true;
    this.isLongRunning = isLongRunning(route, info, request);
  }

  get hasUser(): boolean {
    return this.#user !== undefined;
  }

  /** The effective user: the authenticated one or, after the impersonation filter, the impersonated one. */
  get user(): UserInfo {
    assert(this.#user !== undefined, 'authentication comes before every filter that asks for the user');
    return this.#user;
  }

  set user(user: UserInfo) {
    this.#user = user;
  }

  /** Aborted when the client disconnects or the deadline passes. */
  get signal(): CancelSignal {
    return this.#signal ?? this.request.signal;
  }

  set signal(signal: CancelSignal) {
    this.#signal = signal;
  }

  /** Returns the whole body, within the user's memory and time slices. Errors: ApiError 413, 400. */
  body(): Promise<Buffer> {
    const { request, charge } = this;
    return resume(charge, request.body(charge && ((sizeBytes) => charge.admitBody(sizeBytes))));
  }
}

/** Source: kube-apiserver's BasicLongRunningRequestCheck. */
const STREAMING_SUBRESOURCES: ReadonlySet<string> = new Set(['attach', 'exec', 'proxy', 'log', 'portforward']);

/** An Upgrade header alone does not exempt a request from the deadline and from priority and fairness. */
function isLongRunning(route: Route, info: RequestInfo, request: ApiRequest): boolean {
  if (info.verb === 'watch' || route.type === 'connect' || route.type === 'past') return true;
  if (info.path === '/readyz')
    return request.method === 'GET' && request.headers.accept?.startsWith(READINESS_STREAM) === true;
  return route.type === 'aggregated' && (request.wantsUpgrade === true || STREAMING_SUBRESOURCES.has(info.subresource));
}

/** Chains the filters in order, ending with `last`. */
export const chain = (filters: readonly Filter[], last: Handler): Handler =>
  filters.reduceRight<Handler>((next, filter) => (exchange) => filter(exchange, next), last);
