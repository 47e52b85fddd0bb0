import { decodeKeyValue, type KeyValue } from '../../proto/gen/etcd.ts';
import type { BackendOp } from '../../storage/backend/backend.ts';
import { decodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import type { Archive, Listing } from '../archive.ts';
import { type ArchiveError, isUnreadable } from '../archive-error.ts';
import { entryEnd, isCommand, readWrites } from '../format/entries.ts';
import { decodeRows } from '../format/records.ts';
import { ARCHIVE_LIMITS } from '../limits.ts';

/** Some keys as they are at the end of a timeline. */
export interface NewestValues {
  readonly values: ReadonlyMap<string, KeyValue>;
  readonly deleted: ReadonlySet<string>;
  /** Whether a base was read, so that no other key exists. Otherwise the other keys have not changed. */
  readonly isComplete: boolean;
  /** The objects that were skipped. */
  readonly damage: readonly ArchiveError[];
}

interface Query {
  readonly prefixes: readonly string[];
  readonly after: number;
  /** Called for each write of any key, in no order. The value is valid only during the call. */
  readonly onWrite?: (found: KeyValue, at: { readonly revision: number; readonly isDeletion: boolean }) => void;
}

/**
 * Reads the keys with some prefixes from a timeline's newest base and the log after it. It skips the objects up to the
 * revision `after`, which the caller knows, and entries that are stored as commands. Errors: ArchiveError.
 */
export async function readNewestValues(
  archive: Archive,
  { timeline, bases, segments }: Listing,
  { prefixes, after, onWrite }: Query,
): Promise<NewestValues> {
  const newest = new Map<string, { readonly revision: number; readonly value: KeyValue | undefined }>();
  const damage: ArchiveError[] = [];
  const add = (row: BackendOp): void => {
    if (row.op !== 'put' || row.space !== 'revision' || row.value.length === 0) return;
    const found = decodeKeyValue(row.value);
    const { main: revision = 0, tombstone = false } = decodeRevisionKey(row.key) ?? {};
    onWrite?.(found, { revision, isDeletion: tombstone });
    if (!prefixes.some((prefix) => found.key.startsWith(prefix))) return;
    // The copy releases the chunk.
    const value = tombstone ? undefined : { ...found, value: Uint8Array.from(found.value) };
    if (revision >= (newest.get(found.key)?.revision ?? 0)) newest.set(found.key, { revision, value });
  };
  const scan = async (name: string, rowsIn: (name: string, chunk: Buffer) => Iterable<BackendOp>): Promise<void> => {
    try {
      const chunks = archive.read(timeline, name);
      await chunks.next(); // the mark
      for await (const chunk of chunks) for (const row of rowsIn(name, chunk)) add(row);
    } catch (error) {
      if (!isUnreadable(error)) throw error;
      damage.push(error);
    }
  };
  const base = bases.at(-1);
  const readsBase = base !== undefined && base.revision > after;
  if (readsBase) await scan(base.name, decodeRows);
  const known = Math.max(after, base?.revision ?? 0);
  const later = segments.filter(({ first, index, revision }) => first <= index && revision > known).values();
  const download = async (): Promise<void> => {
    for (const { name } of later) await scan(name, writesIn);
  };
  await Promise.all(Array.from({ length: ARCHIVE_LIMITS.prefetchSegments }, download));
  return {
    values: new Map([...newest].flatMap(([key, { value }]) => (value === undefined ? [] : [[key, value]]))),
    deleted: new Set([...newest].flatMap(([key, { value }]) => (value === undefined ? [key] : []))),
    isComplete: readsBase && damage.length === 0,
    damage,
  };
}

function* writesIn(name: string, chunk: Buffer): Iterable<BackendOp> {
  for (let at = 0; at < chunk.length; at = entryEnd(chunk, at))
    if (!isCommand(chunk, at)) yield* readWrites(name, chunk, at).rows;
}
