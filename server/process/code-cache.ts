/** Stores the code that V8 has compiled for a bundle (contributing/decisions/bundle.md). */

import {
  accessSync,
  constants,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout } from 'node:timers';
import type { Script } from 'node:vm';
import { crc32 } from 'node:zlib';
import { STARTED } from './started.ts';

/** The contents of a cache file. */
export interface CodeCache {
  readonly code: Buffer;
  /** The command of each process that has added its code. */
  readonly runs: readonly string[];
}

/** So many runs of a command add their code, because a first start, a join and a restart use different functions. */
const RUNS_PER_COMMAND = 3;
/** The time after the start in which a server handles its first requests. */
const SETTLED_MS = 2000;
/** Each Node version and each set of V8 flags needs its own cache. */
const MAX_CACHES = 32;
/**
 * A file has the code, the runs as text, the length of the code, and a CRC-32 of all that. The code is first, because V8
 * copies code that is not word-aligned.
 */
const TRAILER_BYTES = 8;

/**
 * Returns undefined for a missing or damaged file. Reads synchronously, so that the next minor collection frees the
 * buffer. An idle process may never reach a full one.
 */
export function readCache(path: string): CodeCache | undefined {
  try {
    const file = readFileSync(path);
    const end = file.length - TRAILER_BYTES;
    if (crc32(file.subarray(0, end + 4)) !== file.readUInt32LE(end + 4)) return undefined;
    const codeBytes = file.readUInt32LE(end);
    return { code: file.subarray(0, codeBytes), runs: file.toString('latin1', codeBytes, end).split(' ') };
  } catch {
    return undefined;
  }
}

/**
 * Saves a script's code once this process has started or has succeeded, unless enough `runs` of its command have. The
 * script has the code of those runs too.
 */
export function extendCache(
  script: Script,
  { path, command, runs }: { readonly path: string; readonly command: string; readonly runs: readonly string[] },
): void {
  if (runs.filter((run) => run === command).length >= RUNS_PER_COMMAND) return;
  let hasStarted = false;
  const save = (): void => {
    process.off('exit', saveAtExit);
    writeCache(path, script, [...runs, command]);
  };
  const saveAtExit = (code: number): void => {
    if (hasStarted || code === 0) save();
  };
  process.on('exit', saveAtExit);
  STARTED.subscribe((message) => {
    if ((message as { readonly isLast: boolean }).isLast) save();
    else if (!hasStarted) setTimeout(save, SETTLED_MS).unref();
    hasStarted = true;
  });
}

/** Writes the code that has been compiled so far, if this user may. */
export function writeCache(path: string, script: Script, runs: readonly string[] = []): void {
  const folder = dirname(path);
  try {
    // Under sudo, root must not leave its files in another user's installation.
    if (process.geteuid?.() === 0 && statSync(dirname(folder)).uid !== 0) return;
    mkdirSync(folder, { recursive: true });
    accessSync(folder, constants.W_OK);
    if (!existsSync(path) && readdirSync(folder).length >= MAX_CACHES) return;
    const code = script.createCachedData();
    const file = Buffer.concat([code, Buffer.from(runs.join(' '), 'latin1'), Buffer.alloc(TRAILER_BYTES)]);
    const end = file.length - TRAILER_BYTES;
    file.writeUInt32LE(code.length, end);
    file.writeUInt32LE(crc32(file.subarray(0, end + 4)), end + 4);
    const scratch = `${path}.${process.pid}`;
    writeFileSync(scratch, file);
    renameSync(scratch, path);
  } catch {
    // The directory is read-only or full; the next start compiles again.
  }
}
