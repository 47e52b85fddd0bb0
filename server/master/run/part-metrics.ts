import type { MetricSample } from '../../../member/observer.ts';

/** The unplanned exits of one part since the master started. */
export interface Exits {
  readonly count: number;
  /** The time and the cause of the last one; 0 and empty without any. */
  readonly lastMs: number;
  readonly reason: string;
}

export type PartName = 'apiserver' | 'controllers';

/** Returns the metrics of a master's child processes, which its member serves. */
export function partMetrics(state: {
  readonly isUp: boolean;
  readonly exits: Readonly<Record<PartName, Exits>>;
}): readonly MetricSample[] {
  const parts = Object.entries(state.exits);
  return [
    {
      name: 'keelson_master_part_up',
      help: "Whether the part's process runs and listens.",
      type: 'gauge',
      labels: { part: 'apiserver' },
      value: Number(state.isUp),
    },
    ...parts.map(([part, { count }]) => ({
      name: 'keelson_master_part_restarts_total',
      help: "Unplanned exits of the part's process.",
      type: 'counter' as const,
      labels: { part },
      value: count,
    })),
    ...parts.map(([part, { lastMs }]) => ({
      name: 'keelson_master_part_last_exit_timestamp_seconds',
      help: "Time of the last unplanned exit of the part's process, or 0.",
      type: 'gauge' as const,
      labels: { part },
      value: lastMs / 1000,
    })),
  ];
}
