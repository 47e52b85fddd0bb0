import { isUtf8 } from 'node:buffer';
import { StoreError } from '../base/store-error.ts';
import { GrpcCode } from '../etcd-client/status.ts';
import { KVService, MaintenanceService } from '../proto/gen/etcd.ts';
import { withCredentials } from './credentials.ts';
import { RpcError } from './errors.ts';
import { MappedRequests } from './mapped-requests.ts';
import type { MemberView } from './member-view.ts';
import {
  type CallContext,
  DEFAULT_MAX_MESSAGE_BYTES,
  type MethodHandler,
  messageTooLarge,
  type ResponseStream,
} from './service.ts';

const SERVED_BY_LEARNERS: ReadonlySet<string> = new Set([
  MaintenanceService.Status.path,
  MaintenanceService.Snapshot.path,
]);

/** The dependencies of the checks that precede every method. */
export interface MethodGuard {
  readonly member: MemberView;
  readonly trustsCertificates?: boolean;
  /** Called for every admitted call with the client's API version. */
  readonly onClient?: (type: 'unary' | 'stream', version: string) => void;
}

/**
 * Wraps a method with etcd's per-call checks and extracts the caller's credentials. A caller may require a leader
 * (metadata `hasleader`), and a learner serves only serializable reads, Status and Snapshot.
 * Source: etcd api/v3rpc/interceptor.go.
 */
export function guardedMethod(
  handler: MethodHandler,
  { member, trustsCertificates = false, onClient = () => undefined }: MethodGuard,
): MethodHandler {
  const { maxMessageBytes = DEFAULT_MAX_MESSAGE_BYTES } = handler;
  const sized = (request: Uint8Array): Uint8Array => {
    if (request.length > maxMessageBytes) throw messageTooLarge(request.length, maxMessageBytes);
    return request;
  };
  const check = (context: CallContext, request: Uint8Array | undefined): void => {
    if (request !== undefined) sized(request);
    if (member.isLearner() && !servedByLearner(handler.path, request)) throw new StoreError('LEARNER_UNSUPPORTED');
    const version = context.metadata('client-api-version');
    if (version !== undefined && !isUtf8(Buffer.from(version, 'latin1'))) {
      throw new RpcError(GrpcCode.INVALID_ARGUMENT, 'etcdserver: invalid client api version');
    }
    onClient(handler.type === 'unary' ? 'unary' : 'stream', version ?? 'unknown');
    if (context.metadata('hasleader') === 'true' && !member.hasLeader()) throw new StoreError('NO_LEADER');
  };
  switch (handler.type) {
    case 'unary':
      return {
        ...handler,
        call: (request: Uint8Array, context: CallContext) => {
          try {
            check(context, request);
          } catch (error) {
            return Promise.reject(error);
          }
          return handler.call(request, withCredentials(context, trustsCertificates));
        },
      };
    case 'server-stream':
      return {
        ...handler,
        call: async (request: Uint8Array, responses: ResponseStream<Uint8Array>, context: CallContext) => {
          check(context, request);
          return handler.call(request, responses, withCredentials(context, trustsCertificates));
        },
      };
    case 'bidi':
      return {
        ...handler,
        call: (requests: AsyncIterable<Uint8Array>, responses: ResponseStream<Uint8Array>, context: CallContext) => {
          try {
            check(context, undefined);
            const checked = new MappedRequests(requests, sized);
            return handler.call(checked, responses, withCredentials(context, trustsCertificates));
          } catch (error) {
            return Promise.reject(error);
          }
        },
      };
  }
}

function servedByLearner(path: string, request: Uint8Array | undefined): boolean {
  if (path.startsWith('/grpc.health.') || SERVED_BY_LEARNERS.has(path)) return true;
  return path === KVService.Range.path && request !== undefined && KVService.Range.decodeRequest(request).serializable;
}
