import type { Registry as MetricsRegistry } from 'prom-client';
import type { Filter } from '../filters/exchange.ts';
import { Fairness } from '../filters/fairness/fairness.ts';
import { priorityAndFairness } from '../filters/fairness/filter.ts';
import { fairnessMetrics } from '../filters/fairness/metrics.ts';
import { InFlight, inFlightLimit, type UnderWay } from '../filters/in-flight.ts';
import type { ServerSettings } from './options.ts';
import type { Storage } from './storage.ts';

/** Builds priority and fairness, unless it is disabled or reads or writes are unlimited. */
export function buildFairness({
  clock,
  maxReads,
  maxWrites,
  priorityAndFairness: isOn = true,
  worker,
}: ServerSettings) {
  return isOn && maxReads > 0 && maxWrites > 0
    ? new Fairness({ seats: maxReads + maxWrites, clock, source: worker })
    : undefined;
}

/** Builds the filter that limits the requests in flight, and its counters. */
export function buildRequestLimit(
  settings: ServerSettings,
  {
    storage: { catalog, caches },
    fairness,
    metrics,
  }: { readonly storage: Storage; readonly fairness: Fairness | undefined; readonly metrics: MetricsRegistry },
): { readonly limit: Filter; readonly underWay: UnderWay } {
  if (fairness === undefined) {
    const { maxReads, maxWrites, worker, clock } = settings;
    const inFlight = new InFlight({ maxReads, maxWrites, shared: worker && { source: worker, clock } });
    return { limit: inFlightLimit({ inFlight }), underWay: inFlight };
  }
  fairness.observer = fairnessMetrics(metrics, fairness);
  const sizeOf = ({ group, version, resource }: { group: string; version: string; resource: string }): number => {
    const definition = catalog.lookup(group, version, resource);
    return (definition && caches.warm(definition)?.size) ?? 0;
  };
  return { limit: priorityAndFairness({ fairness, clock: settings.clock, sizeOf }), underWay: fairness.underWay };
}
