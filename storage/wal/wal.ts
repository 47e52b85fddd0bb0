import type { Index } from '../../base/brand.ts';
import type { Entry, HardState, SnapshotMeta } from '../../raft/types.ts';

/** The contents of the log, after repairing a torn tail. */
export interface WalContent {
  /** Cluster and member id and format version, as written by `create`. */
  readonly metadata: Uint8Array;
  readonly hardState: HardState;
  /** The newest snapshot marker; entries follow its index without a gap. */
  readonly snapshot: SnapshotMeta;
  readonly entries: readonly Entry[];
  /** Bytes cut off a torn tail (0: it was clean). */
  readonly repairedBytes: number;
}

/** The write-ahead log. See limits.ts for its limits. Methods fail with DiskError or WalError. */
export interface Wal {
  /**
   * Appends in call order. With `sync`, resolves when this and all earlier appends are durable; one fdatasync covers
   * all queued appends (group commit). A failed sync fails this and every later append, and the member must stop. A
   * hard state alone without `sync` (a commit index update) is deferred until the next append or `close`.
   */
  append(
    records: {
      readonly hardState?: HardState | undefined;
      readonly entries?: readonly Entry[];
      readonly snapshot?: SnapshotMeta | undefined;
    },
    options: { readonly sync: boolean },
  ): Promise<void>;
  /**
   * Reads the entry `from`, which must be committed and durable, and those that follow it within about `spanBytes`.
   * Errors: NOT_FOUND if it is released; CORRUPT.
   */
  read(from: Index): Promise<readonly Entry[]>;
  /** Estimates the size on disk of the entries in (after, upTo] that are not released. */
  bytesBetween(after: number, upTo: number): number;
  /** Deletes the segments whose entries are all at or below `index`. Its snapshot marker must already be appended. */
  releaseTo(index: Index): Promise<void>;
  close(): Promise<void>;
}
