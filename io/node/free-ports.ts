import { randomInt } from 'node:crypto';
import { createServer, type ListenOptions, type Server } from 'node:net';

/**
 * A range below the ephemeral ports, which an outgoing connection could take before the program listens or while it is
 * down.
 */
const FIRST = 10_000;
const LAST = 32_000;
/** Ports are taken from blocks of this size. */
const BLOCK = 50;
const CLAIM_ATTEMPTS = 20;
const unused: number[] = [];

/**
 * Returns distinct ports that are currently free, for programs that must be given their port before they listen. Throws
 * the listen error if `host` is not an address of this machine.
 */
export async function freePorts(count: number, host = '127.0.0.1'): Promise<readonly number[]> {
  const servers: Server[] = [];
  const ports: number[] = [];
  try {
    for (let tries = 0; ports.length < count; tries++) {
      const port = await nextPort();
      try {
        servers.push(await listen({ port, host }));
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

async function nextPort(): Promise<number> {
  for (;;) {
    const port = unused.shift();
    if (port !== undefined) return port;
    const first = await claimBlock();
    unused.push(...Array.from({ length: BLOCK }, (_, i) => first + i).slice(process.platform === 'linux' ? 0 : 1));
  }
}

/**
 * Returns the first port of a block. A port looks free until its program listens, and while that is down, so two
 * processes could choose the same one. A socket therefore marks the block until this process exits: an abstract one
 * on Linux, and elsewhere one on the block's first port, which is not handed out.
 */
async function claimBlock(): Promise<number> {
  for (let attempt = 1; ; attempt++) {
    const first = FIRST + BLOCK * randomInt((LAST - FIRST) / BLOCK);
    if (attempt > CLAIM_ATTEMPTS) return first;
    const address =
      process.platform === 'linux' ? { path: `\0keelson-ports-${first}` } : { port: first, host: '127.0.0.1' };
    const mark = await listen(address).catch(() => undefined);
    mark?.on('connection', (socket) => socket.destroy()).unref();
    if (mark !== undefined) return first;
  }
}

function listen(address: ListenOptions): Promise<Server> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once('error', reject);
    server.listen(address, () => resolve(server));
  });
}
