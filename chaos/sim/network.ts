import type { Prng } from '../../base/prng.ts';
import { type Connection, type Network, NetworkError } from '../../io/interfaces.ts';
import { NameLookups } from '../../io/name-lookups.ts';
import type { SimClock } from './clock.ts';
import { SimConnection } from './connection.ts';
import { SIM_NETWORK_LIMITS } from './limits.ts';
import type { SimNameService } from './name-service.ts';

export interface SimNetworkOptions {
  readonly clock: SimClock;
  readonly prng: Prng;
  readonly minDelayMs?: number;
  readonly maxDelayMs?: number;
  /** Probability that a chunk is permanently lost, which resets its connection. */
  readonly lossProbability?: number;
  readonly resetAfterMs?: number;
  /**
   * Reports whether a chunk is a message that its receiver must expect to be lost, duplicated or delayed on a live
   * connection.
   */
  readonly isMessage?: (chunk: Uint8Array) => boolean;
}

/** The probabilities of message-level faults, in addition to those of connections. */
export interface MessageFaults {
  readonly lost: number;
  /** The message arrives in order, and again later. */
  readonly doubled: number;
  /** The message is delayed by up to `laterMs`, so that later messages overtake it. */
  readonly overtaken: number;
  readonly laterMs: number;
}

const NO_MESSAGE_FAULTS: MessageFaults = { lost: 0, doubled: 0, overtaken: 0, laterMs: 0 };

interface Listener {
  readonly host: string;
  readonly accept: (connection: Connection) => void;
}

/** One direction of a connection. Chunks queue while the way is cut, and never overtake each other. */
interface Direction {
  readonly from: string;
  readonly to: string;
  /** The direction, as `from>to`. */
  readonly way: string;
  readonly queue: { readonly chunk: Uint8Array; readonly arrived: () => void; readonly dueMs: number }[];
  isMoving: boolean;
  lastDueMs: number;
  /** How often the first chunk has been sent in vain. */
  retransmits: number;
}

interface Link {
  readonly hosts: readonly [string, string];
  readonly ends: [SimConnection, SimConnection];
  readonly directions: readonly [Direction, Direction];
  isOver: boolean;
  /** Whether a firewall drops all its packets. */
  isForgotten: boolean;
}

/**
 * A simulated network with partitions, delays and loss. Chunks of one connection keep their order; those of different
 * connections may overtake each other. On a cut link, bytes wait as if TCP were retransmitting them, until the link
 * heals or the connection is reset, and new connections time out. All randomness comes from the seed.
 */
export class SimNetwork {
  /**
   * Whether held bytes wait for TCP's next retransmission, which can be minutes after a link has healed. Otherwise
   * they move at once, which fits more faults into a short run.
   */
  backsOff = false;
  /** If it is set, processes that start later must look up the hosts to which they connect. */
  names: SimNameService | undefined;
  readonly #clock: SimClock;
  readonly #prng: Prng;
  readonly #listeners = new Map<string, Listener>();
  readonly #links = new Set<Link>();
  /** Ways that are cut, `from>to`. */
  readonly #cuts = new Set<string>();
  /** Pairs of hosts between which a firewall refuses connections, `from>to`. */
  readonly #refusing = new Set<string>();
  /** Ways on which a firewall drops attempts to connect, `from>to`. */
  readonly #filtered = new Set<string>();
  /** The share of its packets that a host loses. */
  readonly #packetLoss = new Map<string, number>();
  readonly #paused = new Set<string>();
  /** Milliseconds that a way takes longer, by `from>to`. */
  readonly #slow = new Map<string, number>();
  #minDelayMs: number;
  #maxDelayMs: number;
  #lossProbability: number;
  readonly #resetAfterMs: number;
  /** How often each host has crashed. */
  readonly #crashes = new Map<string, number>();
  #nextPort = 20_000;
  readonly #isMessage: (chunk: Uint8Array) => boolean;
  #messageFaults = NO_MESSAGE_FAULTS;

  constructor(options: SimNetworkOptions) {
    this.#clock = options.clock;
    this.#prng = options.prng;
    this.#minDelayMs = options.minDelayMs ?? SIM_NETWORK_LIMITS.minDelayMs;
    this.#maxDelayMs = options.maxDelayMs ?? SIM_NETWORK_LIMITS.maxDelayMs;
    this.#lossProbability = options.lossProbability ?? 0;
    this.#isMessage = options.isMessage ?? (() => false);
    this.#resetAfterMs = options.resetAfterMs ?? SIM_NETWORK_LIMITS.resetAfterMs;
  }

