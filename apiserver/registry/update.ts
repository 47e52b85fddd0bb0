import { Pacer } from '../../io/pacer.ts';
import { ApiError, notFound } from '../errors.ts';
import type { KubeObject } from '../scheme/json.ts';
import { inheritRawTexts } from '../scheme/raw-extension.ts';
import { paced } from '../scheme/steps.ts';
import type { StoredValue } from '../store/object-store.ts';
import { admitMutation, admitValidation } from './admit.ts';
import { applyBoundedDefaults } from './bounded-defaults.ts';
import type { Charge } from './charge.ts';
import { Claim } from './claim.ts';
import { commit, confirm, confirmAndRead } from './commit.ts';
import { countWrite } from './counted-write.ts';
import { createObject } from './create.ts';
import type { ResourceDefinition } from './definition.ts';
import { goesWithUpdate } from './deletion.ts';
import { isOutdated } from './dependencies.ts';
import { writeFitting } from './fitting-write.ts';
import { REGISTRY_LIMITS } from './limits.ts';
import { isUnchanged } from './managed-fields.ts';
import {
  bumpGeneration,
  checkPreconditions,
  copyObject,
  dropRepeatedOwners,
  groupResource,
  keepForUpdate,
  metaOf,
  staleConflict,
  takeNamespace,
} from './object-meta.ts';
import type { CachedValue } from './object-reads.ts';
import { recordManagers } from './record-managers.ts';
import { lossOnRewrite } from './rewrite.ts';
import { asRead, isInStorageVersion, rememberWritten } from './stored-form.ts';
import { isCurrentForm } from './stored-object.ts';
import type { Subresource } from './subresource.ts';
import { validateChanged } from './validation.ts';
import {
  type AppliedWriteOptions,
  type RegistryParts,
  readStored,
  subresourceOf,
  untilDone,
  type WriteAttempt,
  type WriteTarget,
} from './write-target.ts';

export type UpdateOptions = AppliedWriteOptions & { readonly subresource?: string; readonly allowCreate?: boolean };

/** Computes the desired object from the stored one, which is undefined if none exists. */
export type Change = (current: KubeObject | undefined) => KubeObject | Promise<KubeObject>;

/** Writes the result of applying `change` to the stored object, and retries on conflicts. Errors: ApiError. */
export async function updateObject(
  parts: RegistryParts,
  { definition, namespace, name }: Pick<WriteTarget, 'definition' | 'namespace' | 'name'>,
  change: Change,
  options: UpdateOptions,
): Promise<{ readonly object: KubeObject; readonly created: boolean }> {
  const target: WriteTarget = { definition, namespace, name, subresource: options.subresource ?? '', options };
  const fromCache = options.dryRun === true ? undefined : parts.reads.cached(definition, namespace, name);
  let creations = 0;
  const attempt = async (stored: StoredValue | undefined): Promise<WriteAttempt> => {
    if (stored !== undefined) return tryUpdate(parts, target, stored, change);
    if (options.allowCreate !== true) throw notFound(groupResource(definition), name);
    if (++creations > REGISTRY_LIMITS.updateAttempts) throw staleConflict(definition, name);
    const object = await createNamed(parts, target, await change(undefined)).catch(undefinedWhenTaken);
    return object ? { done: true, object, created: true } : { done: false, current: await readStored(parts, target) };
  };
  const first = await (fromCache
    ? tryCached(parts, target, fromCache, change)
    : attempt(await readStored(parts, target)));
  const { object, created = false } = await untilDone(parts, target, first, attempt);
  return { object: created ? object : await asRead(definition, parts.caches.storageOf(definition), object), created };
}

/**
 * Attempts the update on the cached object, which saves a store read. The store rejects the write if the cache is
 * stale. Any other outcome is valid only if the store has the same object. Errors: ApiError.
 */
async function tryCached(
  parts: RegistryParts,
  target: WriteTarget,
  cached: CachedValue,
  change: Change,
): Promise<WriteAttempt> {
  try {
    return await tryUpdate(parts, target, cached, change);
  } catch (error) {
    // The store may have written the object; the outcome is unknown.
    if (error instanceof ApiError && (error.code >= 500 || isOutdated(error))) throw error;
    const current = await readStored(parts, target);
    if (current?.revision === cached.revision) throw error;
    return { done: false, current };
  }
}

