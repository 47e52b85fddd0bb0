import type { AdmissionRequest } from './plugin.ts';

/** Records a call that began at `startedMs`, and returns the current time. A whole step has an empty name. */
export type AdmissionTimer = (
  name: string,
  type: 'admit' | 'validate',
  operation: string,
  startedMs: number,
  isRejected: boolean,
) => number;

/** Measures admission for /metrics. */
export interface AdmissionTimers {
  readonly nowMs: () => number;
  readonly step: AdmissionTimer;
  readonly plugin: AdmissionTimer;
  readonly webhook: AdmissionTimer;
}

export const NO_TIMERS: AdmissionTimers = { nowMs: () => 0, step: () => 0, plugin: () => 0, webhook: () => 0 };

/** Counts the decisions of Pod Security admission for /metrics. */
export interface PodSecurityCounters {
  evaluated(
    request: AdmissionRequest,
    outcome: Readonly<Record<'decision' | 'mode' | 'level' | 'version', string>>,
  ): void;
  exempted(request: AdmissionRequest): void;
  misconfigured(request: AdmissionRequest): void;
}
