import { assert } from '../../base/assert.ts';

/** Limits of one watch cache. */
export const CACHE_LIMITS = {
  /** Events younger than this are kept so that watchers can resume. Source: cacher DefaultEventsHistoryWindow. */
  historyWindowMs: 75_000,
  /** This many events are kept regardless of age, as far as they fit into this size. */
  minHistoryEvents: 500,
  minHistoryBytes: 1024 * 1024,
  /**
   * Beyond this count or byte size, the oldest events are dropped. Watchers from before then read the store's own
   * history.
   */
  maxHistoryEvents: 100_000,
  maxHistoryBytes: 128 * 1024 * 1024,
  /** A master's processes divide that size for Secrets, ConfigMaps and custom resources, but not below this. */
  minDividedHistoryBytes: 32 * 1024 * 1024,
  /** The histories of all caches have this part of the server's memory limit, and at most this size. */
  historiesShare: 1 / 16,
  maxHistoriesBytes: 256 * 1024 * 1024,
  /** The interval at which a history without new events drops its old ones. */
  historySweepMs: 15_000,
  /**
   * Maximum number of events read from the store's history for a watcher that starts before the window. Beyond it, the
   * watcher gets 410.
   */
  maxStoreHistoryEvents: 20_000,
  storeHistoryTimeoutMs: 15_000,
  /** Watchers by name that read the history of their own key at the same time. Further ones get 410. */
  maxKeyHistoryReads: 8,
  /** How long those events are kept for other watchers. */
  storeHistoryKeptMs: 10_000,
  /** How long a read waits for the cache to catch up with the store. */
  freshTimeoutMs: 3_000,
  /** The interval between progress requests while a reader waits. */
  progressIntervalMs: 100,
  /**
   * A store watch that ignores progress requests for this long is moved to another member. The timeout doubles each
   * time that this does not help.
   */
  silenceMs: 1_000,
  maxSilenceMs: 30_000,
  /** The minimum and maximum delay before a failed store call is retried. The delay doubles each time. */
  minBackoffMs: 50,
  maxBackoffMs: 2_000,
  /** How long a read waits for a cache that is being filled. */
  readyTimeoutMs: 30_000,
  /** Keys in one read without their values. */
  keysPerPage: 10_000,
  /** Objects in one chunk of the order index; a full one is split. */
  orderChunk: 512,
  /** Fewer objects or events than this are scanned instead of indexed. */
  minIndexedObjects: 500,
  /** Labels that one cache indexes. Fields need no limit, because a kind has few. */
  maxLabelIndexes: 8,
  /** Attributes by which the events of one history are indexed. */
  maxEventIndexes: 8,
  /** A cache of this size builds the indexes of its kind's `indexedFields` without waiting for a list. */
  largeObjects: 5_000,
  /** An index that no list has used for this long is dropped. */
  idleIndexMs: 3_600_000,
  /** The objects that were written last stay whole up to this size, so a smaller cache packs nothing. */
  wholeBytes: 128 * 1024 * 1024,
  /** Packing a smaller object would save little. */
  minPackedBytes: 1024,
  /** An object stays whole if its differences from a sibling exceed this share of its size. */
  maxDeltaShare: 0.25,
  /** Number of families whose model is remembered. When it is reached, all get new models. */
  models: 2_048,
  /** The caches of all processes together keep evictable objects in this part of the memory, and at most this size. */
  valuesShare: 1 / 16,
  maxValuesBytes: 128 * 1024 * 1024,
  /** The caches that only clients use have this part of the memory for what they keep of every object. */
  objectsShare: 1 / 8,
  /** A new one must leave this many times its size free, so that it is not closed again as soon as it grows. */
  growthFactor: 0.25,
  /** The memory of a whole object beside its bytes, and the assumed memory for each object of a new cache. */
  entryBytes: 400,
  objectBytes: { keys: 256, summaries: 768 },
  /** The memory for the measured values of `objectBytes`. */
  objectSizesBytes: 64 * 1024,
  /** How long the count of a resource's objects decides whether they are cached. */
  countKeptMs: 10_000,
  /** The interval at which the caches are compared with the budget. */
  budgetCheckMs: 1_000,
  /** A summary would save little on a smaller object. Each selectable field adds to that size. */
  minEvictedBytes: 512,
  summaryFieldBytes: 64,
  /** One reader loads this much from the store at a time, or one larger object. */
  loadBytes: 1024 * 1024,
  loadObjects: 256,
  /** The assumed size of a value of which only the key was read. */
  unknownValueBytes: 1024 * 1024,
  /** A cache without subscribers is dropped after one to two of these periods without a read. */
  idleCacheMs: 300_000,
  /** A longer response of the store is applied in parts of about this many changes. A revision is never split. */
  changesPerStep: 64,
} as const;

assert(
  CACHE_LIMITS.progressIntervalMs < CACHE_LIMITS.silenceMs && CACHE_LIMITS.silenceMs * 2 < CACHE_LIMITS.freshTimeoutMs,
  'a read must outlast a watch that stands still',
);
assert(
  CACHE_LIMITS.maxBackoffMs < CACHE_LIMITS.freshTimeoutMs,
  'a read that comes when an outage is over must outlast the pause',
);
assert(CACHE_LIMITS.minHistoryEvents < CACHE_LIMITS.maxHistoryEvents, 'the history must be able to shrink');
assert(
  CACHE_LIMITS.progressIntervalMs < CACHE_LIMITS.freshTimeoutMs,
  'progress must be asked for before a wait is given up',
);
