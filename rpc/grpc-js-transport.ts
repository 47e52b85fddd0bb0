import type { Readable, Writable } from 'node:stream';
import type { PeerCertificate } from 'node:tls';
import type {
  Metadata,
  Server,
  ServerDuplexStream,
  ServerUnaryCall,
  ServerWritableStream,
  sendUnaryData,
} from '@grpc/grpc-js';
import { concatBytes } from '../base/bytes.ts';
import type { CancelSignal } from '../base/cancel.ts';
import { StoreError } from '../base/store-error.ts';
import { GrpcCode, type GrpcStatus } from '../etcd-client/status.ts';
import type { Logger } from '../io/interfaces.ts';
import { commonNameIn } from './certificate-name.ts';
import { failedCallStatus, type GrpcTransport, type GrpcTransportOptions, retriableStatus } from './grpc-transport.ts';
import { RPC_LIMITS } from './limits.ts';
import type { MethodMetrics } from './method-counts.ts';
import type { CallContext, MethodHandler, ResponseStream } from './service.ts';

/** The properties that the three kinds of calls share. */
interface Call {
  readonly cancelled: boolean;
  readonly metadata: Metadata;
  getDeadline(): Date | number;
  getAuthContext(): { readonly sslPeerCertificate?: PeerCertificate };
  on(event: 'cancelled', listener: () => void): unknown;
}

/**
 * Serves gRPC with @grpc/grpc-js, which handles framing, flow control and deadlines. Messages pass through as bytes.
 */
export async function grpcJsTransport(
  handlers: readonly MethodHandler[],
  options: GrpcTransportOptions,
): Promise<GrpcTransport> {
  const grpc = await import('@grpc/grpc-js'); // loaded lazily, since few processes need it
  const { metrics, logger, connections } = options;
  const isPinged = connections.keepaliveTimeMs > 0;
  const server = new grpc.Server({
    'grpc.max_receive_message_length': RPC_LIMITS.maxCollectedBytes,
    'grpc.max_send_message_length': -1,
    'grpc.max_concurrent_streams': connections.maxStreams,
    ...(isPinged ? { 'grpc.keepalive_time_ms': connections.keepaliveTimeMs } : {}),
    'grpc.keepalive_timeout_ms': connections.keepaliveTimeoutMs,
    'grpc.enable_channelz': 0,
  });
  for (const handler of handlers) register(server, handler, metrics.of(handler), logger);
  const injector = server.createConnectionInjector(grpc.ServerCredentials.createInsecure());
  return {
    accept: (connection) => injector.injectConnection(connection),
    close: () =>
      new Promise((resolve) => {
        server.tryShutdown(() => resolve());
      }),
  };
}

const asIs = (bytes: Buffer): Buffer => bytes;

function register(server: Server, handler: MethodHandler, metrics: MethodMetrics, logger: Logger): void {
  const failed = (error: unknown, signal: CancelSignal, startedMs: number): GrpcStatus => {
    const status = retriableStatus(handler.path, failedCallStatus(handler.path, error, signal.aborted, logger));
    metrics.handled(status.code, startedMs);
    return status;
  };
  switch (handler.type) {
    case 'unary': {
      const handle = (call: ServerUnaryCall<Buffer, Buffer>, answer: sendUnaryData<Buffer>): void => {
        const context = contextOf(call);
        const startedMs = metrics.started();
        metrics.received(call.request.length);
        handler.call(call.request, context).then(
          (bytes) => {
            metrics.sent(bytes.length);
            metrics.handled(GrpcCode.OK, startedMs);
            answer(null, asBuffer(bytes));
          },
          (error: unknown) => {
            const { code, text } = failed(error, context.signal, startedMs);
            answer({ code, details: text });
          },
        );
      };
      server.register(handler.path, handle, asIs, asIs, 'unary');
      return;
    }
    case 'server-stream': {
      const handle = (call: ServerWritableStream<Buffer, Buffer>): void => {
        const context = contextOf(call);
        const startedMs = metrics.started();
        metrics.received(call.request.length);
        const running = handler.call(call.request, responsesTo(call, context.signal, metrics), context);
        finish(running, call, {
          ended: () => metrics.handled(GrpcCode.OK, startedMs),
          failed: (error) => failed(error, context.signal, startedMs),
        });
      };
      server.register(handler.path, handle, asIs, asIs, 'serverStream');
      return;
    }
    case 'bidi': {
      const handle = (call: ServerDuplexStream<Buffer, Buffer>): void => {
        const context = contextOf(call);
        const startedMs = metrics.started();
        const requests = requestsFrom(call, context.signal, metrics);
        const running = handler.call(requests, responsesTo(call, context.signal, metrics), context);
        finish(running, call, {
          ended: () => metrics.handled(GrpcCode.OK, startedMs),
          failed: (error) => failed(error, context.signal, startedMs),
        });
      };
      server.register(handler.path, handle, asIs, asIs, 'bidi');
      return;
    }
  }
}

