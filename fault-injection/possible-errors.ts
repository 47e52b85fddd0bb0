import { ApiError } from '../apiserver/errors.ts';
import { bytesReply, type Reply, textReply } from '../apiserver/handlers/reply.ts';
import { isArray, type Json, textAt } from '../apiserver/scheme/json.ts';
import type { StoreErrorCode } from '../base/store-error.ts';
import type { RequestFacts, RequestResult } from './link.ts';
import type { ErrorCode } from './types.d.ts';

/** What determines the errors that a request can get. */
export type Circumstances = Pick<RequestFacts, 'api' | 'verb' | 'isWrite' | 'acceptsRevision' | 'handling'> &
  Pick<RequestResult, 'isConditional'>;

interface PossibleError {
  /** Reports whether the error's cause can hit a request to kube-apiserver. */
  readonly canHit: (request: Circumstances) => boolean;
  /** Returns kube-apiserver's response. Absent if the injector produces the cause instead, or always sends that one. */
  readonly forge?: (retryAfterSeconds: number) => Reply | ApiError;
  /** The error of an etcd write with the same cause, if there is one. */
  readonly ofEtcd?: StoreErrorCode;
}

export const TIMED_OUT = 'request did not complete within the allotted timeout';

/**
 * When kube-apiserver returns each error, and in which form. A row covers one cause, so it may leave out requests that
 * get the same code for another one. `test/conformance/kube-apiserver/forged-responses.test.ts` provokes each on the real server.
 */
export const POSSIBLE_ERRORS: Readonly<Record<ErrorCode, PossibleError>> = {
  // The user lacks a permission. Members of system:masters have all.
  403: { canHit: ({ handling }) => !handling?.isExempt },
  // Another client has written the object. The server retries an unconditional write itself.
  409: { canHit: ({ isConditional }) => isConditional === true },
  // The request's priority level is full.
  429: {
    canHit: ({ verb, handling }) => !handling?.isExempt && (verb === 'watch' || !handling?.isLongRunning),
    forge: (seconds) => textReply(429, 'Too many requests, please try again later.\n', { 'retry-after': `${seconds}` }),
    ofEtcd: 'TOO_MANY_REQUESTS',
  },
  // The store fails. Reads that the watch cache can serve do not notice.
  500: {
    canHit: ({ verb, isWrite, acceptsRevision, handling }) =>
      isWrite || (verb === 'get' && acceptsRevision === undefined && handling?.by === 'store'),
    forge: () => new ApiError(500, '', 'etcdserver: request timed out'),
    ofEtcd: 'TIMEOUT_LEADER_FAILURE',
  },
  // The server of an aggregated API is unavailable.
  503: {
    canHit: ({ handling }) => handling?.by === 'aggregated-server',
    forge: () => textReply(503, 'service unavailable\n'),
  },
  // The store does not respond before the request's deadline.
  504: {
    canHit: (request) => POSSIBLE_ERRORS[500].canHit(request),
    // The server's timeout filter sets neither a kind nor a content type.
    forge: () => {
      const status = {
        metadata: {},
        status: 'Failure',
        message: `Timeout: ${TIMED_OUT}`,
        reason: 'Timeout',
        details: {},
      };
      return bytesReply(504, 'text/plain; charset=utf-8', `${JSON.stringify({ ...status, code: 504 })}\n`);
    },
    ofEtcd: 'TIMEOUT',
  },
};

/** Reports whether a real server can answer a request with this code. */
export function canFailWith(code: ErrorCode, request: Circumstances): boolean {
  const { canHit, ofEtcd } = POSSIBLE_ERRORS[code];
  return request.api === 'etcd' ? request.isWrite && ofEtcd !== undefined : canHit(request);
}

/** Reports whether an object, a patch of any type or DeleteOptions make a write depend on a resourceVersion. */
export function isConditional(sent: Json): boolean {
  const versions = isArray(sent)
    ? sent.filter(setsVersion).map((operation) => textAt(operation, 'value'))
    : ['metadata', 'preconditions'].map((field) => textAt(sent, field, 'resourceVersion'));
  return versions.some((version) => Number(version) > 0);
}

/** A `test` of a JSON patch fails with 422, not with 409. */
const setsVersion = (operation: Json): boolean =>
  textAt(operation, 'path') === '/metadata/resourceVersion' && ['add', 'replace'].includes(textAt(operation, 'op'));
