import { hostname } from 'node:os';
import { setTimeout as pause } from 'node:timers/promises';
import type { ServerReports } from '../../../apiserver/composition/worker.ts';
import { sumWorkers } from '../../../kube-client/usage/workers.ts';
import { WORKER_LIMITS } from './limits.ts';
import { MergedMetrics } from './merged-metrics.ts';
import type { WorkerPool } from './pool.ts';
import type { WorkerProcess } from './worker-process.ts';

const OF_EACH: readonly (readonly [
  name: string,
  type: string,
  help: string,
  read: (worker: WorkerProcess) => number,
])[] = [
  ['keelson_apiserver_worker_connections', 'gauge', "A worker's connections.", ({ connections }) => connections],
  [
    'keelson_apiserver_worker_thread_seconds_total',
    'counter',
    "Time in which a worker's thread was busy.",
    ({ state }) => state.busyMs / 1000,
  ],
  [
    'keelson_apiserver_worker_memory_bytes',
    'gauge',
    "A worker's heap and buffers.",
    ({ state }) => state.memory.sizeBytes,
  ],
];

/** Returns the reports of all workers together. */
export function poolReports(pool: WorkerPool<WorkerProcess>): ServerReports {
  const merged = new MergedMetrics();
  const indicators = new MergedMetrics();
  // The others' deadline begins with the first response, so that a slow machine does not yield an empty report.
  const gather = async <Name extends keyof ServerReports>(name: Name) => {
    const asked = pool.listening.map((worker) => ({ worker, report: worker.call(name, null) }));
    await Promise.any(asked.map(({ report }) => report));
    const late = pause(WORKER_LIMITS.reportMs, undefined);
    return Promise.all(
      asked.map(
        async ({ worker, report }) => [worker, await Promise.race([report, late]).catch(() => undefined)] as const,
      ),
    );
  };
  return {
    metrics: coalesce(async () => merged.merge(new Map(await gather('metrics'))) + describeEach(pool.running)),
    indicators: coalesce(async () => indicators.merge(new Map(await gather('indicators')))),
    usage: coalesce(async () => {
      const reports = (await gather('usage')).flatMap(([, report]) => report ?? []);
      return sumWorkers(`${hostname()}-${process.pid}`, reports);
    }),
  };
}

function describeEach(workers: readonly WorkerProcess[]): string {
  return OF_EACH.flatMap(([name, type, help, read]) => [
    `\n# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`,
    ...workers.map((worker) => `${name}{worker="${worker.index}"} ${read(worker)}\n`),
  ]).join('');
}

/** Returns a function that runs `work`, and gives concurrent calls the same result. */
function coalesce<T>(work: () => Promise<T>): () => Promise<T> {
  let running: Promise<T> | undefined;
  return () =>
    (running ??= work().finally(() => {
      running = undefined;
    }));
}
