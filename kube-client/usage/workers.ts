import type { UsageReport, UsageRow } from '../../base/usage-report.ts';
import { mergeUsage, sumShortages, type UsageTable } from './merge.ts';

/** Adds up the reports of one API server's workers. Counts are scaled to the longest window, which keeps their rates. */
export function sumWorkers(server: string, reports: readonly UsageReport[]): UsageReport {
  const named = reports.map((report) => ({ ...report, name: server }));
  const merged = mergeUsage(named, []);
  const windowSeconds = Math.max(1, ...reports.map((report) => report.windowSeconds));
  const count = (perSecond: number): number => Math.round(perSecond * windowSeconds);
  const sumTable = (table: UsageTable): readonly UsageRow[] => {
    const cached = new Map<string, number>();
    for (const { name, storedBytes } of reports.flatMap((report) => report[table]))
      cached.set(name, Math.max(storedBytes, cached.get(name) ?? 0));
    return merged[table].map(({ name, watches, memoryBytes, ...load }) => ({
      name,
      watches,
      memoryBytes,
      cpuSeconds: load.cpu * windowSeconds,
      requests: count(load.requestsPerSecond),
      rejected: count(load.rejectedPerSecond),
      writes: count(load.writesPerSecond),
      storedBytes: cached.get(name) ?? 0,
      addedBytes: load.storedBytes - (cached.get(name) ?? 0),
    }));
  };
  const callers = reports.flatMap((report) => report.callers);
  return {
    server,
    windowSeconds,
    busySeconds: merged.servers.reduce((sum, { cpu }) => sum + cpu * windowSeconds, 0) / reports.length,
    busiestSeconds: Math.max(0, ...merged.servers.map(({ cpu }) => cpu * windowSeconds)),
    shortages: (['memory', 'store'] as const).flatMap(
      (resource) =>
        sumShortages(reports.flatMap(({ shortages }) => shortages.filter((one) => one.resource === resource))) ?? [],
    ),
    users: sumTable('users'),
    namespaces: sumTable('namespaces'),
    resources: sumTable('resources'),
    callers: [...new Map(callers.map((caller) => [`${caller.resource} ${caller.user}`, caller])).values()],
    masters: reports.find(({ masters }) => masters !== undefined)?.masters,
  };
}
