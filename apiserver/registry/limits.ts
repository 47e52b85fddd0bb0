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
  /** After this many attempts, a write verifies only its namespace, its CRD and its quotas. */
  verifiedAttempts: 3,
  /** Dependencies without a marker that one write compares. etcd allows 128 compares by default. */
  comparedObjects: 16,
  /** The transactions that are sent together for the quotas of one namespace: at first, and at most. */
  firstQuotaRound: 16,
  quotaRound: 128,
  /** A writer that loses this many races for a quota in a row requests a turn: for so many attempts, and at most so long. */
  quotaLosses: 2,
  quotaTurnAttempts: 2,
  quotaTurnMs: 2_000,
  /** How long a write waits to be charged. Source: apiserver admission/plugin/resourcequota. */
  quotaWaitMs: 10_000,
  /** How long it waits for the controller to count a new quota, and how often it looks. */
  quotaCountMs: 5_000,
  quotaPollMs: 5,
  /** The quotas that are remembered until a watch cache has them. */
  knownQuotaBytes: 4 * 1024 * 1024,
  /** How long an update or deletion that loses to concurrent writers is repeated, before it fails with 504. */
  contendedWriteMs: 60_000,
  /** How long such a write keeps the next one for the same object waiting. */
  writeTurnMs: 1_000,
  /** The writes that are remembered until a watch cache has them. */
  ownWriteBytes: 4 * 1024 * 1024,
  /** Objects deleted at the same time by one deletecollection. */
  deleteCollectionWorkers: 16,
} as const;
