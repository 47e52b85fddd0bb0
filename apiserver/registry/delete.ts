import { Cancellation } from '../../base/cancel.ts';
import { Pacer } from '../../io/pacer.ts';
import { ApiError, notFound } from '../errors.ts';
import type { KubeObject } from '../scheme/json.ts';
import { withConversions } from '../scheme/remote-conversion.ts';
import type { StoredValue, WriteResult } from '../store/object-store.ts';
import { isStoreFull } from '../store/store-failure.ts';
import { admitMutation, admitValidation } from './admit.ts';
import { commit, confirm } from './commit.ts';
import { countWrite } from './counted-write.ts';
import { checkDeletePreconditions, planDeletion, validateDeleteOptions } from './deletion.ts';
import { groupResource, metaOf } from './object-meta.ts';
import type { DeleteOptions } from './registry.ts';
import { lossOnRewrite } from './rewrite.ts';
import { bytesForStore } from './stored-form.ts';
import { type Attempt, type RegistryParts, readStored, untilDone, type WriteTarget } from './write-target.ts';

/** `gone` is true if the object was removed immediately. Otherwise it stays with a deletionTimestamp. */
export interface Deleted {
  readonly object: KubeObject;
  readonly gone: boolean;
  /** The version at which the object was removed, if it was. */
  readonly removedAt?: string;
}

/** Removes an object, or marks it as being deleted. Errors: ApiError. */
export async function deleteObject(
  parts: RegistryParts,
  { definition, namespace, name }: Pick<WriteTarget, 'definition' | 'namespace' | 'name'>,
  options: DeleteOptions,
): Promise<Deleted> {
  validateDeleteOptions(options);
  const target: WriteTarget = { definition, namespace, name, subresource: '', options };
  const attempt = (stored: StoredValue | undefined): Promise<Attempt<Deleted>> => {
    if (stored === undefined) throw notFound(groupResource(definition), name);
    return tryDelete(parts, target, stored, options);
  };
  return untilDone<Deleted>(parts, target, await attempt(await readStored(parts, target)), attempt);
}

async function tryDelete(
  parts: RegistryParts,
  target: WriteTarget,
  stored: StoredValue,
  options: DeleteOptions,
): Promise<Attempt<Deleted>> {
  const { definition } = target;
  const pacer = new Pacer(parts.clock);
  const base = await parts.reads.decodeForWrite(definition, stored);
  const old = base.object;
  if (pacer.isDue()) await pacer.pause();
  checkDeletePreconditions(definition, old, options);
  const change = { operation: 'DELETE', old, deletion: options } as const;
  await admitMutation(parts, target, change);
  await admitValidation(parts, target, change);
  const step = planDeletion(definition, old, options, parts.clock.wallMs());
  if (pacer.isDue()) await pacer.pause();
  if (step.type === 'pending') return { done: true, object: old, gone: false };
  const { object } = step;
  const gone = step.type === 'remove';
  const isMarked = !gone || step.isMarked;
  const loss = isMarked ? lossOnRewrite(definition, object, base) : undefined;
  if (loss !== undefined && !gone) throw loss;
  if (options.dryRun === true) return confirm(parts, target).then(() => ({ done: true, object, gone }));
  const deletion: Deletion = { parts, target, stored, old, object };
  if (gone) return isMarked && loss === undefined ? markAndRemove(deletion) : remove(deletion);
  const result = await mark(deletion);
  return result.done ? { done: true, object, gone } : result;
}

/** An admitted deletion of `stored`, which leaves the object in the state `object`. */
interface Deletion {
  readonly parts: RegistryParts;
  readonly target: WriteTarget;
  readonly stored: StoredValue;
  readonly old: KubeObject;
  readonly object: KubeObject;
}

/** Stores the object, and gives it its new resourceVersion. */
async function mark({ parts, target, stored, old, object }: Deletion): Promise<WriteResult> {
  const { definition, namespace, name } = target;
  const key = parts.reads.keyOf(definition, namespace, name);
  const value = await withConversions(() => bytesForStore(definition, object));
  // The mark of a deletion counts as no growth, so that it is never rejected.
  const result = await countWrite(parts, target, { before: stored, after: stored.value }, () =>
    commit(parts, target, { key, expected: stored.revision, old, next: { object, value } }),
  );
  if (result.done) metaOf(object).resourceVersion = String(result.revision);
  return result;
}

async function remove({ parts, target, stored, old, object }: Deletion): Promise<Attempt<Deleted>> {
  const { definition, namespace, name } = target;
  const key = parts.reads.keyOf(definition, namespace, name);
  const result = await countWrite(parts, target, { before: stored }, () =>
    commit(parts, target, { key, expected: stored.revision, old }),
  );
  if (!result.done) return result;
  await definition.strategy.released?.(object);
  return { done: true, object, gone: true, removedAt: String(result.revision) };
}

/**
 * Stores the final state before it removes the object. Controllers rely on seeing a Pod's deletionTimestamp, and a
 * kubelet on seeing that its grace period has ended. An object whose final state does not fit is removed all the same.
 */
async function markAndRemove(deletion: Deletion): Promise<Attempt<Deleted>> {
  const { parts, target, stored, object } = deletion;
  const marked = await mark(deletion).catch((error: unknown) => {
    if (isStoreFull(error) || (error instanceof ApiError && error.code === 413)) return undefined;
    throw error;
  });
  if (marked === undefined) return remove(deletion);
  if (!marked.done) return marked;
  // Neither a client that disconnects now nor a new policy may leave the object behind.
  const { context } = target.options;
  const detached = context && { context: { ...context, signal: new Cancellation(), dependencies: undefined } };
  const result = await remove({
    ...deletion,
    target: { ...target, options: { ...target.options, ...detached } },
    stored: { ...stored, revision: marked.revision },
  });
  if (result.done) return result;
  // Whoever saw the mark may have removed the object, and even created its successor.
  const current = result.current && (await parts.reads.decodeForWrite(target.definition, result.current)).object;
  return current !== undefined && metaOf(current).uid === metaOf(object).uid
    ? result
    : { done: true, object, gone: true };
}
