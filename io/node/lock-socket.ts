import { randomBytes } from 'node:crypto';
import { constants } from 'node:fs';
import { type FileHandle, open, readdir, rename, rm } from 'node:fs/promises';
import { connect, createServer, type Server } from 'node:net';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { DiskError } from '../interfaces.ts';
import { errnoOf } from './disk-error.ts';

/** How long a process that holds a directory may take to name itself; it holds it all the same. */
const ANSWER_MS = 3000;
/** How often, and how long apart, a process looks again while others that want the same directory give way to it. */
const ROUNDS = 100;
const ROUND_MS = 20;
/** The address of a socket is cut silently beyond this: 104 bytes on macOS, 108 on Linux. */
const MAX_ADDRESS_BYTES = 100;

const NAME = /^LOCK\.([0-9a-f]{16})\.socket$/;
const UNFINISHED = /^LOCK\.[0-9a-f]{16}\.binding$/;

/** The errors of bind() on a file system that has no sockets, or where they cannot be created. */
const WITHOUT_SOCKETS: ReadonlySet<string | undefined> = new Set([
  'EPERM',
  'ENOTSUP',
  'EOPNOTSUPP',
  'ENOSYS',
  'EINVAL',
  'ENXIO',
]);

interface Claim {
  readonly token: string;
  /** `leaving`: it closes its socket. `unknown`: it lives and did not say. */
  readonly state: 'holds' | 'asks' | 'leaving' | 'unknown';
  readonly who: string;
}

/**
 * Takes `directory` by a Unix socket in it, on which this process listens. The kernel closes the socket with the
 * process, so a lock is never stale; and it finds a socket by its inode, so every process that sees the directory sees
 * the lock, in whatever namespaces it runs (measured for those of processes, networks and mounts; only sockets without
 * a file belong to one network namespace).
 *
 * Every process binds a socket of its own and looks for others that live afterwards: of two that come at once at least
 * one sees the other, and a process that sees another does not take the directory. Undefined: this file system has no
 * sockets. Errors: DiskError LOCKED.
 */
export async function lockBySocket(directory: string): Promise<{ release(): Promise<void> } | undefined> {
  const near = await Nearby.of(directory);
  if (near === undefined) return undefined;
  const own = new OwnSocket(directory);
  try {
    if (!(await own.listen(near))) return undefined;
    await takeTurns(directory, near, own);
    return own;
  } catch (error) {
    await own.release();
    throw error;
  } finally {
    await near.close();
  }
}

async function takeTurns(directory: string, near: Nearby, own: OwnSocket): Promise<void> {
  for (let round = 0; round < ROUNDS; round++) {
    const names = await readdir(directory);
    const others = names.filter((name) => NAME.test(name) && name !== own.name);
    const claims = await Promise.all(others.map((name) => near.ask(name)));
    const living = claims.filter((claim) => claim !== undefined);
    if (living.length === 0) {
      own.state = 'holds';
      const dead = [...others, ...names.filter((name) => UNFINISHED.test(name))];
      for (const name of dead) await rm(join(directory, name), { force: true });
      return;
    }
    const stronger = living.find((other) => isStronger(other, own));
    if (stronger !== undefined) throw lockedBy(directory, stronger);
    await pause(ROUND_MS);
  }
  throw new DiskError('LOCKED', directory, 'several processes compete for this directory');
}

/** Of several processes that ask at the same time one must stay, or none would get the directory. */
function isStronger({ state, token }: Claim, own: { readonly token: string }): boolean {
  return state === 'asks' ? token < own.token : state !== 'leaving';
}

function lockedBy(directory: string, { who }: Claim): DiskError {
  return new DiskError('LOCKED', directory, `${who} uses this directory; stop it first, or choose another directory`);
}

/** The socket of this process, which names this process to all that connect. */
class OwnSocket {
  readonly token = randomBytes(8).toString('hex');
  readonly name = `LOCK.${this.token}.socket`;
  readonly #directory: string;
  state: 'holds' | 'asks' = 'asks';
  #server: Server | undefined;

  constructor(directory: string) {
    this.#directory = directory;
  }

