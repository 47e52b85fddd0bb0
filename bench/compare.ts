import assert from 'node:assert/strict';
import { withBareMembers } from './limits/bare-members.ts';
import type { Size } from './load.ts';
import { sharesOfCpu } from './profile/shares.ts';
import { profiled, type TakenProfile } from './profile/take.ts';
import { type Comparison, MEASURES, type MeasuredRun, warmUpText } from './report.ts';
import { disturbanceText, inRounds, type Plan } from './rounds.ts';
import { type Side, type Stage, withSides } from './servers.ts';
import { machineCpuSeconds, stolenCpuSeconds } from './usage.ts';
import { warmUp } from './warm-up.ts';
import type { Workload } from './workloads.ts';

export interface CompareOptions extends Plan {
  readonly seconds: number;
  /** The most that each side runs before its first run that counts. */
  readonly warmUpSeconds: number;
  /** Where members of Keelson that are started for it leave profiles. */
  readonly profileFolder: string;
  readonly stage: Stage;
  /** Is told each run as it ends, and each file of a profile. */
  readonly log: (line: string) => void;
  readonly onProfiles: (profiles: readonly TakenProfile[], load: string) => void;
}

/** Seconds of the profiled run and of that against bare members, and of the warm-ups before them. */
const PROFILE_SECONDS = 2;
const PROFILE_WARM_UP_SECONDS = 12;
const BARE_SECONDS = 2;
const BARE_WARM_UP_SECONDS = 3;

/**
 * Runs one load on all sides in turn, in an order that changes with each round, then the measurements that explain the
 * result.
 */
export async function compare(
  sides: readonly Side[],
  load: { readonly workload: Workload; readonly size: Size },
  options: CompareOptions,
): Promise<Comparison> {
  const { workload, size } = load;
  const name = `${workload.name} ${size.connections}x${size.clients}`;
  const warmUps: Record<Side['name'], readonly number[]> = { keelson: [], etcd: [] };
  const costs = await warmUp(sides, options.warmUpSeconds, async (side, seconds) =>
    MEASURES.cpu(await measured(side, () => workload.run(side.urls, size, seconds))),
  );
  for (const [side, runs] of costs) {
    warmUps[side.name] = runs;
    options.log(`${name} ${side.name} warmed up for ${runs.length} s: ${warmUpText(runs)} of server CPU each`);
  }
  const bySide = await inRounds(sides, options, async (side, round) => {
    const run = await measured(side, () => workload.run(side.urls, size, options.seconds));
    options.log(`${name} round ${round} ${side.name}: ${runText(run)}`);
    return run;
  });
  const runs: Record<Side['name'], readonly MeasuredRun[]> = { keelson: [], etcd: [] };
  for (const [side, ofSide] of bySide) runs[side.name] = ofSide;
  const ours = sides.find((side) => side.name === 'keelson');
  const explained = ours === undefined ? {} : await explain(ours, load, { ...options, name });
  return { workload: workload.name, ...size, ...runs, warmUps, ...explained };
}

/** A load on a store that has just been started lasts so long. */
const FRESH_SECONDS = 10;

/** Runs one load on members that were started for that run alone and have served nothing, on both sides in turn. */
export async function compareFresh(
  names: readonly Side['name'][],
  { workload, size }: { readonly workload: Workload; readonly size: Size },
  { members, log, ...plan }: Plan & Pick<CompareOptions, 'log'> & { readonly members: number },
): Promise<Comparison> {
  const runs = await inRounds(names, plan, (name, round) =>
    withSides({ sides: [name], members }, async ([side]) => {
      assert(side !== undefined);
      const run = await measured(side, () => workload.run(side.urls, size, FRESH_SECONDS));
      log(`${workload.name} ${size.connections}x${size.clients} round ${round} ${name}: ${runText(run)}`);
      return run;
    }),
  );
  return { workload: workload.name, ...size, keelson: runs.get('keelson') ?? [], etcd: runs.get('etcd') ?? [] };
}

async function measured(side: Side, run: () => ReturnType<Workload['run']>): Promise<MeasuredRun> {
  const diskBefore = await side.diskUse();
  const before = { machine: machineCpuSeconds(), stolen: stolenCpuSeconds(), servers: side.usage() };
  const result = await run();
  const after = { machine: machineCpuSeconds(), stolen: stolenCpuSeconds(), servers: side.usage() };
  const diskAfter = await side.diskUse();
  const serverCpuSeconds = after.servers.cpuSeconds - before.servers.cpuSeconds;
  const other = after.machine - before.machine - serverCpuSeconds - result.generatorCpuSeconds;
  return {
    ...result,
    serverCpuSeconds,
    otherCpuSeconds: Math.max(0, other) + after.stolen - before.stolen,
    serverBytes: after.servers.residentBytes,
    disk: { syncs: diskAfter.syncs - diskBefore.syncs, seconds: diskAfter.seconds - diskBefore.seconds },
  };
}

function runText(run: MeasuredRun): string {
  return [
    `${Math.round(run.perSecond)}/s`,
    `p50 ${run.p50Ms.toFixed(2)} ms`,
    `p99 ${run.p99Ms.toFixed(1)} ms`,
    `${MEASURES.cpu(run).toFixed(1)} us of server CPU each`,
    `generator ${Math.round(100 * MEASURES.generator(run))} %${disturbanceText(run)}`,
  ].join(', ');
}

/**
 * Where the members' CPU goes, of other members, and what the machine leaves to any store: in runs of their own, so that
 * the counted ones stay clean.
 */
async function explain(
  side: Side,
  { workload, size }: { readonly workload: Workload; readonly size: Size },
  options: CompareOptions & { readonly name: string },
): Promise<Pick<Comparison, 'cpu' | 'bare'>> {
  const { name, profileFolder, stage } = options;
  const members = side.store.processes.length;
  const fileName = `${workload.name}-${size.connections}x${size.clients}`;
  const profiles = await stage.withProfiled(profileFolder, async ({ store, urls }) => {
    await workload.run(urls, size, PROFILE_WARM_UP_SECONDS);
    const pids = store.processes.map(({ pid }) => pid);
    return profiled(pids, { folder: profileFolder, name: fileName }, () => workload.run(urls, size, PROFILE_SECONDS));
  });
  options.onProfiles(profiles, name);
  const cpu = sharesOfCpu(profiles);
  const { waitsFor } = workload;
  if (waitsFor === undefined) return { cpu };
  const barePerSecond = await withBareMembers({ folder: stage.folder, members, waitsFor }, async (urls) => {
    await workload.run(urls, size, BARE_WARM_UP_SECONDS);
    return (await workload.run(urls, size, BARE_SECONDS)).perSecond;
  });
  return { cpu, bare: { waitsFor, perSecond: barePerSecond } };
}
