import { Counter, Gauge, type Registry } from 'prom-client';
import type { Polling } from '../../io/node/polling.ts';
import type { MetricSample } from '../../member/observer.ts';

/** Appends the member's samples, collected on each scrape, to the registry's own metrics. */
export function exportMemberMetrics(registry: Registry, member: { metrics(): Promise<readonly MetricSample[]> }): void {
  const own = registry.metrics.bind(registry);
  registry.metrics = async () => {
    const [counted, samples] = await Promise.all([own(), member.metrics()]);
    return `${counted}${metricsText(samples)}`;
  };
}

/** Exports the time spent in `--busy-poll`, so that operators can account for its CPU usage. */
export function exportPollingMetric(registry: Registry, polling: Polling): void {
  new Counter({
    name: 'keelson_busy_poll_seconds_total',
    help: 'Time spent busy-polling for clients that read in a loop.',
    registers: [registry],
    collect() {
      this.reset();
      this.inc(polling.awakeMs / 1000);
    },
  });
}

/** Exports whether a default of an earlier image lets anyone on the network read and write. */
export function exportOpenMetric(registry: Registry, isOpen: () => boolean): void {
  new Gauge({
    name: 'keelson_open_by_default',
    help: "1 if the member serves the network without authentication only because that was its image's default.",
    registers: [registry],
    collect() {
      this.set(Number(isOpen()));
    },
  });
}

/** Formats samples in the Prometheus text format. Samples of the same name share one header. */
export function metricsText(samples: readonly MetricSample[]): string {
  return samples
    .map((sample, i) => `${samples[i - 1]?.name === sample.name ? '' : headOf(sample)}${bodyOf(sample)}`)
    .join('');
}

function headOf({ name, help, type }: MetricSample): string {
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`;
}

function bodyOf(sample: MetricSample): string {
  const { name, labels = {} } = sample;
  if (sample.type !== 'histogram') return `${name}${labelsText(labels)} ${sample.value}\n`;
  const { buckets, sum, count } = sample.value;
  return [
    ...buckets.map((bucket) => `${name}_bucket${labelsText({ ...labels, le: String(bucket.le) })} ${bucket.count}\n`),
    `${name}_sum${labelsText(labels)} ${sum}\n`,
    `${name}_count${labelsText(labels)} ${count}\n`,
  ].join('');
}

function labelsText(labels: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${value.replaceAll(/[\\"\n]/g, '_')}"`);
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`;
}
