import { Pacer } from '../../io/pacer.ts';
import { notFound } from '../errors.ts';
import type { KubeObject } from '../scheme/json.ts';
import { withConversions } from '../scheme/remote-conversion.ts';
import type { StoredValue } from '../store/object-store.ts';
import { admitMutation, admitValidation } from './admit.ts';
import { countWrite } from './counted-write.ts';
import { checkDeletePreconditions, planDeletion, validateDeleteOptions } from './deletion.ts';
import { groupResource, metaOf } from './object-meta.ts';
import type { DeleteOptions } from './registry.ts';
import { lossOnRewrite } from './rewrite.ts';
import { bytesForStore } from './stored-form.ts';
import {
  type Attempt,
  type RegistryParts,
  readStored,
  storeCallOf,
  untilDone,
  type WriteTarget,
} from './write-target.ts';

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
  const { definition, namespace, name } = target;
  const { strategy } = definition;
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
  const loss = gone ? undefined : lossOnRewrite(definition, object, base);
  if (loss !== undefined) throw loss;
  if (options.dryRun === true) return { done: true, object, gone };
  const key = parts.reads.keyOf(definition, namespace, name);
  const store = parts.caches.storeOf(definition);
  if (gone) {
    const result = await countWrite(parts, target, { before: stored }, () =>
      store.delete(key, stored.revision, storeCallOf(target)),
    );
    if (!result.done) return result;
    await strategy.released?.(old);
    return { done: true, object, gone, removedAt: String(result.revision) };
  }
  const ttlSeconds = strategy.ttlSeconds?.(object) ?? 0;
  const bytes = await withConversions(() => bytesForStore(definition, object));
  // The mark of a deletion counts as no growth, so that it is never rejected.
  const result = await countWrite(parts, target, { before: stored, after: stored.value }, () =>
    store.update(key, bytes, stored.revision, ttlSeconds, storeCallOf(target)),
  );
  if (!result.done) return result;
  metaOf(object).resourceVersion = String(result.revision);
  return { done: true, object, gone };
}
