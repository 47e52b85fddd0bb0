import type { MemberId } from '../../base/brand.ts';
import type { Random } from '../../base/random.ts';
import { type Clock, type Connection, type Network, NetworkError } from '../../io/interfaces.ts';
import { encodePeerFrame, type PeerCallBack } from '../../proto/gen/peer.ts';
import { PEER_LIMITS } from '../limits.ts';
import { framed } from './frames.ts';

export interface CallBacksOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly network: Network;
  readonly self: { readonly memberId: bigint };
  /** Serves a connection as if the listener had accepted it. */
  readonly serve: (connection: Connection) => void;
}

/** A connection that this member has opened for one of a peer's links, or is opening. */
interface Lent {
  connection: Connection | undefined;
}

/**
 * Connects two members of which only one can dial the other. The other asks it, on a connection that it has accepted,
 * to dial again, and then uses the new connection as if it had opened it. Both send and check their hellos as usual.
 */
export class CallBacks {
  readonly #options: CallBacksOptions;
  /** The accepted connection on which each peer was last heard. */
  readonly #heard = new Map<MemberId, { connection: Connection; atMs: number }>();
  /** This member's open requests, by token. */
  readonly #waiting = new Map<bigint, (connection: Connection) => void>();
  /** One slot for each link of a peer: [control, bulk]. */
  readonly #lent = new Map<MemberId, (Lent | undefined)[]>();

  constructor(options: CallBacksOptions) {
    this.#options = options;
  }

  /** Called when bytes arrive on an accepted connection of a peer that can call back. */
  heard(peer: MemberId, connection: Connection): void {
    this.#heard.set(peer, { connection, atMs: this.#options.clock.nowMs() });
  }

  /** Called when an accepted connection has closed. */
  closed(connection: Connection): void {
    for (const [peer, heard] of this.#heard) if (heard.connection === connection) this.#heard.delete(peer);
  }

  /** Reports whether the peer evidently runs and reaches this member. */
  canAsk(peer: MemberId): boolean {
    const heard = this.#heard.get(peer);
    return heard !== undefined && this.#options.clock.nowMs() - heard.atMs < PEER_LIMITS.leastSilenceMs;
  }

  /** Asks the peer for a connection. Errors: NetworkError TIMEOUT. */
  ask(peer: MemberId, { isBulk }: { readonly isBulk: boolean }): Promise<Connection> {
    const { clock, random } = this.#options;
    const token = (BigInt(random.uint32()) << 32n) | BigInt(random.uint32());
    const asked = this.#heard.get(peer)?.connection;
    asked?.write(this.#frameOf({ token, isBulk }));
    return new Promise((resolve, reject) => {
      const cancel = clock.after(PEER_LIMITS.connectTimeoutMs, () => {
        this.#waiting.delete(token);
        reject(new NetworkError('TIMEOUT', asked?.remote ?? '', 'it cannot be dialed, and has not called back'));
      });
      this.#waiting.set(token, (connection) => {
        cancel();
        resolve(connection);
      });
    });
  }

  /** Passes on a connection that has begun with `token`. Returns false if no link is waiting for it. */
  take({ token }: PeerCallBack, connection: Connection): boolean {
    const deliver = this.#waiting.get(token);
    this.#waiting.delete(token);
    deliver?.(connection);
    return deliver !== undefined;
  }

  /** Opens the connection that a peer has asked for, in place of the earlier one of that link. */
  async answer(peer: MemberId, address: string, request: PeerCallBack): Promise<void> {
    const { network, serve } = this.#options;
    const slots = this.#lent.get(peer) ?? [];
    const slot = Number(request.isBulk);
    const earlier = slots[slot];
    if (earlier !== undefined && earlier.connection === undefined) return; // still dialing
    earlier?.connection?.close();
    const lent: Lent = { connection: undefined };
    slots[slot] = lent;
    this.#lent.set(peer, slots);
    lent.connection = await network
      .connect(address, { timeoutMs: PEER_LIMITS.connectTimeoutMs })
      .catch(() => undefined);
    if (lent.connection === undefined)
      slots[slot] = undefined; // the peer asks again
    else if (this.#lent.get(peer) !== slots) lent.connection.close();
    else {
      lent.connection.write(this.#frameOf(request));
      serve(lent.connection);
    }
  }

  /** Forgets a peer, and closes the connections that were opened for it. */
  drop(peer: MemberId): void {
    for (const lent of this.#lent.get(peer) ?? []) lent?.connection?.close();
    this.#lent.delete(peer);
  }

  #frameOf(request: Omit<PeerCallBack, 'from'>): readonly Uint8Array[] {
    const callBack = { ...request, from: this.#options.self.memberId };
    return framed(encodePeerFrame({ frame: { case: 'callBack', callBack } }));
  }
}
