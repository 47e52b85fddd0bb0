import type { Call } from './cpu-profile.ts';

/** The parts of a server's time. */
export const PARTS = ['serving', 'network', 'consensus', 'apply', 'disk', 'collection', 'other'] as const;
export type Part = (typeof PARTS)[number];
export type PartTimes = Record<Part, number>;

/** The modules of the compiled tree, most specific first. */
const MODULE_PARTS: readonly (readonly [RegExp, Part])[] = [
  [/\/dist\/(rpc|http2|watch|client|apiserver)\//, 'serving'],
  [/\/dist\/(raft|member)\//, 'consensus'],
  [/\/dist\/storage\/(wal|backend|snapshots|etcd-file)\//, 'disk'],
  [/\/dist\/storage\//, 'apply'],
  [/\/dist\/io\/node\/(disk|file|lock|unsynced-disk|disk-error)\.js$/, 'disk'],
  [/\/dist\/io\/node\/(connection|network|address|network-error)\.js$/, 'network'],
  [/\/dist\/io\/node\/tls\//, 'network'],
  [/\/node_modules\/@harperfast\//, 'disk'],
  [/\/node_modules\/@grpc\//, 'serving'],
  [/^node:(internal\/)?(net|tls|_tls|stream|streams|http|_http|js_stream|dgram|stream_base_commons)/, 'network'],
  [/^node:(internal\/)?fs/, 'disk'],
];

/** Entries of V8's profiles that are not functions. */
const IDLE = '(idle)';
const COLLECTION = '(garbage collector)';

/**
 * Returns a call tree's microseconds by part. A function outside these modules (base/, proto/, Node's own) is
 * attributed to its nearest caller inside them: encoding a response is serving, and copying for the log is disk.
 * `other` is the time without such a caller: the event loop and native code, mainly socket reads. Idle time is not
 * counted.
 */
export function partsOf(root: Call): PartTimes {
  const times = noTimes();
  const visit = (call: Call, inherited: Part): void => {
    if (call.functionName === IDLE) return;
    const part = call.functionName === COLLECTION ? 'collection' : (partOf(call.url) ?? inherited);
    times[part] += call.selfUs;
    for (const child of call.calls) visit(child, part);
  };
  visit(root, 'other');
  return times;
}

/** Returns the part of a source file, or undefined if it has none of its own. */
export function partOf(url: string): Part | undefined {
  return MODULE_PARTS.find(([pattern]) => pattern.test(url))?.[1];
}

export function noTimes(): PartTimes {
  return { serving: 0, network: 0, consensus: 0, apply: 0, disk: 0, collection: 0, other: 0 };
}

/** Returns each part's share of the sum; all 0 when there is none. */
export function sharesOf(times: PartTimes): PartTimes {
  const sum = PARTS.reduce((total, part) => total + times[part], 0);
  const shares = noTimes();
  for (const part of PARTS) shares[part] = sum === 0 ? 0 : times[part] / sum;
  return shares;
}
