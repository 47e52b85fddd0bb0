import { counted } from '../../../base/counted.ts';
import type { ClusterObjects } from '../../api/cluster-objects.ts';
import type { Pod } from '../../api/core/pod.ts';
import { same } from '../../api/meta/rules.ts';
import { invalid } from '../../errors.ts';
import { groupBy, repeats } from '../../scheme/lists.ts';
import type { Release } from '../../scheme/releases.ts';
import type { PodSecurityConfiguration } from '../configuration/shapes.ts';
import type { AdmissionRequest } from '../plugin.ts';
import { type Policy, PREFIX, policyOf, strictnessOf } from './policy.ts';
import { type Standard, standardText, violationsOf } from './standards.ts';

const MAX_PODS = 3000;

/** Rejects invalid new labels of a Namespace, and warns about existing Pods that violate a stricter standard. */
export async function checkNamespace(
  { object, oldObject, definition, context }: AdmissionRequest,
  cluster: {
    readonly objects: ClusterObjects;
    /** The policy of namespaces without labels. */
    readonly usual: Policy;
    readonly release: Release;
    readonly exemptions: PodSecurityConfiguration['exemptions'];
  },
): Promise<void> {
  const { objects, usual, exemptions, release } = cluster;
  const { name = '', labels = {} } = object?.metadata ?? {};
  const { policy, errors } = policyOf(labels, usual);
  const before = oldObject && policyOf(oldObject.metadata?.labels, usual);
  if (errors.length > 0 && !same(errors, before?.errors)) throw invalid(definition, name, errors);
  if (before !== undefined && !mayBeStricter(policy.enforce, before.policy.enforce)) return;
  if (exemptions.namespaces?.includes(name)) {
    const ignored = ignoredModes(policy, usual, labels);
    if (ignored !== undefined)
      context.warn(`namespace "${name}" is exempt from Pod Security, and the policy (${ignored}) will be ignored`);
  } else if (before !== undefined) {
    const pods = await objects.list<Pod>('pods', name);
    const checked = pods.filter(({ spec }) => !exemptions.runtimeClasses?.includes(spec.runtimeClassName ?? ''));
    for (const text of warningsAbout(name, checked, { standard: policy.enforce, release })) context.warn(text);
  }
}

const mayBeStricter = (next: Standard, old: Standard): boolean =>
  next.level !== 'privileged' && (next.version !== old.version || strictnessOf(next.level) > strictnessOf(old.level));

const MODES = ['enforce', 'audit', 'warn'] as const;

/** Returns the modes that labels set, or undefined if the policy restricts nothing or equals the default. */
function ignoredModes(policy: Policy, usual: Policy, labels: Readonly<Record<string, string>>): string | undefined {
  const effectOf = (standard: Standard): string => (standard.level === 'privileged' ? '' : standardText(standard));
  const restricting = MODES.filter((mode) => policy[mode].level !== 'privileged');
  if (restricting.length === 0 || MODES.every((mode) => effectOf(policy[mode]) === effectOf(usual[mode])))
    return undefined;
  return restricting
    .filter((mode) => `${PREFIX}${mode}` in labels || `${PREFIX}${mode}-version` in labels)
    .map((mode) => `${mode}=${standardText(policy[mode])}`)
    .join(', ');
}

function warningsAbout(
  namespace: string,
  pods: readonly Pod[],
  { standard, release }: { readonly standard: Standard; readonly release: Release },
): readonly string[] {
  const reasonsOf = (pod: Pod): string =>
    violationsOf(standard, pod, release)
      .map(({ reason }) => reason)
      .join(', ');
  const violating = groupBy(replicasLast(pods).slice(0, MAX_PODS), reasonsOf);
  violating.delete('');
  return [
    ...(pods.length > MAX_PODS
      ? [`new PodSecurity enforce level only checked against the first ${MAX_PODS} of ${pods.length} existing pods`]
      : []),
    ...(violating.size > 0
      ? [
          `existing pods in namespace "${namespace}" violate the new PodSecurity enforce level "${standardText(standard)}"`,
        ]
      : []),
    ...[...violating]
      .map(([reasons, group]) => {
        const [first = '', ...others] = group.map(({ metadata }) => metadata.name).sort();
        const more = others.length === 0 ? '' : ` (and ${counted(others.length, 'other pod')})`;
        return `${first}${more}: ${reasons}`;
      })
      .sort(),
  ];
}

/** Puts one Pod of each controller first, so that every workload is checked before the limit is reached. */
function replicasLast(pods: readonly Pod[]): readonly Pod[] {
  const isReplica = repeats(
    pods.map((pod) => pod.metadata.ownerReferences?.find(({ controller }) => controller)?.uid ?? pod),
  );
  return [...pods.filter((_, i) => !isReplica[i]), ...pods.filter((_, i) => isReplica[i])];
}
