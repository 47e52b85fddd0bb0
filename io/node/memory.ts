import { readFileSync } from 'node:fs';
import { freemem, totalmem } from 'node:os';
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { resourceLimits } from 'node:worker_threads';
import type { ProcessMemory } from '../memory-gauge.ts';
import { leastGrowthFor } from './collector.ts';

type Read = (path: string) => string;

const MIB = 2 ** 20;
/** The share of the memory that one heap may use. Buffers, which hold the stored objects, need the rest. */
const HEAP_SHARE = 0.5;
/** The least part of V8's default heap limit that is for the old generation. */
const OLD_SHARE = 0.9;

/** Returns the memory of the machine, or the lowest limit that Node or a cgroup reports. */
export function memoryLimitBytes(read: Read = readIfAny, reportedBytes = process.constrainedMemory()): number {
  const isLimit = reportedBytes > 0 && !isSoftLimit(reportedBytes, read);
  return Math.min(totalmem(), isLimit ? reportedBytes : Number.POSITIVE_INFINITY, cgroupLimitBytes(read));
}

/**
 * Returns the memory that further work may use. On macOS, older versions of libuv count only unused pages, of which the
 * file cache leaves almost none (libuv issue 3897). This process may therefore always grow to half of the memory there.
 */
export function availableMemoryBytes(): number {
  if (isSoftLimit(process.constrainedMemory(), readIfAny))
    return Math.min(freemem(), memoryLimitBytes() - process.memoryUsage.rss());
  const reported = process.availableMemory();
  return process.platform === 'darwin' ? Math.max(reported, totalmem() / 2 - process.memoryUsage.rss()) : reported;
}

/**
 * Returns the lowest limit of this process's cgroup and its ancestors, or Infinity. Depending on its version, Node
 * itself reads only the innermost cgroup.
 */
function cgroupLimitBytes(read: Read): number {
  return Math.min(...readCgroups(read, { v1: ['memory.limit_in_bytes'], v2: ['memory.max', 'memory.high'] }));
}

/** Node reports the soft limit of cgroup v1 if that is lower. It is only a reservation (`--memory-reservation`). */
function isSoftLimit(bytes: number, read: Read): boolean {
  return (
    bytes < Math.min(totalmem(), cgroupLimitBytes(read)) &&
    readCgroups(read, { v1: ['memory.soft_limit_in_bytes'], v2: [] }).includes(bytes)
  );
}

/** Returns the positive numbers in these files of this process's cgroup and its ancestors. */
function readCgroups(read: Read, names: Readonly<Record<'v1' | 'v2', readonly string[]>>): readonly number[] {
  const groups = read('/proc/self/cgroup');
  const v1 = /^\d+:(?:[^:]*,)?memory(?:,[^:]*)?:(.*)$/m.exec(groups)?.[1];
  const [root, files] = v1 === undefined ? ['', names.v2] : ['/memory', names.v1];
  const steps = (v1 ?? /^0::(.*)$/m.exec(groups)?.[1] ?? '').split('/');
  const folders = steps.map((_, i) => `/sys/fs/cgroup${root}${steps.slice(0, i + 1).join('/')}`);
  return folders.flatMap((folder) => files.map((file) => Number(read(`${folder}/${file}`)))).filter((n) => n > 0);
}

function readIfAny(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return '';
  }
}

/** Returns the limit for the old generation of a new process or thread. Node's own default never exceeds 4 GiB. */
export const heapLimitMib = (): number => Math.floor((HEAP_SHARE * memoryLimitBytes()) / MIB);

/** Returns the last `--max-old-space-size` in a command line. */
export function givenHeapMib(options: string): number | undefined {
  const found = [...options.matchAll(/--max[-_]old[-_]space[-_]size[= ](\d+)/g)].at(-1);
  return Number(found?.[1]) || undefined;
}

/** Returns the `--max-old-space-size` with which this process was started. */
export const ownHeapMib = (): number | undefined =>
  givenHeapMib([process.env['NODE_OPTIONS'], ...process.execArgv].join(' '));

/**
 * Returns the limit of this thread's old generation. V8 reports only that of the whole heap, of which the young
 * generation has a part that varies by version.
 */
