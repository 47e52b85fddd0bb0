/** The limits of declared members. */
export const DECLARED_LIMITS = {
  /** The pause between two decisions of a waiting member, and between attempts to promote it. */
  roundMs: 500,
  /** The timeout of a question that another member answers from its memory. */
  askMs: 3000,
  /** How long a shrink tries to reach a cluster. A new Pod may have no network until its policies are in place. */
  connectivityMs: 15_000,
  /** How long the check of a rolling update waits for members to return. The chart's Job tries twice. */
  rolloutMs: 15_000,
  /** How long the result of reading the archive is used, and the pause after a failed restore. */
  archiveMs: 10_000,
  /** The interval at which a running member without a leader asks whether its quorum can return. */
  quorumMs: 5000,
  /** The interval at which a running member rereads its declaration, and asks the members that are not connected. */
  surveyMs: 2000,
  /** The interval at which the leader checks that the archive still has its note of an unused request to restore. */
  renewNoteMs: 3_600_000,
  /** The interval at which an unchanged reason to wait is logged. */
  repeatMs: 30_000,
  /** A founder that has waited this long for the others decides again, since the declaration may have changed. */
  foundingMs: 30_000,
  /**
   * How long a member that was removed while it ran does not rejoin under an unchanged declaration. A scale-down
   * removes it before it stops it, and Helm's default timeout for an upgrade is this long.
   */
  removedMs: 300_000,
} as const;
