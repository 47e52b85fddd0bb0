const MIB = 1024 * 1024;

/** The limits of the archiver. Tests and the simulator use smaller ones. */
export const ARCHIVER_LIMITS = {
  /** How often the archiver looks for work while it has any. An idle one waits for an entry, or for `segmentMs`. */
  tickMs: 100,
  /** The minimum time between two segments, unless a full one is waiting. It bounds the writes that can be lost. */
  segmentMs: 1000,
  segmentBytes: 8 * MIB,
  /** Entries that are not archived yet, per member. Beyond it the oldest are dropped, and a new base is needed. */
  tailBytes: 64 * MIB,
  /** The unit in which the tail is allocated and released. */
  blockBytes: MIB / 4,
  /** An entry whose writes are larger, such as the deletion of a huge range, is archived as its command. */
  entryBytes: 16 * MIB,
  /** A base is due when the log since the last one exceeds both that base and this size. */
  leastLogBytes: 64 * MIB,
  /** The size that each segment adds to that log besides its content, because a restore pays for every request. */
  requestBytes: 32 * 1024,
  /** A smaller base is also due when its chain is this long and this old, so that an audit lists only one page. */
  quietSegments: 950,
  quietMs: 3_600_000,
  /** An idle leader writes a segment this often, with the renewals since the last, or to record that nothing changed. */
  heartbeatMs: 60_000,
  /** How often the leader checks that the objects of the current chain exist, and how much of it is read each time. */
  auditMs: 60_000,
  scrubObjects: 256,
  scrubBytes: 32 * MIB,
  /** Of those objects, the segments that have been read before. */
  scrubAgain: 8,
  /** One audit in so many lists all timelines in any case, and one in so many the logs of earlier timelines. */
  auditsPerListing: 60,
  auditsPerRival: 10,
  /** How often the leader applies the retention, at most, and how long it waits after its start. */
  pruneMs: 3_600_000,
  firstPruneMs: 3_600_000,
  /** How often a follower checks the archive. It uploads entries itself that the leader has left for this long. */
  followerMs: 10_000,
  /** How long it waits for the leader to name its last upload, before it lists the archive instead. */
  askMs: 1000,
  /** How often the leader looks for changed certificates and keys. */
  filesMs: 5000,
  /** The pause after a failed request, and after a failed base. */
  retryMs: 500,
  baseRetryMs: 10_000,
  /** How long a new timeline's record must last before it is used, on a store that ignores conditional writes. */
  claimMs: 5000,
  /** How long a stopping member may take to upload its last entries. */
  closeMs: 3000,
};

export type ArchiverLimits = Readonly<typeof ARCHIVER_LIMITS>;

export const ARCHIVE_LIMITS = {
  /** The part of a process's memory for the values of a replay that needs the state machine. */
  replayCacheShare: 1 / 32,
  /** A file is synced in steps of this size, because one large sync would stall a log on the same disk. */
  fileSyncBytes: 32 * 1024 * 1024,
  /** A reader rejects a larger chunk instead of allocating it. */
  maxChunkBytes: 256 * MIB,
  /** The size of a chunk of a base, and of a write to the backend during a replay. */
  batchRows: 4096,
  batchBytes: MIB,
  /** Higher qualities take several times as long for a few percent. */
  brotliQuality: 2,
  /** A large chunk is stored uncompressed unless compression saves this share of it. */
  leastSaving: 1 / 8,
  /** A smaller chunk costs less on the calling thread than a round trip to another. */
  inlineBytes: 16 * 1024,
  /** Segments that a replay downloads ahead, and their total size. */
  prefetchSegments: 16,
  prefetchBytes: 32 * MIB,
  /** Chunks that a replay decompresses ahead. */
  chunksAhead: 2,
  /** The bases before its target that a restore considers, in case the nearest are damaged. */
  basesTried: 3,
  parallelDeletes: 16,
  /** The names that are listed at once where only the start of a folder matters. */
  pageNames: 1000,
  /** The newest sets of files that a restore considers and that pruning keeps. */
  fileSets: 3,
  /** The causes of failure that a job remembers having logged. It forgets the oldest. */
  loggedCauses: 16,
} as const;