  /**
   * Returns the network as one run of the named host sees it. Addresses are `host:port`; port 0 picks a free one. After
   * the host crashes, this run's calls never complete.
   */
  hostNamed(host: string): Network {
    const crashes = this.#crashes.get(host);
    const unlessCrashed = <T>(work: () => Promise<T>): Promise<T> =>
      this.#crashes.get(host) === crashes ? work() : new Promise<T>(() => undefined);
    const lookups = this.names && new NameLookups(this.names.createResolver(), this.#clock);
    const connect = (address: string, timeoutMs: number): Promise<Connection> =>
      unlessCrashed(() => this.#connect(host, address, timeoutMs));
    return {
      listen: (address, accept) => unlessCrashed(() => this.#listen(host, address, accept)),
      connect: (address, { timeoutMs }) =>
        lookups === undefined
          ? connect(address, timeoutMs)
          : this.#lookUp(lookups, address, timeoutMs).then((leftMs) => connect(address, leftMs)),
    };
  }

  /** Reports whether traffic from one host reaches another. */
  isOpen(from: string, to: string): boolean {
    return !this.#cuts.has(`${from}>${to}`) && !this.#refusing.has(`${from}>${to}`);
  }

  /** Cuts the ways from each of `from` to each of `to`; the other direction stays. */
  cut(from: readonly string[], to: readonly string[]): void {
    for (const a of from) for (const b of to) if (a !== b) this.#cuts.add(`${a}>${b}`);
  }

  /** Cuts both ways between the groups. */
  partition(group: readonly string[], rest: readonly string[]): void {
    this.cut(group, rest);
    this.cut(rest, group);
  }

  /** Ends the cuts from and to a host. */
  reconnect(host: string): void {
    for (const way of this.#cuts) if (way.split('>').includes(host)) this.#cuts.delete(way);
    this.#moveAll();
  }

  /** Resets the connections between two hosts. New ones succeed. */
  resetBetween(a: string, b: string): void {
    for (const link of [...this.#links])
      if (link.hosts.includes(a) && link.hosts.includes(b)) this.#reset(link, 'connection reset');
  }

  /** Resets the connections between two hosts and refuses new ones, so that each sees the other as a dead process. */
  refuseBetween(a: string, b: string): void {
    this.#refusing.add(`${a}>${b}`).add(`${b}>${a}`);
    this.resetBetween(a, b);
  }

  /** Silently drops all packets of the open connections that `from` made to `to`. New ones succeed. */
  forget(from: string, to: string): void {
    for (const link of this.#links) if (link.hosts[0] === from && link.hosts[1] === to) link.isForgotten = true;
  }

  /** Silently drops all connections that `from` makes to `to`. Those that `to` makes work in both directions. */
  filter(from: string, to: string): void {
    this.#filtered.add(`${from}>${to}`);
    this.forget(from, to);
  }

  /** Loses a share of the packets from and to a host. Each loss holds up its connection until the retransmission. */
  setPacketLoss(host: string, share: number): void {
    this.#packetLoss.set(host, share);
  }

  /** Applies to later traffic. */
  setMessageFaults(faults: MessageFaults): void {
    this.#messageFaults = faults;
  }

  /** Heals all links, and delivers the waiting data. */
  heal(): void {
    this.#messageFaults = NO_MESSAGE_FAULTS;
    this.names?.heal();
    this.#cuts.clear();
    this.#refusing.clear();
    this.#filtered.clear();
    this.#packetLoss.clear();
    this.#slow.clear();
    this.#moveAll();
  }

  /** A paused host reads nothing; data sent to it waits in the kernel. */
  setPaused(host: string, isPaused: boolean): void {
    if (isPaused) this.#paused.add(host);
    else if (this.#paused.delete(host)) this.#moveAll();
  }

  /** Adds this delay to all traffic between two hosts, in both directions. 0 removes it. */
  setSlow(a: string, b: string, moreMs: number): void {
    this.#slow.set(`${a}>${b}`, moreMs).set(`${b}>${a}`, moreMs);
  }

  /** Applies to later traffic. */
  setDelay(minDelayMs: number, maxDelayMs: number): void {
    this.#minDelayMs = minDelayMs;
    this.#maxDelayMs = maxDelayMs;
  }

  /** Applies to later traffic. */
  setLoss(probability: number): void {
    this.#lossProbability = probability;
  }

  /**
   * Crashes the host's process. Its listeners and connection ends vanish immediately; the remote ends are reset a
   * little later.
   */
  crash(host: string): void {
    this.#crashes.set(host, (this.#crashes.get(host) ?? 0) + 1);
    for (const [address, listener] of this.#listeners) if (listener.host === host) this.#listeners.delete(address);
    for (const link of [...this.#links]) {
      for (const side of [0, 1] as const) {
        if (link.hosts[side] !== host) continue;
        link.ends[side].end('the process was killed');
        this.#endLater(link, side === 0 ? 1 : 0, 'connection reset');
      }
    }
  }

  async #listen(
    host: string,
    address: string,
    accept: (connection: Connection) => void,
  ): ReturnType<Network['listen']> {
    const bound = address.endsWith(':0') ? `${address.slice(0, -2)}:${this.#nextPort++}` : address;
    if (this.#listeners.has(bound)) throw new NetworkError('ADDRESS_IN_USE', bound, 'the address is in use');
    const listener = { host, accept };
    this.#listeners.set(bound, listener);
    return {
      address: bound,
      close: async () => {
        if (this.#listeners.get(bound) === listener) this.#listeners.delete(bound);
      },
    };
  }

  /** Returns the time that is left for connecting. Nothing answers at a host's earlier address. */
  async #lookUp(lookups: NameLookups, address: string, timeoutMs: number): Promise<number> {
    const name = address.slice(0, address.lastIndexOf(':'));
    const endMs = this.#clock.nowMs() + timeoutMs;
    const timeout = this.#clock.sleep(timeoutMs).then(() => undefined);
    const found = await Promise.race([lookups.currentOrLast(name).catch(() => []), timeout]);
    if (found?.length === 0) throw new NetworkError('NO_SUCH_NAME', address, 'the name has no address');
    if (found?.[0] === this.names?.addressOf(name)) return endMs - this.#clock.nowMs();
    await timeout;
    throw new NetworkError('TIMEOUT', address, `no connection within ${timeoutMs} ms`);
  }

  async #connect(host: string, address: string, timeoutMs: number): Promise<Connection> {
    const startMs = this.#clock.nowMs();
    const crashes = this.#crashes.get(host);
    const named = address.slice(0, address.lastIndexOf(':'));
    const lostMs = this.#drawLossMs({ from: host, to: named }, SIM_NETWORK_LIMITS.firstSynRetransmitMs);
    await this.#clock.sleep(Math.min(this.#delayMs() + this.#delayMs() + lostMs, timeoutMs));
    if (crashes !== this.#crashes.get(host)) throw new NetworkError('IO', address, 'the process was killed');
    const listener = this.#listeners.get(address);
    const target = listener?.host ?? named;
    const isDropped = lostMs > timeoutMs || this.#filtered.has(`${host}>${target}`);
    if (isDropped || this.#isCut(host, target) || this.#isCut(target, host) || this.#paused.has(target)) {
      await this.#clock.sleep(timeoutMs - (this.#clock.nowMs() - startMs));
      throw new NetworkError('TIMEOUT', address, `no connection within ${timeoutMs} ms`);
    }
    if (this.#refusing.has(`${host}>${target}`)) throw new NetworkError('REFUSED', address, 'rejected by a firewall');
    if (listener === undefined) throw new NetworkError('REFUSED', address, 'no listener has this address');
    const link = this.#link(host, listener.host, address);
    listener.accept(link.ends[1]);
    return link.ends[0];
  }

  #link(from: string, to: string, address: string): Link {
    const direction = (a: string, b: string): Direction => ({
      from: a,
      to: b,
      way: `${a}>${b}`,
      queue: [],
      isMoving: false,
      lastDueMs: 0,
      retransmits: 0,
    });
    const directions = [direction(from, to), direction(to, from)] as const;
    const wire = (side: 0 | 1): ConstructorParameters<typeof SimConnection>[1] => ({
      carry: (chunk, arrived) => this.#carry(link, directions[side], chunk, arrived),
      closed: () => this.#close(link, side),
    });
    const ends: [SimConnection, SimConnection] = [
      new SimConnection(address, wire(0)),
      new SimConnection(`${from}:${this.#nextPort++}`, wire(1)),
    ];
    const link: Link = { hosts: [from, to], ends, directions, isOver: false, isForgotten: false };
    this.#links.add(link);
    return link;
  }

  #carry(link: Link, direction: Direction, chunk: Uint8Array, arrived: () => void): void {
    if (link.isOver) return; // the end does not know yet
    if (this.#prng.chance(this.#lossProbability)) {
      this.#reset(link, 'connection reset');
      return;
    }
    const fate = this.#messageFaults === NO_MESSAGE_FAULTS ? 'whole' : this.#fateOf(chunk);
    const lostMs = this.#drawLossMs(direction, SIM_NETWORK_LIMITS.firstRetransmitMs);
    const delayMs = this.#delayMs() + (this.#slow.get(direction.way) ?? 0) + lostMs;
    if (fate !== 'whole') this.#carryLater(link, direction, { chunk, fate, delayMs });
    if (fate === 'lost' || fate === 'overtaken') {
      this.#clock.after(delayMs, arrived); // the sender's window advances
      return;
    }
    const dueMs = Math.max(direction.lastDueMs, this.#clock.nowMs() + delayMs);
    direction.lastDueMs = dueMs;
    direction.queue.push({ chunk, arrived, dueMs });
    this.#move(link, direction);
  }

  /** Draws how long retransmissions delay a packet. */
  #drawLossMs({ from, to }: Pick<Direction, 'from' | 'to'>, firstMs: number): number {
    const share = this.#packetLoss.get(from) ?? this.#packetLoss.get(to);
    if (share === undefined) return 0;
    let lostMs = 0;
    while (lostMs < SIM_NETWORK_LIMITS.lastRetransmitMs && this.#prng.chance(share)) lostMs = 2 * lostMs + firstMs;
    return lostMs;
  }

  #fateOf(chunk: Uint8Array): 'whole' | 'lost' | 'doubled' | 'overtaken' {
    const { lost, doubled, overtaken } = this.#messageFaults;
    if (!this.#isMessage(chunk)) return 'whole';
    const drawn = this.#prng.unit();
    if (drawn < lost) return 'lost';
    if (drawn < lost + doubled) return 'doubled';
    return drawn < lost + doubled + overtaken ? 'overtaken' : 'whole';
  }

  /**
   * Delivers a message out of order. It is lost if its connection closes, the link is cut or the receiver is paused.
   */
  #carryLater(
    link: Link,
    direction: Direction,
    late: { readonly chunk: Uint8Array; readonly fate: 'lost' | 'doubled' | 'overtaken'; readonly delayMs: number },
  ): void {
    if (late.fate === 'lost') return;
    const moreMs = this.#prng.unit() * this.#messageFaults.laterMs;
    this.#clock.after(late.delayMs + moreMs, () => {
      if (link.isOver || this.#paused.has(direction.to) || this.#cuts.has(direction.way)) return;
      link.ends[link.directions[0] === direction ? 1 : 0].receive(late.chunk);
    });
  }

  /** Delivers the chunks in order, each at its time. Pauses while the link is cut. */
  #move(link: Link, direction: Direction): void {
    const next = direction.queue[0];
    if (next === undefined || direction.isMoving || link.isOver) return;
    direction.isMoving = true;
    this.#clock.after(next.dueMs - this.#clock.nowMs(), () => {
      direction.isMoving = false;
      if (link.isOver) return;
      if (this.#paused.has(direction.to)) return; // its kernel keeps it
      if (link.isForgotten || this.#cuts.has(direction.way))
        return this.backsOff ? this.#retransmit(link, direction) : this.#stall(link, direction);
      direction.retransmits = 0;
      direction.queue.shift();
      link.ends[link.directions[0] === direction ? 1 : 0].receive(next.chunk);
      next.arrived();
      this.#move(link, direction);
    });
  }

  #moveAll(): void {
    for (const link of this.#links) for (const direction of link.directions) this.#move(link, direction);
  }

  #retransmit(link: Link, direction: Direction): void {
    const { firstRetransmitMs, lastRetransmitMs, maxRetransmits } = SIM_NETWORK_LIMITS;
    direction.isMoving = true;
    this.#clock.after(Math.min(firstRetransmitMs * 2 ** direction.retransmits, lastRetransmitMs), () => {
      direction.isMoving = false;
      if (++direction.retransmits > maxRetransmits) this.#reset(link, 'connection timed out');
      else this.#move(link, direction);
    });
  }

  #stall(link: Link, direction: Direction): void {
    const held = direction.queue[0];
    this.#clock.after(this.#resetAfterMs, () => {
      if (!link.isOver && direction.queue[0] === held) this.#reset(link, 'connection timed out');
    });
  }

  #reset(link: Link, reason: string): void {
    this.#endLater(link, 0, reason);
    this.#endLater(link, 1, reason);
  }

  /** A single last chunk, such as the reason for a rejection, arrives if its way is open. A backlog is lost. */
  #close(link: Link, side: 0 | 1): void {
    const { queue, way, to } = link.directions[side];
    const isOpen = !link.isOver && !link.isForgotten && !this.#cuts.has(way) && !this.#paused.has(to);
    const last = isOpen && queue.length === 1 ? queue[0]?.chunk : undefined;
    this.#endLater(link, side === 0 ? 1 : 0, 'the other side closed the connection', last);
  }

  /** Data in flight is lost, except for `last`. */
  #endLater(link: Link, side: 0 | 1, reason: string, last?: Uint8Array): void {
    link.isOver = true;
    this.#links.delete(link);
    this.#clock.after(this.#delayMs(), () => {
      if (last !== undefined) link.ends[side].receive(last);
      link.ends[side].end(reason);
    });
  }

  #isCut(from: string, to: string): boolean {
    return this.#cuts.has(`${from}>${to}`);
  }

  #delayMs(): number {
    return this.#minDelayMs + this.#prng.unit() * (this.#maxDelayMs - this.#minDelayMs);
  }
}
