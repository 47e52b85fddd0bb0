import { MAX_NODES } from '../workloads/nodes/limits.ts';
import type { ClusterOptions } from './keelson.d.ts';
import { EMBED_LIMITS } from './limits.ts';

/** Returns what a value must be, or undefined if it is valid. */
type Check = (value: unknown) => string | undefined;

const wholeNumber =
  (min: number, max: number): Check =>
  (value) =>
    typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max
      ? undefined
      : `a whole number from ${min} to ${max}`;

const path: Check = (value) => (typeof value === 'string' ? undefined : 'a path');
const isRecord = (value: unknown): boolean => typeof value === 'object' && value !== null && !Array.isArray(value);

const CHECKS = new Map<string, Check>(
  Object.entries({
    members: wholeNumber(1, EMBED_LIMITS.maxMembers),
    nodes: wholeNumber(0, MAX_NODES),
    manifests: (value) => ([value].flat().some(path) ? 'a path or a list of paths' : undefined),
    flags: (value) => (isRecord(value) ? undefined : 'an object'),
    seed: wholeNumber(0, EMBED_LIMITS.maxSeed),
    dataDir: path,
    logFile: path,
    faults: (value) => (typeof value === 'boolean' ? undefined : 'true or false'),
  } satisfies Record<keyof ClusterOptions, Check>),
);

/** Checks the options of `startCluster`, whose callers may have no type checker. Errors: TypeError. */
export function checkOptions(options: ClusterOptions): void {
  if (!isRecord(options)) throw new TypeError(`the options must be an object, not ${String(options)}`);
  for (const [name, value] of Object.entries(options)) {
    const check = CHECKS.get(name);
    if (check === undefined)
      throw new TypeError(`unknown option "${name}"; valid options are ${[...CHECKS.keys()].join(', ')}`);
    const expected = value === undefined ? undefined : check(value);
    if (expected !== undefined) throw new TypeError(`${name} must be ${expected}, not ${String(value)}`);
  }
  const { seed, members = 1, dataDir } = options;
  // A run repeats only on one event loop and without earlier data.
  if (seed !== undefined && (members !== 1 || dataDir !== undefined))
    throw new TypeError('a seed is for a cluster of one member without a dataDir');
}
