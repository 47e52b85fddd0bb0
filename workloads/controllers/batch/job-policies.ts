import type { Job, PodFailurePolicyOnExitCodesRequirement } from '../../../apiserver/api/batch/job.ts';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import { IndexSet } from './index-set.ts';

/** Evaluates a Job's policies for finished Pods. Source: pkg/controller/job/{pod_failure_policy,success_policy}.go. */

/** Why the whole Job fails because of this Pod. */
export interface Verdict {
  readonly action: 'Count' | 'FailIndex' | 'FailJob' | 'Ignore';
  readonly message: string;
}

export function verdictOn({ spec }: Job, pod: Pod): Verdict {
  for (const [i, { action, onExitCodes, onPodConditions = [] }] of (spec.podFailurePolicy?.rules ?? []).entries()) {
    const { namespace, name } = pod.metadata;
    const matched = onExitCodes && exitOf(pod, onExitCodes);
    if (matched) {
      const message = `Container ${matched.name} for pod ${namespace}/${name} failed with exit code ${matched.code} matching ${action} rule at index ${i}`;
      return { action: action as Verdict['action'], message };
    }
    const condition = onPodConditions.find(({ type, status }) =>
      pod.status.conditions?.some((one) => one.type === type && one.status === status),
    );
    if (condition === undefined) continue;
    const message = `Pod ${namespace}/${name} has condition ${condition.type} matching ${action} rule at index ${i}`;
    return { action: action as Verdict['action'], message };
  }
  return { action: 'Count', message: '' };
}

function exitOf(
  { status }: Pod,
  { containerName, operator, values }: PodFailurePolicyOnExitCodesRequirement,
): { readonly name: string; readonly code: number } | undefined {
  for (const { name, state } of [...(status.containerStatuses ?? []), ...(status.initContainerStatuses ?? [])]) {
    const code = state.terminated?.exitCode ?? 0;
    if (code === 0 || (containerName !== undefined && containerName !== name)) continue;
    if ((values ?? []).includes(code) === (operator === 'In')) return { name, code };
  }
  return undefined;
}

/**
 * Returns the message when the indexes that succeeded are enough for the Job's policy, or undefined if they are not.
 */
export function isEnough({ spec }: Job, completedIndexes: string): string | undefined {
  const done = IndexSet.parse(completedIndexes);
  for (const [i, { succeededIndexes, succeededCount }] of (spec.successPolicy?.rules ?? []).entries()) {
    const wanted = succeededIndexes === undefined ? undefined : IndexSet.parse(succeededIndexes);
    const matched = wanted === undefined ? done.size : wanted.countCommon(done);
    if (matched > 0 && matched >= (succeededCount ?? wanted?.size ?? Number.POSITIVE_INFINITY))
      return `Matched rules at index ${i}`;
  }
  return undefined;
}
