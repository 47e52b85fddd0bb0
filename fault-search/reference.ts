import type { Trace } from './explore.ts';
import { identityOf, type Trigger } from './fault.ts';
import type { Heartbeat } from './heartbeats.ts';
import { Baseline } from './state/baseline.ts';
import type { Entry, Snapshot } from './state/entry.ts';
import type { IgnoreRule } from './state/ignore.ts';
import type { Creation } from './state/repeated-work.ts';

/** The durations of a step. */
export interface Pace {
  readonly commandMs: number;
  /** From its start to its last change. */
  readonly workMs: number;
  /** The longest pause before a change. */
  readonly gapMs: number;
}

interface Behavior {
  readonly trace: Trace;
  /** By step. */
  readonly pace: readonly Pace[];
  /** The resources that the program watches once it has started. */
  readonly firstWatches: readonly string[];
  /** Whether etcd keys with leases act as a lock: no replica wrote while another held them. */
  readonly electsByKey: boolean;
  /** The objects that a replica writes whether or not it leads. */
  readonly unelectedWrites: readonly string[];
}

/** What one run did. */
export interface Recording extends Behavior {
  /** The state after each step, from step 0. */
  readonly snapshots: readonly Snapshot[];
  readonly creations: readonly Creation[];
  /** The store's revision before the program started. */
  readonly setupRevision: number;
  readonly heartbeats: readonly Heartbeat[];
}

/** What baseline runs have in common. */
export interface Reference extends Behavior {
  /** The arguments of `referenceOf`. */
  readonly runs: readonly [Recording, ...Recording[]];
  readonly ignore: readonly IgnoreRule[];
  readonly baseline: Baseline;
  readonly secrets: readonly Entry[];
}

/** Combines baseline runs. The first is complete; others may end early. */
export function referenceOf(runs: readonly [Recording, ...Recording[]], ignore: readonly IgnoreRule[]): Reference {
  const [first] = runs;
  const complete = runs.filter(({ snapshots }) => snapshots.length === first.snapshots.length);
  const startup = first.snapshots[0]?.filter(({ modRevision }) => modRevision > first.setupRevision);
  const longest = (step: number, field: keyof Pace): number =>
    Math.max(...runs.map(({ pace }) => pace[step]?.[field] ?? 0));
  return {
    runs,
    ignore,
    baseline: new Baseline(
      runs.map(({ snapshots }) => snapshots),
      ignore,
      new Set(startup?.map(({ key }) => key)),
    ),
    secrets: first.snapshots.flat().filter(({ kind }) => kind === 'Secret'),
    trace: {
      ...first.trace,
      writes: common(complete.map(({ trace }) => trace.writes)),
      reads: common(complete.map(({ trace }) => trace.reads)),
    },
    pace: first.pace.map((_, i) => ({
      commandMs: longest(i, 'commandMs'),
      workMs: longest(i, 'workMs'),
      gapMs: longest(i, 'gapMs'),
    })),
    unelectedWrites: runs.flatMap(({ unelectedWrites }) => unelectedWrites),
    firstWatches: first.firstWatches,
    electsByKey: complete.every(({ electsByKey }) => electsByKey),
  };
}

/** Returns the requests that all runs made. One keeps its name only if that is the same in all. */
function common(runs: readonly (readonly Trigger[])[]): readonly Trigger[] {
  const known = runs.map((run) => new Map(run.map((request) => [identityOf(request), request])));
  return (runs[0] ?? []).flatMap((request) => {
    const { name, ...unnamed } = request;
    const same = known.map((ofRun) => ofRun.get(identityOf(request)));
    if (same.includes(undefined)) return [];
    return same.every((other) => other?.name === name) ? request : unnamed;
  });
}
