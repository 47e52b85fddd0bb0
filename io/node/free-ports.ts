import { randomInt } from 'node:crypto';
import { createServer, type Server } from 'node:net';

/**
 * A range below the ephemeral ports, which an outgoing connection could take before the program listens or while it is
 * down.
 */
const [FIRST, LAST] = [10_000, 32_000];
let next = randomInt(FIRST, LAST);

/**
 * Returns distinct ports that are currently free, for programs that must be given their port before they listen. Throws
 * the listen error if `host` is not an address of this machine.
 */
export async function freePorts(count: number, host = '127.0.0.1'): Promise<readonly number[]> {
  const servers: Server[] = [];
  const ports: number[] = [];
  try {
    for (let tries = 0; ports.length < count; tries++) {
      const port = next;
      next = port < LAST ? port + 1 : FIRST;
      try {
        servers.push(await listen(port, host));
        ports.push(port);
      } catch (error) {
        const { code } = error as NodeJS.ErrnoException;
        if ((code !== 'EADDRINUSE' && code !== 'EACCES') || tries > LAST - FIRST) throw error;
      }
    }
  } finally {
    await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))));
  }
  return ports;
}

function listen(port: number, host: string): Promise<Server> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once('error', reject);
    server.listen(port, host, () => resolve(server));
  });
}