export function oldLimitBytes(heapLimitBytes: number = getHeapStatistics().heap_size_limit): number {
  const mib = ownHeapMib() ?? resourceLimits.maxOldGenerationSizeMb;
  return mib === undefined ? OLD_SHARE * heapLimitBytes : Math.min(mib * MIB, heapLimitBytes);
}

/** The memory of one thread, including garbage. */
export interface ThreadMemory {
  readonly heapBytes: number;
  readonly bufferBytes: number;
  /** The used part of the old generation's limit, from 0 to 1. */
  readonly heapShare: number;
}

export function threadMemory(): ThreadMemory {
  const { used_heap_size: heap, external_memory: buffers, heap_size_limit: limit } = getHeapStatistics();
  const young = getHeapSpaceStatistics().filter(({ space_name: name }) => name.startsWith('new_'));
  const old = young.reduce((rest, space) => rest - space.space_used_size, heap);
  return { heapBytes: heap, bufferBytes: buffers, heapShare: old / oldLimitBytes(limit) };
}

const LARGE_HEAP_BYTES = 128 * MIB;
const LARGE_HEAP_GROWTH = 50;
let isGrowthLimited = false;

/**
 * Lets the heaps of this process grow by half between full collections, once one of them is large. V8 would allow
 * four times the live size.
 */
export function limitHeapGrowth(heapBytes: number): void {
  if (isGrowthLimited || heapBytes < LARGE_HEAP_BYTES) return;
  isGrowthLimited = true;
  setGrowth();
}

/** Sets the growth of heaps between full collections, in percent. 0 leaves it to V8. */
function setGrowth(percent = isGrowthLimited ? LARGE_HEAP_GROWTH : 0): void {
  setFlagsFromString(`--heap-growing-percent=${percent}`);
}

const BURST_PAUSE_MS = 10_000;
let endOfBurst: NodeJS.Timeout | undefined;

/**
 * Frees the short-lived buffers of a burst of large values. They hardly fill the young generation, but count toward the
 * limit of the old one, so V8 would run a full collection for every few megabytes. During the burst, the heap may
 * also grow by at least as much as a member's.
 */
export function collectBuffers(): void {
  collectGarbage('minor');
  setGrowth(Math.max(LARGE_HEAP_GROWTH, leastGrowthFor(getHeapStatistics().used_heap_size)));
  clearTimeout(endOfBurst);
  endOfBurst = setTimeout(setGrowth, BURST_PAUSE_MS).unref();
}

/** The memory of this process. Mapped files do not count, because the system can take their pages back. */
export const processMemory: ProcessMemory = {
  heapLimitBytes: oldLimitBytes,
  residentBytes: () => {
    const kib = /^RssAnon:\s*(\d+)/m.exec(readIfAny('/proc/self/status'))?.[1];
    return kib === undefined ? process.memoryUsage.rss() : Number(kib) * 1024;
  },
  allocatedBytes: () => {
    const { used_heap_size: heap, external_memory: buffers } = getHeapStatistics();
    return heap + buffers;
  },
  collect: (type) => {
    collectGarbage(type);
    // Another thread frees the dead buffers, and the next collection waits for it.
    collectGarbage('minor');
  },
  collectYoung: () => collectGarbage('minor'),
};

type Collect = (options?: { readonly type: 'minor' | 'major'; readonly flavor?: 'last-resort' }) => void;
let collect: Collect | undefined;

/** Runs a garbage collection on this thread. See ProcessMemory for the types. */
export function collectGarbage(type: 'full' | 'minor' | 'shrinking' = 'full'): void {
  if (collect === undefined) {
    setFlagsFromString('--expose-gc');
    collect = runInNewContext('gc') as Collect;
    // V8 accepts a code cache only under the flags with which it was written.
    setFlagsFromString('--no-expose-gc');
  }
  // Node 20 takes any argument for the request of a minor collection.
  if (type === 'minor') collect({ type });
  else if (type === 'full' || process.versions.node.startsWith('20.')) collect();
  else collect({ type: 'major', flavor: 'last-resort' });
}
