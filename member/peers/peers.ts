import type { MemberId } from '../../base/brand.ts';
import type { Random } from '../../base/random.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Clock, Connection, Network } from '../../io/interfaces.ts';
import { hasExited } from '../../io/process-exit.ts';
import type { Ticker } from '../../io/timers.ts';
import { encodePeerFrame, type PeerFrame, type PeerHello } from '../../proto/gen/peer.ts';
import type { Message } from '../../raft/types.ts';
import { PEER_LIMITS } from '../limits.ts';
import { serveConnection } from './acceptor.ts';
import { AppendEncoder, encodeChunk } from './append-encoder.ts';
import { CallBacks } from './call-backs.ts';
import { NotSentError, PeerCalls, type PeerQuestion, type PeerResult } from './calls.ts';
import { callsBack, helloTo, hex, isJoining, isSameCluster, type PeerIdentity, refusalOf } from './hello.ts';
import { createLinkChecks, PeerLink } from './link.ts';
import { fromWire, toWire } from './message-codec.ts';

/** A peer's id and addresses. */
export interface PeerAddress {
  readonly id: MemberId;
  /** `host:port` of each of its peer URLs. */
  readonly addresses: readonly string[];
}

/** A peer connection event, for logs and metrics. */
export type PeerEvent =
  | { readonly type: 'connected'; readonly peer: bigint; readonly roundTripMs: number }
  /** `wasConnected` is true if an open connection broke, and false if connecting failed. */
  | {
      readonly type: 'disconnected';
      readonly peer: bigint;
      readonly reason: string;
      readonly wasConnected: boolean;
    }
  /** This member cannot dial the peer, which has opened a connection for it. */
  | { readonly type: 'cannotConnectToPeer'; readonly peer: bigint; readonly reason: string; readonly advice: string }
  /** The peer accepts this member's connections, but cannot open one to it. */
  | { readonly type: 'peerCannotConnect'; readonly peer: bigint; readonly advice: string }
  | { readonly type: 'refused'; readonly remote: string; readonly reason: string };

/** Traffic counters for one peer. */
export interface PeerTraffic {
  readonly id: MemberId;
  readonly isConnected: boolean;
  readonly sentBytes: number;
  readonly failedSends: number;
  readonly receivedBytes: number;
  /** Frames that came back on this member's own connection. A running peer sends receipts even while its disk hangs. */
  readonly answers: number;
}

export interface PeersOptions {
  readonly network: Network;
  readonly clock: Clock;
  readonly random: Random;
  readonly electionMs: number;
  readonly self: PeerIdentity;
  /** See `MemberConfig`. */
  readonly movedPeerHosts?: readonly string[] | undefined;
  readonly isRemoved: (member: bigint) => boolean;
  readonly onMessage: (message: Message) => void;
  readonly onUnreachable: (member: MemberId) => void;
  /** Called when the connection to a member has closed and its port refuses new ones. */
  readonly onGone: (member: MemberId) => void;
  /** Handles a call from another member. A StoreError is returned to the caller. */
  readonly onCall: (from: bigint, call: PeerQuestion) => PeerResult | Promise<PeerResult>;
  readonly onEvent: (event: PeerEvent) => void;
  /** Called when a member of this cluster connects to this one. */
  readonly onHeard: (member: MemberId) => void;
  /** Called when a peer reports that this member was removed from the cluster. */
  readonly onRemoved: (reporter: MemberId, hello: PeerHello) => void;
  /** Called with the hello of a member of this cluster that has accepted a connection. */
  readonly onAccepted?: (hello: PeerHello) => void;
}

/** The connections to one peer. Snapshot chunks use their own, so that they never delay a heartbeat. */
interface Peer {
  readonly route: Route;
  readonly calls: PeerCalls;
  readonly control: PeerLink;
  readonly bulk: PeerLink;
}

/** A peer's addresses. Connection attempts use them in turn. */
interface Route {
  addresses: readonly string[];
  /** Where a peer that may have moved says it is. They replace `addresses` until those change. */
  announced: readonly string[] | undefined;
  attempt: number;
}

/** The maximum length of a host name with its port. */
const MAX_ADDRESS = 262;

const CHECK_NETWORK = 'check the firewalls and the advertised peer URLs';

