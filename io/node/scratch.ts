import { accessSync, constants, existsSync, lstatSync, mkdirSync, mkdtempSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeDisk } from './disk.ts';
import { isInMemory } from './free-space.ts';
import { lockDirectory } from './lock.ts';
import { removeTree } from './remove-tree.ts';
import { INTERRUPTS } from './signals.ts';

const SIGNALS = [...INTERRUPTS, 'SIGQUIT'] as const;
const PREFIX = 'keelson-scratch-';
/** The folder for the files. It is created after the lock, so an unlocked directory that has it is a leftover. */
const FILES = 'files';

/** The signal listeners of this module. */
const listeners = new WeakSet<object>();

interface Scratch {
  readonly path: string;
  /** Resolves at the next signal, which then does not end the process. */
  awaitSignal(): Promise<void>;
  remove(): Promise<void>;
}

/** Returns the directory for large temporary files: TMPDIR, or else a writable one that is not in memory. */
export function scratchParent(): string {
  if (process.env['TMPDIR']) return tmpdir();
  return [tmpdir(), '/var/tmp'].find(isWritableDisk) ?? tmpdir();
}

function isWritableDisk(path: string): boolean {
  try {
    accessSync(path, constants.W_OK);
    return !isInMemory(path);
  } catch {
    return false;
  }
}

/**
 * Creates a private directory that is removed however the process ends. After SIGKILL, the next call with the same
 * parent removes it. With `outlivesHandledSignals`, it stays until the exit if the process handles the signal itself.
 */
export async function openScratch(parent: string, { outlivesHandledSignals = false } = {}): Promise<Scratch> {
  let awaited: (() => void) | undefined;
  const removeNow = (): void => {
    // RocksDB's threads may still create and delete files.
    removeTree(root);
    stopListening();
  };
  const stopListening = (): void => {
    for (const signal of SIGNALS) process.off(signal, onSignal);
    process.off('exit', removeNow);
  };
  const onSignal = (signal: NodeJS.Signals): void => {
    if (outlivesHandledSignals && process.listeners(signal).some((each) => !listeners.has(each))) return;
    if (awaited === undefined) {
      removeNow();
      process.kill(process.pid, signal);
    }
    awaited?.();
    awaited = undefined;
  };
  mkdirSync(parent, { recursive: true });
  await removeLeftovers(parent);
  const root = mkdtempSync(join(parent, PREFIX));
  listeners.add(onSignal);
  // First, because a listener that runs only once is gone afterwards.
  for (const signal of SIGNALS) process.prependListener(signal, onSignal);
  process.on('exit', removeNow);
  const lock = await lockDirectory(root).catch((error: unknown) => {
    removeNow();
    throw error;
  });
  const path = join(root, FILES);
  mkdirSync(path, { mode: 0o700 });
  return {
    path,
    awaitSignal: () =>
      new Promise((resolve) => {
        awaited = resolve;
      }),
    remove: async () => {
      await nodeDisk.removeTree(path).catch(() => undefined); // without blocking a server
      await lock.release().finally(removeNow);
    },
  };
}

/** Removes this user's directories whose process was killed. One that cannot be locked or removed stays. */
async function removeLeftovers(parent: string): Promise<void> {
  for (const name of readdirSync(parent).filter((each) => each.startsWith(PREFIX))) {
    const root = join(parent, name);
    const stats = lstatSync(root, { throwIfNoEntry: false });
    if (!stats?.isDirectory() || stats.uid !== process.getuid?.() || !existsSync(join(root, FILES))) continue;
    await lockDirectory(root)
      .then(async (lock) => {
        await nodeDisk.removeTree(join(root, FILES)).finally(() => lock.release());
        removeTree(root);
      })
      .catch(() => undefined);
  }
}

/** Runs a command's `work` in such a directory. */
export async function withScratch<T>(work: (directory: string) => Promise<T>): Promise<T> {
  const { path, remove } = await openScratch(scratchParent());
  return work(path).finally(remove);
}
