import { Prng } from '../base/prng.ts';
import { type Fault, OUTAGES, type Stall, type Trigger } from './fault.ts';
import { RUNNER_LIMITS } from './limits.ts';
import { canReject } from './requests.ts';
import type { FaultGroup, FaultSelector } from './vocabulary.ts';

/** What a baseline run did. */
export interface Trace {
  /** The writes of the program and the workload in order, except those of leader election and Events. */
  readonly writes: readonly Trigger[];
  readonly reads: readonly Trigger[];
  /** The resources that the program watches, each with the steps in which it changed. */
  readonly watched: ReadonlyMap<string, ReadonlySet<number>>;
  /** Whether several replicas compete for a lease. */
  readonly hasElection: boolean;
}

/** Faults of one kind, the most promising first. */
interface Family {
  readonly group: FaultGroup;
  /** A family with half the spacing gets twice as many of the early runs. */
  readonly spacing: number;
  readonly members: readonly Fault[];
  /** Whether a member lasts beyond its step, and therefore needs a run of its own. */
  readonly isLasting?: boolean;
}

/**
 * Returns runs that together try each fault at each write of the trace. The state is compared after every step, so a
 * run has one fault in each step and they cannot hide one another.
 */
export function systematicRuns(
  trace: Trace,
  selectors: readonly FaultSelector[],
  isWanted: (fault: Fault) => boolean = () => true,
): readonly (readonly Fault[])[] {
  const ranked = familiesOf(trace, selectors).flatMap(({ members, spacing, isLasting }) => {
    const wanted = members.filter(isWanted);
    const runs = isLasting === true ? wanted.map((one) => [one]) : packed(wanted);
    return runs.map((run, i) => ({ run, rank: (i + 0.5) * spacing }));
  });
  return ranked.sort((a, b) => a.rank - b.rank).map(({ run }) => run);
}

/**
 * Moves faults of later runs into the steps that earlier runs leave free, because a run costs about the same with one
 * fault as with one in each step.
 */
export function filledRuns(runs: readonly (readonly Fault[])[]): readonly (readonly Fault[])[] {
  const left = new Set(runs.flat());
  return runs.flatMap((planned) => {
    const run = planned.filter((fault) => left.delete(fault));
    if (run.length === 0) return [];
    for (const fault of left)
      if (run.every((other) => canShareRun(fault, other)) && fits(run, fault)) {
        run.push(fault);
        left.delete(fault);
      }
    return [run.sort((a, b) => stepOf(a) - stepOf(b))];
  });
}

/** Returns the step in which a fault takes effect. A stale list follows all steps. */
export const stepOf = ({ kind, at }: Fault): number => (kind === 'stale-read' ? Infinity : at.step);

function canShareRun(a: Fault, b: Fault): boolean {
  const staysApart = (one: Fault): boolean =>
    'through' in one || ['lose-lease', 'freeze', 'control-plane'].includes(one.kind);
  if (stepOf(a) === stepOf(b) || staysApart(a) || staysApart(b)) return false;
  const [earlier, later] = stepOf(a) < stepOf(b) ? [a, b] : [b, a];
  // A restart would clear what another fault has left in the program's memory, before later steps show it.
  return later.kind !== 'kill' || earlier.kind === 'kill';
}

/** Yields runs of two to four faults without end, unless there are no faults. A seed determines the sequence. */
export function* randomRuns(
  trace: Trace,
  selectors: readonly FaultSelector[],
  seed: number,
): Generator<readonly Fault[]> {
  const random = new Prng(seed);
  const families = familiesOf(trace, selectors).filter(({ members }) => members.length > 0);
  const outages = families.filter(({ group }) => group === 'control-plane');
  while (families.length > 0) {
    const run = new Map<string, Fault>();
    for (let left = random.between(2, 4); left > 0; left--) {
      const isOutage = left === 1 && outages.length > 0 && random.chance(0.5);
      const fault = random.pick(random.pick(isOutage ? outages : families).members);
      // A write has at most one fault, and two faults of the leader could leave no replica that works.
      const isExclusive = ['lose-lease', 'freeze'].includes(fault.kind);
      if (fits([...run.values()], fault)) run.set(isExclusive ? 'leader' : JSON.stringify(fault.at), fault);
    }
    yield [...run.values()].sort((a, b) => a.at.step - b.at.step);
  }
}

