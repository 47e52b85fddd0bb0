import type { Container } from '../../apiserver/api/core/pod-spec/containers.ts';
import type { Probe } from '../../apiserver/api/core/pod-spec/probes.ts';
import { outcomeOf } from './shell/outcome.ts';
import type { Overrides } from './simulation.ts';

/** The effects of a container's probes, in milliseconds from its start (Infinity: never). */
export interface Probed {
  /** The startup probe has succeeded. */
  readonly startedMs: number;
  readonly readyMs: number;
  /** The startup or liveness probe has reached its failure threshold. */
  readonly killedMs: number;
}

const NEVER = Number.POSITIVE_INFINITY;

/**
 * Returns the earliest times at which a kubelet could act on a container's probes. A probe succeeds unless it runs a
 * command that is known to fail. `ready` and `ready-seconds` replace the startup and readiness probes. Source:
 * pkg/kubelet/prober/worker.go.
 */
export function probed(
  { startupProbe, readinessProbe, livenessProbe }: Container,
  overrides: Pick<Overrides, 'ready' | 'readyMs' | 'maxDelayMs'>,
): Probed {
  const isSet = overrides.readyMs !== undefined || overrides.ready === true;
  if (!isSet && startupProbe !== undefined && fails(startupProbe))
    return { startedMs: NEVER, readyMs: NEVER, killedMs: failedMs(startupProbe, 0) };
  const startedMs = Math.min(succeededMs(startupProbe, 0), overrides.readyMs ?? overrides.maxDelayMs);
  const isUnready = overrides.ready === false || (!isSet && readinessProbe !== undefined && fails(readinessProbe));
  return {
    startedMs,
    readyMs: isUnready
      ? NEVER
      : (overrides.readyMs ?? Math.min(succeededMs(readinessProbe, startedMs), overrides.maxDelayMs)),
    killedMs: livenessProbe !== undefined && fails(livenessProbe) ? failedMs(livenessProbe, startedMs) : NEVER,
  };
}

function fails({ exec }: Probe): boolean {
  if (exec === undefined) return false;
  const { isExact, exitCode } = outcomeOf(exec.command ?? []);
  return isExact && exitCode !== 0;
}

const succeededMs = (probe: Probe | undefined, fromMs: number): number =>
  probe === undefined ? fromMs : nthProbeMs(probe, fromMs, probe.successThreshold || 1);

const failedMs = (probe: Probe, fromMs: number): number => nthProbeMs(probe, fromMs, probe.failureThreshold || 3);

/** The initial delay counts from the start of the container, not from `fromMs`. */
const nthProbeMs = ({ initialDelaySeconds = 0, periodSeconds }: Probe, fromMs: number, count: number): number =>
  Math.max(fromMs, initialDelaySeconds * 1000) + (count - 1) * (periodSeconds || 10) * 1000;
