import type { CancelSignal } from '../base/cancel.ts';
import type { Dependencies } from './dependency.ts';
import type { Json } from './scheme/json.ts';

/** The user that sends a request. Source: Kubernetes authentication user.Info. */
export interface UserInfo {
  readonly name: string;
  readonly uid: string;
  readonly groups: readonly string[];
  readonly extra: Readonly<Record<string, readonly string[]>>;
}

/** Further media types of an Accept header, and further parameters of one, are ignored. */
export const MAX_ACCEPTED_TYPES = 100;

export type Verb = 'get' | 'list' | 'watch' | 'create' | 'update' | 'patch' | 'delete' | 'deletecollection';

/** Verb, resource and names of a request, read from method and URL (apiserver endpoints/request/requestinfo.go). */
export interface RequestInfo {
  readonly isResourceRequest: boolean;
  /** The decoded path. */
  readonly path: string;
  /** A `Verb` for resource requests, the lower-case HTTP method otherwise. */
  readonly verb: string;
  readonly apiPrefix: string;
  readonly group: string;
  readonly version: string;
  readonly namespace: string;
  /** Plural name, '' for non-resource requests. */
  readonly resource: string;
  readonly subresource: string;
  /** The name in the path, or the one name that the field selector of a list or watch requires. */
  readonly name: string;
  /** The path segments, starting with the resource. */
  readonly parts: readonly string[];
  readonly fieldSelector: string;
  readonly labelSelector: string;
}

/** The facts that a request collects for the audit log. */
export interface AuditTrail {
  /** Whether bodies are recorded. If not, annotations must not reveal parts of them. */
  readonly recordsBodies: boolean;
  /** Adds an annotation to all later events. The first value for a name wins. */
  annotate(name: string, value: string): void;
  /** The object in the body, or the patch, before anything changes it. */
  requestObject(object: Json): void;
}

/** One request on its way through filters and handlers. */
export interface RequestContext {
  readonly info: RequestInfo;
  readonly user: UserInfo;
  readonly query: URLSearchParams;
  readonly userAgent: string;
  readonly auditId: string;
  /** Aborted when the client disconnects or the deadline passes. */
  readonly signal: CancelSignal;
  /** The deadline, by `Clock.nowMs`. */
  readonly deadlineMs?: number | undefined;
  /** Adds a `Warning: 299 - "text"` header; duplicates are dropped. */
  warn(text: string): void;
  /** Set for a controller inside this server. Never set for an HTTP request. */
  readonly isInternal?: true;
  /** Absent if the request is not audited. */
  readonly audit?: AuditTrail | undefined;
  readonly excused?: ExcusedTime | undefined;
  /** Collects the stored state that the request's writes rely on. */
  readonly dependencies?: Dependencies | undefined;
  /** What the request costs its user. */
  readonly charge?: { countWrite(): void } | undefined;
}

/** The time that a request waits for webhooks and for its seat, which service level indicators leave out. */
export interface ExcusedTime {
  ms: number;
}

/** Waits for `work`, and excuses the time. Calls for one request must not overlap. */
export async function excuse<T>(
  { excused }: Pick<RequestContext, 'excused'>,
  clock: { nowMs(): number },
  work: Promise<T>,
): Promise<T> {
  const startedMs = clock.nowMs();
  try {
    return await work;
  } finally {
    if (excused !== undefined) excused.ms += clock.nowMs() - startedMs;
  }
}
