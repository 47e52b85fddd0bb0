import type { Duplex } from 'node:stream';
import { StoreError } from '../../../base/store-error.ts';
import type { CallOptions, KvClient, WatchStream } from '../../../etcd-client/kv-client.ts';
import { nodeClock } from '../../../io/node/clock.ts';
import { deadlineOf, withDeadline } from '../../../member/clients/deadline.ts';
import { streamRange } from '../../../member/clients/range-stream.ts';
import { type WatchRequest, WatchService } from '../../../proto/gen/etcd.ts';
import { FrameSocket } from './frames.ts';
import { LINK_LIMITS } from './limits.ts';
import { CALLS, type Call, decodeError, FRAME } from './protocol.ts';

/** Returns a client of the store that `serveStore` serves at the other end of a socket. It takes no snapshots. */
export function connectStore(socket: Duplex): KvClient {
  const link = new Link(socket);
  return {
    range: (request, options) => link.call(options?.isPage ? CALLS.page : CALLS.range, request, options),
    put: (request, options) => link.call(CALLS.put, request, options),
    deleteRange: (request, options) => link.call(CALLS.deleteRange, request, options),
    txn: (request, options) => link.call(CALLS.txn, request, options),
    compact: (request, options) => link.call(CALLS.compact, request, options),
    leaseGrant: (request, options) => link.call(CALLS.leaseGrant, request, options),
    leaseRevoke: (request, options) => link.call(CALLS.leaseRevoke, request, options),
    leaseTimeToLive: (request, options) => link.call(CALLS.leaseTimeToLive, request, options),
    memberList: (request, options) => link.call(CALLS.memberList, request, options),
    memberAdd: (request, options) => link.call(CALLS.memberAdd, request, options),
    memberRemove: (request, options) => link.call(CALLS.memberRemove, request, options),
    memberUpdate: (request, options) => link.call(CALLS.memberUpdate, request, options),
    memberPromote: (request, options) => link.call(CALLS.memberPromote, request, options),
    moveLeader: (request, options) => link.call(CALLS.moveLeader, request, options),
    alarm: (request, options) => link.call(CALLS.alarm, request, options),
    downgrade: (request, options) => link.call(CALLS.downgrade, request, options),
    hashKv: (request, options) => link.call(CALLS.hashKv, request, options),
    leaseKeepAlive: (ID, options) => link.call(CALLS.leaseKeepAlive, { ID }, options),
    leaseLeases: (options) => link.call(CALLS.leaseLeases, {}, options),
    status: (options) => link.call(CALLS.status, {}, options),
    hash: (options) => link.call(CALLS.hash, {}, options),
    defragment: (options) => link.call(CALLS.defragment, {}, options),
    rangeStream: (request, options) => streamRange(request, (piece) => link.call(CALLS.range, piece, options)),
    watch: (options) => openWatch(link, options ?? {}),
    snapshot: () => {
      throw new StoreError('UNIMPLEMENTED', "snapshots are served on the member's client port");
    },
    close: async () => void socket.destroy(),
  };
}

interface Receiver {
  readonly onResponse: (bytes: Uint8Array) => void;
  readonly onError: (error: StoreError) => void;
}

/** The open calls and streams of one socket. */
class Link {
  readonly frames: FrameSocket;
  readonly #receivers = new Map<number, Receiver>();
  #nextId = 0;
  #isClosed = false;

  constructor(socket: Duplex) {
    this.frames = new FrameSocket(socket, (type, id, payload) => {
      if (type === FRAME.response) this.#receivers.get(id)?.onResponse(payload);
      else this.#fail(id, decodeError(payload));
    });
    socket.once('close', () => {
      this.#isClosed = true;
      for (const id of this.#receivers.keys()) this.#fail(id, new StoreError('STOPPED'));
    });
  }

  async call<Request, Response>(
    { type, method }: Call<Request, Response>,
    request: Request,
    options: CallOptions | undefined,
  ): Promise<Response> {
    if (options?.signal?.aborted) throw new StoreError('REQUEST_CANCELED');
    let id = -1;
    const response = new Promise<Uint8Array>((onResponse, onError) => {
      id = this.open(type, method.encodeRequest(request), { onResponse, onError });
    });
    try {
      const bytes = await withDeadline(nodeClock, deadlineOf(nodeClock, options, LINK_LIMITS.callMs), response);
      this.#receivers.delete(id);
      return method.decodeResponse(bytes);
    } finally {
      this.cancel(id);
    }
  }

  /** Sends the first frame of a call or stream, and returns its ID. */
  open(type: number, payload: Uint8Array, receiver: Receiver): number {
    const id = this.#nextId++;
    this.#receivers.set(id, receiver);
    // In a later turn, so that a caller that retries at once does not starve the event loop.
    if (this.#isClosed) setImmediate(() => this.#fail(id, new StoreError('STOPPED')));
    else this.frames.send(type, id, payload);
    return id;
  }

  /** Ends a call or stream, unless it has ended. */
  cancel(id: number): void {
    if (this.#receivers.delete(id)) this.frames.send(FRAME.cancel, id);
  }

  #fail(id: number, error: StoreError): void {
    this.#receivers.get(id)?.onError(error);
    this.#receivers.delete(id);
  }
}

function openWatch(link: Link, { requireLeader = false }: { readonly requireLeader?: boolean }): WatchStream {
  const received: Uint8Array[] = [];
  let takenBytes = 0;
  let end: StoreError | 'closed' | undefined;
  let wake = (): void => undefined;
  const finish = (how: typeof end): void => {
    end = how;
    wake();
  };
  const onResponse = (bytes: Uint8Array): void => {
    received.push(bytes);
    wake();
  };
  const id = link.open(FRAME.watch, Uint8Array.of(Number(requireLeader)), { onResponse, onError: finish });
  const request = (requestUnion: WatchRequest['requestUnion']): void =>
    link.frames.send(FRAME.watchRequest, id, WatchService.Watch.encodeRequest({ requestUnion }));
  return {
    create: (createRequest) => request({ case: 'createRequest', createRequest }),
    cancel: (watchId) => request({ case: 'cancelRequest', cancelRequest: { watchId } }),
    requestProgress: () => request({ case: 'progressRequest', progressRequest: {} }),
    next: async () => {
      if (received.length === 0 && end === undefined)
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      if (end === 'closed') return undefined;
      if (received.length === 0) throw end;
      const half = LINK_LIMITS.watchWindowBytes / 2;
      for (const bytes of received) takenBytes += bytes.length;
      for (; takenBytes >= half; takenBytes -= half) link.frames.send(FRAME.credit, id);
      return received.splice(0).map((bytes) => WatchService.Watch.decodeResponse(bytes));
    },
    close: () => {
      link.cancel(id);
      finish('closed');
    },
  };
}
