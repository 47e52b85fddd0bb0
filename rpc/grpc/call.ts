import { EMPTY_BYTES } from '../../base/bytes.ts';
import { Cancellation, type CancelSignal } from '../../base/cancel.ts';
import { StoreError } from '../../base/store-error.ts';
import { MessageReader, type MessageSink, PREFIX_BYTES } from '../../etcd-client/message-reader.ts';
import { GrpcCode, type GrpcStatus, statusOf } from '../../etcd-client/status.ts';
import type { Logger } from '../../io/interfaces.ts';
import type { Claim, ClientWait, MemoryBudget } from '../../io/memory-budget.ts';
import { ErrorCode } from '../../net/http2/protocol.ts';
import type { Session } from '../../net/http2/session.ts';
import type { Stream, StreamUser } from '../../net/http2/stream.ts';
import { failedCallStatus, retriableStatus } from '../grpc-transport.ts';
import { RPC_LIMITS } from '../limits.ts';
import type { MethodMetrics } from '../method-counts.ts';
import {
  type CallContext,
  DEFAULT_MAX_MESSAGE_BYTES,
  type MethodHandler,
  messageTooLarge,
  type ResponseStream,
} from '../service.ts';
import type { Deadlines, Timed } from './deadlines.ts';
import { GRPC_LIMITS } from './limits.ts';
import { isKnownEncoding, plainMessage } from './message-encoding.ts';
import type { RequestHead } from './request-head.ts';
import { type ReceivedMessage, RequestQueue } from './request-queue.ts';
import { OK, refuse, sendHeaders, sendMessage, sendStatus } from './responses.ts';

/** A method and its counters. */
export interface Route {
  readonly handler: MethodHandler;
  readonly metrics: MethodMetrics;
}

/** The interface that a call needs from its connection. */
export interface CallHost {
  readonly session: Session;
  /** The common name in the client's verified certificate. */
  readonly certificateName: string | undefined;
  readonly deadlines: Deadlines;
  readonly logger: Logger;
  readonly budget: MemoryBudget;
  /** Calls `run` on a unary call, immediately or after others have finished. */
  admit(call: Call): void;
  /** Withdraws a call that was passed to `admit` and has not run. */
  dismiss(call: Call): void;
  /** Called when a handler starts and when it finishes. `answerBytes` is the size of a unary response. */
  onRunning(): void;
  onSettled(call: Call, answerBytes: number): void;
  /** Adjusts the size of the buffered requests. */
  hold(changeBytes: number): void;
  /** Reports whether the buffered requests exceed the connection's limit. */
  isOverfull(maxMessageBytes: number): boolean;
  /** Adjusts the size of the unsent unary responses. */
  holdAnswer(changeBytes: number): void;
}

/** As in grpc-go, a call with a shorter timeout has already expired. */
const MIN_TIMEOUT_MS = 0.05;
/** Deflate cannot compress better. */
const MAX_GZIP_RATIO = 1032;
const NO_MEMORY = statusOf(new StoreError('TOO_MANY_REQUESTS'));
/** The overhead counted for each buffered message. */
const MESSAGE_OVERHEAD_BYTES = PREFIX_BYTES + GRPC_LIMITS.heldMessageOverheadBytes;

/**
 * One gRPC call. It is the handler's context, response stream and cancel signal, and it receives its stream's events.
 */
