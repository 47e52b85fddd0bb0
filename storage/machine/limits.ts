/**
 * Limits of the replicated state machine. They affect the result of an entry, so they must be the same on every member.
 */
export const MACHINE_LIMITS = {
  /** Maximum number of learners; adding more fails with TOO_MANY_LEARNERS (etcd's --max-learners). */
  maxLearners: 1,
} as const;
