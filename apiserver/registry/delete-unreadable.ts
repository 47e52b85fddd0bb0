import { conflict, notFound } from '../errors.ts';
import { withConversions } from '../scheme/remote-conversion.ts';
import type { StoredValue } from '../store/object-store.ts';
import { UnreadableValue } from '../store/unreadable.ts';
import { commit } from './commit.ts';
import { countWrite } from './counted-write.ts';
import { groupResource, staleConflict } from './object-meta.ts';
import { decodeStored } from './stored-form.ts';
import { type RegistryParts, storeCallOf, type WriteTarget } from './write-target.ts';

/**
 * Removes a value that cannot be decrypted or decoded, without admission or finalizers. Errors: ApiError; 409 if the
 * object is readable. Source: apiserver generic registry corrupt_obj_deleter.go.
 */
export async function deleteUnreadable(parts: RegistryParts, target: WriteTarget): Promise<void> {
  const { definition, namespace, name, options } = target;
  const key = parts.reads.keyOf(definition, namespace, name);
  const store = parts.caches.storeOf(definition);
  const stored = await store.getDamaged(key, storeCallOf(target));
  if (stored === undefined) throw notFound(groupResource(definition), name);
  if (stored.isUndecryptable !== true && (await isDecodable(parts, target, stored))) {
    const why = 'unsafe deletion is not allowed because the object is decodable from storage';
    throw conflict(
      groupResource(definition),
      name,
      `StorageError: invalid object, Code: 4, Key: ${key}, ResourceVersion: 0, AdditionalErrorMsg: ${why}`,
    );
  }
  if (options.dryRun === true) return;
  const { done } = await countWrite(parts, target, { before: stored }, () =>
    commit(parts, target, { key, expected: stored.revision, old: { metadata: { name } } }),
  );
  if (!done) throw staleConflict(definition, name);
}

/** Errors: ApiError if a conversion webhook fails, which says nothing about the value. */
async function isDecodable(
  { caches }: RegistryParts,
  { definition }: WriteTarget,
  stored: StoredValue,
): Promise<boolean> {
  try {
    await withConversions(() => decodeStored(definition, caches.storageOf(definition), stored));
    return true;
  } catch (error) {
    if (error instanceof UnreadableValue) return false;
    throw error;
  }
}
