import { EMPTY_BYTES } from '../base/bytes.ts';
import type { CancelSignal } from '../base/cancel.ts';
import type { MemoryClaim } from '../base/memory-claim.ts';
import type { CallOptions } from '../etcd-client/kv-client.ts';
import { GrpcCode } from '../etcd-client/status.ts';
import type { Method } from '../proto/method.ts';
import { WireError } from '../proto/reader.ts';
import { RpcError } from './errors.ts';
import { RPC_LIMITS } from './limits.ts';
import { MappedRequests } from './mapped-requests.ts';

/** A service's view of one call, independent of the transport. `timeoutMs` is set if the caller has a deadline. */
export interface CallContext extends CallOptions {
  /** Fires when the call is cancelled, its deadline passes or its connection closes. */
  readonly signal: CancelSignal;
  /** The common name in the client's verified certificate. */
  readonly certificateName?: string | undefined;
  /** The call's memory. The transport releases what is claimed for a response once it has sent it. */
  readonly claim?: MemoryClaim | undefined;
  /** Returns the first value of an ASCII metadata key, given in lower case. */
  metadata(key: string): string | undefined;
}

/** Returns the context for a store call whose result is the response, so that the store claims its memory. */
export function claiming(context: CallContext): CallContext {
  const { signal, timeoutMs, credentials, claim: memory } = context;
  if (memory === undefined) return context;
  const copy: { -readonly [K in keyof CallContext]: CallContext[K] } = {
    signal,
    memory,
    metadata: (key) => context.metadata(key),
  };
  if (timeoutMs !== undefined) copy.timeoutMs = timeoutMs;
  if (credentials !== undefined) copy.credentials = credentials;
  return copy;
}

/** The response stream of a streaming method. */
export interface ResponseStream<Response> {
  /**
   * Sends one response. If it returns a promise, wait for it before sending more. `tail` is a suffix of the response
   * that many responses share.
   */
  write(response: Response, tail?: Uint8Array): Promise<void> | undefined;
}

/**
 * A method as transports serve it: bytes in and bytes out, without gRPC framing. Errors are thrown and mapped by
 * `wireStatusOf`. A streaming handler that returns has succeeded.
 */
export type MethodHandler = Served & {
  /** A larger request is rejected with RESOURCE_EXHAUSTED. Defaults to DEFAULT_MAX_MESSAGE_BYTES. */
  readonly maxMessageBytes?: number;
};

/** The largest message that etcd accepts at its default --max-request-bytes. */
export const DEFAULT_MAX_MESSAGE_BYTES = RPC_LIMITS.maxRequestBytes + RPC_LIMITS.grpcOverheadBytes;

/** Returns grpc-go's error for an oversized message. */
export function messageTooLarge(sizeBytes: number, maxBytes: number): RpcError {
  return new RpcError(
    GrpcCode.RESOURCE_EXHAUSTED,
    `grpc: received message larger than max (${sizeBytes} vs. ${maxBytes})`,
  );
}

type Served =
  | {
      readonly type: 'unary';
      readonly path: string;
      readonly call: (request: Uint8Array, context: CallContext) => Promise<Uint8Array>;
    }
  | {
      readonly type: 'server-stream';
      readonly path: string;
      readonly call: (
        request: Uint8Array,
        responses: ResponseStream<Uint8Array>,
        context: CallContext,
      ) => Promise<void>;
    }
  | {
      readonly type: 'bidi';
      readonly path: string;
      readonly call: (
        requests: AsyncIterable<Uint8Array>,
        responses: ResponseStream<Uint8Array>,
        context: CallContext,
      ) => Promise<void>;
    };

/** Creates the handler of a unary method. */
export function unary<Request, Response>(
  method: Method<Request, Response>,
  serve: (request: Request, context: CallContext, sizeBytes: number) => Promise<Response>,
): MethodHandler {
  return {
    type: 'unary',
    path: method.path,
    call: (bytes, context) => {
      try {
        return serve(method.decodeRequest(bytes), context, bytes.length).then(method.encodeResponse);
      } catch (error) {
        return Promise.reject(error);
      }
    },
  };
}

/** Creates the handler of a server-streaming method. */
export function serverStream<Request, Response>(
  method: Method<Request, Response>,
  serve: (request: Request, responses: ResponseStream<Response>, context: CallContext) => Promise<void>,
): MethodHandler {
  return {
    type: 'server-stream',
    path: method.path,
    call: async (bytes, responses, context) =>
      serve(decodeStreamed(method, bytes), encoding(method, responses), context),
  };
}

/** Creates the handler of a bidirectional streaming method. */
export function bidi<Request, Response>(
  method: Method<Request, Response>,
  serve: (requests: AsyncIterable<Request>, responses: ResponseStream<Response>, context: CallContext) => Promise<void>,
): MethodHandler {
  return {
    type: 'bidi',
    path: method.path,
    call: (requests, responses, context) => serve(decoding(method, requests), encoding(method, responses), context),
  };
}

/** Creates a handler that always fails with `error`. */
export function refused(
  method: Pick<Method<unknown, unknown>, 'path' | 'requestStream' | 'responseStream'>,
  error: () => RpcError,
): MethodHandler {
  const { path } = method;
  if (method.requestStream) {
    return { type: 'bidi', path, call: () => Promise.reject(error()) };
  }
  if (method.responseStream) return { type: 'server-stream', path, call: () => Promise.reject(error()) };
  return { type: 'unary', path, call: () => Promise.reject(error()).then(() => EMPTY_BYTES) };
}

/** Decodes the requests of a stream. Errors: RpcError with grpc-go's message for a malformed request. */
export function decoding<Request, Response>(
  method: Method<Request, Response>,
  requests: AsyncIterable<Uint8Array>,
): AsyncIterable<Request> {
  return new MappedRequests(requests, (bytes) => decodeStreamed(method, bytes));
}

/** Decodes a streamed request. grpc-go uses a different error message for streams than for unary calls. */
function decodeStreamed<Request, Response>(method: Method<Request, Response>, bytes: Uint8Array): Request {
  try {
    return method.decodeRequest(bytes);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    throw new RpcError(GrpcCode.INTERNAL, `grpc: failed to unmarshal the received message: ${error.message}`);
  }
}

function encoding<Request, Response>(
  method: Method<Request, Response>,
  responses: ResponseStream<Uint8Array>,
): ResponseStream<Response> {
  return { write: (response) => responses.write(method.encodeResponse(response)) };
}
