import { Gauge, type Registry as MetricsRegistry } from 'prom-client';
import type { Histogram } from '../../../base/histogram.ts';
import { MetricRows, type Tally } from '../metric-rows.ts';
import type { Fairness, FairnessObserver, FlowState, RefusalReason } from './fairness.ts';

const LEVEL = 'priority_level';
const LABELS = [LEVEL, 'flow_schema'] as const;
/** Source: apiserver pkg/util/flowcontrol/metrics. */
const WAIT_BUCKETS = [0, 0.005, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30];

const LENGTH_BUCKETS = [0, 10, 25, 50, 100, 250, 500, 1000];
const SEAT_BUCKETS = [1, 2, 4, 8, 16, 32, 64, 100];

interface Row {
  readonly dispatched: Tally;
  readonly regular: Histogram;
  readonly watch: Histogram;
  readonly seats: Histogram;
}

type Values = Record<(typeof LABELS)[number], string>;
const labelsOf = ({ level, name }: FlowState): Values => ({ [LEVEL]: level.name, flow_schema: name });
/** A FlowSchema that moves to another level gets new rows. */
const ownerOf = ({ level, name }: FlowState): string => `${level.name}/${name}`;

/** Exports the priority and fairness metrics, with kube-apiserver's names and labels. */
export function fairnessMetrics(registry: MetricsRegistry, fairness: Fairness): FairnessObserver {
  const registers = [registry];
  const rows = new MetricRows(registry, () => Array.from(fairness.flows, ownerOf));
  const name = (what: string): string => `apiserver_flowcontrol_${what}`;
  const dispatched = rows.counter({
    name: name('dispatched_requests_total'),
    help: 'Number of dispatched requests.',
    labelNames: LABELS,
  });
  const rejected = rows.counter({
    name: name('rejected_requests_total'),
    help: 'Number of rejected requests, by reason.',
    labelNames: [...LABELS, 'reason'],
  });
  const waited = rows.histogram({
    name: name('request_wait_duration_seconds'),
    help: 'Time that requests spent in their queue.',
    labelNames: [...LABELS, 'execute'],
    buckets: WAIT_BUCKETS,
  });
  const gauges: [what: string, help: string, of: (flow: FlowState) => number][] = [
    ['current_inqueue_requests', 'Number of queued requests.', ({ waiting }) => waiting],
    ['current_inqueue_seats', 'Number of seats demanded by queued requests.', ({ waitingSeats }) => waitingSeats],
    [
      'current_executing_requests',
      'Number of executing requests; watches count only until their initial events are sent.',
      (f) => f.executing,
    ],
    ['current_executing_seats', 'Number of seats occupied by executing requests.', ({ seats }) => seats],
  ];
  for (const [what, help, of] of gauges) {
    const collect = function (this: Gauge<(typeof LABELS)[number]>): void {
      this.reset();
      for (const flow of fairness.flows) this.set(labelsOf(flow), of(flow));
    };
    new Gauge({ name: name(what), help, labelNames: LABELS, registers, collect });
  }
  const limits = [
    ['nominal_limit_seats', 'Nominal number of seats of the priority level.', 'nominal'],
    ['lower_limit_seats', 'Number of seats that the priority level never lends.', 'least'],
    ['upper_limit_seats', 'Maximum number of seats of the priority level, including borrowed ones.', 'most'],
  ] as const;
  for (const [what, help, part] of limits) {
    const collect = function (this: Gauge<typeof LEVEL>): void {
      this.reset();
      for (const level of fairness.levels) this.set({ [LEVEL]: level.name }, level.limits?.[part] ?? 0);
    };
    new Gauge({ name: name(what), help, labelNames: [LEVEL], registers, collect });
  }
  const seatsNow = function (this: Gauge<typeof LEVEL>): void {
    this.reset();
    for (const level of fairness.levels) this.set({ [LEVEL]: level.name }, fairness.seatsNow(level) ?? 0);
  };
  new Gauge({
    name: name('current_limit_seats'),
    help: 'Current seat limit of the priority level, including seats that others lend.',
    labelNames: [LEVEL],
    registers,
    collect: seatsNow,
  });
  const unaccommodated = rows.counter({
    name: name('request_dispatch_no_accommodation_total'),
    help: 'Requests that found no free seat and had to wait.',
    labelNames: LABELS,
  });
  const queueLength = rows.histogram({
    name: name('request_queue_length_after_enqueue'),
    help: 'Length of a queue, sampled whenever a request joins it.',
    labelNames: LABELS,
    buckets: LENGTH_BUCKETS,
  });
  const took = rows.histogram<(typeof LABELS)[number] | 'type'>({
    name: name('request_execution_seconds'),
    help: 'Execution time of requests after dispatch; for watches, until the initial events have been sent.',
    buckets: WAIT_BUCKETS,
  });
  const width = rows.histogram({
    name: name('work_estimated_seats'),
    help: 'Number of seats that a request occupies.',
    buckets: SEAT_BUCKETS,
  });
  // Finding a counter by its labels costs more than counting.
  const known = new WeakMap<FlowState, Row>();
  const rowOf = (flow: FlowState): Row => {
    const found = known.get(flow);
    if (found !== undefined) return found;
    const owner = ownerOf(flow);
    const labels = labelsOf(flow);
    const row = {
      dispatched: dispatched(owner, labels),
      regular: took(owner, { ...labels, type: 'regular' }),
      watch: took(owner, { ...labels, type: 'watch' }),
      seats: width(owner, labels),
    };
    known.set(flow, row);
    return row;
  };
  return {
    served: (flow: FlowState, waitedMs: number): void => {
      rowOf(flow).dispatched.add();
      if (waitedMs > 0) waited(ownerOf(flow), { ...labelsOf(flow), execute: 'true' }).observe(waitedMs / 1000);
    },
    refused: (flow: FlowState, reason: RefusalReason, waitedMs: number): void => {
      rejected(ownerOf(flow), { ...labelsOf(flow), reason }).add();
      waited(ownerOf(flow), { ...labelsOf(flow), execute: 'false' }).observe(waitedMs / 1000);
    },
    queued: (flow, length): void => {
      unaccommodated(ownerOf(flow), labelsOf(flow)).add();
      queueLength(ownerOf(flow), labelsOf(flow)).observe(length);
    },
    ended: (flow, { tookMs, seats, isWatch }): void => {
      const row = rowOf(flow);
      row[isWatch ? 'watch' : 'regular'].observe(tookMs / 1000);
      row.seats.observe(seats);
    },
  };
}
