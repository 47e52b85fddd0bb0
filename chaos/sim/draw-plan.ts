import { Prng } from '../../base/prng.ts';
import { PROFILES } from '../profiles/catalogue.ts';
import { PROFILE_NAMES, type ProfileName } from '../profiles/names.ts';
import { FAULT_GROUPS, type Plan, type PlanOptions } from './plan.ts';

/** Draws a seed's plan. Most plans are purely random; some follow a profile. */
export function planOf(seed: number, options: PlanOptions = {}): Plan {
  const { hours, members, durationMs, faults, procedures, script, processes } = options;
  const profile = options.profile ?? (hours === undefined ? profileOf(seed) : 'mixed');
  return {
    ...drawnPlan(seed, hours),
    ...PROFILES[profile].plan,
    ...(members !== undefined && { members }),
    ...(durationMs !== undefined && { durationMs }),
    ...(faults !== undefined && { faults }),
    ...(procedures !== undefined && { procedures }),
    ...(script !== undefined && { script }),
    ...(processes !== undefined && { processes }),
    profile,
  };
}

const DRAWN_PROFILES = PROFILE_NAMES.filter(
  (name) => !['isByName', 'guest', 'scenario'].some((key) => key in PROFILES[name]),
);
/** The profiles with a guest that are drawn too. API servers cost a hundred times as much, and run only by name. */
const ARCHIVE_PROFILES: readonly ProfileName[] = ['archive', 'archive-leaders'];

/** Uses a separate random source, so that the rest of the plan does not depend on whether there is a profile. */
function profileOf(seed: number): ProfileName {
  const prng = new Prng(seed ^ 0x70f1);
  if (!prng.chance(0.6)) return prng.pick(DRAWN_PROFILES);
  return prng.chance(0.08) ? prng.pick(ARCHIVE_PROFILES) : 'mixed';
}

/** Draws a plan that enables only some kinds of faults, because together they would mask each other. */
function drawnPlan(seed: number, hours: number | undefined): Omit<Plan, 'profile'> {
  const prng = new Prng(seed ^ 0x9e37);
  const members = prng.pick([3, 3, 3, 3, 3, 3, 5, 5, 4, 7]);
  const some = FAULT_GROUPS.filter(() => prng.chance(0.45));
  const faults = some.length > 0 ? some : [prng.pick(FAULT_GROUPS)];
  const [compactEveryEntries, catchUpEntries, followerLogBytes] = prng.pick([
    [10, 2, 0],
    [10, 2, 2000],
    [50, 10, 0],
    [100_000, 5000, 0],
  ] as const);
  const isQuiet = hours !== undefined;
  // Short ticks bring more elections into a run, long ones more of everything else.
  const tickMs = prng.pick(isQuiet ? [100, 250, 500] : [20, 20, 100]);
  return {
    seed,
    members,
    tickMs,
    durationMs: isQuiet ? hours * 3_600_000 : tickMs * prng.pick([120, 200, 300]),
    isQuiet,
    clients: prng.between(3, 6),
    workers: { transactions: 2, leases: 2, locks: 2, watches: 6 },
    compactions: 0.02,
    thinkMs: isQuiet ? 60_000 : tickMs * prng.pick([2, 4, 10]),
    faultPauseMs: isQuiet ? 600_000 : tickMs * prng.pick([8, 15, 40]),
    operatorProbeMs: isQuiet ? 5000 : 500,
    operatorPauseMs: isQuiet ? 1_200_000 : 10_000,
    watchMs: isQuiet ? 600_000 : 15_000,
    faults,
    drift: faults.includes('clock') ? 0.1 : 0,
    // Small segments, so that the log changes files and gives some up in nearly every run.
    limits: {
      compactEveryEntries,
      catchUpEntries,
      followerLogBytes,
      walSegmentBytes: 32 * 1024,
      walAllocateStepBytes: 8 * 1024,
      checkpointKeys: 1,
    },
    // No member has lost its data, unless a profile arranges it.
    foundingListenMs: 20,
    // Outboxes may be small, so that watchers fall behind and catch up from memory and from the backend.
    watchLimits: prng.pick([{}, { recentRevisions: 8, outboxResponses: 3, catchUpRevisions: 5, catchUpBytes: 300 }]),
  };
}
