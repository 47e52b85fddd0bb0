import { isUtf8 } from 'node:buffer';
import { StoreError } from '../base/store-error.ts';
import { GrpcCode } from '../etcd-client/status.ts';
import { KVService, MaintenanceService } from '../proto/gen/etcd.ts';
import { withCredentials } from './credentials.ts';
import { RpcError } from './errors.ts';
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
  const check = (context: CallContext, request: Uint8Array | undefined): void => {
    if (request !== undefined) checkSize(request, maxMessageBytes);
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
        call: async (
          requests: AsyncIterable<Uint8Array>,
          responses: ResponseStream<Uint8Array>,
          context: CallContext,
        ) => {
          check(context, undefined);
          return handler.call(
            sized(requests, maxMessageBytes),
            responses,
            withCredentials(context, trustsCertificates),
          );
        },
      };
  }
}

function checkSize({ length }: Uint8Array, maxBytes: number): void {
  if (length > maxBytes) throw messageTooLarge(length, maxBytes);
}

/** Checks the size of each request. It is not a generator, which would cost three more promises per request. */
function sized(requests: AsyncIterable<Uint8Array>, maxBytes: number): AsyncIterable<Uint8Array> {
  return {
    [Symbol.asyncIterator]: () => {
      const messages = requests[Symbol.asyncIterator]();
      return {
        next: async () => {
          const result = await messages.next();
          if (!result.done) checkSize(result.value, maxBytes);
          return result;
        },
        return: async () => {
          await messages.return?.();
          return { done: true, value: undefined };
        },
      };
    },
  };
}

function servedByLearner(path: string, request: Uint8Array | undefined): boolean {
  if (path.startsWith('/grpc.health.') || SERVED_BY_LEARNERS.has(path)) return true;
  return path === KVService.Range.path && request !== undefined && KVService.Range.decodeRequest(request).serializable;
}
