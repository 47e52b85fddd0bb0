/**
 * The interface to the durable ordered map that holds the applied state. `rocks.ts` implements it on RocksDB. The
 * simulator's in-memory implementation loses exactly what RocksDB would lose in a crash. Both pass
 * `test/storage/backend/suite.ts`.
 */

import type { PackKeys } from './pack-keys.ts';

/**
 * The keyspaces, each with its own one-byte prefix. The main ones map:
 * - `revision`: 8 B main BE + 8 B sub BE [+ 't' for a tombstone] -> encoded KeyValue (only the key for a tombstone)
 * - `lease`: 8 B id BE -> encoded lease
 * - `meta`: name -> bytes (applied index and term, compact revision, conf state, format …)
 * - `member`: 8 B id BE -> encoded member record
 */
export type Keyspace = 'revision' | 'lease' | 'meta' | 'member' | 'alarm' | 'auth';

/**
 * The order of a database's keyspaces, fixed at creation. Every batch writes a `meta` row. If that row sorts before the
 * revisions (`mixed`) or after them (`revisionsFirst`), table files overlap and compactions rewrite old revisions. With
 * revisions in their own column family (`revisionsApart`), their files never overlap and are moved without rewriting.
 * Only that order is written; the others are read for their conversion.
 */
export type KeyOrder = 'mixed' | 'revisionsFirst' | 'revisionsApart';

export type BackendOp =
  | {
      readonly op: 'put';
      readonly space: Keyspace;
      readonly key: Uint8Array;
      readonly value: Uint8Array;
    }
  | { readonly op: 'delete'; readonly space: Keyspace; readonly key: Uint8Array };

export interface BackendRow {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/**
 * A point-in-time view, unaffected by later writes. It must be closed. Rows are returned in byte order of their keys.
 */
export interface BackendView {
  /** Returns rows of `space` in [from, to), at most `limit` rows or about `maxBytes`. No `to` means the end. */
  scan(
    space: Keyspace,
    range: { readonly from?: Uint8Array; readonly to?: Uint8Array; readonly limit: number; readonly maxBytes: number },
  ): Promise<readonly BackendRow[]>;
  close(): Promise<void>;
}

/**
 * Work on a whole view, which may run on another thread. That thread imports it from `module`, a URL, under `name`. The
 * setup, requests and responses must survive a structured clone, and the reader must not keep a response's buffers.
 */
export interface ViewReader<Setup, Request, Response> {
  readonly module: string;
  readonly name: string;
  start(view: BackendView, setup: Setup): (request: Request) => Promise<Response>;
}

/** A view for reading the whole store (`frozen.ts`). Closing it, or its backend, fails its readers with CLOSED. */
export interface FrozenView extends BackendView {
  /** Returns a function that sends a request to a new reader. It handles its requests one at a time, in order. */
  start<Setup, Request, Response>(
    reader: ViewReader<Setup, Request, Response>,
    setup: Setup,
  ): (request: Request) => Promise<Response>;
}

/**
 * A durable ordered map. Methods fail with DiskError (io/interfaces.ts). After one write fails, all later writes fail,
 * so the stored writes never have a gap. The caller must not modify a write's bytes until it resolves.
 */
export interface Backend {
  /** The keys of the packs. A caller that knows them from an earlier open may add them. */
  readonly packKeys?: PackKeys;
  /** Writes a batch atomically and in call order. Without `sync`, a power failure may lose a suffix of the writes. */
  write(ops: readonly BackendOp[], options?: { readonly sync?: boolean }): Promise<void>;
  get(space: Keyspace, key: Uint8Array): Promise<Uint8Array | undefined>;
  /** Returns one value per key, in order. */
  getMany(space: Keyspace, keys: readonly Uint8Array[]): Promise<readonly (Uint8Array | undefined)[]>;
  /** Returns a view with every write that has resolved and no partial writes. It pins old data on disk until closed. */
  view(options?: ViewOptions): BackendView;
  /** The part of `freeze` (`frozen.ts`) that needs the engine. The view verifies and unpacks rows as `packedStore` does. */
  freezeOnThread?(): Promise<FrozenView | undefined>;
  /** Makes all previous writes durable. */
  sync(): Promise<void>;
  size(): Promise<BackendSize>;
  /**
   * Frees the space of deleted and overwritten revisions in the range, except those that a view needs. It rewrites the
   * rest of every extent that the range touches, while reads and writes continue, and needs that much free space
   * meanwhile. Calls must not overlap. `close()` waits for it.
   */
  reclaim(range: BackendRange): Promise<void>;
  /** Deletes all revisions, and frees their space without needing any. A crash may undo a part of it. */
  clearRevisions(): Promise<void>;
  /** Returns the extents of the revisions, in order. */
  extents(): readonly Extent[];
  /** Like `sync`, and keeps the next few writes from joining extents that they do not touch. */
  seal(): Promise<void>;
  /** Resolves when no view is open, frozen or not. */
  unread(): Promise<void>;
  close(): Promise<void>;
}

export interface ViewOptions {
  /**
   * Lets each scan see the writes before it. Prefer this where one state is not needed: after the end of a stable view,
   * RocksDB rewrites the files that were written before it.
   */
  readonly isLive?: boolean;
}

export interface BackendSize {
  /** The size on disk. */
  readonly totalBytes: number;
  /** The estimated size of the rows that are neither deleted nor overwritten. */
  readonly liveBytes: number;
}

/** A range of synced rows that shares no file with others. It begins after the previous one. */
export interface Extent {
  readonly last: Uint8Array;
  /** Whether some of its rows were deleted or overwritten, and their space is not reclaimed yet. */
  readonly hasGarbage: boolean;
}

/** The range [from, to). An undefined bound means the start or the end of the keyspace. */
export interface BackendRange {
  readonly from?: Uint8Array;
  readonly to?: Uint8Array;
}

/** Opens and removes backends by path, so that a snapshot can be loaded beside the backend that it replaces. */
export interface BackendStore<Opened extends Backend = Backend> {
  /**
   * Opens a backend, creating it if it does not exist. One of an earlier `order` is opened only for reading.
   * Errors: LOCKED if it is open elsewhere, CORRUPT if it has a different order.
   */
  open(path: string, order?: KeyOrder): Promise<Opened>;
  /** Removes a closed backend. Does nothing if it does not exist. */
  remove(path: string): Promise<void>;
  /** Durably renames a closed backend. `to` must not exist. Does nothing if `from` does not exist. */
  rename(from: string, to: string): Promise<void>;
}
