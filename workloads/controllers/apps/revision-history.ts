import { type ControllerRevision, controllerRevision } from '../../../apiserver/api/apps/controller-revision.ts';
import { statefulSet } from '../../../apiserver/api/apps/stateful-set.ts';
import { setPodTemplateDefaults } from '../../../apiserver/api/core/pod-spec/defaults.ts';
import { type PodTemplateSpec, podTemplateSpec } from '../../../apiserver/api/core/pod-spec/pod-spec.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import { isAlreadyThere } from '../../../apiserver/controller-api/calls.ts';
import type { Stored } from '../../../apiserver/controller-api/informer.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import { decodeTyped, TypeMismatch } from '../../../apiserver/scheme/decode-typed.ts';
import { copyJson } from '../../../apiserver/scheme/defaults.ts';
import { wholeNumber } from '../../../apiserver/scheme/exact-json.ts';
import { isArray, isObject, type Json, type JsonObject } from '../../../apiserver/scheme/json.ts';
import type { LabelSelector } from '../../../apiserver/scheme/meta-v1.ts';
import type { Shape } from '../../../apiserver/scheme/shapes.ts';
import { claim, controllerReference } from '../claim.ts';
import { templateHash } from './template-hash.ts';

/** The label that names a Pod's revision. */
export const REVISION_HASH = 'controller-revision-hash';

/** A workload whose templates are kept in ControllerRevisions: a StatefulSet or a DaemonSet. */
interface Revised extends Stored {
  readonly spec: {
    readonly selector?: LabelSelector | null;
    readonly template: PodTemplateSpec;
    readonly revisionHistoryLimit?: number | undefined;
  };
  readonly status: { collisionCount?: number | undefined };
}

/**
 * Returns the revisions of a workload, oldest first. The last one has the current template, and is created if needed.
 * Revisions are matched by content and never by hash, because another controller may have named them differently. For
 * a workload that is being deleted nothing is stored: a new dependent would block a deletion in the foreground again.
 * Source: pkg/controller/history.
 */
export async function revisionsOf<T extends Revised>(
  tools: Tools,
  shape: Shape<T>,
  owner: T,
): Promise<readonly [...(readonly ControllerRevision[]), ControllerRevision]> {
  const { selector, template } = owner.spec;
  const known = await claim(tools, shape, owner, { shape: controllerRevision, selector });
  known.sort((a, b) => Number(BigInt(a.revision) - BigInt(b.revision)));
  const equal =
    known.findLast((one) => hasTemplate(one, template)) ??
    known.slice(-1).find((one) => same(withDefaults(one), template));
  // Like every int64 field, it holds a bigint beyond 2^53.
  const next = wholeNumber(BigInt(known.at(-1)?.revision ?? 0) + 1n) as number;
  if (equal === undefined) {
    const revision = newRevision(shape, owner, next);
    return [...known, owner.metadata.deletionTimestamp ? revision : await store(tools, shape, owner, revision)];
  }
  const others = known.filter((one) => one !== equal);
  if (equal === known.at(-1)) return [...others, equal];
  // An old template is the current one again.
  const renewed = await tools.update<ControllerRevision>(controllerRevision, equal, (draft) => {
    draft.revision = next;
  });
  return [...others, renewed];
}

const dataOf = (template: PodTemplateSpec): JsonObject => ({
  spec: { template: { ...(template as JsonObject), $patch: 'replace' } },
});

/** Reports whether a revision holds exactly this template. */
export const hasTemplate = ({ data }: ControllerRevision, template: PodTemplateSpec): boolean =>
  same(withoutNullTimes(data), withoutNullTimes(dataOf(template)));

/** Returns a revision's template with the defaults that later releases have added, or undefined if it is invalid. */
function withDefaults({ data }: ControllerRevision): PodTemplateSpec | undefined {
  const found = isObject(data) && isObject(data['spec']) ? data['spec']['template'] : undefined;
  if (!isObject(found)) return undefined;
  try {
    const template = decodeTyped(copyJson(found), podTemplateSpec, []) as PodTemplateSpec;
    setPodTemplateDefaults(template);
    return template;
  } catch (error) {
    if (error instanceof TypeMismatch) return undefined;
    throw error;
  }
}

/** Kubernetes before 1.34 wrote a null creationTimestamp into each template. */
function withoutNullTimes(value: Json): Json {
  if (isArray(value)) return value.map(withoutNullTimes);
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([name, inner]) =>
      inner === undefined || (name === 'creationTimestamp' && inner === null) ? [] : [[name, withoutNullTimes(inner)]],
    ),
  );
}

function newRevision<T extends Revised>(shape: Shape<T>, owner: T, revision: number): ControllerRevision {
  const { name: prefix = '', namespace = '', annotations } = owner.metadata;
  const { template } = owner.spec;
  const { collisionCount } = owner.status;
  const data = copyJson(dataOf(template));
  // The contents differ, so that a StatefulSet and a DaemonSet with one name and template do not share a revision.
  const [label, hash] =
    shape.name === statefulSet.name
      ? ['controller.kubernetes.io/hash', templateHash(data, collisionCount)]
      : [REVISION_HASH, templateHash(template as Json, collisionCount)];
  const name = `${prefix.slice(0, 223)}-${hash}`;
  const labels = { ...template.metadata.labels, [label]: hash };
  const ownerReferences = [controllerReference(shape, owner)];
  const metadata = { name, namespace, labels, annotations: { ...annotations }, ownerReferences };
  return { apiVersion: 'apps/v1', kind: 'ControllerRevision', metadata, data, revision };
}

/** Creates a revision. If another template has taken its name, the collision is counted in the owner's status. */
async function store<T extends Revised>(
  tools: Tools,
  shape: Shape<T>,
  owner: T,
  revision: ControllerRevision,
): Promise<ControllerRevision> {
  const { name = '', namespace = '' } = revision.metadata;
  const { collisionCount } = owner.status;
  try {
    return await tools.create<ControllerRevision>(controllerRevision, revision);
  } catch (error) {
    const taken = isAlreadyThere(error) ? await tools.live(controllerRevision, namespace, name) : undefined;
    if (taken === undefined) throw error;
    if (hasTemplate(taken, owner.spec.template)) return taken;
    const count = ({ status }: T): void => void (status.collisionCount = (collisionCount ?? 0) + 1);
    await tools.update(shape, owner, count, { subresource: 'status' });
    throw error;
  }
}

/** Returns the template that a revision holds. */
export function templateIn({ data }: ControllerRevision): PodTemplateSpec {
  const { $patch: _, ...template } = ((data as JsonObject)['spec'] as JsonObject)['template'] as JsonObject;
  return copyJson(template as Json) as PodTemplateSpec;
}

/** Deletes the oldest `idle` revisions, which no Pod has, as far as the `counted` ones exceed a limit of 0 or more. */
export async function forgetRevisions(
  tools: Tools,
  { spec }: Revised,
  { idle, counted }: { readonly idle: readonly ControllerRevision[]; readonly counted: number },
): Promise<void> {
  const { revisionHistoryLimit: limit = 10 } = spec;
  if (limit < 0) return;
  for (const revision of idle.slice(0, Math.max(0, counted - limit))) await tools.remove(controllerRevision, revision);
}
