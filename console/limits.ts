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
  /**
   * Maximum number of objects per kind in a tree, and of events per namespace. A Pod that fails to start has several
   * events.
   */
  maxObjects: 500,
  maxEvents: 10_000,
  maxEventsOfObject: 20,

  /** Maximum number of versions per response, and of changed fields listed per version. */
  historyPage: 50,
  maxChanges: 12,
  maxValueLength: 120,
  /** Maximum number of fields, and of conditions, in a status summary. */
  maxStatusItems: 20,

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
