import { connect, createServer, type Server, type Socket } from 'node:net';
import type { Prng } from '../base/prng.ts';
import { FrameReader } from '../member/peers/frames.ts';
import { decodePeerFrame } from '../proto/gen/peer.ts';
import { INJECT_LIMITS } from './limits.ts';
import { Pipe, type Way } from './pipe.ts';

/** A fault of the connections from some members to others. Properties that are absent work normally. */
export interface Impairment {
  readonly from: readonly string[];
  readonly to: readonly string[];
  /** Whether all traffic is blocked. */
  readonly isCut?: boolean;
  /** Each chunk is delayed by a number of milliseconds in [low, high]. */
  readonly delayMs?: readonly [number, number];
  /** The fraction of chunks that are lost. TCP retransmits them, which delays the following ones. */
  readonly loss?: number;
}

/** One direction of a connection of one member to another. */
interface Line {
  readonly socket: Socket;
  /** Undefined until the hello has been received. */
  dialer: bigint | undefined;
  readonly pipes: Pipe[];
}

/**
 * The network between members: a proxy in front of each member, which learns from the first frame of a connection which
 * member opened it. So two members can be kept apart, in one direction or both, while both talk to a third one, and the
 * members run the code that is shipped.
 */
export class PeerNetwork {
  readonly #prng: Prng;
  readonly #names: Map<bigint, string> = new Map();
  readonly #servers: Server[] = [];
  readonly #lines = new Set<Line>();
  readonly #impairments = new Set<Impairment>();

  constructor(prng: Prng) {
    this.#prng = prng;
  }

  /** Proxies `port` of `host` to the member, which listens on `targetPort` of 127.0.0.1. */
  async stand(name: string, port: number, targetPort: number, host = '127.0.0.1'): Promise<void> {
    const server = createServer((socket) => this.#accept(socket, name, targetPort));
    this.#servers.push(server);
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen(port, host, () => resolve());
    });
  }

  /** Associates a member ID with its name. Faults can affect only the connections of named members. */
  learn(id: bigint, name: string): void {
    this.#names.set(id, name);
  }

  /** Applies an impairment until the returned function is called. */
  impair(impairment: Impairment): () => void {
    this.#impairments.add(impairment);
    this.#pumpAll();
    return () => {
      this.#impairments.delete(impairment);
      this.#pumpAll();
    };
  }

  /** Cuts both directions between two groups. */
  part(group: readonly string[], others: readonly string[]): () => void {
    const restore = [this.impair({ from: group, to: others, isCut: true })];
    restore.push(this.impair({ from: others, to: group, isCut: true }));
    return () => {
      for (const each of restore) each();
    };
  }

  close(): void {
    for (const server of this.#servers) server.close();
    for (const { socket } of this.#lines) socket.destroy();
  }

  #accept(socket: Socket, name: string, targetPort: number): void {
    const target = connect({ host: '127.0.0.1', port: targetPort });
    const line: Line = { socket, dialer: undefined, pipes: [] };
    this.#lines.add(line);
    for (const end of [socket, target]) {
      end.setNoDelay(true);
      end.on('error', () => undefined); // 'close' follows
    }
    this.#listenForHello(line);
    line.pipes.push(
      new Pipe(
        socket,
        target,
        this.#way(() => [this.#nameOf(line), name]),
      ),
    );
    line.pipes.push(
      new Pipe(
        target,
        socket,
        this.#way(() => [name, this.#nameOf(line)]),
      ),
    );
    socket.once('close', () => {
      // The far end of a cut connection does not see the close, so keep the connection until that end closes too.
      if (target.destroyed) this.#lines.delete(line);
      else target.once('close', () => this.#lines.delete(line));
    });
  }

  /** The first frame of a connection names the member that opened it. */
  #listenForHello(line: Line): void {
    const reader = new FrameReader(INJECT_LIMITS.maxHelloBytes);
    const onData = (chunk: Buffer): void => {
      try {
        const [first] = reader.read(chunk);
        if (first === undefined) return;
        const { frame } = decodePeerFrame(first);
        if (frame?.case === 'hello') line.dialer = frame.hello.from;
        else if (frame?.case === 'callBack') line.dialer = frame.callBack.from;
      } catch {
        // Not a member's connection. Let it through, to be rejected.
      }
      line.socket.off('data', onData);
    };
    line.socket.on('data', onData);
  }

  #nameOf({ dialer }: Line): string | undefined {
    return dialer === undefined ? undefined : this.#names.get(dialer);
  }

  #way(ends: () => readonly [string | undefined, string | undefined]): Way {
    const found = (): readonly Impairment[] => {
      const [from, to] = ends();
      if (from === undefined || to === undefined) return [];
      return [...this.#impairments].filter((each) => each.from.includes(from) && each.to.includes(to));
    };
    return {
      isCut: () => found().some(({ isCut }) => isCut === true),
      delayMs: () => found().reduce((sum, impairment) => sum + this.#delayOf(impairment), 0),
    };
  }

  #delayOf({ delayMs, loss }: Impairment): number {
    let sum = delayMs === undefined ? 0 : this.#prng.between(...delayMs);
    // Lost, sent again, lost again: the wait doubles each time (RFC 6298).
    let waitMs: number = INJECT_LIMITS.retransmitMs;
    for (; loss !== undefined && waitMs < INJECT_LIMITS.maxRetransmitMs && this.#prng.chance(loss); waitMs *= 2)
      sum += waitMs;
    return sum;
  }

  #pumpAll(): void {
    for (const { pipes } of this.#lines) for (const pipe of pipes) pipe.pump();
  }
}
