import type { AddressInfo, Server } from 'node:net';
import { IO_LIMITS } from '../../io/limits.ts';

/** The source of a server's connections. */
export interface Port {
  readonly port: number;
  readonly connections: () => Promise<number>;
  /** Takes no more connections, and resolves when the open ones have closed. */
  close(): Promise<void>;
}

export interface ListenAddress {
  readonly host: string;
  readonly port: number;
}

/** Makes `server` emit the connections to an address. Errors: those of listen(). */
export type OpenPort = (server: Server, address: ListenAddress) => Promise<Port>;

/** Listens in this process. */
export const openOwnPort: OpenPort = (server, { host, port }) =>
  new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host, port, backlog: IO_LIMITS.listenBacklog }, () => {
      server.off('error', reject);
      server.on('error', () => undefined); // A failed accept affects only that client.
      resolve({
        port: (server.address() as AddressInfo).port,
        connections: () => new Promise((done) => server.getConnections((error, count) => done(error ? 0 : count))),
        close: () => new Promise((done) => server.close(() => done())),
      });
    });
  });
