import { channel } from 'node:diagnostics_channel';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { cachedDataVersionTag } from 'node:v8';
import { Script } from 'node:vm';
import { extendCache, readCache, writeCache } from './code-cache.ts';

/** The exports that a program's module and its bundle have in common. */
export interface Program {
  main(args: readonly string[], calledAs?: string): Promise<number>;
}

export type ProgramName = 'program' | 'member-program' | 'apiserver-program' | 'health-program';
type BundleName =
  | ProgramName
  | 'apiserver-part'
  | 'workloads-program'
  | 'dispatcher-program'
  | 'proof-program'
  | 'embed-program';

/** The globals and built-in modules that a bundle uses in place of those of the process. */
export interface Surroundings {
  readonly globals: object;
  readonly modules: ReadonlyMap<string, object>;
}

/** The message on the diagnostics channel `keelson:bundle`, with which the packages' caches are built and tested. */
export interface CompiledBundle {
  /** The name of the cache, such as `program-server`. */
  readonly name: string;
  /** The cache that V8 has accepted. */
  readonly cache: 'local' | 'precompiled' | 'none';
  /** Saves the code that has been compiled so far as the package's cache. */
  savePrecompiled(): void;
}

const DIRECTORY = fileURLToPath(new URL('../../bundle/', import.meta.url));
const CACHES = `${DIRECTORY}caches/`;
/** The caches of a package that includes its Node. Only the package's build writes them. */
const PRECOMPILED = `${DIRECTORY}precompiled/`;
/** Commands that start often enough for a cache of their own; the others share one. */
const COMMANDS = ['server', 'up', 'balance'];
const HELP = ['--help', '-h', '--version', 'help'];
/** The first bytes of a bundle: `//` and the digest of the rest. */
const HEAD_BYTES = 18;

/**
 * Loads the program from a single file with V8's code cache from an earlier run or from the package, which halves the
 * startup time. Returns undefined if no bundle can be read, if KEELSON_NO_BUNDLE is set, or under a profiler or
 * debugger, which need the original files. The cache is stored next to the bundle; an unwritable, unreadable or foreign
 * cache only costs time. `args` is the command line, if the program has one.
 */
export function openBundle<T = Program>(
  name: BundleName,
  { args = [], surroundings }: { readonly args?: readonly string[]; readonly surroundings?: Surroundings } = {},
): T | undefined {
  const path = `${DIRECTORY}${name}.cjs`;
  const source = wantsModules(name) ? undefined : readSource(path);
  if (source === undefined) return undefined;
  const script = compile(source, path, name, args);
  const require = createRequire(path);
  const module: { exports: T | undefined } = { exports: undefined };
  const load = Object.assign((id: string): unknown => surroundings?.modules.get(id) ?? require(id), require);
  script.runInThisContext()(module, load, DIRECTORY, surroundings?.globals ?? globalThis);
  return module.exports;
}

function compile(source: string, path: string, name: BundleName, args: readonly string[]): Script {
  const command = commandOf(args);
  const cacheName = COMMANDS.includes(command) ? `${name}-${command}` : name;
  // The name includes the bundle's digest, because V8 checks only the length of the source.
  const file = `${cacheName}-${source.slice(2, HEAD_BYTES)}`;
  const localPath = `${CACHES}${file}-${cachedDataVersionTag().toString(16)}`;
  // That tag may depend on the processor's features, unlike the bytecode. V8 itself checks its version and flags.
  const precompiledPath = `${PRECOMPILED}${file}`;
  const local = readCache(localPath);
  const cachedData = (local ?? readCache(precompiledPath))?.code;
  const script = new Script(source, { filename: path, ...(cachedData !== undefined && { cachedData }) });
  const isAccepted = cachedData !== undefined && script.cachedDataRejected !== true;
  const offered = local === undefined ? 'precompiled' : 'local';
  // Printing the help runs little of a command's code.
  if (!(isAccepted && offered === 'precompiled') && !args.some((word) => HELP.includes(word)))
    extendCache(script, { path: localPath, command, runs: isAccepted ? (local?.runs ?? []) : [] });
  channel('keelson:bundle').publish({
    name: cacheName,
    cache: isAccepted ? offered : 'none',
    savePrecompiled: () => writeCache(precompiledPath, script),
  } satisfies CompiledBundle);
  return script;
}

/** Returns the first word if it can be a command. Nothing else of a command line is stored. */
const commandOf = ([word = '']: readonly string[]): string => (/^[a-z][a-z-]{0,20}$/.test(word) ? word : 'main');

function wantsModules(name: BundleName): boolean {
  if (process.env['KEELSON_NO_BUNDLE'] !== undefined) return true;
  // In a program that embeds a cluster, the debugger is meant for that program.
  if (name === 'embed-program') return false;
  return process.execArgv.some((flag) => /^--(?:cpu-prof|heap-prof|prof|inspect)/.test(flag));
}

function readSource(path: string): string | undefined {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return undefined;
  }
}