function familiesOf(trace: Trace, selectors: readonly FaultSelector[]): readonly Family[] {
  const own = rankWrites(trace.writes);
  const stalls = stallsOf(trace);
  const held = (kind: Stall['kind']): readonly Fault[] => stalls.map((stall) => ({ kind, ...stall }));
  const elections = (writes: readonly Trigger[]): readonly Trigger[] => (trace.hasElection ? writes : []);
  const firstOfWorkload = trace.writes.filter(({ by }) => by === 'workload').slice(0, 1);
  const rejected = (requests: readonly Trigger[], code: 500 | 409 | 429): readonly Fault[] =>
    requests
      .filter((at) => canReject(at, code))
      .map((at) => (code === 409 ? { kind: 'conflict', at } : { kind: 'error', at, code }));
  const reads = rankReads(trace);
  const families: readonly Family[] = [
    { group: 'kill', spacing: 1, members: own.map((at) => ({ kind: 'kill', at })) },
    { group: 'watch', spacing: 1, members: held('expire-watch') },
    { group: 'stale', spacing: 1, members: staleListsOf(trace, 'workload'), isLasting: true },
    { group: 'stale', spacing: 4, members: staleListsOf(trace, 'program'), isLasting: true },
    {
      group: 'leader',
      spacing: 3,
      members: elections(firstOfWorkload).map((at) => ({ kind: 'lose-lease', at })),
      isLasting: true,
    },
    { group: 'write', spacing: 3, members: own.map((at) => ({ kind: 'lose-response', at })) },
    { group: 'watch', spacing: 4, members: skipsOf(trace), isLasting: true },
    { group: 'watch', spacing: 5, members: held('delay-watch') },
    { group: 'write', spacing: 4, members: rejected(own, 500) },
    { group: 'write', spacing: 8, members: rejected(own, 409) },
    { group: 'write', spacing: 12, members: rejected(own, 429) },
    { group: 'read', spacing: 3, members: rejected(reads, 500) },
    { group: 'read', spacing: 12, members: rejected(reads, 429) },
    { group: 'control-plane', spacing: 6, members: outagesOf(own.length > 0 ? own : trace.writes) },
    { group: 'leader', spacing: 10, members: elections(own).map((at) => ({ kind: 'freeze', at })), isLasting: true },
    { group: 'watch', spacing: 12, members: held('cut-watch') },
  ];
  return families.map((family) => ({
    ...family,
    members: family.members.filter((fault) => isSelected(fault, family.group, selectors)),
  }));
}

/** Reports whether `--faults` names the kind or the group of a fault. */
export const isSelected = ({ kind }: Fault, group: FaultGroup, selectors: readonly FaultSelector[]): boolean =>
  selectors.includes(group) || selectors.includes(kind);

/**
 * Returns the program's writes, with those last that repeat a reaction to the same kind of write by the workload.
 * Creations, deletions and cleanups come first, because they are the hardest to repeat or undo. The last write of a
 * reaction comes late, because nothing is left to do after it.
 */
function rankWrites(writes: readonly Trigger[]): readonly Trigger[] {
  const seen = new Map<string, number>();
  let cause: Trigger | undefined;
  const ranked = writes.flatMap((write, i) => {
    const { step, by, verb, resource } = write;
    if (by === 'workload') {
      cause = write;
      return [];
    }
    const key = [step, cause?.verb, cause?.resource, verb, resource].join(' ');
    const repeats = seen.get(key) ?? 0;
    seen.set(key, repeats + 1);
    const isLast = writes[i + 1]?.by !== 'program' || writes[i + 1]?.step !== step;
    const isRisky = verb === 'create' || verb === 'delete' || cause?.verb === 'delete';
    return { write, rank: 4 * repeats + (isLast ? 2 : 0) + (isRisky ? 0 : 1) };
  });
  return ranked.sort((a, b) => a.rank - b.rank).map(({ write }) => write);
}

/** Returns the reads, first those that may decide a creation. An informer's first list is the work of a library. */
function rankReads({ reads, writes, watched }: Trace): readonly Trigger[] {
  const created = new Set(writes.filter(({ by, verb }) => by === 'program' && verb === 'create').map(resourceOf));
  return reads
    .filter(({ step, verb, resource }) => step > 0 || verb === 'get' || !watched.has(resource))
    .sort((a, b) => Number(created.has(b.resource)) - Number(created.has(a.resource)));
}

