import type { Registry as MetricsRegistry } from 'prom-client';
import type { Clock } from '../../io/interfaces.ts';
import type { AdmissionTimer, AdmissionTimers } from '../admission/timers.ts';
import { type HistogramRow, RowHistogram } from './row-histogram.ts';

/** Source: apiserver pkg/admission/metrics. */
const BUCKETS = [0.005, 0.025, 0.1, 0.5, 1, 2.5];
const OPERATIONS = ['CREATE', 'UPDATE', 'DELETE', 'CONNECT'];
/** Webhooks are named by users, so further names are counted together. */
const MAX_NAMES = 1_000;

/** Registers kube-apiserver's three histograms of admission. */
export function admissionTimers(registry: MetricsRegistry, clock: Clock): AdmissionTimers {
  const timer = (kind: string, help: string, buckets: readonly number[]): AdmissionTimer => {
    const histogram = new RowHistogram<string>(registry, {
      name: `apiserver_admission_${kind}_admission_duration_seconds`,
      help,
      buckets,
    });
    const rows = new Map<string, HistogramRow[]>();
    return (given, type, operation, startedMs, isRejected) => {
      const name = rows.size < MAX_NAMES || rows.has(given) ? given : 'other';
      let ofName = rows.get(name);
      if (ofName === undefined) rows.set(name, (ofName = []));
      const at = 4 * OPERATIONS.indexOf(operation) + 2 * Number(type === 'admit') + Number(isRejected);
      ofName[at] ??= histogram.row({ ...(name !== '' && { name }), operation, rejected: String(isRejected), type });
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
