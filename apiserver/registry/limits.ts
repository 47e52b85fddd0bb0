/** Limits of the registry. */
export const REGISTRY_LIMITS = {
  /** From this many concurrent linearizable reads of single objects, they share one read of the store's revision. */
  sharedReads: 4,
  /** Number of names tried for a generateName before 409. Source: apiserver maxNameGenerationCreateAttempts. */
  generateNameAttempts: 8,
  /** A generateName is cut to this before five characters are added. Source: apiserver storage/names. */
  generateNameBase: 58,
  /** Maximum number of attempts for a creation, or a controller's edit, that loses to concurrent writers. */
  updateAttempts: 20,
  /** How long an update or deletion that loses to concurrent writers is repeated, before it fails with 504. */
  contendedWriteMs: 60_000,
  /** How long such a write keeps the next one for the same object waiting. */
  writeTurnMs: 1_000,
  /** The writes that are remembered until a watch cache has them. */
  ownWriteBytes: 4 * 1024 * 1024,
  /** Objects deleted at the same time by one deletecollection. */
  deleteCollectionWorkers: 16,
} as const;
