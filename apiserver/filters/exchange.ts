import { assert } from '../../base/assert.ts';
import type { CancelSignal } from '../../base/cancel.ts';
import type { AuditRecord } from '../audit/record.ts';
import type { ApiRequest } from '../handlers/api-request.ts';
import type { Headers, Reply } from '../handlers/reply.ts';
import type { Random } from '../random.ts';
import type { Catalog } from '../registry/catalog.ts';
import type { RequestInfo, UserInfo } from '../request.ts';
import { requestInfo } from './request-info.ts';
import { Warnings } from './warnings.ts';

/** Answers a request, or throws an ApiError. */
export type Handler = (exchange: Exchange) => Promise<Reply>;
/**
 * One step on the way to the handler. It may refuse the request, add to the exchange, and change the answer that `next`
 * gives.
 */
export type Filter = (exchange: Exchange, next: Handler) => Promise<Reply>;
/** Answers some paths; undefined for all others. */
export type Endpoint = (exchange: Exchange) => Promise<Reply | undefined>;

/** One request on its way through the chain, with what the filters have found out about it. */
export class Exchange {
  readonly request: ApiRequest;
  /** The client's own, or a new one. */
  readonly auditId: string;
  readonly query: URLSearchParams;
  readonly info: RequestInfo;
  /**
   * Watches and connections to containers last as long as both sides want: no limit of time or number holds for them.
   */
  readonly isLongRunning: boolean;
  readonly warnings = new Warnings();
  /** When the request came, for the audit log. */
  receivedAt = '';
  /** Absent until the request is known to be recorded. */
  audit: AuditRecord | undefined;
  /** Headers that filters add to every answer. */
  headers: Headers | undefined;
  #user: UserInfo | undefined;
  #signal: CancelSignal | undefined;

  constructor(request: ApiRequest, { catalog, random }: { readonly catalog: Catalog; readonly random: Random }) {
    const given = request.headers['audit-id'];
    this.request = request;
    this.auditId = typeof given === 'string' && /^[\x20-\x7e]{1,256}$/.test(given) ? given : random.uuid();
    const mark = request.url.indexOf('?');
    this.query = new URLSearchParams(mark < 0 ? '' : request.url.slice(mark + 1));
    this.info = requestInfo(request.method, mark < 0 ? request.url : request.url.slice(0, mark), this.query);
    this.isLongRunning =
      this.info.verb === 'watch' || request.wantsUpgrade === true || isConnection(catalog, this.info);
  }

  /** Whom the request acts as: the authenticated user, and behind the impersonation filter the impersonated one. */
  get user(): UserInfo {
    assert(this.#user !== undefined, 'authentication comes before every filter that asks for the user');
    return this.#user;
  }

  set user(user: UserInfo) {
    this.#user = user;
  }

  /** Aborted when the client goes away or the deadline passes. */
  get signal(): CancelSignal {
    return this.#signal ?? this.request.signal;
  }

  set signal(signal: CancelSignal) {
    this.#signal = signal;
  }
}

const isConnection = (catalog: Catalog, { group, version, resource, subresource }: RequestInfo): boolean =>
  subresource !== '' &&
  catalog
    .lookup(group, version, resource)
    ?.subresources.some(({ name, connect }) => name === subresource && connect !== undefined) === true;

/** The filters in their order, and behind them `last`. */
export const chain = (filters: readonly Filter[], last: Handler): Handler =>
  filters.reduceRight<Handler>((next, filter) => (exchange) => filter(exchange, next), last);
