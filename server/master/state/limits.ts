import { HOST_LIMITS } from '../../host/limits.ts';

/** The limits for creating and joining a cluster. */
export const MASTER_LIMITS = {
  ...HOST_LIMITS,
  /** How long a token is valid unless --ttl is given. */
  tokenTtlMs: 24 * 3_600_000,
  /** How long an expired token is kept, so that its use is reported as expired rather than unknown. */
  expiredTokenMs: 7 * 24 * 3_600_000,
  /** Each master issues its own certificates, valid from five minutes before; clocks must agree well within that. */
  maxSkewMs: 2 * 60_000,
  /** Maximum number of concurrent join requests per master. Further requests get 429. */
  joinRequests: 16,
  /** The maximum size of a response from a master. */
  responseBytes: 16 * 1024 * 1024,
  /** How long a joining master waits for other joins, and how long it may take to catch up. */
  joinMs: 10 * 60_000,
  /** How often an empty machine asks the others for their state. */
  discoveryMs: 500,
  /** How long a master tries to read the token for such a request. It is less than `callMs`, so the cause arrives. */
  discoveryReadMs: 3_000,
  /** How long an empty machine waits for the others. */
  formationMs: 24 * 3_600_000,
  /** How long a moving master waits for a copy of itself to respond at its old address. */
  oldAddressMs: 3_000,
  /** How long the join lock outlives a master that died while it joined. */
  lockSeconds: 15,
  /** How much the masters' own records may add to a store that has reached its quota. */
  reserveBytes: 16 * 1024 * 1024,
  /** How long a command waits for one master to respond, and how often it reads its own certificate again. */
  respondMs: 5_000,
  rereadMs: 500,
  /** How often a running master checks the files in its directory. */
  fileCheckMs: 10_000,
  /** How long a command tries to queue an audit event in the store, before it uses the directory. */
  auditCallMs: 2_000,
  /** How long a queued audit event waits for its own master, before another records it. */
  auditTakeoverMs: 10_000,
  /** How long a master without an audit log leaves a queued event to the others. */
  auditKeepMs: 24 * 3_600_000,
  /** Maximum queued audit events. Beyond it, the store's oldest are dropped, and a directory takes no more. */
  auditEvents: 256,
  /** Maximum length of a message or an annotation in those events. */
  auditTextChars: 1_024,
} as const;

/** The limits of one HTTP request to a master. */
export const MASTER_REQUEST = { timeoutMs: MASTER_LIMITS.callMs, maxBytes: MASTER_LIMITS.responseBytes } as const;
