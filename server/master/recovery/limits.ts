/** The limits of the step that begins a generation. */
export const RECOVERY_LIMITS = {
  /** How long it waits for an archive's first response, and for all evidence. The masters check the archive later. */
  contactMs: 5_000,
  evidenceMs: 60_000,
  /** How long a check for a running cluster waits for an archive's first response, and for its end after that. */
  responseMs: 30_000,
  checkMs: 10 * 60_000,
  /** How often the masters try such an archive, how long each attempt may take, and when they give up. */
  catchUpMs: 5_000,
  catchUpEvidenceMs: 3_600_000,
  catchUpEndMs: 30 * 24 * 3_600_000,
  /** The longest pause after they have failed to apply what it has. */
  catchUpRetryMs: 30_000,
  /** Maximum number of older sets of files that are searched for the key that opens a point's settings. */
  olderFileSets: 1_024,
  /** How long a stopped master's store may take to load its values and replay its log. */
  replayMs: 10 * 60_000,
  /** How long a resumed master waits for a quorum. Its unit then starts it again. */
  quorumMs: 10 * 60_000,
  /** The objects that the text of a plan names for one effect; fewer of the Pods that controllers replace. */
  listedObjects: 100,
  listedPods: 5,
  /** The kinds whose counts it shows. */
  listedKinds: 100,
  /** The number of values that are read from a member, or written to it, at once. */
  pageKeys: 64,
} as const;