async function createNamed(
  parts: RegistryParts,
  { definition, namespace, name, options }: WriteTarget,
  object: KubeObject,
): Promise<KubeObject> {
  const metadata = metaOf(object);
  // A uid can only refer to an existing object.
  if ((metadata.uid ?? '') !== '') throw notFound(groupResource(definition), name);
  metadata.name = name;
  delete metadata.resourceVersion;
  return createObject(parts, definition, namespace, object, options);
}

/** Returns undefined if another request created the object first, so that it is updated instead. */
function undefinedWhenTaken(error: unknown): undefined {
  if (error instanceof ApiError && error.reason === 'AlreadyExists') return undefined;
  throw error;
}

function tryUpdate(
  parts: RegistryParts,
  target: WriteTarget,
  stored: CachedValue,
  change: Change,
): Promise<WriteAttempt> {
  const claim = new Claim(target.definition.strategy, target.options);
  return claim.during(
    () => writeChanged(parts, target, stored, { change, claim }),
    ({ done }) => done,
  );
}

async function writeChanged(
  parts: RegistryParts,
  target: WriteTarget,
  stored: CachedValue,
  { change, claim }: { readonly change: Change; readonly claim: Claim },
): Promise<WriteAttempt> {
  const { definition, namespace, name, options } = target;
  const { strategy } = definition;
  const pacer = new Pacer(parts.clock);
  const base = await parts.reads.decodeForWrite(definition, stored);
  const old = base.object;
  if (pacer.isDue()) await pacer.pause();
  const draft = draftOf(target, old);
  if (pacer.isDue()) await pacer.pause();
  const changed = await change(draft);
  const next = options.ownsObject === true ? changed : copyObject(changed);
  if (pacer.isDue()) await pacer.pause();
  takeNamespace(definition, next, namespace);
  const key = parts.reads.keyOf(definition, namespace, name);
  // In kube-apiserver, a dry run returns before the prefix is added to the key.
  const shownKey = options.dryRun === true ? key.slice(parts.caches.storeOf(target.definition).prefix.length) : key;
  checkPreconditions(definition, next, old, {
    revision: stored.revision,
    key: shownKey,
    // The uid of a Scale is a precondition even in a patch.
    isPatch: options.context?.info.verb === 'patch' && target.subresource !== 'scale',
  });
  metaOf(next).resourceVersion = String(stored.revision);
  const charge = await prepareUpdate(parts, target, { next, old, claim, pacer });
  const isRemoved = goesWithUpdate(definition, next, old);
  inheritRawTexts(next, old, definition.schema);
  const loss = isRemoved ? undefined : lossOnRewrite(definition, next, base);
  if (options.dryRun === true && loss !== undefined && !isUnchanged(next, old)) throw loss;
  if (options.dryRun === true) return confirm(parts, target).then(() => ({ done: true, object: next }));
  if (metaOf(next).selfLink !== undefined) delete metaOf(next).selfLink;
  // Nothing changed: no write, no event, the same resourceVersion. Controllers rely on it to converge.
  if (!isRemoved && isUnchanged(next, old)) {
    const current = await confirmAndRead(parts, target);
    const isNewest = current?.revision === stored.revision;
    if (isNewest && !needsRewrite(parts, target, current)) return { done: true, object: next };
    if (!isNewest) return { done: false, current };
  }
  if (pacer.isDue()) await pacer.pause();
  const expected = stored.revision;
  if (isRemoved) {
    const result = await countWrite(parts, target, { before: stored }, () =>
      commit(parts, target, { key, expected, old }),
    );
    if (result.done) await strategy.released?.(next);
    return result.done ? { done: true, object: next } : result;
  }
  if (loss !== undefined) throw loss;
  const isTerminating = metaOf(old).deletionTimestamp !== undefined;
  const { result, bytes } = await writeFitting(
    { ...target, storage: parts.caches.storageOf(definition) },
    next,
    (value) =>
      countWrite(parts, target, { before: stored, after: value, isTerminating }, () => {
        parts.caches.expect(definition, key, { object: next, stored: value });
        return commit(parts, target, { key, expected, old, next: { object: next, value }, charge });
      }),
  );
  if (!result.done) return result;
  metaOf(next).resourceVersion = String(result.revision);
  rememberWritten(definition, next, bytes, result.revision);
  strategy.updated?.(next, old);
  return { done: true, object: next };
}

