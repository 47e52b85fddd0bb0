import { expired } from '../apiserver/errors.ts';
import type { Exchange } from '../apiserver/filters/exchange.ts';
import { PROTOBUF, PROTOBUF_FRAMING } from '../apiserver/handlers/protobuf.ts';
import type { Reply, Sink } from '../apiserver/handlers/reply.ts';
import { errorLine, JSON_FRAMING } from '../apiserver/handlers/watch-events.ts';
import { WATCH_EXPIRED } from '../apiserver/store/store-failure.ts';
import { Cancellation } from '../base/cancel.ts';
import type { RequestFacts, StreamOrder } from './link.ts';
import { PacedQueue } from './paced-queue.ts';

type StreamReply = Reply & { readonly type: 'stream' };

/** Stands between a watch and its client, and follows the injector's orders. Every write holds whole events. */
export class InterceptedWatch {
  readonly #queue = new PacedQueue(
    (bytes) => this.#client?.write(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)),
    () => this.follow({ type: 'cut' }),
  );
  /** Ends the watch behind this one. */
  readonly #closed = new Cancellation();
  readonly #isAggregated: boolean;
  #client: Sink | undefined;
  #ending: 'cut' | 'expire' | undefined;
  #isCutOff = false;
  /** The initial state is a list in another form, so a delay of events does not apply to it. */
  #isInInitialState: boolean;

  constructor({ route }: Exchange, { stream }: RequestFacts) {
    this.#isAggregated = route.type !== 'objects';
    this.#isInInitialState = stream === 'watch' && route.type === 'objects';
  }

  follow(order: StreamOrder): void {
    if (order.type !== 'pace') {
      this.#ending ??= order.type;
      this.#close();
      return;
    }
    this.#isCutOff = order.isCutOff;
    this.#queue.setDelay(order.delay);
  }

  async run(reply: StreamReply, client: Sink): Promise<void> {
    this.#client = client;
    client.closed.addEventListener('abort', this.#close, { once: true });
    if (client.closed.aborted) this.#close();
    const onBegun = (): void => {
      this.#isInInitialState = false;
    };
    await (this.#closed.aborted ? discard(reply) : reply.run(this.#sink(client), onBegun));
    await this.#queue.emptied();
    if (this.#ending === undefined) return;
    // The stream of an aggregated server may have ended in the middle of an event.
    if (this.#ending === 'cut' || this.#isAggregated) client.destroy();
    else client.write(expiredEvent(reply));
  }

  readonly #close = (): void => {
    this.#closed.abort();
    this.#queue.drop();
  };

  #sink(client: Sink): Sink {
    const write = (bytes: Buffer): boolean => {
      if (this.#closed.aborted) return true;
      if (this.#queue.isOpen || (this.#isInInitialState && !this.#isCutOff)) return client.write(bytes);
      this.#queue.push(bytes);
      return true;
    };
    return {
      write,
      writeParts: (parts) => write(Buffer.concat(parts)),
      drained: () => client.drained(),
      closed: this.#closed,
      destroy: () => client.destroy(),
    };
  }
}

/** Ends a stream that is not sent. It frees its resources, such as its seat, only by running. */
export function discard(reply: StreamReply): Promise<void> {
  const closed = new Cancellation();
  const drop = (): boolean => true;
  const running = reply.run({ write: drop, writeParts: drop, drained: async () => undefined, destroy: drop, closed });
  closed.abort();
  return running;
}

function expiredEvent({ headers }: StreamReply): Buffer {
  const isBinary = String(headers['content-type']).startsWith(PROTOBUF);
  return errorLine(isBinary ? PROTOBUF_FRAMING : JSON_FRAMING, expired(WATCH_EXPIRED).toStatus());
}
