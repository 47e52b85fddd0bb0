/** Limits of the `kms` provider. Sizes and the first three times are those of kube-apiserver. */
export const KMS_LIMITS = {
  defaultTimeoutMs: 3_000,
  /** How long a plugin's healthy status is reused. */
  statusMs: 20_000,
  /** How long writes continue after the plugin last named their key as its current one. */
  writeMs: 180_000,
  /** How long a failure is reused, so that requests do not multiply the calls to a failing plugin. */
  failureMs: 1_000,
  /** The interval at which a server checks its plugins. */
  pollMs: 5_000,
  /** Decrypted seeds in memory. Each start of an API server and each new key id adds one. */
  seedsBytes: 32 * 1024 * 1024,
  keyIdBytes: 1024,
  ciphertextBytes: 1024,
  annotationsBytes: 32 * 1024,
} as const;
