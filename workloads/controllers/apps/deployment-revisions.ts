import { type Deployment, deployment as deploymentShape } from '../../../apiserver/api/apps/deployment.ts';
import type { ReplicaSet } from '../../../apiserver/api/apps/replica-set.ts';
import type { PodTemplateSpec } from '../../../apiserver/api/core/pod-spec/pod-spec.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import type { New } from '../../../apiserver/controller-api/record.ts';
import { copyJson } from '../../../apiserver/scheme/defaults.ts';
import type { Json } from '../../../apiserver/scheme/json.ts';
import { parseQuantity } from '../../../apiserver/scheme/quantity.ts';
import { controllerReference } from '../claim.ts';
import { templateHash } from './template-hash.ts';

/** Revisions of a Deployment: each template that it ever had is one of its ReplicaSets. Source: pkg/controller/deployment/util. */

export const REVISION = 'deployment.kubernetes.io/revision';
const REVISION_HISTORY = 'deployment.kubernetes.io/revision-history';
export const DESIRED_REPLICAS = 'deployment.kubernetes.io/desired-replicas';
export const MAX_REPLICAS = 'deployment.kubernetes.io/max-replicas';
export const ROLLBACK_TO = 'deprecated.deployment.rollback.to';
const HASH_LABEL = 'pod-template-hash';
const OWN = [
  'kubectl.kubernetes.io/last-applied-configuration',
  REVISION,
  REVISION_HISTORY,
  DESIRED_REPLICAS,
  MAX_REPLICAS,
  ROLLBACK_TO,
];
/** Characters of the list of earlier revisions. */
const MAX_HISTORY = 2_000;
const MAX_NAME = 253;

export type Annotations = Record<string, string>;

/** Returns a revision number, which has 64 bits; 0 if the text is not a number. */
export const parseRevision = (text = ''): bigint => (/^[+-]?\d{1,19}$/.test(text) ? BigInt(text) : 0n);
export const revisionOf = ({ metadata }: ReplicaSet): bigint => parseRevision(metadata.annotations?.[REVISION]);
const bornOf = ({ metadata }: ReplicaSet): number => Date.parse(metadata.creationTimestamp ?? '') || 0;

/** Orders ReplicaSets oldest first. */
export const byAge = (a: ReplicaSet, b: ReplicaSet): number =>
  bornOf(a) - bornOf(b) || ((a.metadata.name ?? '') < (b.metadata.name ?? '') ? -1 : 1);
export const byRevision = (a: ReplicaSet, b: ReplicaSet): number =>
  Number(revisionOf(a) - revisionOf(b)) || byAge(a, b);

/** Reports whether two templates make the same Pods; the label that the controller adds does not count. */
export const isSameTemplate = (a: PodTemplateSpec, b: PodTemplateSpec): boolean => same(withoutHash(a), withoutHash(b));

function withoutHash({ metadata, spec }: PodTemplateSpec): Json {
  const { [HASH_LABEL]: _, ...labels } = metadata.labels ?? {};
  return { metadata: { ...metadata, labels }, spec } as Json;
}

/** Returns the template of a ReplicaSet as the Deployment's own. */
export function templateOf({ spec }: ReplicaSet): PodTemplateSpec {
  const template = copyJson(spec.template as Json) as PodTemplateSpec;
  delete template.metadata.labels?.[HASH_LABEL];
  return template;
}

/** The oldest ReplicaSet with the Deployment's template is the newest revision; all others are old. */
export function split(
  { spec }: Deployment,
  sets: readonly ReplicaSet[],
): { readonly newest: ReplicaSet | undefined; readonly old: readonly ReplicaSet[] } {
  const ordered = sets.toSorted(byAge);
  const newest =
    ordered.find((set) => isSameTemplate(set.spec.template, spec.template)) ??
    ordered.find((set) => isSameTemplate(inOneUnit(set.spec.template), inOneUnit(spec.template)));
  return { newest, old: sets.filter((set) => set !== newest) };
}

/** Returns a copy for comparisons, in which resources such as `1Gi` and `1073741824` are equal. */
function inOneUnit(template: PodTemplateSpec): PodTemplateSpec {
  const copy = copyJson(template as Json) as PodTemplateSpec;
  const { spec } = copy;
  for (const { resources } of [spec, ...(spec.initContainers ?? []), ...(spec.containers ?? [])])
    for (const amounts of [resources?.requests ?? {}, resources?.limits ?? {}])
      for (const [name, text] of Object.entries(amounts)) amounts[name] = `${parseQuantity(text)?.nanos}n`;
  return copy;
}

/** Returns the ReplicaSet for the current template, without Pods yet. */
export function newReplicaSet(
  deployment: Deployment,
): New<ReplicaSet> & { readonly metadata: { readonly name: string } } {
  const { metadata, spec, status } = deployment;
  const hash = templateHash(spec.template as Json, status.collisionCount);
  const template = templateOf({ spec } as unknown as ReplicaSet);
  const labels = { ...template.metadata.labels, [HASH_LABEL]: hash };
  template.metadata.labels = labels;
  const selector = copyJson((spec.selector ?? {}) as Json) as unknown as NonNullable<typeof spec.selector>;
  selector.matchLabels = { ...selector.matchLabels, [HASH_LABEL]: hash };
  return {
    metadata: {
      name: `${(metadata.name ?? '').slice(0, MAX_NAME - 1 - hash.length)}-${hash}`,
      namespace: metadata.namespace ?? '',
      labels: { ...labels },
      ownerReferences: [controllerReference(deploymentShape, deployment)],
    },
    spec: { replicas: 0, minReadySeconds: spec.minReadySeconds, selector, template },
  };
}

/** Returns the annotations of the newest ReplicaSet: the Deployment's, its revision, and its earlier revisions. */
export function annotationsFor(deployment: Deployment, before: Annotations | undefined, revision: bigint): Annotations {
  const next: Annotations = { ...before };
  for (const [key, value] of Object.entries(deployment.metadata.annotations ?? {}))
    if (!OWN.includes(key)) next[key] = value;
  const old = next[REVISION];
  if (parseRevision(old) >= revision) return next;
  next[REVISION] = String(revision);
  if (old === undefined) return next;
  // An old revision became the newest one again.
  const history = (next[REVISION_HISTORY] ?? '').split(',').filter((part) => part !== '');
  // The cut may divide a revision, so the text up to the first comma is dropped.
  next[REVISION_HISTORY] = `,${[...history, old].join(',')}`.slice(-MAX_HISTORY - 1).replace(/^[^,]*,?/, '');
  return next;
}

/** Returns the annotations of a Deployment that rolls back to the revision of `set`. */
export function annotationsFrom({ metadata }: Deployment, set: ReplicaSet): Annotations {
  const own = Object.entries(metadata.annotations ?? {}).filter(([key]) => OWN.includes(key) && key !== ROLLBACK_TO);
  const theirs = Object.entries(set.metadata.annotations ?? {}).filter(([key]) => !OWN.includes(key));
  return Object.fromEntries([...own, ...theirs]);
}
