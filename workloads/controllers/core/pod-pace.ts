import type { Pod } from '../../../apiserver/api/core/pod.ts';
import type { PodTemplateSpec } from '../../../apiserver/api/core/pod-spec/pod-spec.ts';
import { timestamp } from '../../../apiserver/controller-api/calls.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import { writeJson } from '../../../apiserver/scheme/exact-json.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';

interface Templates {
  readonly template: PodTemplateSpec;
  readonly volumeClaimTemplates?: readonly object[] | undefined;
}

/**
 * Returns how many of its `missing` Pods a workload may create in this call, and requests another call for the rest.
 * Bursts follow each other while the Pods get nodes. Once they pile up, the rate is that of kube-controller-manager, so
 * that no number in a spec fills the store in minutes. The pace follows from `pods`, so it survives a change of leader.
 */
export function pacePods(
  tools: Pick<Tools, 'again' | 'clock'>,
  spec: Templates,
  { missing, pods }: { readonly missing: number; readonly pods: readonly Pod[] },
): number {
  if (missing <= 0) return 0;
  const { podBurst, podBacklog, slowPodsPerSecond } = WORKLOAD_LIMITS;
  const weight = weightOf(spec);
  // The capacity of the nodes bounds the Pods that a scheduler has placed, but not those that name a node themselves.
  const isPlaced = (pod: Pod): boolean => Boolean(pod.spec.nodeName) && !spec.template.spec.nodeName;
  const stalled = pods.filter((pod) => {
    const { phase = 'Pending' } = pod.status;
    return phase === 'Failed' || (phase === 'Pending' && !isPlaced(pod));
  });
  // A large Pod takes its space in the store whether it runs or not.
  const backlog = stalled.length + pods.length * (weight - 1);
  if (backlog < podBacklog) return Math.min(missing, Math.ceil(podBurst / weight));
  const periodMs = 1000 * Math.ceil(weight / slowPodsPerSecond);
  const nowMs = tools.clock.wallMs();
  // Timestamps compare as strings. One far ahead comes from a wrong clock, and must not stop the workload.
  const from = timestamp(nowMs - periodMs);
  const to = timestamp(nowMs + periodMs);
  const isRecent = ({ metadata: { creationTimestamp: time } }: Pod): boolean =>
    (time ?? '') > from && (time ?? '') <= to;
  const allowed = Math.max(0, Math.ceil(slowPodsPerSecond / weight) - pods.filter(isRecent).length);
  if (allowed < missing) tools.again(periodMs);
  return Math.min(missing, allowed);
}

/** Returns the number of ordinary Pods that one Pod counts as. */
function weightOf({ template, volumeClaimTemplates = [] }: Templates): number {
  const { volumes = [], resourceClaims = [] } = template.spec;
  const claims = volumeClaimTemplates.length + resourceClaims.length + volumes.filter((one) => one.ephemeral).length;
  const bytes = writeJson([template, volumeClaimTemplates]).length;
  return Math.max(1, Math.floor(bytes / WORKLOAD_LIMITS.podUnitBytes + claims / WORKLOAD_LIMITS.podUnitClaims));
}
