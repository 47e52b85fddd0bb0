import { assert } from '../../base/assert.ts';

/** The limits of the backend. */
export const BACKEND_LIMITS = {
  /** How long consecutive scans may block the event loop before yielding. One scan may overrun it. */
  scanTurnMs: 2,
  /** Queued writes are merged into one RocksDB batch up to this size. */
  maxBatchBytes: 4 * 1024 * 1024,
  /** Maximum size of queued writes. A write beyond it fails with code IO and has no effect. */
  maxQueuedBytes: 512 * 1024 * 1024,
  /** Size of a RocksDB memtable. It determines how much a restart replays and the size of the first table files. */
  writeBufferBytes: 8 * 1024 * 1024,
  /** Cache for the blocks of table files. */
  blockCacheBytes: 64 * 1024 * 1024,
  /** Number of memtables: one is active and the others wait to be flushed. When all are full, writes wait. */
  writeBuffers: 3,
  /** Size of the memtable for the keyspaces other than revisions, which are small. */
  othersBufferBytes: 1024 * 1024,
  /** Threads that flush memtables and run compactions. */
  backgroundThreads: 2,
  /**
   * A compaction's output file is synced every `earlySyncBytes`, and its size is polled every `earlySyncMs`. Whether a
   * compaction is running is polled every `compactionLookMs`.
   */
  earlySyncBytes: 8 * 1024 * 1024,
  earlySyncMs: 25,
  compactionLookMs: 50,
  /** How many of the newest files may be growing: one for each thread and column family. */
  growingFiles: 4,
  /** A database is deleted in steps of about this size, with a pause after each. */
  removedAtOnceBytes: 16 * 1024 * 1024,
  removePauseMs: 10,
  /** Bytes and rows to read per call during a full scan. Each call blocks the event loop. */
  scanBytes: 256 * 1024,
  scanRows: 4096,
  /** A smaller database is read whole on the calling thread, which takes less time and memory than starting another. */
  leastThreadedBytes: 16 * 1024 * 1024,
  /** The same while a client waits. A thread's start and its compilers take about as long as the read of this much. */
  leastAwaitedThreadedBytes: 128 * 1024 * 1024,
  /** The descriptors of an open checkpoint: one for each of the 64 shards of RocksDB's file cache, and the thread's. */
  checkpointFiles: 72,
  /** The reading thread's young generation, which bounds its garbage, and how much nicer it is than the process. */
  threadYoungMiB: 6,
  threadNiceness: 5,
  /** The items of a stream that are requested before its consumer needs them. */
  itemsAhead: 3,
  /** Longer keys take a slower path through the binding. */
  shortKeyBytes: 2048,
  /** Maximum size of a pack of rows. A value that is not cached costs the read of its whole pack. */
  packBytes: 8 * 1024,
  /** Keys of packs in one chunk of their list in memory. */
  chunkPackKeys: 1024,
  /** Keys that one pool thread looks up at a time, and the maximum number of such threads. */
  lookupKeys: 16,
  maxLookupThreads: 8,
  /** A purge writes when it has this many operations or bytes. */
  purgeOps: 512,
  purgeBytes: 1024 * 1024,
  /** How many packs are read at a time when their rows change. */
  rewriteBounds: { limit: 64, maxBytes: 512 * 1024 },
} as const;

assert(BACKEND_LIMITS.maxBatchBytes <= BACKEND_LIMITS.maxQueuedBytes, 'maxBatchBytes must not exceed maxQueuedBytes');
