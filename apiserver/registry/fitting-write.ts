import { ApiError } from '../errors.ts';
import type { KubeObject } from '../scheme/json.ts';
import { withConversions } from '../scheme/remote-conversion.ts';
import { bytesForStore } from './stored-form.ts';
import type { WriteTarget } from './write-target.ts';

type Bytes = ReturnType<typeof bytesForStore>;

/**
 * Encodes an object and writes it. If the store rejects it as too large, it is written without its managedFields, which
 * can be as large as the rest; an apply needs them and fails instead. Source: apiserver endpoints/handlers
 * isTooLargeError. Errors: those of `write`.
 */
export async function writeFitting<T>(
  target: WriteTarget,
  object: KubeObject,
  write: (bytes: Bytes) => Promise<T>,
): Promise<{ readonly result: T; readonly bytes: Bytes }> {
  const bytes = await withConversions(() => bytesForStore(target.definition, object));
  try {
    return { result: await write(bytes), bytes };
  } catch (error) {
    const isTooLarge = error instanceof ApiError && error.code === 413;
    if (!isTooLarge || target.options.isApplied === true || object.metadata?.managedFields === undefined) throw error;
    delete object.metadata.managedFields;
    return writeFitting(target, object, write);
  }
}
