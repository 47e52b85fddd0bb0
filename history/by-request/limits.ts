const MIB = 1024 * 1024;

/** Limits of an undelete or a revert by ordinary requests. */
export const REQUEST_LIMITS = {
  requestMs: 60_000,
  /** Requests at once. */
  concurrency: 16,
  /** Objects of one resource and namespace that are read one by one. For a further one, all are listed. */
  singleReads: 8,
  /** The cluster's objects that one plan keeps. With more, it is rejected. */
  presentBytes: 1024 * MIB,
  /** Objects in one undelete, and their recorded size. */
  undelete: { objects: 250_000, bytes: 512 * MIB },
  /** A selection without a start searches this far back, as in a store's own history. */
  selectionMs: 600_000,
  /** How much earlier a change of another resource may be recorded, and how long that takes after an interruption. */
  swapMs: 1_000,
  catchUpMs: 5_000,
  /** The earlier UIDs that a restored object keeps. */
  formerUids: 5,
  /** Objects that a plan tries in a dry run, to show what admission changes. */
  rehearsedObjects: 200,
  /** Creations that fail for a passing reason are repeated at this interval, until none has succeeded for `stallMs`. */
  retryMs: 1_000,
  stallMs: 120_000,
  /** Attempts of an update while controllers keep changing the object. */
  updateAttempts: 10,
  /** The time that controllers get to delete what was written, before it is read back. */
  readBackMs: 1_000,
  /** How long claims may take to be bound, and how often they are read. The binder retries every 15 s. */
  bindMs: 60_000,
  pollMs: 250,
  /** Missing permissions, and changed fields of one object, that a message names. */
  named: 10,
  /** How long a command waits for the archive to get a recent change, if the archive's end is not older than `staleMs`. */
  archiveLagMs: 12_000,
  staleMs: 90_000,
  /** A recording that ends this long ago has stopped: it writes at least every 10 s. */
  stoppedMs: 20_000,
} as const;
