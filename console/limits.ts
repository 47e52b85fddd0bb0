/** Bounds of the console. */
export const CONSOLE_LIMITS = {
  /** Largest body that the browser may send, in bytes. */
  maxBodyBytes: 64 * 1024,
  maxConnections: 256,
  requestMs: 30_000,

  /** Browsers that are signed in; the one that was idle longest is signed out for a new one. */
  maxSessions: 64,
  /** A browser that asks for nothing is signed out after this. */
  sessionIdleMs: 12 * 3_600_000,

  /** The limits of a request to an API server: for all attempts, and before a read is repeated on another server. */
  apiMs: 20_000,
  apiAttemptMs: 3_000,
  /** Before a repeatable request is tried again when no server could answer it. */
  apiPauseMs: 50,
  maxApiSockets: 16,
  /** Largest answer of an API server, in bytes. */
  maxAnswerBytes: 64 * 1024 * 1024,

  /** Kinds are read from the API server again after this. */
  kindsMs: 15_000,
  /** Lists that a tree asks for at the same time. */
  parallelLists: 8,
  /** Objects of one kind in a tree, and events of a namespace: a Pod that does not start has several. */
  maxObjects: 500,
  maxEvents: 10_000,
  maxEventsOfObject: 20,

  /** Versions of an object in one answer, and changed fields that are listed of one. */
  historyPage: 50,
  maxChanges: 12,
  maxValueLength: 120,
  /** Fields, and conditions, in the summary of a status. */
  maxStatusItems: 20,

  /** How long a confirmed right to see the members counts while no API server can confirm it. */
  membersRightMs: 5 * 60_000,
  /** How long a member may take to report its state, and how long that report is reused. */
  memberMs: 1_000,
  memberStateMs: 500,
} as const;
