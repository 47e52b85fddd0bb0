import type { Duplex } from 'node:stream';
import { assert } from '../../../base/assert.ts';
import { Cancellation } from '../../../base/cancel.ts';
import type { KvClient, WatchStream } from '../../../etcd-client/kv-client.ts';
import { type WatchResponse, WatchService } from '../../../proto/gen/etcd.ts';
import { FrameSocket } from './frames.ts';
import { LINK_LIMITS } from './limits.ts';
import { CALLS, encodeError, FRAME } from './protocol.ts';

const CALL_BY_TYPE = new Map(Object.values(CALLS).map((call) => [call.type, call]));

/** A running call or stream. */
interface Served {
  abort(): void;
  onFrame?(type: number, payload: Uint8Array): void;
}

/**
 * Serves `kv`, with its rights and limits, to the `connectStore` at the other end of a socket. When the socket closes,
 * all calls and streams end. A malformed frame closes it.
 */
export function serveStore(kv: KvClient, socket: Duplex): void {
  const running = new Map<number, Served>();
  const run = (id: number, served: Served, work: Promise<void>): void => {
    running.set(id, served);
    void work
      .catch((error: unknown) => frames.send(FRAME.error, id, encodeError(error)))
      .then(() => running.delete(id));
  };
  const receive = (type: number, id: number, payload: Uint8Array): void => {
    const call = CALL_BY_TYPE.get(type);
    if (call !== undefined) {
      const signal = new Cancellation();
      const answered = call.serve(kv, payload, { signal }).then((encode) => {
        if (call === CALLS.page) frames.sendBulk(FRAME.response, id, encode);
        else frames.send(FRAME.response, id, encode);
      });
      run(id, signal, answered);
    } else if (type === FRAME.watch) {
      const watch = new ServedWatch(kv.watch({ requireLeader: payload[0] === 1 }));
      const ended = watch.pump((bytes, { events }) =>
        events.length > 0 ? frames.sendEvents(FRAME.response, id, bytes) : frames.send(FRAME.response, id, bytes),
      );
      run(id, watch, ended);
    } else if (type === FRAME.cancel) running.get(id)?.abort();
    else running.get(id)?.onFrame?.(type, payload);
  };
  const frames: FrameSocket = new FrameSocket(socket, receive);
  socket.once('close', () => {
    for (const served of running.values()) served.abort();
  });
}

class ServedWatch implements Served {
  readonly #stream: WatchStream;
  #creditBytes: number = LINK_LIMITS.watchWindowBytes;
  #wake = (): void => undefined;

  constructor(stream: WatchStream) {
    this.#stream = stream;
  }

  /** Sends the stream's responses as fast as the client takes them, until it ends. Errors: StoreError. */
  async pump(send: (bytes: Uint8Array, response: WatchResponse) => void): Promise<void> {
    for (let batch = await this.#stream.next(); batch !== undefined; batch = await this.#stream.next()) {
      for (const response of batch) {
        const bytes = WatchService.Watch.encodeResponse(response);
        this.#creditBytes -= bytes.length;
        send(bytes, response);
      }
      while (this.#creditBytes <= 0)
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
    }
  }

  onFrame(type: number, payload: Uint8Array): void {
    if (type === FRAME.credit) {
      this.#credit(LINK_LIMITS.watchWindowBytes / 2);
      return;
    }
    assert(type === FRAME.watchRequest, 'a watch stream receives only requests and credit');
    const { requestUnion: request } = WatchService.Watch.decodeRequest(payload);
    if (request?.case === 'createRequest') this.#stream.create(request.createRequest);
    else if (request?.case === 'cancelRequest') this.#stream.cancel(request.cancelRequest.watchId);
    else this.#stream.requestProgress();
  }

  abort(): void {
    this.#stream.close();
    this.#credit(Number.POSITIVE_INFINITY);
  }

  #credit(sizeBytes: number): void {
    this.#creditBytes += sizeBytes;
    this.#wake();
  }
}
