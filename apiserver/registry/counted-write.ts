import type { StoredValue, WriteResult } from '../store/object-store.ts';
import type { RegistryParts, WriteTarget } from './write-target.ts';

/** A key's value before and after a write. One that is absent does not exist. */
export interface ValueChange {
  readonly before?: StoredValue;
  readonly after?: Buffer;
  readonly isTerminating?: boolean;
}

/**
 * Runs a write of a request once its growth is admitted, and counts it. Every change of a stored object passes here.
 * Errors: ApiError 429, and those of `write`.
 */
export async function countWrite(
  { growth, caches }: RegistryParts,
  { definition, namespace, options: { context } }: WriteTarget,
  { before, after, isTerminating = false }: ValueChange,
  write: () => Promise<WriteResult>,
): Promise<WriteResult> {
  const objects = before === undefined ? 1 : after === undefined ? -1 : 0;
  const sizeBytes = (after?.length ?? 0) - (before?.value.length ?? 0);
  const { kv } = caches.storeOf(definition);
  const settle =
    context &&
    growth?.admit({
      context,
      definition: caches.storageOf(definition),
      namespace,
      kv,
      objects,
      sizeBytes,
      isTerminating,
    });
  let isWritten = false;
  try {
    const result = await write();
    isWritten = result.done;
    return result;
  } finally {
    settle?.(isWritten);
  }
}
