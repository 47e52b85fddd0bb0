import { setTimeout as delay } from 'node:timers/promises';
import { stolenCpuSeconds } from '../usage.ts';
import type { ApiRun, StartRun } from './report.ts';
import type { Side } from './servers.ts';
import type { ApiWorkload, Scale } from './workloads.ts';

/** The sizes of the published loads. */
export const DEFAULT_SCALE: Scale = {
  objects: 10_000,
  connections: 8,
  clients: 64,
  nodes: 5_000,
  crds: 1_000,
  watchers: 1_000,
  updates: 200,
  seconds: 4,
};

/** The time for which a server is left alone before its memory is measured. */
const IDLE_MS = 3_000;
const SAMPLE_MS = 20;

/** Restarts a side's API server, and returns the cost of that start. */
export async function measureStart(side: Side): Promise<StartRun> {
  await side.stopApi();
  const readyMs = await side.startApi();
  const { cpuSeconds } = side.apiUsage();
  await delay(IDLE_MS);
  return { readyMs, cpuSeconds, idleBytes: side.apiUsage().residentBytes };
}

/** Creates the objects of a load, and warms the side up with it for `scale.seconds`. */
export async function prepare(side: Side, workload: ApiWorkload, scale: Scale): Promise<void> {
  await workload.prepare(side, scale);
  const endMs = performance.now() + 1000 * scale.seconds;
  while (performance.now() < endMs) await workload.run(side, { ...scale, seconds: Math.min(2, scale.seconds) });
}

/** Runs a load once, and returns its cost. */
export async function measure(side: Side, workload: ApiWorkload, scale: Scale): Promise<ApiRun> {
  const before = { api: side.apiUsage(), store: side.storeUsage(), stolen: stolenCpuSeconds() };
  let peakBytes = before.api.residentBytes;
  const timer = setInterval(() => {
    peakBytes = Math.max(peakBytes, side.apiUsage().residentBytes);
  }, SAMPLE_MS);
  try {
    const result = await workload.run(side, scale);
    if (result.operations === 0) throw new Error(`nothing was answered in ${scale.seconds} s by ${side.name}`);
    const after = { api: side.apiUsage(), store: side.storeUsage() };
    return {
      ...result,
      apiCpuSeconds: after.api.cpuSeconds - before.api.cpuSeconds,
      storeCpuSeconds: after.store.cpuSeconds - before.store.cpuSeconds,
      otherCpuSeconds: stolenCpuSeconds() - before.stolen,
      beforeBytes: before.api.residentBytes,
      peakBytes: Math.max(peakBytes, after.api.residentBytes),
      afterBytes: after.api.residentBytes,
    };
  } finally {
    clearInterval(timer);
  }
}
