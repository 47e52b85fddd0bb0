export interface StoredObject {
  readonly name: string;
  readonly sizeBytes: number;
}

export type Pieces = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** The bytes from `start` up to, but without, `end`. */
export interface ByteRange {
  readonly start: number;
  readonly end: number;
}

/** A flat set of immutable objects. Names are ASCII paths. Methods fail with ArchiveError UNAVAILABLE. */
export interface ObjectStore {
  /**
   * Creates an object atomically and durably. If the name exists, the object should stay as it is. The archive
   * tolerates a store that replaces it instead.
   */
  put(name: string, content: Pieces): Promise<void>;
  /** Streams an object, or a part of it that is not empty. Errors: ArchiveError MISSING. */
  get(name: string, range?: ByteRange): AsyncIterable<Uint8Array>;
  /**
   * Returns the first `limit` objects, or all, whose names sort after `after`, in order. `prefix` is empty or ends with
   * a slash.
   */
  list(prefix: string, after?: string, limit?: number): Promise<readonly StoredObject[]>;
  /** Does nothing if the object does not exist. */
  remove(name: string): Promise<void>;
  /** Returns the path of a store on a directory, if that does not exist. Only `put` creates it. */
  findMissingDirectory?(): Promise<string | undefined>;
  /** Fails the requests in progress and all later ones. */
  close(): void;
}

/** The kinds of requests, as S3 prices them. */
export const REQUEST_KINDS = ['put', 'list', 'get', 'delete'] as const;

export type RequestCounts = Record<(typeof REQUEST_KINDS)[number], number>;

/** Returns new counters. */
export const noRequests = (): RequestCounts => ({ put: 0, list: 0, get: 0, delete: 0 });