/** Reports whether an update must write a value again although the object is unchanged. */
function needsRewrite({ caches }: RegistryParts, { definition, options }: WriteTarget, stored: StoredValue): boolean {
  if (stored.isStale || !isInStorageVersion(definition, stored.value)) return true;
  return (
    options.isMigration === true && definition.builtIn && !isCurrentForm(caches.storageOf(definition), stored.value)
  );
}

/**
 * Returns a copy of the object for `change`. A status update may share the spec, which is most of an object: nothing
 * but the defaults, which the spec has already, modifies it in place afterwards.
 */
function draftOf({ definition, subresource, options }: WriteTarget, old: KubeObject): KubeObject {
  const { spec } = old;
  const mayShare = options.leavesSpec === true && subresource === 'status' && definition.builtIn;
  if (!mayShare || spec === undefined) return copyObject(old);
  const draft = copyObject({ ...old, spec: null });
  draft['spec'] = spec;
  return draft;
}

/** Runs admission, the strategy and validation. Modifies `next`. */
async function prepareUpdate(
  parts: RegistryParts,
  target: WriteTarget,
  {
    next,
    old,
    claim,
    pacer,
  }: { readonly next: KubeObject; readonly old: KubeObject; readonly claim: Claim; readonly pacer: Pacer },
): Promise<Charge | undefined> {
  const { definition, options } = target;
  const subresource = subresourceOf(target);
  // The request body was already admitted; the server itself derives the change to the parent.
  if (subresource?.type === 'action' || subresource?.type === 'connect') return undefined;
  applyBoundedDefaults(target, next, old);
  if (pacer.isDue()) await pacer.pause();
  // kube-apiserver looks for repeated owners in a patched object only after admission.
  if (options.context?.info.verb !== 'patch') dropRepeatedOwners(next, options.context, 'before admission');
  if (pacer.isDue()) await pacer.pause();
  await recordManagers(parts, target, next, old);
  await admitMutation(parts, target, { operation: 'UPDATE', object: next, old });
  dropRepeatedOwners(next, options.context, 'after admission');
  if (pacer.isDue()) await pacer.pause();
  if (subresource === undefined) await claim.take(next, old);
  const desired = definition.strategy.countsDroppedFields === true ? copyObject(next) : next;
  keepServerFields(parts, definition, subresource, { next, old });

  // A status update does not change the desired state, even if it changes annotations.
  if (subresource?.name !== 'status') bumpGeneration(definition, next, { old, desired });
  if (pacer.isDue()) await pacer.pause();
  const warn = (text: string): void => options.context?.warn(text);
  await paced(validateChanged(definition, next, old, subresource, warn), pacer, options.context?.signal);
  const { warnings } = subresource?.type === 'part' ? subresource : definition.strategy;
  for (const text of warnings?.(next, old) ?? []) warn(text);
  if (pacer.isDue()) await pacer.pause();
  return admitValidation(parts, target, { operation: 'UPDATE', object: next, old });
}

/** Copies from the old object the fields that this endpoint does not change. The recorded managers are kept. */
function keepServerFields(
  { clock }: RegistryParts,
  { strategy }: ResourceDefinition,
  subresource: Subresource | undefined,
  { next, old }: { readonly next: KubeObject; readonly old: KubeObject },
): void {
  const { managedFields } = metaOf(next);
  if (subresource === undefined) strategy.prepareForUpdate?.(next, old, clock.wallMs());
  else if (subresource.type === 'part') subresource.prepareForUpdate(next, old, clock.wallMs());
  keepForUpdate(next, old);
  if (managedFields === undefined) delete metaOf(next).managedFields;
  else metaOf(next).managedFields = managedFields;
}
