import { writeFileSync } from 'node:fs';
import { type CompareOptions, compare, compareFresh } from './compare.ts';
import type { Size } from './load.ts';
import type { Options } from './options.ts';
import { flameGraph } from './profile/flame-graph.ts';
import type { TakenProfile } from './profile/take.ts';
import type { Comparison } from './report.ts';
import { sidesAgainst, withSides } from './servers.ts';
import type { Workload } from './workloads.ts';

type LoadsOptions = Omit<CompareOptions, 'members' | 'onProfiles'> &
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
  const onProfiles = (profiles: readonly TakenProfile[], load: string): void => {
    if (options.profileFolder !== undefined) writeFlameGraphs(profiles, load, options.log);
  };
  const how = { ...options, members, onProfiles };
  const names = sidesAgainst(options.against);
  for (const workload of workloads.filter(({ isFresh }) => isFresh === true)) {
    for (const size of sizesOf(workload, options)) {
      options.onComparison(await compareFresh(names, { workload, size }, how));
    }
  }
  const warm = workloads.filter(({ isFresh }) => isFresh !== true);
  if (warm.length === 0) return;
  await withSides({ sides: names, members }, async (sides, stage) => {
    for (const workload of warm) {
      // The largest first: one client alone would take minutes to warm a member up.
      for (const size of [...sizesOf(workload, options)].reverse()) {
        options.onComparison(await compare({ sides, stage }, { workload, size }, how));
      }
    }
  });
}

function sizesOf(workload: Workload, { connections, clients }: LoadsOptions): readonly Size[] {
  if (connections === undefined && clients === undefined) return workload.sizes;
  const many = clients ?? connections ?? 1;
  return [{ connections: connections ?? Math.ceil(many / 10), clients: many }];
}

/** Writes a flame graph next to each profile, under the same name. */
function writeFlameGraphs(profiles: readonly TakenProfile[], load: string, log: (line: string) => void): void {
  for (const [i, { path, profile }] of profiles.entries()) {
    const page = path.replace(/\.cpuprofile$/, '.html');
    writeFileSync(page, flameGraph(profile, `${load}, member ${i}`));
    log(`flame graph: ${page}`);
  }
}
