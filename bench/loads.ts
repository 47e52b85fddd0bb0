import { type CompareOptions, compare, compareFresh } from './compare.ts';
import type { Size } from './load.ts';
import type { Options } from './options.ts';
import type { Comparison } from './report.ts';
import { sidesAgainst, withSides } from './servers.ts';
import type { Workload } from './workloads.ts';

type LoadsOptions = Omit<CompareOptions, 'members'> &
  Pick<Options, 'against' | 'connections' | 'clients'> & {
    /** Called with each comparison as it completes. */
    readonly onComparison: (comparison: Comparison) => void;
  };

/**
 * Runs the workloads at their sizes against clusters of `members` members: first those that want new members for each
 * run, then the others on the same ones from the first to the last.
 */
export async function measureLoads(
  workloads: readonly Workload[],
  members: number,
  options: LoadsOptions,
): Promise<void> {
  const how = { ...options, members };
  const names = sidesAgainst(options.against);
  for (const workload of workloads.filter(({ isFresh }) => isFresh === true)) {
    for (const size of sizesOf(workload, options)) {
      options.onComparison(await compareFresh(names, { workload, size }, how));
    }
  }
  const warm = workloads.filter(({ isFresh }) => isFresh !== true);
  if (warm.length === 0) return;
  await withSides({ ...how, sides: names }, async (sides) => {
    for (const workload of warm) {
      // The largest first: one client alone would take minutes to warm a member up.
      for (const size of [...sizesOf(workload, options)].reverse()) {
        options.onComparison(await compare(sides, { workload, size }, how));
      }
    }
  });
}

function sizesOf(workload: Workload, { connections, clients }: LoadsOptions): readonly Size[] {
  if (connections === undefined && clients === undefined) return workload.sizes;
  const many = clients ?? connections ?? 1;
  return [{ connections: connections ?? Math.ceil(many / 10), clients: many }];
}
