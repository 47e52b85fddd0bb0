import type { SchedulerProfile } from './scheduler/profile.ts';

/** The settings of the controllers that do not manage nodes. */
export interface ControllerSettings {
  /** The longest validity of a certificate that is signed for a request. */
  readonly signingMs: number;
  readonly autoscaling: AutoscalingSettings;
  readonly scheduler: SchedulerProfile;
}

/** The settings of all HorizontalPodAutoscalers. An autoscaler's `behavior` overrides `tolerance` and `stableMs`. */
export interface AutoscalingSettings {
  /** The interval at which each autoscaler is evaluated. */
  readonly syncMs: number;
  /** Deviations within this fraction of the target are ignored. */
  readonly tolerance: number;
  /** How long a higher recommendation delays a scale-down. */
  readonly stableMs: number;
  /** A Pod that started less than this long ago may still be initializing. */
  readonly startingMs: number;
  /** An unready Pod whose readiness last changed within this time of its start has never been ready. */
  readonly firstReadyMs: number;
}

/** kube-controller-manager's defaults. */
export const DEFAULT_CONTROLLER_SETTINGS: ControllerSettings = {
  signingMs: 365 * 86_400_000,
  autoscaling: { syncMs: 15_000, tolerance: 0.1, stableMs: 300_000, startingMs: 300_000, firstReadyMs: 30_000 },
  scheduler: {},
};
