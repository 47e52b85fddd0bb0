import { randomBytes } from 'node:crypto';
import { constants } from 'node:fs';
import { mkdtemp, open, readdir, rename, rm, symlink } from 'node:fs/promises';
import { connect, createServer, type Server } from 'node:net';
import { hostname } from 'node:os';
import { join, resolve as resolvePath } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { DiskError } from '../interfaces.ts';
import { errnoOf } from './disk-error.ts';

/** How long to wait for a lock holder to identify itself. It counts as the holder even if it does not. */
const ANSWER_MS = 3000;
/** Attempts, and the pause between them, while competing processes withdraw. */
const ROUNDS = 100;
const ROUND_MS = 20;
/** A longer socket address is silently truncated: the limit is 104 bytes on macOS and 108 on Linux. */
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
  /** `leaving`: the process is closing its socket. `unknown`: it is alive but did not respond. */
  readonly state: 'holds' | 'asks' | 'leaving' | 'unknown';
  readonly who: string;
}

/**
 * Locks `directory` by listening on a Unix socket in it. The kernel closes the socket when the process exits, so a lock
 * is never stale. Sockets are found by inode, so every process that sees the directory sees the lock, whatever its
 * namespaces (verified for PID, network and mount namespaces; only abstract sockets belong to one network namespace).
 *
 * Each process binds its own socket and then looks for other live ones. Of two concurrent processes, at least one sees
 * the other, and a process that sees another does not take the directory.
 *
 * Returns undefined if the file system does not support sockets. Errors: DiskError LOCKED.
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

/** Reports whether a process listens on a lock socket in `directory`. Returns undefined if that cannot be checked. */
export async function hasLiveSocket(directory: string): Promise<boolean | undefined> {
  const near = await Nearby.of(directory);
  if (near === undefined) return undefined;
  try {
    const names = (await readdir(directory)).filter((name) => NAME.test(name));
    return (await Promise.all(names.map((name) => near.ask(name)))).some((claim) => claim !== undefined);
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

/**
 * Reports whether another claim wins. Among concurrent contenders the lowest token stays, so that one of them succeeds.
 */
function isStronger({ state, token }: Claim, own: { readonly token: string }): boolean {
  return state === 'asks' ? token < own.token : state !== 'leaving';
}

function lockedBy(directory: string, { who }: Claim): DiskError {
  return new DiskError('LOCKED', directory, `${who} uses this directory; stop it first`);
}

/** This process's lock socket. It sends the process's identity to every connection. */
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
   * Listens, then renames the socket to its final name, so that a socket with such a name that refuses connections is
   * known to be dead. Returns false if sockets are not supported here.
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
    server.on('error', () => undefined); // a failed accept affects only that connection
    try {
      await rename(join(this.#directory, binding), join(this.#directory, this.name));
    } catch (error) {
      if (errnoOf(error) !== 'ENOENT') throw error;
      throw new DiskError('LOCKED', this.#directory, 'another process has just taken this directory');
    }
    if ((await near.ask(this.name)) !== undefined) return true;
    await this.release(); // some VM file systems create the file but cannot connect to it
    return false;
  }

  async release(): Promise<void> {
    const server = this.#server;
    if (server === undefined) return;
    this.#server = undefined;
    // On a failed disk the file stays, as after a crash.
    await rm(join(this.#directory, this.name)).catch(() => undefined);
    await new Promise<void>((resolve) => server.close(() => resolve()));
  }
}

/** A path to a directory that is short enough for socket addresses. */
export class Nearby {
  readonly #path: string;
  readonly close: () => Promise<void>;

  private constructor(path: string, close: () => Promise<void> = () => Promise.resolve()) {
    this.#path = path;
    this.close = close;
  }

  /** Returns undefined if a long path cannot be shortened, or on Windows, where such sockets are not files. */
  static async of(directory: string): Promise<Nearby | undefined> {
    if (process.platform === 'win32') return undefined;
    const longest = join(directory, `LOCK.${'0'.repeat(16)}.binding`);
    if (Buffer.byteLength(longest) <= MAX_ADDRESS_BYTES) return new Nearby(directory);
    if (process.platform !== 'linux') return Nearby.#throughLink(directory);
    const handle = await open(directory, constants.O_RDONLY | constants.O_DIRECTORY);
    return new Nearby(`/proc/self/fd/${handle.fd}`, () => handle.close());
  }

  /** Uses /tmp, because $TMPDIR is itself long on macOS. */
  static async #throughLink(directory: string): Promise<Nearby | undefined> {
    const folder = await mkdtemp('/tmp/keelson-link-').catch(() => undefined);
    if (folder === undefined) return undefined;
    const near = new Nearby(join(folder, 'to'), () => rm(folder, { recursive: true, force: true }));
    try {
      await symlink(resolvePath(directory), near.#path);
      return near;
    } catch {
      await near.close();
      return undefined;
    }
  }

  address(name: string): string {
    return `${this.#path}/${name}`;
  }

  /** Returns the claim of the process that listens on a socket, or undefined if it is gone. */
  ask(name: string): Promise<Claim | undefined> {
    const token = NAME.exec(name)?.[1] ?? '';
    return new Promise((resolve, reject) => {
      let received = '';
      let isLate = false;
      const connection = connect(this.address(name));
      const timer = setTimeout(() => {
        isLate = true;
        connection.destroy();
      }, ANSWER_MS);
      connection.setEncoding('utf8').on('data', (text: string) => {
        received += text;
      });
      connection.on('error', (error) => {
        const code = errnoOf(error);
        if (code === 'ECONNREFUSED' || code === 'ENOENT') resolve(undefined);
        if (code === 'EACCES' || code === 'EPERM') reject(error);
      });
      connection.on('close', () => {
        clearTimeout(timer);
        resolve({ token, ...(received === '' && !isLate ? LEAVING : claimIn(received)) });
      });
    });
  }
}

const LEAVING = { state: 'leaving', who: 'another process' } as const;

function claimIn(received: string): Omit<Claim, 'token'> {
  const unknown = { state: 'unknown', who: 'another process' } as const;
  try {
    const { state, pid, host } = JSON.parse(received) as Readonly<Record<string, unknown>>;
    if ((state !== 'holds' && state !== 'asks') || typeof pid !== 'number') return unknown;
    return { state, who: host === hostname() ? `process ${pid}` : `process ${pid} on host ${String(host)}` };
  } catch {
    return unknown; // the process is busy or stopped by a signal
  }
}
