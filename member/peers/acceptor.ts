import { messageOf } from '../../base/error-message.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Clock, Connection } from '../../io/interfaces.ts';
import {
  decodePeerFrame,
  encodePeerFrame,
  type PeerCall,
  type PeerCallBack,
  type PeerFrame,
  type PeerHello,
  type RaftMessage,
} from '../../proto/gen/peer.ts';
import { PEER_LIMITS } from '../limits.ts';
import { errorToWire, type PeerQuestion, type PeerResult } from './calls.ts';
import { FrameReader, framed } from './frames.ts';
import { helloTo, isJoining, isSameCluster, type PeerIdentity, refusalOf, releaseRefusalOf } from './hello.ts';

/** The handlers for a connection that another member opened. */
export interface AcceptorOptions {
  readonly clock: Clock;
  readonly self: PeerIdentity;
  /** Reports whether a member was removed. A removed member cannot reconnect. */
  readonly isRemoved: (member: bigint) => boolean;
  /** Called when a member of this cluster has sent its id and addresses. */
  readonly onHello: (hello: PeerHello) => void;
  readonly onRaft: (message: RaftMessage) => void;
  /** Handles a call. A StoreError is returned to the caller. `from` is 0 for a member that is about to join. */
  readonly onCall: (from: bigint, call: PeerQuestion) => PeerResult | Promise<PeerResult>;
  readonly onRefused: (remote: string, reason: string) => void;
  /** Called when bytes arrive after a valid hello. */
  readonly onReceived: (hello: PeerHello, sizeBytes: number) => void;
  /** Called for a connection that begins with this frame. Reports whether a link has taken it over. */
  readonly onCallBack: (frame: PeerCallBack) => boolean;
}

const REMOVED = 'a member that was removed';

/** The calls that a process may make without being a member. */
const JOINING_CALLS: ReadonlySet<PeerQuestion['case']> = new Set([
  'memberList',
  'founding',
  'peerStatus',
  'memberAdd',
  'memberRemove',
  'moveLeader',
]);

/** Serves one incoming peer connection. Invalid input only closes the connection. */
export function serveConnection(connection: Connection, options: AcceptorOptions): void {
  const serving = new Serving(connection, options);
  connection.onData((chunk) => serving.receive(chunk));
  connection.onClose(() => serving.end());
}

class Serving {
  readonly #connection: Connection;
  readonly #options: AcceptorOptions;
  readonly #reader = new FrameReader(PEER_LIMITS.maxFrameBytes);
  readonly #cancelTimer: () => void;
  #hello: PeerHello | undefined;
  #callsInProgress = 0;
  #nextReceiptMs = 0;
  #ended = false;

  constructor(connection: Connection, options: AcceptorOptions) {
    this.#connection = connection;
    this.#options = options;
    this.#cancelTimer = options.clock.after(PEER_LIMITS.helloTimeoutMs, () =>
      this.#refuse('timed out waiting for the hello'),
    );
  }

  receive(chunk: Uint8Array): void {
    if (this.#ended) return;
    if (this.#hello !== undefined) {
      this.#options.onReceived(this.#hello, chunk.length);
      this.#sendReceipt();
    }
    try {
      for (const payload of this.#reader.read(chunk)) {
        if (this.#ended) return;
        this.#onFrame(decodePeerFrame(payload).frame);
      }
    } catch (error) {
      this.#refuse(messageOf(error));
    }
  }

  end(): void {
    this.#ended = true;
    this.#cancelTimer();
  }

  /** Confirms bytes rather than frames, so that a large frame on a slow link does not look like silence. */
  #sendReceipt(): void {
    const nowMs = this.#options.clock.nowMs();
    if (nowMs < this.#nextReceiptMs) return;
    this.#nextReceiptMs = nowMs + PEER_LIMITS.receiptMs;
    this.#connection.write(framed());
  }

  #onFrame(frame: PeerFrame['frame']): void {
    const hello = this.#hello;
    if (frame === undefined) return; // a ping, or an unknown frame type from a newer version
    if (frame.case === 'hello') this.#onHello(frame.hello);
    else if (hello === undefined && frame.case === 'callBack') this.#onCallBack(frame.callBack);
    else if (hello === undefined) this.#refuse('the first frame was not a hello');
    else if (frame.case === 'call') this.#onCall(hello, frame.call);
    else if (frame.case === 'raft') this.#onRaft(hello, frame.raft);
  }

  #onCallBack(frame: PeerCallBack): void {
    if (this.#options.onCallBack(frame)) this.end();
    else this.#refuse('a call back that this member does not wait for');
  }

  #onHello(hello: PeerHello): void {
    const { self, isRemoved } = this.#options;
    const removed = isRemoved(hello.from) && isSameCluster(self, hello);
    const reason = removed ? REMOVED : refusalOf(self, hello);
    this.#cancelTimer();
    // An older release would accept this hello, and reconnect without a backoff.
    if (releaseRefusalOf(hello) === undefined)
      this.#send({ case: 'hello', hello: { ...helloTo(self, hello.from), removed } });
    if (reason !== undefined) {
      this.#refuse(reason);
      return;
    }
    this.#hello = hello;
    this.#nextReceiptMs = this.#options.clock.nowMs() + PEER_LIMITS.receiptMs;
    if (!isJoining(hello)) this.#options.onHello(hello);
  }

  #onRaft(hello: PeerHello, message: RaftMessage): void {
    const { self, isRemoved } = this.#options;
    if (isRemoved(hello.from)) {
      this.#send({ case: 'hello', hello: { ...helloTo(self, hello.from), removed: true } });
      this.#refuse(REMOVED);
    } else if (message.from !== hello.from || message.to !== self.memberId || isJoining(hello))
      this.#refuse('a message with the wrong sender or recipient');
    else this.#options.onRaft(message);
  }

  /** Handles a call. Most are answered synchronously, so the response shares a write with the turn's other output. */
  #onCall(hello: PeerHello, { id, call }: PeerCall): void {
    const answer = (result: PeerResult): void => this.#send({ case: 'answer', answer: { id, result } });
    const failed = (error: unknown): void => answer({ case: 'error', error: errorToWire(error) });
    try {
      const result = this.#result(hello, call);
      if (!(result instanceof Promise)) {
        answer(result);
        return;
      }
      this.#callsInProgress++;
      result
        .finally(() => {
          this.#callsInProgress--;
        })
        .then(answer, failed);
    } catch (error) {
      failed(error);
    }
  }

  #result(hello: PeerHello, call: PeerQuestion | undefined): PeerResult | Promise<PeerResult> {
    if (call === undefined) throw new StoreError('UNIMPLEMENTED');
    if (isJoining(hello) && !JOINING_CALLS.has(call.case)) throw new StoreError('MEMBER_NOT_FOUND');
    if (this.#callsInProgress >= PEER_LIMITS.maxCallsInProgress) throw new StoreError('TOO_MANY_REQUESTS');
    return this.#options.onCall(hello.from, call);
  }

  #send(frame: NonNullable<PeerFrame['frame']>): void {
    if (!this.#ended) this.#connection.write(framed(encodePeerFrame({ frame })));
  }

  #refuse(reason: string): void {
    if (this.#ended) return;
    this.#options.onRefused(this.#connection.remote, reason);
    this.end();
    this.#connection.close();
  }
}
