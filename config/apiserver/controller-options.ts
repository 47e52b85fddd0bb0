import type { ControllerSettings } from '../../workloads/controller-settings.ts';
import { parseProfile } from '../../workloads/scheduler/profile.ts';
import { readConfig } from '../config-file.ts';
import { SETTINGS, type SettingName, type Settings } from '../settings.ts';
import { invalidValue } from '../usage-error.ts';
import { formatValue } from '../value-types.ts';
import { decimal } from './node-options.ts';

const HPA = 'horizontal-pod-autoscaler';
const PROFILE = 'scheduler-config-file';
const DAY_MS = 86_400_000;

/** Reads the settings of the signer, the autoscaler and the scheduler. Errors: UsageError. */
export function controllerSettings(settings: Settings): ControllerSettings {
  const between = (name: SettingName<number>, leastMs: number, mostMs = DAY_MS): number => {
    if (settings.get(name) >= leastMs && settings.get(name) <= mostMs) return settings.get(name);
    const [least, most] = [leastMs, mostMs].map((ms) => formatValue(ms, SETTINGS[name]));
    throw invalidValue(name, settings.textOf(name), `must be from ${least} to ${most}`);
  };
  return {
    // The shortest validity that a request may ask for, and about the longest duration in Go.
    signingMs: between('cluster-signing-duration', 600_000, 100_000 * DAY_MS),
    autoscaling: {
      syncMs: between(`${HPA}-sync-period`, 1_000),
      tolerance: decimal(settings, `${HPA}-tolerance`),
      stableMs: between(`${HPA}-downscale-stabilization`, 0),
      startingMs: between(`${HPA}-cpu-initialization-period`, 0),
      firstReadyMs: between(`${HPA}-initial-readiness-delay`, 0),
    },
    scheduler: settings.has(PROFILE) ? readConfig(PROFILE, settings.get(PROFILE), parseProfile) : {},
  };
}