const resourceOf = ({ resource }: Trigger): string => resource.replace(/\/.*/, '');
/** A missed deletion does the most harm. A change comes next, because it may switch something off. */
const harmOf = ({ verb }: Trigger): number => (verb === 'delete' ? 2 : verb === 'create' ? 0 : 1);
const harmFirst = (a: Trigger, b: Trigger): number => harmOf(b) - harmOf(a);

/** Returns the writes at which a watch can stall: the workload's, the program's, and those with indirect effects. */
function stallsOf({ writes, watched }: Trace): readonly { readonly at: Trigger; readonly resource: string }[] {
  const ofWorkload = writes.filter(({ by }) => by === 'workload').sort(harmFirst);
  const own = writes.filter(({ by, nth }) => by === 'program' && nth === 1);
  const direct = [...ofWorkload, ...own].filter((at) => watched.has(resourceOf(at)));
  const indirect = [...watched].flatMap(([resource, steps]) =>
    [...steps].flatMap((step) => {
      const at = writes.find((write) => write.step === step);
      const isCovered = direct.some((write) => write.step === step && resourceOf(write) === resource);
      return at === undefined || isCovered ? [] : [{ at, resource }];
    }),
  );
  return [...direct.map((at) => ({ at, resource: resourceOf(at) })), ...indirect];
}

/**
 * Returns stalls that span two consecutive writes of the workload, so that the state between them is never seen. Those
 * that hide a deletion come first, because an object of the same name then looks like the old one.
 */
function skipsOf({ writes, watched }: Trace): readonly Fault[] {
  const last = new Map<string, Trigger>();
  const skips = writes.flatMap((through): Fault[] => {
    const resource = resourceOf(through);
    if (through.by !== 'workload' || !watched.has(resource)) return [];
    const at = last.get(resource);
    last.set(resource, through);
    return at === undefined ? [] : [{ kind: 'expire-watch', at, through, resource }];
  });
  return skips.sort((a, b) => harmFirst(a.at, b.at));
}

/** Returns the past states that a restarted program can see: those after any write to a resource but the last. */
function staleListsOf({ writes, watched }: Trace, side: Trigger['by']): readonly Fault[] {
  const lastOf = new Map(writes.map((write) => [resourceOf(write), write]));
  const past = writes.filter((at) => watched.has(resourceOf(at)) && lastOf.get(resourceOf(at)) !== at);
  return past
    .filter(({ by, nth }) => by === side && (by === 'workload' || nth === 1))
    .sort(harmFirst)
    .map((at) => ({ kind: 'stale-read', at, resource: resourceOf(at) }));
}

/** Returns each outage once per step. Steps start with different outages, so that the first runs try all of them. */
function outagesOf(writes: readonly Trigger[]): readonly Fault[] {
  return byStep(writes, (write) => write).flatMap((ofStep, position) =>
    OUTAGES.flatMap((_, i): Fault[] => {
      const [at, outage] = [ofStep[i % ofStep.length], OUTAGES[(i + position) % OUTAGES.length]];
      return at === undefined || outage === undefined ? [] : [{ kind: 'control-plane', at, outage }];
    }),
  );
}

/** Fills each run with the next fault of every step that fits into it. Later steps delete, so they go first. */
function packed(members: readonly Fault[]): readonly (readonly Fault[])[] {
  const queues = byStep(members, ({ at }) => at).map((ofStep) => ofStep.toReversed());
  const runs: Fault[][] = [];
  while (queues.some((queue) => queue.length > 0)) {
    const run: Fault[] = [];
    for (const queue of queues.toReversed()) {
      const next = queue.at(-1);
      if (next !== undefined && fits(run, next)) run.unshift(...queue.splice(-1));
    }
    runs.push(run);
  }
  return runs;
}

/** Reports whether a run can take another fault without driving up the backoff of one of the program's watches. */
function fits(run: readonly Fault[], next: Fault): boolean {
  const breaks = (one: Fault): boolean =>
    one.kind === 'control-plane' || one.kind === 'expire-watch' || one.kind === 'cut-watch';
  const isSameWatch = (one: Fault): boolean =>
    !('resource' in one && 'resource' in next) || one.resource === next.resource;
  return !breaks(next) || run.filter((one) => breaks(one) && isSameWatch(one)).length < RUNNER_LIMITS.watchBreaks;
}

function byStep<T>(items: readonly T[], triggerOf: (item: T) => Trigger): readonly (readonly T[])[] {
  const steps = [...new Set(items.map((item) => triggerOf(item).step))].sort((a, b) => a - b);
  return steps.map((step) => items.filter((item) => triggerOf(item).step === step));
}
