import type { Registry as MetricsRegistry } from 'prom-client';
import type { Histogram } from '../../base/histogram.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { AdmissionTimer, AdmissionTimers } from '../admission/timers.ts';
import { MetricRows, SERVER } from './metric-rows.ts';

/** Source: apiserver pkg/admission/metrics. */
const BUCKETS = [0.005, 0.025, 0.1, 0.5, 1, 2.5];
const OPERATIONS = ['CREATE', 'UPDATE', 'DELETE', 'CONNECT'];

/** Registers kube-apiserver's three histograms of admission. `webhooks` returns the names of those that exist. */
export function admissionTimers(
  registry: MetricsRegistry,
  clock: Clock,
  webhooks: () => Iterable<string>,
): AdmissionTimers {
  const rows = new MetricRows(registry, webhooks);
  const timer = (kind: string, help: string, buckets: readonly number[]): AdmissionTimer => {
    const histogram = rows.histogram<string>({
      name: `apiserver_admission_${kind}_admission_duration_seconds`,
      help,
      buckets,
    });
    const rowsOf = rows.shortcut<Histogram[]>();
    return (name, type, operation, startedMs, isRejected) => {
      const owner = kind === 'webhook' ? name : SERVER;
      const ofName = rowsOf(owner, name, () => []);
      const at = 4 * OPERATIONS.indexOf(operation) + 2 * Number(type === 'admit') + Number(isRejected);
      ofName[at] ??= histogram(owner, { ...(name !== '' && { name }), operation, rejected: String(isRejected), type });
      const endedMs = clock.nowMs();
      ofName[at].observe((endedMs - startedMs) / 1000);
      return endedMs;
    };
  };
  return {
    nowMs: () => clock.nowMs(),
    step: timer('step', 'Latency of all mutating or all validating plug-ins.', BUCKETS),
    plugin: timer('controller', 'Latency of one admission plug-in.', BUCKETS),
    webhook: timer('webhook', 'Latency of one admission webhook.', [...BUCKETS, 10, 25]),
  };
}
