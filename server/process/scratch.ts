import { mkdirSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { removeTree } from '../../io/node/remove-tree.ts';
import { INTERRUPTS } from './signals.ts';

const SIGNALS = [...INTERRUPTS, 'SIGQUIT'] as const;

interface Scratch {
  readonly path: string;
  /** Resolves at the next signal, which then does not end the process. */
  awaitSignal(): Promise<void>;
  remove(): void;
}

/** Creates a private directory that is removed however the process ends, except by SIGKILL. */
export function openScratch(parent: string): Scratch {
  let awaited: (() => void) | undefined;
  const remove = (): void => {
    // RocksDB's threads may still create and delete files.
    removeTree(path);
    for (const signal of SIGNALS) process.off(signal, onSignal);
    process.off('exit', remove);
  };
  const onSignal = (signal: NodeJS.Signals): void => {
    if (awaited === undefined) {
      remove();
      process.kill(process.pid, signal);
    }
    awaited?.();
    awaited = undefined;
  };
  mkdirSync(parent, { recursive: true });
  for (const signal of SIGNALS) process.on(signal, onSignal);
  const path = mkdtempSync(join(parent, 'keelson-drill-'));
  process.on('exit', remove);
  const awaitSignal = (): Promise<void> =>
    new Promise((resolve) => {
      awaited = resolve;
    });
  return { path, awaitSignal, remove };
}

/** Runs a command's `work` in such a directory. */
export function withScratch<T>(work: (directory: string) => Promise<T>): Promise<T> {
  const { path, remove } = openScratch(tmpdir());
  return work(path).finally(remove);
}
