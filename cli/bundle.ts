import {
  closeSync,
  fstatSync,
  mkdirSync,
  openSync,
  read,
  readdirSync,
  readSync,
  renameSync,
  writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { cachedDataVersionTag } from 'node:v8';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';

/** The exports that a program's module and its bundle have in common. */
export interface Program {
  main(args: readonly string[], calledAs?: string): Promise<number>;
}

export type ProgramName = 'program' | 'member-program' | 'apiserver-program';

const DIRECTORY = fileURLToPath(new URL('../bundle/', import.meta.url));
const CACHES = `${DIRECTORY}caches/`;
/** Commands that start often enough for a cache of their own; the others share one. */
const COMMANDS: readonly (string | undefined)[] = ['server', 'up', 'embed'];
/** When a process has run everything that a start runs. */
const SETTLED_MS = 2000;
/** Each version of Node, and each set of V8's flags, makes its own. */
const MAX_CACHES = 32;
/** A CRC-32, little endian, after the code: V8 copies code that does not begin where its words do. */
const CHECKSUM_BYTES = 4;
/** The first bytes of a bundle: `//` and the digest of the rest. */
const HEAD_BYTES = 18;
/** Those of Node's modules that every server loads, and that take longest. */
const BUILT_IN = ['node:crypto', 'node:https', 'node:zlib', 'node:dns/promises', 'node:child_process'];

/**
 * The whole program as one file whose code V8 compiled in an earlier run: it starts in half the time that its modules
 * take to load. Undefined where the build made none, with KEELSON_NO_BUNDLE, and under a profiler or a debugger, which
 * shows files. The code is kept beside the bundle; a cache that cannot be written or read, or is another's, costs time
 * and nothing else. `started` resolves when a process that may end soon has run what a start runs.
 */
export async function openBundle<T = Program>(
  name: ProgramName,
  command: string | undefined,
  started?: Promise<void>,
): Promise<T | undefined> {
  const path = `${DIRECTORY}${name}.cjs`;
  const head = wantsModules() ? undefined : headOf(path);
  if (head === undefined) return undefined;
  const cachePath = `${CACHES}${name}-${cacheName(head, command)}`;
  const files = Promise.all([readWhole(path), readCache(cachePath)]);
  const require = createRequire(path);
  // Other threads read the files meanwhile.
  if (name !== 'program' || COMMANDS.includes(command)) for (const module of BUILT_IN) require(module);
  const [bytes, cached] = await files;
  const script = new Script(bytes.toString('latin1'), {
    filename: path,
    ...(cached !== undefined && { cachedData: cached }),
  });
  if (cached === undefined || script.cachedDataRejected === true) keepCode(script, cachePath, started);
  const module: { exports: T | undefined } = { exports: undefined };
  script.runInThisContext()(module, require, DIRECTORY);
  return module.exports;
}

function wantsModules(): boolean {
  if (process.env['KEELSON_NO_BUNDLE'] !== undefined) return true;
  return process.execArgv.some((flag) => /^--(?:cpu-prof|heap-prof|prof|inspect)/.test(flag));
}

/** Undefined: the build made no bundle. */
function headOf(path: string): string | undefined {
  try {
    const file = openSync(path, 'r');
    const head = Buffer.alloc(HEAD_BYTES);
    readSync(file, head, 0, HEAD_BYTES, 0);
    closeSync(file);
    return head.toString('latin1');
  } catch {
    return undefined;
  }
}

/** V8 compares no more of the source than its length: so the digest that the bundle begins with is part of the name. */
function cacheName(head: string, command: string | undefined): string {
  const whose = COMMANDS.includes(command) ? `${command}-` : '';
  return `${whose}${head.slice(2)}-${cachedDataVersionTag().toString(16)}`;
}

async function readCache(path: string): Promise<Buffer | undefined> {
  try {
    const file = await readWhole(path);
    const end = file.length - CHECKSUM_BYTES;
    const code = file.subarray(0, end);
    return crc32(code) === file.readUInt32LE(end) ? code : undefined;
  } catch {
    return undefined;
  }
}

/** In one call of the system, so that another thread does all of it. Errors: those of the system. */
function readWhole(path: string): Promise<Buffer> {
  const file = openSync(path, 'r');
  const { size } = fstatSync(file);
  return new Promise((resolve, reject) => {
    read(file, Buffer.allocUnsafeSlow(size), 0, size, 0, (error, length, bytes) => {
      closeSync(file);
      if (error === null && length === size) resolve(bytes);
      else reject(error ?? new Error(`${path} is truncated`));
    });
  });
}

/** Not of a process that ends before it has run what a start runs. */
function keepCode(script: Script, path: string, started: Promise<void> | undefined): void {
  let isKept = false;
  const keep = (): void => {
    if (!isKept) writeCache(path, script.createCachedData());
    isKept = true;
  };
  setTimeout(keep, SETTLED_MS).unref();
  void started?.then(() => process.once('exit', keep));
}

function writeCache(path: string, code: Buffer): void {
  try {
    mkdirSync(CACHES, { recursive: true });
    if (readdirSync(CACHES).length >= MAX_CACHES) return;
    const checksum = Buffer.alloc(CHECKSUM_BYTES);
    checksum.writeUInt32LE(crc32(code));
    const scratch = `${path}.${process.pid}`;
    writeFileSync(scratch, Buffer.concat([code, checksum]));
    renameSync(scratch, path);
  } catch {
    // The directory is read-only, or full: the next start compiles again.
  }
}
