const MIB = 1024 * 1024;

/** The console's limits. */
export const CONSOLE_LIMITS = {
  /** Largest body that the browser may send, in bytes. */
  maxBodyBytes: 64 * 1024,
  /** The same for a sign-in, whose token may be as long as the headers that an API server accepts. */
  maxSignInBytes: 1024 * 1024,
  maxConnections: 256,
  requestMs: 30_000,

  /** Maximum number of sessions. A new session evicts the one that has been idle longest. */
  maxSessions: 64,
  /** A session expires after this long without a request. */
  sessionIdleMs: 12 * 3_600_000,

  /** How long the list of kinds is cached. */
  kindsMs: 15_000,
  /** Maximum number of concurrent list requests for one tree. */
  parallelLists: 8,
  /** The objects of one tree, and its events, in bytes of JSON: up to about 100,000 and 30,000. Lists end there. */
  treeBytes: 32 * MIB,
  eventBytes: 8 * MIB,
  maxEventsOfObject: 20,

  /** Maximum number of versions per response, and of changed fields listed per version. */
  historyPage: 50,
  maxChanges: 12,
  maxValueLength: 120,
  /** Maximum number of fields, of containers and of conditions in a status summary. */
  maxStatusItems: 20,

  /** Maximum number of changes per response, and the size of each one's diff in characters. */
  changesPage: 100,
  maxDiffLength: 20_000,
  /** Requests that read the archive at once. Each replays a part of it. */
  archiveReaders: 2,
  /** How long a request about the past waits for its turn, and the pause between its attempts. */
  pastTurnMs: 60_000,
  pastRetryMs: 500,
  /** The plans of reverts that wait for a confirmation. A new one evicts the oldest. */
  offerBytes: 64 * MIB,

  /** Maximum number of rows in each table of the usage. */
  maxUsageRows: 15,

  /** How long a confirmed right to see the members stays valid while no API server can confirm it again. */
  membersRightMs: 5 * 60_000,
  /** How long a member may take to report its state, and how long that report is reused. */
  memberMs: 1_000,
  memberStateMs: 500,
  /** The timeout of each request for the state of the backup, and how long that state is reused. */
  backupMs: 3_000,
} as const;