function finish(
  running: Promise<void>,
  call: Writable,
  { ended, failed }: { readonly ended: () => void; readonly failed: (error: unknown) => GrpcStatus },
): void {
  running.then(
    () => {
      ended();
      call.end();
    },
    (error: unknown) => {
      const { code, text } = failed(error);
      // grpc-js builds the status from the code and details of an `error` event.
      call.emit('error', Object.assign(new StoreError('UNKNOWN', text), { code, details: text }));
    },
  );
}

function contextOf(call: Call): CallContext {
  const abort = new AbortController();
  call.on('cancelled', () => abort.abort());
  if (call.cancelled) abort.abort();
  const deadline = call.getDeadline();
  const deadlineMs = typeof deadline === 'number' ? deadline : deadline.getTime();
  return {
    signal: abort.signal,
    ...(deadlineMs === Number.POSITIVE_INFINITY ? {} : { timeoutMs: Math.max(0, deadlineMs - Date.now()) }),
    get certificateName() {
      return commonNameIn(call.getAuthContext().sslPeerCertificate);
    },
    metadata: (key) => {
      const value = call.metadata.get(key)[0];
      return typeof value === 'string' ? value : undefined;
    },
  };
}

function responsesTo(call: Writable, signal: CancelSignal, metrics: MethodMetrics): ResponseStream<Uint8Array> {
  return {
    write: (response, tail) => {
      if (signal.aborted || call.writableEnded) return undefined;
      const bytes = tail === undefined ? response : concatBytes([response, tail]);
      metrics.sent(bytes.length);
      return call.write(asBuffer(bytes)) ? undefined : untilDrained(call, signal);
    },
  };
}

/** Resolves on drain or on cancellation, because a cancelled call never drains. */
function untilDrained(call: Writable, signal: CancelSignal): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      call.off('drain', done);
      signal.removeEventListener('abort', done);
      resolve();
    };
    call.on('drain', done);
    if (signal.aborted) done();
    else signal.addEventListener('abort', done, { once: true });
  });
}

/** Yields the client's messages until it half-closes or the call is cancelled. */
async function* requestsFrom(call: Readable, signal: CancelSignal, metrics: MethodMetrics): AsyncGenerator<Uint8Array> {
  let wake: (() => void) | undefined;
  let ended = false;
  const onReadable = (): void => wake?.();
  const onEnd = (): void => {
    ended = true;
    wake?.();
  };
  call.on('readable', onReadable);
  call.on('end', onEnd);
  signal.addEventListener('abort', onEnd, { once: true });
  while (!ended) {
    const message: Buffer | null = call.read();
    if (message !== null) {
      metrics.received(message.length);
      yield message;
    } else {
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
    }
  }
}

function asBuffer(bytes: Uint8Array): Buffer {
  return bytes instanceof Buffer ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}
