import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { Tools } from '../../apiserver/controller-api/record.ts';
import { writeJson } from '../../apiserver/scheme/exact-json.ts';
import { WORKLOAD_LIMITS } from '../limits.ts';
import { memoize } from '../lookups.ts';
import type { ClusterView } from './cluster-view.ts';

/**
 * Bounds the scheduler's time for demanding Pods. An attempt holds the thread, and costs the size of the Pod's rules
 * times the size of the cluster.
 */
export class Effort {
  /** By namespace, the time until which its demanding Pods have used up their share. */
  readonly #usedUntilMs = new Map<string | undefined, number>();

  /** Runs an attempt and measures its synchronous part, or requests a later call while the Pod's namespace pauses. */
  async spend(
    { clock, again }: Pick<Tools, 'again' | 'clock'>,
    { pod, hasDevices }: { readonly pod: Pod; readonly hasDevices: boolean },
    attempt: () => Promise<void>,
  ): Promise<void> {
    if (!hasDevices && !isDemanding(pod)) return attempt();
    const startMs = clock.nowMs();
    for (const [namespace, atMs] of this.#usedUntilMs) if (atMs <= startMs) this.#usedUntilMs.delete(namespace);
    const untilMs = this.#usedUntilMs.get(pod.metadata.namespace) ?? startMs;
    if (untilMs - startMs > WORKLOAD_LIMITS.demandingLeadMs) return again(untilMs - startMs);
    const writes = attempt();
    this.#usedUntilMs.set(pod.metadata.namespace, untilMs + (clock.nowMs() - startMs) / WORKLOAD_LIMITS.demandingShare);
    return writes;
  }
}

/** Reports whether one attempt for a Pod would hold the thread for many seconds. */
export function isTooDemanding(view: ClusterView, pod: Pod): boolean {
  if (!isDemanding(pod)) return false;
  const { perNode, perPod } = ruleBytesOf(pod);
  return (perNode + perPod) * view.nodeInfos.size + perPod * view.placedCount > WORKLOAD_LIMITS.comparedRuleBytes;
}

function isDemanding(pod: Pod): boolean {
  const { perNode, perPod } = ruleBytesOf(pod);
  return pod.spec.resourceClaims !== undefined || perNode + perPod > WORKLOAD_LIMITS.ordinaryRuleBytes;
}

/** Returns the sizes of the parts of a Pod that are compared with each node, and with each placed Pod. */
const ruleBytesOf = memoize(({ spec }: Pod) => {
  const { nodeAffinity, ...neighbours } = spec.affinity ?? {};
  const claims = spec.volumes?.filter((one) => one.persistentVolumeClaim ?? one.ephemeral);
  const containers = [...(spec.initContainers ?? []), ...(spec.containers ?? [])];
  const needs = containers.map(({ resources, ports }) => [resources.requests, ports]);
  return {
    perNode: writeJson([nodeAffinity, spec.nodeSelector, spec.tolerations, claims, needs]).length,
    perPod: writeJson([neighbours, spec.topologySpreadConstraints]).length,
  };
});