export const INDEX_LIMITS = {
  /** The segments that one index describes, and their stored size. */
  runSegments: 100,
  runBytes: 8 * MIB,
  /** How often the writer looks at its archiver's counts, the uploads that make it list, and its pause after a failure. */
  checkMs: 1000,
  dueBytes: 64 * MIB,
  retryMs: 60_000,
  /** The names in the first listing of a timeline. Those of a long log are not needed. */
  firstNames: 200,
  /** The objects that are read at once. */
  indexesAtOnce: 8,
  sourcesAtOnce: 8,
  /** The sources that a reader loads together, and those that it keeps. */
  batchBytes: 16 * MIB,
  cacheBytes: 64 * MIB,
  /** A reader replays a span after it has read so many times its size. */
  rereads: 3,
} as const;

export const CLOCK_LIMITS = {
  /** A smaller change of the clock, or difference between two members, is not a jump. */
  stepMs: 1000,
  /** A running cluster records a point at least this often. */
  silenceMs: 90_000,
  /** A cluster that has uploaded nothing for this long has stopped, even if the clocks differ. */
  overMs: 600_000,
  /** How long the archive is watched for a cluster that writes all the time, and the pause between two listings. */
  watchMs: 2000,
  pollMs: 250,
  /** The heartbeat of masters, for which their restore has to wait. */
  masterHeartbeatMs: 10_000,
  /** The time that a heartbeat may take to appear in the archive. */
  uploadMs: 5000,
} as const;

export const S3_LIMITS = {
  /** Larger objects are uploaded in parts of this size. With S3's 10,000 parts, a base may have 156 GiB. */
  partBytes: 16 * MIB,
  /** After this long without progress, a request is sent again on a new connection while the first one continues. */
  stallMs: 2000,
  /** A connection that transfers nothing for this long fails. */
  idleMs: 10_000,
  /** The same for the completion of an upload in parts, during which some servers are silent for minutes. */
  completionMs: 480_000,
  /** Sent bytes that may wait in buffers, where their progress is invisible, and the slowest rate at which they leave. */
  bufferedBytes: 4 * MIB,
  slowestBytesPerMs: 64,
  /** The unit in which a body is written. Each counts as progress. */
  sliceBytes: 64 * 1024,
  /** The unit in which a body is hashed between other work, and the smallest upload that measures the link. */
  stepBytes: MIB,
  /** The limit for obtaining a role's credentials, and how long a failure to do so is remembered. */
  credentialsMs: 30_000,
  credentialsRetryMs: 5000,
  /** The limit of one attempt, however steadily bytes arrive. The body of a download is exempt. */
  attemptMs: 600_000,
  /** A member soon starts over, so it makes few attempts. A command makes more, once the server has responded. */
  attempts: 4,
  commandAttempts: 9,
  /** A later request of an upload in parts is repeated for this long, because its failure loses the earlier parts. */
  patienceMs: 300_000,
  patientRetry: { firstMs: 1000, longestMs: 15_000 },
  /** If an upload is gone at its completion, its object is awaited for as long as the upload took, but at least this. */
  leastAppearMs: 20_000,
  /** The least pause after 429. R2 allows one write of a key in each second. */
  throttledMs: 1000,
  /** Keys per page of a listing, which is S3's maximum. */
  pageKeys: 1000,
  /** A listing fails after this many consecutive pages without a key. Deleted versions cause such pages. */
  emptyPages: 1000,
  firstRetryMs: 100,
  /** The largest listing or error document that is read. */
  documentBytes: 8 * MIB,
} as const;

export const MIRROR_LIMITS = {
  /** Revisions that are proposed at once. */
  window: 500,
  callMs: 10_000,
  retryMs: 1000,
  /** How often the store is asked for its revision, and how long the answer shows that the copy is current. */
  probeMs: 1000,
  freshMs: 5000,
  /** How often the store is asked whether its users and roles have changed. Each change costs a snapshot. */
  authMs: 10_000,
  /** A watch is replaced if the store is ahead and the copy has not moved for this long. */
  silenceMs: 15_000,
  /** The minimum time between two removals of leases without keys. */
  sweepMs: 15_000,
  /** The size of one request when the copy is compared with the store. */
  pageKeys: 2000,
  pageBytes: 4 * MIB,
  /** The newest timelines in which the history of a new copy is looked for. */
  timelinesTried: 3,
  /** A greater lag is unhealthy, as in the alert KeelsonBackupBehind. */
  healthyLagMs: 60_000,
  /** How often the reason is logged while the backup is unhealthy. */
  reminderMs: 60_000,
  /** A connection to the metrics that is silent for this long is closed. */
  httpIdleMs: 120_000,
  /** Each of the copy's caches, and its log in memory. It has no clients, and is rarely read. */
  cacheBytes: 8 * MIB,
  /** The history that the copy keeps, and so each base. The log has every revision regardless. */
  historyMs: 300_000,
} as const;