/** Manages the connections to and from the other members. */
export class Peers {
  readonly #options: PeersOptions;
  readonly #peers = new Map<MemberId, Peer>();
  /** The peers that are not members as far as this member knows, oldest first. */
  readonly #strangers = new Set<MemberId>();
  readonly #listeners: { readonly address: string; close(): Promise<void> }[] = [];
  readonly #appends = new AppendEncoder();
  readonly #checks: Ticker;
  readonly #callBacks: CallBacks;
  #closed = false;
  /** Bytes received by member. An entry is removed with the member's links. */
  readonly #received = new Map<bigint, number>();
  /** Cancels the wait for each connected peer's own connection. */
  readonly #expected = new Map<MemberId, () => void>();

  constructor(options: PeersOptions) {
    this.#options = options;
    this.#checks = createLinkChecks(options.clock, options.electionMs);
    this.#callBacks = new CallBacks({ ...options, serve: (connection) => this.#serve(connection) });
  }

  /** Listens for peers on an additional address and returns the bound `host:port`. Errors: NetworkError. */
  async listen(address: string): Promise<string> {
    const listener = await this.#options.network.listen(address, (connection) => this.#serve(connection));
    this.#listeners.push(listener);
    return listener.address;
  }

  #serve(connection: Connection): void {
    if (this.#closed) {
      connection.close();
      return;
    }
    const { clock, self, isRemoved, onMessage, onCall, onEvent, onHeard } = this.#options;
    const heard = (hello: PeerHello): void => {
      if (callsBack(hello)) this.#callBacks.heard(hello.from as MemberId, connection);
    };
    connection.onClose(() => this.#callBacks.closed(connection));
    serveConnection(connection, {
      clock,
      self,
      isRemoved,
      onHello: (hello) => {
        heard(hello);
        this.#meet(hello.from as MemberId, hello.addresses);
        onHeard(hello.from as MemberId);
      },
      onRaft: (wire) => {
        const message = fromWire(wire);
        if (message !== undefined && !this.#closed) onMessage(message);
      },
      onCall,
      onReceived: (hello, sizeBytes) => {
        heard(hello);
        this.#received.set(hello.from, (this.#received.get(hello.from) ?? 0) + sizeBytes);
      },
      onCallBack: (frame) => this.#callBacks.take(frame, connection),
      onRefused: (remote, reason) => onEvent({ type: 'refused', remote, reason }),
    });
  }

  /** The ids of all peers that this member is connected to or is trying to reach. */
  get ids(): readonly MemberId[] {
    return [...this.#peers.keys()];
  }

  /** Returns the reason why a member is not connected, or undefined if it is. */
  whyNotConnected(member: MemberId): string | undefined {
    const control = this.#peers.get(member)?.control;
    return control?.openSinceMs === undefined ? (control?.lastFailure ?? 'it is not known') : undefined;
  }

  /** Sets the members to connect to, and closes the links to those that are no longer listed. */
  setMembers(members: readonly PeerAddress[]): void {
    if (this.#closed) return;
    const wanted = new Map(members.filter((m) => m.id !== this.#options.self.memberId).map((m) => [m.id, m.addresses]));
    for (const [id, peer] of this.#peers) {
      const stays = wanted.has(id) || (this.#strangers.has(id) && !this.#options.isRemoved(id));
      if (!stays) this.#drop(id, peer);
    }
    for (const [id, addresses] of wanted) {
      this.#strangers.delete(id);
      const peer = this.#peers.get(id);
      if (peer === undefined) this.#peers.set(id, this.#makePeer(id, addresses));
      else if (peer.route.addresses.join() !== addresses.join())
        Object.assign(peer.route, { addresses, announced: undefined });
    }
  }

  /**
   * Handles a peer's hello. An unknown peer may have joined while this member was down and may be the leader now. It
   * can update this member only if it gets responses, so connect to the addresses that it announces.
   * Source: etcd rafthttp, addRemoteFromRequest.
   */
  #meet(id: MemberId, addresses: readonly string[]): void {
    if (this.#closed) return;
    const peer = this.#peers.get(id);
    const some = addresses.slice(0, PEER_LIMITS.maxStrangerAddresses).filter((address) => address.length < MAX_ADDRESS);
    if (peer !== undefined) {
      if (this.#options.movedPeerHosts !== undefined && some.length > 0) this.#follow(id, peer, some);
      peer.control.hurry();
      peer.bulk.hurry();
      return;
    }
    if (some.length === 0) return;
    const [oldest] = this.#strangers;
    const known = oldest === undefined ? undefined : this.#peers.get(oldest);
    if (this.#strangers.size >= PEER_LIMITS.maxStrangers && oldest !== undefined && known !== undefined)
      this.#drop(oldest, known);
    this.#strangers.add(id);
    this.#peers.set(id, this.#makePeer(id, some));
  }

  /** Uses the addresses that a peer announces. A connection to an address that is gone could stay open for minutes. */
  #follow(id: MemberId, { route, control, bulk }: Peer, announced: readonly string[]): void {
    const hasMoved = (route.announced ?? route.addresses).join() !== announced.join();
    route.announced = announced;
    if (!hasMoved) return;
    for (const link of [control, bulk]) link.reconnect(`member ${hex(id)} has moved to ${announced.join()}`);
  }

  /** Sends each message, or drops it and calls `onUnreachable`. */
  send(messages: readonly Message[]): void {
    for (const message of messages) {
      const peer = this.#peers.get(message.to);
      const link = message.type === 'snapshot-chunk' ? peer?.bulk : peer?.control;
      const sent = link?.send(...this.#encode(message, link));
      if (sent !== true) this.#options.onUnreachable(message.to);
    }
    this.#appends.forget();
  }

  #encode(message: Message, link: PeerLink): readonly Uint8Array[] {
    if (message.type === 'append') return this.#appends.encode(message);
    if (message.type === 'snapshot-chunk') return encodeChunk(message, link);
    return [encodePeerFrame({ frame: { case: 'raft', raft: toWire(message) } })];
  }

  /**
   * Calls another member.
   * Errors: the peer's error; NotSentError if the call was definitely not sent; TIMEOUT, TIMEOUT_CONNECTION_LOST.
   */
  async call(to: MemberId, call: PeerQuestion, timeoutMs: number): Promise<PeerResult> {
    const peer = this.#peers.get(to);
    if (peer === undefined) throw new NotSentError();
    return peer.calls.start(call, timeoutMs, (numbered) =>
      peer.control.send(encodePeerFrame({ frame: { case: 'call', call: numbered } })),
    );
  }

  /** Called when a leader is known. Ends the wait for its predecessors, which may be frozen. */
  leaderChanged(leader: MemberId): void {
    for (const [id, { calls }] of this.#peers) if (id !== leader) calls.failLeaderCalls();
  }

  /** Returns when the current connection to a member opened, or undefined if it is not connected. */
  connectedSinceMs(member: MemberId): number | undefined {
    return this.#peers.get(member)?.control.openSinceMs;
  }

  /** Returns the traffic to and from each peer since it was added. */
  traffic(): readonly PeerTraffic[] {
    return [...this.#peers].map(([id, { control, bulk }]) => ({
      id,
      answers: control.traffic.receivedFrames,
      isConnected: control.openSinceMs !== undefined,
      sentBytes: control.traffic.sentBytes + bulk.traffic.sentBytes,
      failedSends: control.traffic.failedSends + bulk.traffic.failedSends,
      receivedBytes: this.#received.get(id) ?? 0,
    }));
  }

  async close(): Promise<void> {
    this.#closed = true;
    for (const [id, peer] of this.#peers) this.#drop(id, peer);
    await Promise.all(this.#listeners.map((listener) => listener.close()));
  }

  #makePeer(id: MemberId, addresses: readonly string[]): Peer {
    const route = { addresses, announced: undefined, attempt: 0 };
    const calls = new PeerCalls(this.#options.clock);
    const control = this.#makeLink(id, route, {
      onAnswer: (frame) => {
        if (frame?.case === 'answer') calls.answer(frame.answer);
        else if (frame?.case === 'hello') this.#heard(id, frame.hello);
      },
      onDown: (brokenAddress) => {
        calls.failAll();
        if (brokenAddress !== undefined) void this.#checkExit(id, brokenAddress);
      },
      reportsFacts: true,
    });
    const bulk = this.#makeLink(id, route, { onAnswer: () => undefined, onDown: () => undefined, reportsFacts: false });
    return { route, calls, control, bulk };
  }

  #makeLink(
    id: MemberId,
    route: Route,
    handlers: {
      readonly onAnswer: (frame: PeerFrame['frame']) => void;
      /** `brokenAddress` is set if the link was open. */
      readonly onDown: (brokenAddress: string | undefined) => void;
      readonly reportsFacts: boolean;
    },
  ): PeerLink {
    const { network, clock, random, self, onUnreachable, onEvent } = this.#options;
    let down = false;
    let address: string | undefined;
    return new PeerLink({
      network,
      clock,
      random,
      checks: this.#checks,
      address: () => {
        address = nextAddress(route, this.#options.movedPeerHosts);
        return address;
      },
      callBack: {
        canAsk: () => this.#callBacks.canAsk(id),
        ask: () => this.#callBacks.ask(id, { isBulk: !handlers.reportsFacts }),
      },
      hello: () => helloTo(self, id),
      refusal: (hello) => this.#refusal(id, hello),
      onFrame: (frame) => {
        if (frame?.case !== 'callBack') handlers.onAnswer(frame);
        else if (address !== undefined) {
          if (!frame.callBack.isBulk) this.#reportUndialable(id);
          void this.#callBacks.answer(id, address, frame.callBack);
        }
      },
      onOpen: ({ roundTripMs, dialFailure }) => {
        down = false;
        if (!handlers.reportsFacts) return;
        onEvent({ type: 'connected', peer: id, roundTripMs });
        this.#expectConnection(id);
        if (dialFailure === undefined) return;
        const advice = `let this member connect to ${route.addresses.join(' or ')}: ${CHECK_NETWORK}`;
        onEvent({ type: 'cannotConnectToPeer', peer: id, reason: dialFailure, advice });
      },
      onDown: (reason, wasOpen) => {
        if (handlers.reportsFacts) this.#expected.get(id)?.();
        handlers.onDown(wasOpen ? address : undefined);
        if (wasOpen) onUnreachable(id);
        if (handlers.reportsFacts && !down) onEvent({ type: 'disconnected', peer: id, reason, wasConnected: wasOpen });
        down = true;
      },
    });
  }

  /** Reports a peer that sends nothing although it runs. Peers probe each other every second. */
  #expectConnection(id: MemberId): void {
    const receivedBytes = this.#received.get(id);
    const check = (): void => {
      if (this.#received.get(id) === receivedBytes) this.#reportUndialable(id);
    };
    this.#expected.set(id, this.#options.clock.after(PEER_LIMITS.oneWayMs, check));
  }

  #reportUndialable(peer: MemberId): void {
    const { self, onEvent } = this.#options;
    const advice = `let it connect to ${self.addresses.join(' or ')}: ${CHECK_NETWORK}`;
    onEvent({ type: 'peerCannotConnect', peer, advice });
  }

  async #checkExit(id: MemberId, address: string): Promise<void> {
    if ((await hasExited(this.#options, address)) && !this.#closed) this.#options.onGone(id);
  }

  #refusal(id: MemberId, hello: PeerHello): string | undefined {
    this.#heard(id, hello);
    if (hello.from !== id) return `member ${hex(id)} was expected there, found ${hex(hello.from)}`;
    if (hello.removed) return 'it reports that this member was removed';
    const refusal = isJoining(hello) ? 'a member that has not joined yet' : refusalOf(this.#options.self, hello);
    if (refusal === undefined) this.#options.onAccepted?.(hello);
    return refusal;
  }

  /** Passes on a removal notice from the address of a peer, if it comes from the same cluster. */
  #heard(id: MemberId, hello: PeerHello): void {
    const { self, onRemoved } = this.#options;
    if (hello.removed && isSameCluster(self, hello) && hello.to === self.memberId) onRemoved(id, hello);
  }

  #drop(id: MemberId, peer: Peer): void {
    this.#strangers.delete(id);
    this.#peers.delete(id);
    this.#received.delete(id);
    this.#callBacks.drop(id);
    this.#expected.get(id)?.();
    this.#expected.delete(id);
    peer.control.close();
    peer.bulk.close();
    peer.calls.failAll();
  }
}

/** Returns the address of the next connection attempt. */
export function nextAddress(route: Route, otherHosts: readonly string[] = []): string | undefined {
  const { announced, addresses } = route;
  const hosts = otherHosts.map((host) => (host.includes(':') ? `[${host}]` : host));
  const guesses = hosts.flatMap((host) => addresses.map((each) => host + each.slice(each.lastIndexOf(':'))));
  const candidates = announced ?? [...guesses, ...addresses];
  return candidates[route.attempt++ % candidates.length];
}

/** Narrows a response to the expected type. Errors: INTERNAL for any other type. */
export function resultOf<C extends PeerResult['case']>(
  result: PeerResult,
  expected: C,
): Extract<PeerResult, { case: C }> {
  if (result.case !== expected)
    throw new StoreError('INTERNAL', `a ${result.case} response does not match the request`);
  return result as Extract<PeerResult, { case: C }>;
}
