import { type Deployment, deployment } from '../../../apiserver/api/apps/deployment.ts';
import { type ReplicaSet, replicaSet } from '../../../apiserver/api/apps/replica-set.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import { isAlreadyThere, isLeavingNamespace } from '../../../apiserver/controller-api/calls.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import { messageOf } from '../../../base/error-message.ts';
import { isControlledBy } from '../claim.ts';
import { annotationsFor, isSameTemplate, newReplicaSet, REVISION, revisionOf, split } from './deployment-revisions.ts';
import { sizeNotes } from './deployment-scale.ts';
import { sizeOfNewest } from './deployment-sizes.ts';
import { conditionOf, hasDeadline, setCondition } from './deployment-status.ts';

/** The ReplicaSets of a Deployment. */
export interface Revisions {
  /** The one with the current template. */
  readonly newest: ReplicaSet | undefined;
  readonly old: readonly ReplicaSet[];
  readonly all: readonly ReplicaSet[];
}

/**
 * Sorts the ReplicaSets and updates their revisions. With `create`, a missing one for the current template is created.
 * Resulting changes to the Deployment are written, and applied to `one`. Source: pkg/controller/deployment/sync.go
 * getNewReplicaSet.
 */
export async function revisions(
  tools: Tools,
  one: Deployment,
  sets: readonly ReplicaSet[],
  { create = false }: { readonly create?: boolean } = {},
): Promise<Revisions> {
  const { newest, old } = split(one, sets);
  const revision = old.map(revisionOf).reduce((a, b) => (a > b ? a : b), 0n) + 1n;
  const current =
    newest !== undefined
      ? await refresh(tools, one, { newest, revision })
      : create
        ? await make(tools, one, { old, revision })
        : undefined;
  return { newest: current, old, all: current === undefined ? old : [...old, current] };
}

/** Keeps annotations, revision and minReadySeconds of the newest ReplicaSet as the Deployment wants them. */
async function refresh(
  tools: Tools,
  one: Deployment,
  { newest, revision }: { readonly newest: ReplicaSet; readonly revision: bigint },
): Promise<ReplicaSet> {
  const annotations = annotationsFor(one, newest.metadata.annotations, revision);
  const isCurrent =
    same(annotations, newest.metadata.annotations ?? {}) &&
    (newest.spec.minReadySeconds ?? 0) === (one.spec.minReadySeconds ?? 0);
  const current = isCurrent
    ? newest
    : await tools.update<ReplicaSet>(replicaSet, newest, ({ metadata, spec }) => {
        metadata.annotations = annotationsFor(one, metadata.annotations, revision);
        if (one.spec.minReadySeconds === undefined) delete spec.minReadySeconds;
        else spec.minReadySeconds = one.spec.minReadySeconds;
      });
  const isNew = hasDeadline(one) && conditionOf(one.status, 'Progressing') === undefined;
  if (isNew) {
    const message = `Found new replica set "${current.metadata.name}"`;
    const facts = { type: 'Progressing', status: 'True', reason: 'FoundNewReplicaSet', message } as const;
    setCondition(one.status, facts, { nowMs: tools.clock.wallMs() });
  }
  const noted = current.metadata.annotations?.[REVISION] ?? '';
  if (isNew || one.metadata.annotations?.[REVISION] !== noted) await writeRevision(tools, one, noted);
  return current;
}

async function make(
  tools: Tools,
  one: Deployment,
  { old, revision }: { readonly old: readonly ReplicaSet[]; readonly revision: bigint },
): Promise<ReplicaSet> {
  const wanted = newReplicaSet(one);
  const size = sizeOfNewest(one, old, 0);
  const annotations = { ...annotationsFor(one, undefined, revision), ...sizeNotes(one) };
  const { name } = wanted.metadata;
  try {
    const created = await tools.create<ReplicaSet>(replicaSet, {
      ...wanted,
      metadata: { ...wanted.metadata, annotations },
      spec: { ...wanted.spec, replicas: size },
    });
    if (size > 0) {
      const message = `Scaled up replica set ${name} from 0 to ${size}`;
      tools.event(one, { type: 'Normal', reason: 'ScalingReplicaSet', message });
    }
    if (hasDeadline(one)) {
      const message = `Created new replica set "${name}"`;
      const facts = { type: 'Progressing', status: 'True', reason: 'NewReplicaSetCreated', message } as const;
      setCondition(one.status, facts, { nowMs: tools.clock.wallMs() });
    }
    await writeRevision(tools, one, String(revision));
    return created;
  } catch (error) {
    if (isAlreadyThere(error)) return settleCollision(tools, one, { name, error });
    if (!isLeavingNamespace(error))
      await reportFailure(tools, one, `Failed to create new replica set "${name}": ${messageOf(error)}`);
    throw error;
  }
}

/**
 * Resolves a name collision: with our own ReplicaSet, which is not cached yet, or with another template of the same
 * hash.
 */
async function settleCollision(
  tools: Tools,
  one: Deployment,
  { name, error }: { readonly name: string; readonly error: unknown },
): Promise<ReplicaSet> {
  const taken = await tools.live(replicaSet, one.metadata.namespace ?? '', name);
  const isOurs = taken !== undefined && isControlledBy(taken, one);
  if (isOurs && isSameTemplate(taken.spec.template, one.spec.template)) return taken;
  one.status.collisionCount = (one.status.collisionCount ?? 0) + 1;
  await writeRevision(tools, one, one.metadata.annotations?.[REVISION]);
  throw error;
}

async function reportFailure(tools: Tools, one: Deployment, message: string): Promise<void> {
  const reason = 'ReplicaSetCreateError';
  tools.event(one, { type: 'Warning', reason, message });
  if (!hasDeadline(one)) return;
  setCondition(one.status, { type: 'Progressing', status: 'False', reason, message }, { nowMs: tools.clock.wallMs() });
  await writeRevision(tools, one, one.metadata.annotations?.[REVISION]);
}

/** Writes the status of `one` together with its revision. */
async function writeRevision(tools: Tools, one: Deployment, revision: string | undefined): Promise<void> {
  if (revision !== undefined) one.metadata.annotations = { ...one.metadata.annotations, [REVISION]: revision };
  const { status } = one;
  const written = await tools.update<Deployment>(
    deployment,
    one,
    (draft) => {
      draft.status = status;
      if (revision !== undefined) draft.metadata.annotations = { ...draft.metadata.annotations, [REVISION]: revision };
    },
    { subresource: 'status' },
  );
  // The annotation increments the generation, which would otherwise appear unobserved. A new spec really is.
  if (same(written.spec, one.spec)) one.metadata.generation = written.metadata.generation;
}