  /**
   * It gets its name when it listens already: under that name a socket that refuses is a dead one. False: there are no
   * sockets here.
   */
  async listen(near: Nearby): Promise<boolean> {
    const binding = `LOCK.${this.token}.binding`;
    const server = createServer((connection) => {
      connection.on('error', () => undefined);
      connection.end(JSON.stringify({ state: this.state, pid: process.pid, host: hostname() }), () =>
        connection.destroy(),
      );
    });
    try {
      await new Promise<void>((resolve, reject) => {
        server.once('error', reject).listen({ path: near.address(binding), exclusive: true }, resolve);
      });
    } catch (error) {
      if (WITHOUT_SOCKETS.has(errnoOf(error))) return false;
      throw error;
    }
    this.#server = server.unref();
    server.on('error', () => undefined); // of one connection that could not be accepted
    try {
      await rename(join(this.#directory, binding), join(this.#directory, this.name));
    } catch (error) {
      if (errnoOf(error) !== 'ENOENT') throw error;
      throw new DiskError('LOCKED', this.#directory, 'another process has just taken this directory');
    }
    if ((await near.ask(this.name)) !== undefined) return true;
    await this.release(); // some file systems of virtual machines make the file, but connecting to it fails
    return false;
  }

  async release(): Promise<void> {
    const server = this.#server;
    if (server === undefined) return;
    this.#server = undefined;
    await rm(join(this.#directory, this.name), { force: true });
    await new Promise<void>((resolve) => server.close(() => resolve()));
  }
}

/** A directory under a path that is short enough for the addresses of sockets. */
class Nearby {
  readonly #path: string;
  readonly #handle: FileHandle | undefined;

  private constructor(path: string, handle?: FileHandle) {
    this.#path = path;
    this.#handle = handle;
  }

  /**
   * Undefined: the path is too long, and there is no /proc to shorten it; or Windows, where such sockets are none of
   * the file system.
   */
  static async of(directory: string): Promise<Nearby | undefined> {
    if (process.platform === 'win32') return undefined;
    const longest = join(directory, `LOCK.${'0'.repeat(16)}.binding`);
    if (Buffer.byteLength(longest) <= MAX_ADDRESS_BYTES) return new Nearby(directory);
    if (process.platform !== 'linux') return undefined;
    const handle = await open(directory, constants.O_RDONLY | constants.O_DIRECTORY);
    return new Nearby(`/proc/self/fd/${handle.fd}`, handle);
  }

  address(name: string): string {
    return `${this.#path}/${name}`;
  }

  /** The process that listens on a socket; undefined when it is gone. */
  ask(name: string): Promise<Claim | undefined> {
    const token = NAME.exec(name)?.[1] ?? '';
    return new Promise((resolve, reject) => {
      let said = '';
      let isLate = false;
      const connection = connect(this.address(name));
      const timer = setTimeout(() => {
        isLate = true;
        connection.destroy();
      }, ANSWER_MS);
      connection.setEncoding('utf8').on('data', (text: string) => {
        said += text;
      });
      connection.on('error', (error) => {
        const code = errnoOf(error);
        if (code === 'ECONNREFUSED' || code === 'ENOENT') resolve(undefined);
        if (code === 'EACCES' || code === 'EPERM') reject(error);
      });
      connection.on('close', () => {
        clearTimeout(timer);
        resolve({ token, ...(said === '' && !isLate ? LEAVING : claimIn(said)) });
      });
    });
  }

  async close(): Promise<void> {
    await this.#handle?.close();
  }
}

const LEAVING = { state: 'leaving', who: 'another process' } as const;

function claimIn(said: string): Omit<Claim, 'token'> {
  const unknown = { state: 'unknown', who: 'another process' } as const;
  try {
    const { state, pid, host } = JSON.parse(said) as Readonly<Record<string, unknown>>;
    if ((state !== 'holds' && state !== 'asks') || typeof pid !== 'number') return unknown;
    return { state, who: host === hostname() ? `process ${pid}` : `process ${pid} on host ${String(host)}` };
  } catch {
    return unknown; // it is busy, or was stopped by a signal
  }
}
