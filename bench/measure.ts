import type { Size } from './load.ts';
import { MEASURES, type MeasuredRun } from './report.ts';
import { disturbanceText } from './rounds.ts';
import type { Side } from './servers.ts';
import { machineCpuSeconds, stolenCpuSeconds } from './usage.ts';
import type { Workload } from './workloads.ts';

/** A workload at one size: one row of the table. */
export interface SizedLoad {
  readonly workload: Workload;
  readonly size: Size;
}

/** Processes that take a load. */
export type Servers = Pick<Side, 'urls' | 'usage' | 'diskUse'>;

/** Runs the load once, and returns its cost to the servers and the machine's other CPU usage during the run. */
export async function measured(servers: Servers, { workload, size }: SizedLoad, seconds: number): Promise<MeasuredRun> {
  const diskBefore = await servers.diskUse();
  const before = { machine: machineCpuSeconds(), stolen: stolenCpuSeconds(), servers: servers.usage() };
  const result = await workload.run(servers.urls, size, seconds);
  const after = { machine: machineCpuSeconds(), stolen: stolenCpuSeconds(), servers: servers.usage() };
  const diskAfter = await servers.diskUse();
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

export function loadName({ workload, size }: SizedLoad): string {
  return `${workload.name} ${size.connections}x${size.clients}`;
}

/** Formats a run as one log line. */
export function runText(run: MeasuredRun): string {
  return [
    `${Math.round(run.perSecond)}/s`,
    `p50 ${run.p50Ms.toFixed(2)} ms`,
    `p99 ${run.p99Ms.toFixed(1)} ms`,
    `${MEASURES.cpu(run).toFixed(1)} us of server CPU each`,
    `generator ${Math.round(100 * MEASURES.generator(run))} %${disturbanceText(run)}`,
  ].join(', ');
}
