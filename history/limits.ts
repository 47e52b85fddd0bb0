const MIB = 1024 * 1024;

/** Limits of history, diff and undelete. */
export const PAST_LIMITS = {
  /** Requests at once on one server, for one user and in total. More get 429; system:masters has no total. */
  requestsOfUser: 4,
  requests: 16,
  /** A request fails with 504 after this long. */
  requestMs: 600_000,
  /** One request at a time reads the archive. The others wait this long for their turn, and then get 429. */
  archiveTurnMs: 30_000,
  /** How long a request waits for the archive to reach the store's oldest revision. */
  archiveLagMs: 5_000,
  /** The pause between two checks of either, and between two progress requests of a watch. */
  pollMs: 100,
  /** A search opens no further part of the archive after this long; for a history without a start, sooner. */
  searchMs: 120_000,
  quickSearchMs: 10_000,
  /** How far in the future a client's time may be, because clocks differ. */
  clockSkewMs: 60_000,

  /** Versions in a history by default, and at most. */
  versions: 20,
  maxVersions: 1_000,
  /** The stored size of the objects in a response. Later objects are left out, and the response says so. */
  responseBytes: 24 * MIB,
  /** The size of one key's versions that are kept of one span. Older ones end the search. */
  versionBytes: 64 * MIB,
  /** An object that was written within this time of its creationTimestamp counts as new. */
  creationMs: 15_000,
  /** The deleted keys that a list of changes keeps, to recognize undeletes. A new one evicts the oldest. */
  deletedKeyBytes: 8 * MIB,
  /** Deletions that a listing examines, and objects that it returns. */
  examinedDeletions: 10_000,
  listedDeletions: 500,

  /** Objects that a forecast reads. With more, the request is rejected. It does not keep longer annotations. */
  forecastObjects: 500_000,
  forecastAnnotationLength: 1_024,
  /** Generated objects that one line of consequences names. The others are counted. */
  listedNames: 20,

  /** The forecast of a restore: its time for each pass over the point, and for all later histories together. */
  pointMs: 10_000,
  laterMs: 30_000,
  /** The differences of one history in memory. What exceeds one of these three limits is reported as unknown. */
  laterBytes: 256 * MIB,
  /** A second budget, for custom resources and the kinds that are only counted. The largest kind is given up first. */
  countedBytes: 128 * MIB,
  /** Objects that it names for one effect, and the length of each one's detail. The other objects are counted. */
  affectedObjects: 10_000,
  detailLength: 512,
  /** Objects of one kind that can still be named when other kinds have reached that limit. */
  affectedOfKind: 20,
  /** Examples of each thing that a machine still has. */
  leftoverExamples: 2,

  /** Deletions in the period of a selection. More are rejected. */
  selectedDeletions: 100_000,
  /** Objects in one undelete, and their stored size. More is rejected before anything is written. */
  undeleteObjects: 50_000,
  undeleteBytes: 256 * MIB,
  /** One transaction stays within etcd's defaults of 128 operations and 1.5 MiB. */
  batchObjects: 100,
  batchGuards: 20,
  batchBytes: 0.75 * MIB,
  /** Attempts of a transaction whose objects keep changing, or that the store does not confirm. */
  writeAttempts: 20,
  /** The time that controllers get to observe one wave before the next is written. */
  settleMs: 250,
  /** Concurrent reads of single objects. */
  reads: 16,
  /** Objects that an audit annotation names. */
  auditedObjects: 200,
  /** Objects that are decoded before other requests get a turn. */
  objectsPerTurn: 200,
} as const;
