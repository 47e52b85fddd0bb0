/** Bounds on patches. Source of the first two: apiserver endpoints/handlers/patch.go. */
export const PATCH_LIMITS = {
  /** More operations in one JSON patch are rejected with 413. */
  maxJsonPatchOperations: 10_000,
  /** The bytes that `copy` operations may add together; more is rejected with 422. */
  maxCopyBytes: 3 * 1024 * 1024,
  /** The fields and items that they may add together; more is rejected with 413. */
  maxCopiedValues: 100_000,
  /** The items that a JSON patch may shift by inserting into lists and removing from them; more is rejected with 413. */
  maxShiftedItems: 100_000_000,
  /**
   * The existing fields and items that a strategic merge patch may visit; more is rejected with 413. Only a patch that
   * names one large item many times gets there.
   */
  maxMergeVisits: 400_000,
} as const;
