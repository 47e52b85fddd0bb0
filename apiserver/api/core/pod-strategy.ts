import { ownOf } from '../../scheme/json.ts';
import type { LabelSelector } from '../../scheme/meta-v1.ts';
import { same } from '../meta/rules.ts';
import type { Pod } from './pod.ts';
import { validateAppArmorProfile } from './pod-spec/profile-rules.ts';
import type { PodAffinity } from './pod-spec/scheduling.ts';
import type { AppArmorProfile } from './pod-spec/security-context.ts';
import { everyContainer } from './pod-spec/visit.ts';

/** The fields that the server adds to a new Pod. Source: Kubernetes registry/core/pod strategy PrepareForCreate. */

type Labels = Readonly<Record<string, string>>;

/** Adds to the selectors the Pod's own values of the labels that `matchLabelKeys` names. */
export function addOwnLabels({ metadata: { labels = {} }, spec }: Pod): void {
  for (const affinity of [spec.affinity?.podAffinity, spec.affinity?.podAntiAffinity])
    for (const term of termsOf(affinity)) {
      addValues(term.labelSelector, term.matchLabelKeys, 'In', labels);
      addValues(term.labelSelector, term.mismatchLabelKeys, 'NotIn', labels);
    }
  for (const { labelSelector, matchLabelKeys } of spec.topologySpreadConstraints ?? [])
    addValues(labelSelector, matchLabelKeys, 'In', labels);
}

const termsOf = (affinity: PodAffinity | undefined) => [
  ...(affinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(({ podAffinityTerm }) => podAffinityTerm),
  ...(affinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
];

function addValues(
  selector: LabelSelector | undefined,
  keys: readonly string[] = [],
  operator: 'In' | 'NotIn',
  labels: Labels,
): void {
  if (selector === undefined) return;
  for (const key of keys) {
    const value = ownOf(labels, key);
    if (value !== undefined) (selector.matchExpressions ??= []).push({ key, operator, values: [value] });
  }
}

const APP_ARMOR = 'container.apparmor.security.beta.kubernetes.io/';

/** Converts AppArmor annotations to fields. Returns the annotations that clients should stop using. */
export function takeAppArmorAnnotations({ metadata: { annotations = {} }, spec }: Pod): readonly string[] {
  if (spec.os?.name === 'windows') return [];
  const ofPod = spec.securityContext?.appArmorProfile;
  const old: string[] = [];
  for (const { container } of everyContainer(spec, '')) {
    const key = APP_ARMOR + container.name;
    const annotation = annotations[key];
    if (annotation === undefined || container.securityContext?.appArmorProfile !== undefined) continue;
    const profile = profileOf(annotation);
    if (profile !== undefined && same(profile, ofPod)) continue;
    old.push(key);
    if (profile !== undefined) container.securityContext = { ...container.securityContext, appArmorProfile: profile };
  }
  return old;
}

function profileOf(annotation: string): AppArmorProfile | undefined {
  if (annotation === 'unconfined') return { type: 'Unconfined' };
  if (annotation === 'runtime/default') return { type: 'RuntimeDefault' };
  if (!annotation.startsWith('localhost/')) return undefined;
  const profile = { type: 'Localhost', localhostProfile: annotation.slice('localhost/'.length) };
  return validateAppArmorProfile(profile, '').length === 0 ? profile : undefined;
}
