import { collectDefaultMetrics, Gauge, Registry } from 'prom-client';
import { VERSION } from '../../base/version.ts';

/**
 * The interval at which the event loop is sampled. Each sample wakes an otherwise idle process, so this is longer than
 * prom-client's 10 ms.
 */
const CHECK_MS = 100;
const USUAL_CHECK_MS = 10;
const DELAYS = ['min', 'max', 'mean', 'p50', 'p90', 'p99'];

let ofThisProcess: Registry | undefined;

/**
 * Adds prom-client's process metrics. All registries share one set, because the collectors cannot be stopped and a
 * program may start and stop any number of servers.
 */
export function collectProcessMetrics(registry: Registry): void {
  ofThisProcess ??= observeProcess();
  for (const { name } of ofThisProcess.getMetricsAsArray()) {
    const metric = ofThisProcess.getSingleMetric(name);
    if (metric !== undefined) registry.registerMetric(metric);
  }
}

/**
 * Starts the collectors. Event loop delays include the sampling interval, so they are adjusted to the default interval
 * to keep dashboards and alerts valid.
 */
function observeProcess(): Registry {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: CHECK_MS });
  for (const which of DELAYS) {
    const gauge = registry.getSingleMetric(`nodejs_eventloop_lag_${which}_seconds`);
    if (!(gauge instanceof Gauge)) continue;
    const set = gauge.set.bind(gauge);
    // The first argument is always an empty set of labels.
    gauge.set = (_: unknown, seconds?: number) => set(Math.max(0, (seconds ?? 0) - (CHECK_MS - USUAL_CHECK_MS) / 1000));
  }
  const registers = [registry];
  new Gauge({ name: 'keelson_build_info', help: "Keelson's version.", labelNames: ['version'], registers }).set(
    { version: VERSION },
    1,
  );
  new Gauge({
    name: 'keelson_time_seconds',
    help: "The time on this machine's clock.",
    registers,
    collect() {
      this.setToCurrentTime();
    },
  });
  return registry;
}
