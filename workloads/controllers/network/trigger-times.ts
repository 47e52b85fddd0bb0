import type { Pod } from '../../../apiserver/api/core/pod.ts';
import type { Service } from '../../../apiserver/api/core/service.ts';
import { type Key, keyOf, keyText } from '../../../apiserver/controller-api/watches.ts';
import { podCondition } from '../core/pod-state.ts';

export const TRIGGER_TIME = 'endpoints.kubernetes.io/last-change-trigger-time';

interface Seen {
  readonly service: string;
  /** The trigger times by Pod name. */
  readonly pods: ReadonlyMap<string, string>;
}

/**
 * Tracks the time of the change that triggers an endpoints update, which proxies use to measure propagation latency. It
 * is an estimate, because two changes between calls count as one. Times are RFC 3339 in UTC with whole seconds, so they
 * compare as strings. Source: staging/src/k8s.io/endpointslice/util/trigger_time_tracker.go.
 */
export class TriggerTimes {
  readonly #seen = new Map<string, Seen>();

  /**
   * Returns the earliest change, since the last call, of this Service or of `pods`, which are all the Pods that it
   * selects. For a new Service that is its creation. Returns undefined if none has a change time, as when a Pod was
   * deleted.
   */
  next(service: Service, pods: readonly Pod[]): string | undefined {
    const key = keyText(keyOf(service));
    const before = this.#seen.get(key);
    const created = service.metadata.creationTimestamp ?? '';
    const times = new Map<string, string>();
    let earliest = before === undefined || created > before.service ? created : '';
    for (const pod of pods) {
      const { name = '' } = pod.metadata;
      const time = podCondition(pod, 'Ready')?.lastTransitionTime ?? '';
      if (time === '') continue;
      times.set(name, time);
      const isNews = before !== undefined && time > (before.pods.get(name) ?? '');
      if (isNews && (earliest === '' || time < earliest)) earliest = time;
    }
    this.#seen.set(key, { service: created, pods: times });
    return earliest === '' ? undefined : earliest;
  }

  /** Reports whether `next` has not been called for a Service. */
  isNew(service: Key): boolean {
    return !this.#seen.has(keyText(service));
  }

  forget(service: Key): void {
    this.#seen.delete(keyText(service));
  }

  forgetAll(): void {
    this.#seen.clear();
  }
}

/**
 * Returns the annotations of endpoints that are written for a change at `time`. The time of an earlier change does not
 * stay.
 */
export function withTriggerTime(
  annotations: Readonly<Record<string, string>> | undefined,
  time: string | undefined,
): Record<string, string> {
  const { [TRIGGER_TIME]: _, ...others } = annotations ?? {};
  return time === undefined ? others : { ...others, [TRIGGER_TIME]: time };
}
