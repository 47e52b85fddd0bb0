import { ARCHIVER_LIMITS } from '../../../backup/limits.ts';

export const REVOCATION_LIMITS = {
  /** All revocations as JSON. The command rejects a further one. */
  revocationBytes: 512 * 1024,
  /** The recorded certificates. Further ones are not listed, and can still be revoked by their file or user. */
  certificates: 20_000,
  certificateBytes: 2_048,
  /** The certificates that one server remembers having recorded, and those that it has yet to record. */
  recordedBytes: 4 * 1024 * 1024,
  pendingBytes: 2 * 1024 * 1024,
  recordsPerRound: 100,
  /** The time between two deletions of expired certificates. */
  pruneMs: 3_600_000,
  /** The time in which a master reports a change of its own certificate. */
  reportMs: 3_000,
  /** How long the command waits for the masters to enforce a revocation. */
  confirmMs: 10_000,
  /** How long it then waits for a working backup to upload the masters' files. */
  archiveMs: ARCHIVER_LIMITS.filesMs + 2_000,
  /** How long a master may take to report the state of that backup. */
  metricsMs: 2_000,
  /** How long `keelson kubeconfig` tries to record its certificate. */
  recordMs: 3_000,
} as const;
