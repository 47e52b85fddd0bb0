import { randomBytes } from 'node:crypto';
import { link, readFile, rename, rm, unlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { DiskError } from '../interfaces.ts';
import { errnoOf } from './disk-error.ts';
import { hasLiveSocket } from './lock-socket.ts';
import { statPathOf } from './process-stat.ts';

const LOCK_FILE = 'LOCK';

/**
 * The process that holds a directory. `start` (clock ticks since boot) and `boot` distinguish it from a later process
 * with the same pid.
 */
interface Owner {
  readonly pid: number;
  readonly start: string;
  readonly boot: string;
  readonly token: string;
  /**
   * Whether it also held the directory's socket (lock-socket.ts). If so, a process that holds the socket now knows that
   * this owner is dead.
   */
  readonly hasSocket?: boolean;
}

/** The locks that this process holds. A restarted container reuses its pid, so the pid alone proves nothing. */
const heldHere = new Set<string>();

/**
 * Locks `directory` with a file that identifies this process. A lock whose process is gone is taken over, and one whose
 * process is running fails with LOCKED. The file is created by linking a complete one, so it is never read
 * half-written. A pid is meaningful only in its owner's namespace; lock-socket.ts covers containers.
 */
export async function lockByFile(
  directory: string,
  { hasSocket }: { readonly hasSocket: boolean },
): Promise<{ release(): Promise<void> }> {
  const path = join(directory, LOCK_FILE);
  const owner = { ...(await thisProcess()), hasSocket };
  const mine = `${path}.${owner.token}`;
  try {
    await writeFile(mine, JSON.stringify(owner), { mode: 0o600 });
    await take(path, mine, hasSocket);
  } finally {
    await rm(mine, { force: true });
  }
  heldHere.add(owner.token);
  return { release: () => release(path, owner.token) };
}

/** Returns the pid of the running process that holds `directory`, if it is visible from here. */
export async function lockHolder(directory: string): Promise<number | undefined> {
  const holder = await ownerIn(join(directory, LOCK_FILE));
  if (typeof holder !== 'object' || !(await isAlive(holder))) return undefined;
  // Without /proc there is no start time, so after a crash or a reboot the pid may belong to another program.
  const isGone = holder.start === '' && holder.hasSocket === true && (await hasLiveSocket(directory)) === false;
  return isGone ? undefined : holder.pid;
}

async function take(path: string, mine: string, hasSocket: boolean): Promise<void> {
  for (let attempt = 0; attempt < 4; attempt++) {
    if (await linked(mine, path)) return;
    const holder = await ownerIn(path);
    if (holder === 'gone') continue;
    const isProvenDead = holder === 'unreadable' || (hasSocket && holder.hasSocket === true);
    if (!isProvenDead && (await isAlive(holder))) throw lockedBy(path, holder);
    await removeStale(path, holder, `${mine}.stale`);
  }
  throw new DiskError('LOCKED', path, 'several processes compete for this directory');
}

/** Moves a stale lock aside. If a competing process has replaced it meanwhile, puts that process's lock back. */
async function removeStale(path: string, stale: Owner | 'unreadable', aside: string): Promise<void> {
  try {
    await rename(path, aside);
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return;
    throw error;
  }
  const moved = await ownerIn(aside);
  const replaced = typeof moved === 'object' && (stale === 'unreadable' || moved.token !== stale.token);
  if (replaced) await linked(aside, path);
  await unlink(aside);
  if (replaced) throw lockedBy(path, moved);
}

async function release(path: string, token: string): Promise<void> {
  heldHere.delete(token);
  const holder = await ownerIn(path);
  // On a failed disk the file stays, as after a crash.
  if (typeof holder === 'object' && holder.token === token) await rm(path).catch(() => undefined);
}

async function linked(from: string, to: string): Promise<boolean> {
  try {
    await link(from, to);
    return true;
  } catch (error) {
    if (errnoOf(error) === 'EEXIST') return false;
    throw error;
  }
}

function lockedBy(path: string, holder: Owner): DiskError {
  return new DiskError('LOCKED', dirname(path), `process ${holder.pid} uses this directory; stop it first`);
}

async function isAlive(holder: Owner): Promise<boolean> {
  if (holder.pid === process.pid) return heldHere.has(holder.token);
  const boot = await bootId();
  if (boot !== '' && holder.boot !== '' && boot !== holder.boot) return false;
  try {
    process.kill(holder.pid, 0);
  } catch (error) {
    if (errnoOf(error) === 'ESRCH') return false;
  }
  const { state, start } = await statOf(holder.pid);
  // A zombie holds nothing. A container's init process may never reap it.
  if (state === 'Z' || state === 'X') return false;
  return start === '' || holder.start === '' || start === holder.start;
}

async function thisProcess(): Promise<Owner> {
  return {
    pid: process.pid,
    start: (await statOf(process.pid)).start,
    boot: await bootId(),
    token: randomBytes(12).toString('hex'),
  };
}

/**
 * Reads the lock file. Returns `gone` if there is none, and `unreadable` if it is foreign or was torn by a power
 * failure.
 */
async function ownerIn(path: string): Promise<Owner | 'gone' | 'unreadable'> {
  let text: string;
  try {
    text = await readFile(path, 'utf8');
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return 'gone';
    throw error;
  }
  return parseOwner(text) ?? 'unreadable';
}

function parseOwner(text: string): Owner | undefined {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return undefined;
  }
  if (typeof value !== 'object' || value === null) return undefined;
  const fields = value as Readonly<Record<string, unknown>>;
  const { pid, start, boot, token, hasSocket } = fields as Partial<Record<keyof Owner, unknown>>;
  if (typeof pid !== 'number' || !Number.isSafeInteger(pid) || pid <= 0) return undefined;
  if (typeof start !== 'string' || typeof boot !== 'string' || typeof token !== 'string') return undefined;
  return { pid, start, boot, token, hasSocket: hasSocket === true };
}

/**
 * Returns fields 3 (state) and 22 (start time) of /proc/<pid>/stat (proc(5)), counting from the parenthesized name.
 * Both are empty if there is no /proc.
 */
async function statOf(pid: number): Promise<{ readonly state: string; readonly start: string }> {
  try {
    const stat = await readFile(statPathOf(pid), 'utf8');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return { state: fields[0] ?? '', start: fields[19] ?? '' };
  } catch {
    return { state: '', start: '' };
  }
}

async function bootId(): Promise<string> {
  try {
    return (await readFile('/proc/sys/kernel/random/boot_id', 'utf8')).trim();
  } catch {
    return '';
  }
}
