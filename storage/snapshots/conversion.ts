/** Reads a backend of any form, and converts one of an earlier form. No other code knows those forms. */

import { type Disk, DiskError } from '../../io/interfaces.ts';
import type { Backend, BackendRow, BackendStore, BackendView, Keyspace } from '../backend/backend.ts';
import { checkedStore } from '../backend/checked.ts';
import { KEYSPACES } from '../backend/keyspaces.ts';
import { packedStore } from '../backend/packed.ts';
import { piecesOf } from '../backend/pieces.ts';
import { SNAPSHOT_LIMITS } from './limits.ts';
import { type BackendForm, backendPath, FORMS, type Pointer, readPointer, writePointer } from './pointer.ts';

/** A directory of numbered backends. */
export interface BackendPlace {
  readonly disk: Disk;
  readonly dir: string;
  readonly store: BackendStore;
}

export interface ConversionOptions {
  /** Returns the free space on the directory's disk, or undefined if the system does not report it. */
  readonly freeBytes?: () => Promise<number | undefined>;
  /** Returns the function that is called with the size of each piece that is read. Every row is read twice. */
  readonly onConversion?: (plan: { readonly format: number; readonly totalBytes: number }) => (bytes: number) => void;
}

/** The reader's caller gets every error. */
const ignore = (): void => undefined;

const OPENERS: Readonly<Record<BackendForm, (store: BackendStore, path: string) => Promise<Backend>>> = {
  plain: (store, path) => store.open(path, 'mixed'),
  checked: (store, path) => checkedStore(store, ignore).open(path, 'mixed'),
  ordered: (store, path) => checkedStore(store, ignore).open(path, 'revisionsFirst'),
  packed: (store, path) => packedStore(store, ignore).open(path, 'revisionsFirst'),
  apart: (store, path) => packedStore(store, ignore).open(path),
};

/**
 * Calls `read` with the current backend, which must not be open, and converts nothing. Returns undefined in a new
 * directory. Errors: DiskError.
 */
export async function readBackend<T>(
  { disk, dir, store }: BackendPlace,
  read: (view: BackendView, backend: Pick<Backend, 'get' | 'size'>) => Promise<T>,
): Promise<T | undefined> {
  const pointer = await readPointer(disk, dir);
  if (pointer === undefined) return undefined;
  const backend = await OPENERS[pointer.form](store, backendPath(dir, pointer.number));
  const view = backend.view({ isLive: true });
  try {
    return await read(view, backend);
  } finally {
    await view.close();
    await backend.close();
  }
}

/**
 * Replaces the current backend with a copy in the newest form, under the next number, which must be unused. The
 * original is only read until `CURRENT` names the synced copy, so a crash leaves one of the two whole.
 * Errors: DiskError; NO_SPACE with the space that it needs, and CORRUPT. Both leave the directory unchanged.
 */
export async function convertBackend(
  place: BackendPlace,
  { pointer, freeBytes, onConversion }: ConversionOptions & { readonly pointer: Pointer },
): Promise<Pointer> {
  const { disk, dir, store } = place;
  const format = FORMS.indexOf(pointer.form) + 1;
  const path = backendPath(dir, pointer.number + 1);
  await readBackend(place, async (view, source) => {
    const onBytes = onConversion?.({ format, totalBytes: 2 * (await source.size()).totalBytes }) ?? ignore;
    const neededBytes = await measureCopy(piecesIn(view, onBytes));
    const shortage = async (): Promise<DiskError> =>
      noSpace(dir, { format, neededBytes, hasBytes: await freeBytes?.() });
    if (((await freeBytes?.()) ?? Number.POSITIVE_INFINITY) < neededBytes) throw await shortage();
    try {
      await writeCopy(await OPENERS.apart(store, path), piecesIn(view, onBytes));
    } catch (error) {
      await store.remove(path).catch(ignore); // otherwise the next start removes it
      throw error instanceof DiskError && error.code === 'NO_SPACE' ? await shortage() : error;
    }
  });
  await disk.syncDirectory(dir);
  const converted = await writePointer(disk, dir, pointer.number + 1);
  await store.remove(backendPath(dir, pointer.number));
  return converted;
}

interface Piece {
  readonly space: Keyspace;
  readonly rows: readonly BackendRow[];
  readonly sizeBytes: number;
}

async function* piecesIn(view: BackendView, onBytes: (bytes: number) => void): AsyncGenerator<Piece, void> {
  for (const space of KEYSPACES)
    for await (const rows of piecesOf(view, space)) {
      const sizeBytes = rows.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
      onBytes(sizeBytes);
      yield { space, rows, sizeBytes };
    }
}

/** Returns the space that a copy needs. The size of the files would not do, because they may be compressed. */
async function measureCopy(pieces: AsyncIterable<Piece>): Promise<number> {
  let rowBytes = 0;
  for await (const { sizeBytes } of pieces) rowBytes += sizeBytes;
  return Math.ceil(rowBytes * SNAPSHOT_LIMITS.conversionSpaceFactor) + SNAPSHOT_LIMITS.conversionSpareBytes;
}

/** Writes the rows durably, and closes the copy. */
async function writeCopy(copy: Backend, pieces: AsyncIterable<Piece>): Promise<void> {
  try {
    for await (const { space, rows } of pieces)
      await copy.write(rows.map(({ key, value }) => ({ op: 'put', space, key, value })));
    await copy.sync();
  } catch (error) {
    await copy.close().catch(ignore); // a backend that failed to write may also fail to close
    throw error;
  }
  await copy.close();
}

/** Rounds the needed space up, so that the amount in the message is enough. */
function noSpace(
  dir: string,
  sizes: { readonly format: number; readonly neededBytes: number; readonly hasBytes: number | undefined },
): DiskError {
  const { format, neededBytes, hasBytes = neededBytes } = sizes;
  const has =
    hasBytes < neededBytes ? `the disk has ${Math.floor(hasBytes / 1e6)} MB` : 'the disk filled up during the copy';
  return new DiskError(
    'NO_SPACE',
    dir,
    `converting this database from format ${format} to ${FORMS.length} needs ${Math.ceil(neededBytes / 1e6)} MB of free space, and ${has}. Nothing was changed. Free that much space or enlarge the volume, and start again`,
  );
}