export class Call
  extends Cancellation
  implements CallContext, StreamUser, MessageSink, Timed, ClientWait, ResponseStream<Uint8Array>
{
  readonly timeoutMs?: number;
  readonly isUnary: boolean;
  readonly claim: Claim;
  readonly #host: CallHost;
  readonly #stream: Stream;
  readonly #route: Route;
  readonly #head: RequestHead;
  readonly #reader: MessageReader;
  /** The request bytes that this call counts towards the connection's limit. */
  #heldBytes = 0;
  #answerBytes = 0;
  /** The bytes of the current request that are claimed and have not arrived. */
  #awaitedBytes = 0;
  #receivedBytes = 0;
  /** The bytes that were passed to the stream, including those that it has queued. */
  #sentBytes = 0;
  /** Whether the budget knows that this call can wait for its client. */
  #isObserved = false;
  /** The single request of a call that does not stream requests, until the handler takes it. */
  #request: ReceivedMessage | undefined;
  #hasRequest = false;
  readonly #requests: RequestQueue | undefined;
  #deadlineSlot: number | undefined;
  #isStarted = false;
  #areHeadersSent = false;
  #startedMs = 0;
  /** Whether the status was sent or the call was abandoned. */
  #isOver = false;
  #onRoom: (() => void) | undefined;

  constructor(host: CallHost, stream: Stream, { route, head }: { readonly route: Route; readonly head: RequestHead }) {
    super();
    this.#host = host;
    this.claim = host.budget.claim();
    this.#stream = stream;
    this.#route = route;
    this.#head = head;
    const { type, maxMessageBytes = DEFAULT_MAX_MESSAGE_BYTES } = route.handler;
    this.isUnary = type === 'unary';
    this.#reader = new MessageReader(maxMessageBytes);
    if (head.timeoutMs !== undefined) this.timeoutMs = head.timeoutMs;
    if (type === 'bidi') this.#requests = new RequestQueue((message) => this.#take(message));
  }

  get signal(): CancelSignal {
    return this;
  }

  get certificateName(): string | undefined {
    return this.#host.certificateName;
  }

  metadata(key: string): string | undefined {
    for (const field of this.#head.metadata) if (field.name === key) return field.value;
    return undefined;
  }

  /** Starts the call once its headers are received. A call that streams requests runs immediately. */
  open(): void {
    const { encoding, timeoutMs } = this.#head;
    if (!isKnownEncoding(encoding)) {
      const text = `grpc: Decompressor is not installed for grpc-encoding ${JSON.stringify(encoding)}`;
      this.#over();
      refuse(this.#host.session, this.#stream, { code: GrpcCode.UNIMPLEMENTED, text }, { acceptEncoding: true });
      return;
    }
    if (!this.#claimCall()) {
      this.fail(NO_MEMORY);
      return;
    }
    if (timeoutMs !== undefined) {
      if (timeoutMs < MIN_TIMEOUT_MS) {
        this.onDeadline();
        return;
      }
      this.#deadlineSlot = this.#host.deadlines.add(this, timeoutMs);
    }
    if (this.#requests !== undefined) this.run();
  }

  #claimCall(): boolean {
    let bytes: number = this.isUnary ? RPC_LIMITS.callBytes : RPC_LIMITS.streamBytes;
    for (const { name, value } of this.#head.metadata) bytes += name.length + value.length;
    return this.claim.take(this.isUnary ? 'requests' : 'connections', bytes);
  }

  /** Claims the memory of the next `bytes` of the request, unless it already has. Fails the call if it does not fit. */
  #claimRequest(bytes: number): boolean {
    if (bytes <= this.#awaitedBytes) return true;
    const fits = this.claim.take('requests', RPC_LIMITS.requestCopies * (bytes - this.#awaitedBytes));
    if (fits) this.#awaitedBytes = bytes;
    else this.fail(NO_MEMORY);
    return fits;
  }

  #observe(): void {
    if (this.#isObserved) return;
    this.#isObserved = true;
    this.#host.budget.observe(this);
  }

  progress(): number | undefined {
    const { queuedBytes } = this.#stream;
    if (queuedBytes > 0) return this.#sentBytes - queuedBytes;
    return this.#awaitedBytes > 0 ? -this.#receivedBytes : undefined;
  }

  /** Resets the stream. Clients take the first code for RESOURCE_EXHAUSTED, and resume a watch after the second. */
  cutOff(): void {
    this.#host.session.reset(this.#stream, this.isUnary ? ErrorCode.ENHANCE_YOUR_CALM : ErrorCode.INTERNAL_ERROR);
    this.onGone();
  }

  onHeaders(): void {
    // Request trailers are ignored.
  }

  onData(bytes: Buffer): void {
    if (this.#isOver || !this.#claimRequest(bytes.length)) return;
    this.#awaitedBytes -= bytes.length;
    this.#receivedBytes += bytes.length;
    this.#hold(bytes.length);
    this.#reader.push(bytes, 0, bytes.length, this);
    if (this.#isOver) return;
    const { missingBytes, maxMessageBytes } = this.#reader;
    if (missingBytes > 0) {
      // The whole message is claimed at once, so that many incomplete ones cannot block each other.
      if (!this.#claimRequest(missingBytes)) return;
      this.#observe();
      this.#host.session.admit(this.#stream, missingBytes);
    }
    if (this.#host.isOverfull(maxMessageBytes)) {
      const text = 'grpc: too many request bytes are buffered on the connection';
      this.fail({ code: GrpcCode.RESOURCE_EXHAUSTED, text });
    }
  }

  onMessage(bytes: Uint8Array, flag: number): void {
    if (this.#isOver) return;
    if (flag !== 0 && this.isUnary && !this.claim.take('requests', this.#mostInflatedBytes(bytes))) {
      this.fail(NO_MEMORY);
      return;
    }
    this.#hold(GRPC_LIMITS.heldMessageOverheadBytes);
    if (this.#requests !== undefined) this.#requests.push({ bytes, flag });
    else if (!this.#hasRequest) {
      this.#hasRequest = true;
      this.#request = { bytes, flag };
      if (this.isUnary) this.#host.admit(this);
      else this.run();
    }
  }

  #mostInflatedBytes({ length }: Uint8Array): number {
    return Math.min(MAX_GZIP_RATIO * length, RPC_LIMITS.requestCopies * this.#reader.maxMessageBytes);
  }

  onTooLarge(sizeBytes: number): void {
    this.fail(messageTooLarge(sizeBytes, this.#reader.maxMessageBytes).status);
  }

  onEnd(): void {
    if (this.#isOver) return;
    if (!this.#reader.isAtBoundary) {
      // grpc-go wraps this error for streams but not for unary calls.
      this.fail({ code: this.isUnary ? GrpcCode.UNKNOWN : GrpcCode.INTERNAL, text: 'unexpected EOF' });
    } else if (this.#requests !== undefined) {
      this.#requests.end();
    } else if (!this.#hasRequest) {
      this.fail({ code: GrpcCode.UNKNOWN, text: 'EOF' });
    }
  }

  /** Called when the queued response has been sent. Every call ends with this, also one whose stream is gone. */
  onSent(): void {
    if (this.#answerBytes > 0) this.#host.holdAnswer(-this.#answerBytes);
    this.#answerBytes = 0;
    this.claim.close();
    if (this.#isObserved) this.#host.budget.forget(this);
  }

  onGone(): void {
    this.onSent();
    if (this.#isOver) return;
    this.#over();
    if (this.#isStarted) this.#route.metrics.handled(GrpcCode.CANCELLED, this.#startedMs);
    this.#abandon();
  }

  onRoom(): void {
    const onRoom = this.#onRoom;
    this.#onRoom = undefined;
    if (!this.#isOver) this.#holdResponse(0, undefined);
    onRoom?.();
  }

  onDeadline(): void {
    this.#deadlineSlot = undefined;
    this.fail(statusOf(new StoreError('DEADLINE_EXCEEDED')));
  }

  /** Ends the call with a status, independently of its handler. */
  fail(status: GrpcStatus): void {
    if (this.#isOver) return;
    this.#end(status);
    this.#abandon();
  }

  /** Sends one response. See `ResponseStream` for the returned promise. */
  write(response: Uint8Array, tail: Uint8Array = EMPTY_BYTES): Promise<void> | undefined {
    if (this.#isOver) return undefined;
    this.#route.metrics.sent(response.length + tail.length);
    if (this.#send(response, tail)) {
      this.#holdResponse(0, undefined);
      return undefined;
    }
    this.#holdResponse(response.length, tail);
    return new Promise((resolve) => {
      this.#onRoom = resolve;
    });
  }

  #holdResponse(ownBytes: number, shared: Uint8Array | undefined): void {
    this.claim.share(shared);
    this.claim.set('responses', ownBytes);
  }

  /** Runs the handler. */
  run(): void {
    const { handler, metrics } = this.#route;
    this.#isStarted = true;
    this.#startedMs = metrics.started();
    this.#host.onRunning();
    try {
      switch (handler.type) {
        case 'unary':
          this.#runUnary(handler.call);
          return;
        case 'server-stream':
          this.#runStream(async () => handler.call(await this.#takeRequest(), this, this));
          return;
        case 'bidi':
          this.#runStream(() => handler.call(this.#requests ?? NO_REQUESTS, this, this));
      }
    } catch (error) {
      this.#failed(error);
    }
  }

  #runUnary(serve: (request: Uint8Array, context: CallContext) => Promise<Uint8Array>): void {
    const request = this.#takeRequest();
    const answer = request instanceof Promise ? request.then((bytes) => serve(bytes, this)) : serve(request, this);
    answer.then(
      (bytes) => this.#answered(bytes),
      (error: unknown) => this.#failed(error),
    );
  }

  #runStream(serve: () => Promise<void>): void {
    serve().then(
      () => {
        this.#host.onSettled(this, 0);
        if (!this.#isOver) this.#end(OK);
      },
      (error: unknown) => this.#failed(error),
    );
  }

  #takeRequest(): Uint8Array | Promise<Uint8Array> {
    const message = this.#request ?? NO_MESSAGE;
    this.#request = undefined;
    return this.#take(message);
  }

  #take(message: ReceivedMessage): Uint8Array | Promise<Uint8Array> {
    const { length } = message.bytes;
    if (!this.#isOver) this.#hold(-length - MESSAGE_OVERHEAD_BYTES);
    // A unary request stays in memory until it is answered.
    if (!this.isUnary) this.claim.add('requests', -RPC_LIMITS.requestCopies * (length + PREFIX_BYTES));
    this.#host.session.consume(this.#stream, length + PREFIX_BYTES);
    this.#route.metrics.received(length);
    return plainMessage(message, this.#head.encoding, this.#reader.maxMessageBytes);
  }

  #answered(bytes: Uint8Array): void {
    this.#host.onSettled(this, bytes.length);
    if (this.#isOver) return;
    this.#over();
    this.#route.metrics.sent(bytes.length);
    this.#route.metrics.handled(GrpcCode.OK, this.#startedMs);
    this.#send(bytes, EMPTY_BYTES);
    sendStatus(this.#host.session, this.#stream, OK);
    if (this.#stream.isGone) return;
    this.#answerBytes = bytes.length;
    this.#host.holdAnswer(bytes.length);
    this.#holdResponse(bytes.length, undefined);
  }

  #send(response: Uint8Array, tail: Uint8Array): boolean {
    const { session } = this.#host;
    if (!this.#areHeadersSent) sendHeaders(session, this.#stream);
    this.#areHeadersSent = true;
    this.#sentBytes += PREFIX_BYTES + response.length + tail.length;
    const hasRoom = sendMessage(session, this.#stream, response, tail);
    if (this.#stream.queuedBytes > 0) this.#observe();
    return hasRoom;
  }

  #failed(error: unknown): void {
    this.#host.onSettled(this, 0);
    if (this.#isOver) return;
    this.#end(failedCallStatus(this.#route.handler.path, error, this.aborted, this.#host.logger));
  }

  #end(given: GrpcStatus): void {
    const status = retriableStatus(this.#route.handler.path, given);
    this.#over();
    if (this.#isStarted) this.#route.metrics.handled(status.code, this.#startedMs);
    if (this.#areHeadersSent) sendStatus(this.#host.session, this.#stream, status);
    else refuse(this.#host.session, this.#stream, status);
  }

  #hold(changeBytes: number): void {
    this.#heldBytes += changeBytes;
    this.#host.hold(changeBytes);
  }

  #over(): void {
    this.#isOver = true;
    if (this.#heldBytes > 0) this.#hold(-this.#heldBytes);
    if (this.#deadlineSlot !== undefined) this.#host.deadlines.remove(this, this.#deadlineSlot);
  }

  /** Cancels the handler, or withdraws the call if it has not started. */
  #abandon(): void {
    if (!this.#isStarted) this.#host.dismiss(this);
    this.#request = undefined;
    this.#reader.stop();
    this.#requests?.cut();
    this.abort();
    this.onRoom();
  }
}

const NO_MESSAGE: ReceivedMessage = { bytes: new Uint8Array(0), flag: 0 };
const NO_REQUESTS = new RequestQueue(({ bytes }) => bytes);

/** Returns grpc-go's status for an unknown path. `services` has the full names of the known services. */
export function unknownPathStatus(path: string, services: ReadonlySet<string>): GrpcStatus {
  const name = path.startsWith('/') ? path.slice(1) : path;
  const slash = name.lastIndexOf('/');
  if (slash < 0) return { code: GrpcCode.UNIMPLEMENTED, text: `malformed method name: ${JSON.stringify(path)}` };
  const service = name.slice(0, slash);
  const text = services.has(service)
    ? `unknown method ${name.slice(slash + 1)} for service ${service}`
    : `unknown service ${service}`;
  return { code: GrpcCode.UNIMPLEMENTED, text };
}
