import { Counter, type Registry } from 'prom-client';
import type { Polling } from '../../io/node/polling.ts';
import type { MetricSample } from '../../member/observer.ts';

/** Puts a member's own samples, taken when they are asked for, after what the registry counts itself. */
export function exportMemberMetrics(registry: Registry, member: { metrics(): Promise<readonly MetricSample[]> }): void {
  const own = registry.metrics.bind(registry);
  registry.metrics = async () => {
    const [counted, samples] = await Promise.all([own(), member.metrics()]);
    return `${counted}${metricsText(samples)}`;
  };
}

/** Tells an operator how much of a busy core is due to `--busy-poll`. */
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

/** Samples in the text format of Prometheus; those of one name share its head. */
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
