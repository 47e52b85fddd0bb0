import { INJECT_LIMITS } from '../../fault-injection/limits.ts';
import { type Connection, type Network, NetworkError } from '../../io/interfaces.ts';
import { peerUrl } from '../member.ts';

/** The in-process network between members, with cuts. As with TCP, bytes wait for the end of a cut. */
export class CuttableNetwork {
  readonly #network: Network;
  readonly #cuts = new Set<{ readonly group: readonly string[]; readonly others: readonly string[] }>();
  readonly #connections = new Set<HeldConnection>();

  constructor(network: Network) {
    this.#network = network;
  }

  /** Cuts both directions between two groups of members until the returned function is called. */
  part(group: readonly string[], others: readonly string[]): () => void {
    const cut = { group: group.map(addressOf), others: others.map(addressOf) };
    this.#cuts.add(cut);
    return () => {
      this.#cuts.delete(cut);
      for (const connection of this.#connections) connection.pump();
    };
  }

  /** Returns the network of one member. The end that opens a connection knows both names, and holds both directions. */
  of(name: string): Network {
    const own = addressOf(name);
    return {
      listen: (address, accept) => this.#network.listen(address, accept),
      connect: async (address, options) => {
        const isCut = (): boolean => this.#separates(own, address) || this.#separates(address, own);
        if (isCut()) throw new NetworkError('TIMEOUT', address, 'the network is partitioned');
        const inner = await this.#network.connect(address, options);
        const connection = new HeldConnection(inner, isCut, () => this.#connections.delete(connection));
        this.#connections.add(connection);
        return connection;
      },
    };
  }

  #separates(from: string, to: string): boolean {
    for (const { group, others } of this.#cuts) if (group.includes(from) && others.includes(to)) return true;
    return false;
  }
}

const addressOf = (name: string): string => new URL(peerUrl(name)).host;

class HeldConnection implements Connection {
  readonly remote: string;
  readonly #inner: Connection;
  readonly #isCut: () => boolean;
  readonly #unsent: Uint8Array[] = [];
  readonly #unread: Uint8Array[] = [];
  #onData: (chunk: Uint8Array) => void = () => undefined;
  #heldBytes = 0;
  readonly #onClosed: () => void;

  constructor(inner: Connection, isCut: () => boolean, onClosed: () => void) {
    this.remote = inner.remote;
    this.#inner = inner;
    this.#isCut = isCut;
    this.#onClosed = onClosed;
  }

  write(parts: readonly Uint8Array[]): boolean {
    if (!this.#isCut()) return this.#inner.write(parts);
    this.#hold(this.#unsent, Buffer.concat(parts));
    return true;
  }

  close(): void {
    this.#inner.close();
    this.#onClosed();
  }

  onData(listener: (chunk: Uint8Array) => void): void {
    this.#onData = listener;
    this.#inner.onData((chunk) => (this.#isCut() ? this.#hold(this.#unread, chunk) : listener(chunk)));
  }

  onDrain(listener: () => void): void {
    this.#inner.onDrain(listener);
  }

  onClose(listener: (reason: string) => void): void {
    this.#inner.onClose((reason) => {
      this.close();
      listener(reason);
    });
  }

  pump(): void {
    if (this.#isCut()) return;
    this.#heldBytes = 0;
    // Writes go first, because a received chunk may cause another write, which must not overtake them.
    for (const bytes of this.#unsent.splice(0)) this.#inner.write([bytes]);
    for (const bytes of this.#unread.splice(0)) this.#onData(bytes);
  }

  /** A connection that holds too much is closed, as if it had timed out. */
  #hold(queue: Uint8Array[], bytes: Uint8Array): void {
    queue.push(bytes);
    this.#heldBytes += bytes.length;
    if (this.#heldBytes > INJECT_LIMITS.maxHeldBytes) this.close();
  }
}
