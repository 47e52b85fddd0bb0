import { ApiError } from '../errors.ts';

export const isNotFound = (error: unknown): boolean => error instanceof ApiError && error.code === 404;
export const isConflict = (error: unknown): boolean => error instanceof ApiError && error.reason === 'Conflict';
export const isAlreadyThere = (error: unknown): boolean =>
  error instanceof ApiError && error.reason === 'AlreadyExists';
/** Reports whether a create failed because its namespace is being deleted. */
export const isLeavingNamespace = (error: unknown): boolean =>
  error instanceof ApiError && error.details?.causes?.some(({ reason }) => reason === 'NamespaceTerminating') === true;

/** Waits for `work`; an error that `passes` accepts is ignored. */
export async function unless<T>(work: Promise<T>, passes: (error: unknown) => boolean): Promise<T | undefined> {
  try {
    return await work;
  } catch (error) {
    if (passes(error)) return undefined;
    throw error;
  }
}

/**
 * Waits for `work` and returns its failure, so that a status can report the progress before the failure is thrown.
 * Returns undefined on success.
 */
export const failureOf = (work: Promise<unknown>): Promise<unknown> =>
  work.then(
    () => undefined,
    (error: unknown) => error,
  );

/** Runs `work` on every item, at most `concurrency` at a time; the first failure is thrown when all have finished. */
export async function forEachBounded<T>(
  items: readonly T[],
  concurrency: number,
  work: (item: T) => Promise<unknown>,
): Promise<void> {
  let next = 0;
  const failures: unknown[] = [];
  const worker = async (): Promise<void> => {
    for (let i = next++; i < items.length; i = next++) {
      try {
        await work(items[i] as T);
      } catch (error) {
        failures.push(error);
      }
    }
  };
  await Promise.all(Array.from({ length: Math.min(concurrency, items.length) }, worker));
  if (failures.length > 0) throw failures[0];
}

/** Formats a time as metadata does: RFC 3339 with whole seconds. */
export { timestamp } from '../registry/object-meta.ts';
