import { type Connection, type Network, NetworkError } from '../interfaces.ts';

/** Returns an in-memory network for members in one process. Addresses are just names, and no port is opened. */
export function createMemoryNetwork(): Network {
  const listeners = new Map<string, (connection: Connection) => void>();
  return {
    async listen(address, accept) {
      if (listeners.has(address))
        throw new NetworkError('ADDRESS_IN_USE', address, 'another listener has this address');
      const open = new Set<MemoryConnection>();
      listeners.set(address, (connection) => {
        open.add(connection as MemoryConnection);
        accept(connection);
      });
      return {
        address,
        close: async () => {
          listeners.delete(address);
          for (const connection of open) connection.close();
        },
      };
    },
    async connect(address) {
      const accept = listeners.get(address);
      if (accept === undefined) throw new NetworkError('REFUSED', address, 'no listener has this address');
      const near = new MemoryConnection(address);
      const far = new MemoryConnection('memory');
      near.peer = far;
      far.peer = near;
      accept(far);
      return near;
    },
  };
}

/**
 * One end of a connection. Bytes arrive in order in a later turn. There is no backpressure, because the receiver takes
 * them all.
 */
class MemoryConnection implements Connection {
  readonly remote: string;
  peer: MemoryConnection | undefined;
  #onData: ((chunk: Uint8Array) => void) | undefined;
  #onClose: ((reason: string) => void) | undefined;
  #arrived: Uint8Array[] = [];
  #closed: string | undefined;

  constructor(remote: string) {
    this.remote = remote;
  }

  write(parts: readonly Uint8Array[]): boolean {
    const { peer } = this;
    if (this.#closed === undefined && peer !== undefined) peer.#receive(Buffer.concat(parts));
    return true;
  }

  close(): void {
    this.#end('closed');
    const { peer } = this;
    if (peer !== undefined) peer.#end('the other side closed the connection');
  }

  onData(listener: (chunk: Uint8Array) => void): void {
    this.#onData = listener;
    if (this.#arrived.length > 0) setImmediate(() => this.#deliver());
  }

  onDrain(): void {}

  onClose(listener: (reason: string) => void): void {
    this.#onClose = listener;
    const reason = this.#closed;
    if (reason !== undefined) setImmediate(() => listener(reason));
  }

  #receive(chunk: Uint8Array): void {
    if (this.#closed !== undefined) return;
    if (this.#arrived.push(chunk) === 1) setImmediate(() => this.#deliver());
  }

  #deliver(): void {
    if (this.#onData === undefined) return;
    const chunks = this.#arrived;
    this.#arrived = [];
    for (const chunk of chunks) if (this.#closed === undefined) this.#onData(chunk);
  }

  #end(reason: string): void {
    if (this.#closed !== undefined) return;
    this.#closed = reason;
    setImmediate(() => this.#onClose?.(reason));
  }
}
