import { Cancellation } from '../base/cancel.ts';
import { GrpcCode } from '../etcd-client/status.ts';
import { EMPTY_WATCH_RESPONSE, type ResponseHeader, WatchService } from '../proto/gen/etcd.ts';
import { RpcError } from '../rpc/errors.ts';
import type { CallContext, ResponseStream } from '../rpc/service.ts';
import type { StreamOrder } from './link.ts';
import { PacedQueue } from './paced-queue.ts';

/** Returns the status that a gRPC client reports for a broken connection. */
export const connectionReset = (): RpcError => new RpcError(GrpcCode.UNAVAILABLE, 'error reading from server: EOF');

const { Watch } = WatchService;

/** Stands between a streaming etcd method and its client, and follows the injector's orders. */
export class InterceptedStream implements ResponseStream<Uint8Array> {
  /** The context for the method, which is cancelled when the stream is cut. */
  readonly context: CallContext;
  readonly #client: ResponseStream<Uint8Array>;
  readonly #isWatch: boolean;
  readonly #queue = new PacedQueue(
    (message) => void this.#client.write(message),
    () => this.#close(),
  );
  readonly #closed = new Cancellation();
  #isCutOff = false;
  /** The IDs of the watchers that the client knows. Responses for any other are dropped. */
  readonly #watchers = new Set<number>();
  #header: ResponseHeader | undefined;
  #isExpiryDue = false;

  constructor(path: string, client: ResponseStream<Uint8Array>, context: CallContext) {
    this.#client = client;
    this.#isWatch = path === Watch.path;
    this.context = {
      signal: this.#closed,
      certificateName: context.certificateName,
      metadata: (key) => context.metadata(key),
      ...(context.timeoutMs !== undefined && { timeoutMs: context.timeoutMs }),
    };
    context.signal.addEventListener('abort', () => this.#close(), { once: true });
  }

  follow(order: StreamOrder): void {
    if (order.type === 'pace') {
      this.#isCutOff = order.isCutOff;
      this.#queue.setDelay(order.delay);
    } else if (order.type === 'expire' && this.#isWatch) this.#expire();
    else this.#close();
  }

  /** Runs the method until it ends or the stream is cut. Errors: the method's; UNAVAILABLE after a cut. */
  async run(serve: () => Promise<void>): Promise<void> {
    if (!this.#closed.aborted)
      await new Promise<void>((resolve, reject) => {
        this.#closed.addEventListener('abort', resolve);
        serve()
          .finally(() => this.#queue.emptied())
          .then(resolve, reject);
      });
    if (this.#closed.aborted) throw connectionReset();
  }

  /** Returns the client's messages, without those that it sends while it is cut off. */
  async *arriving(requests: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    for await (const request of requests) if (!this.#isCutOff && !this.#closed.aborted) yield request;
  }

  write(head: Uint8Array, tail?: Uint8Array): Promise<void> | undefined {
    if (this.#closed.aborted) return undefined;
    const message = tail === undefined ? head : Buffer.concat([head, tail]);
    if (this.#isWatch && !this.#isCutOff && this.#handled(message)) return undefined;
    if (this.#queue.isOpen) return this.#client.write(message);
    this.#queue.push(message);
    return undefined;
  }

  /** Tracks the watchers, and reports whether the response needs no queue. Only events and progress are delayed. */
  #handled(message: Uint8Array): boolean {
    const { header, watchId, created, canceled } = Watch.decodeResponse(message);
    this.#header = header ?? this.#header;
    if (!created) return watchId >= 0 && !(canceled ? this.#watchers.delete(watchId) : this.#watchers.has(watchId));
    void this.#client.write(message);
    if (!canceled) this.#watchers.add(watchId);
    if (this.#isExpiryDue) this.#expire();
    return true;
  }

  /** Cancels the watchers as etcd does when they have fallen behind a compaction. */
  #expire(): void {
    this.#isExpiryDue = this.#watchers.size === 0;
    this.#queue.drop();
    const header = this.#header;
    const compacted = { ...EMPTY_WATCH_RESPONSE, header, canceled: true, compactRevision: header?.revision ?? 1 };
    for (const watchId of this.#watchers) void this.#client.write(Watch.encodeResponse({ ...compacted, watchId }));
    this.#watchers.clear();
  }

  #close(): void {
    this.#closed.abort();
    this.#queue.drop();
  }
}
