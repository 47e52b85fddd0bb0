/** The limits of comparing and giving up keys. */
export const KEY_LIMITS = {
  /** The key IDs in a provider's record. A sample has at most 50 kB, and the oldest is dropped. */
  samples: 12,
  /** The seeds that are counted in search of samples. Further ones are ignored. */
  countedSeeds: 256,
  /** How long a new key waits for masters that give no verdict, because they are down. */
  proposalMs: 15_000,
  /** How long a master reuses its verdict on a sample. Each call to a KMS may cost money. */
  verdictMs: 600_000,
  /** The same, while any master rejects that sample, or this one rejects any key. */
  disputedMs: 10_000,
  /** How often a master tries to update the record while other writes come first. It then waits for its next check. */
  attempts: 8,
  /** How long a command waits for all masters to confirm a loss. They notice one within 30 s. */
  confirmMs: 40_000,
  /** Objects that are read, or deleted, at once. */
  batch: 64,
  /** Objects that a one-line message names. The rest are counted. */
  namedObjects: 10,
} as const;
