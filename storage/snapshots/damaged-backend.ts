import { join } from 'node:path';
import type { Disk } from '../../io/interfaces.ts';
import type { BackendStore } from '../backend/backend.ts';
import { packedStore } from '../backend/packed.ts';
import { IncomingBackend } from './incoming-backend.ts';
import { backendPath, pointerPath, readPointer, writePointer } from './pointer.ts';

/**
 * Moves the current backend, which must be closed, to a path where it is never read, so that the next start is
 * empty. Returns the new path. Earlier copies are removed, so that repairs cannot fill the disk.
 */
export async function setAside(disk: Disk, dir: string, store: BackendStore): Promise<string> {
  const pointer = await readPointer(disk, dir).catch(() => undefined);
  const earlier = (await disk.list(dir)).flatMap((name) => /^damaged-(\d+)$/.exec(name)?.[1] ?? []).map(Number);
  const aside = join(dir, `damaged-${Math.max(0, ...earlier) + 1}`);
  if (pointer !== undefined) {
    await store.rename(backendPath(dir, pointer.number), aside);
    // RocksDB may reject the path of a database that it failed to close until this process exits.
    await writePointer(disk, dir, pointer.number + 1);
    for (const number of earlier) await store.remove(join(dir, `damaged-${number}`));
  } else if (await disk.exists(pointerPath(dir))) await disk.remove(pointerPath(dir));
  return aside;
}

/** Creates an empty backend for a snapshot that will replace a damaged one (`replaceDamaged`). */
export function beginReplacement(dir: string, store: BackendStore): Promise<IncomingBackend> {
  return IncomingBackend.open(
    dir,
    packedStore(store, () => undefined),
  );
}

/** Sets the current backend aside and replaces it with `incoming`. Returns the new path of the old backend. */
export async function replaceDamaged(
  disk: Disk,
  dir: string,
  store: BackendStore,
  incoming: IncomingBackend,
): Promise<string> {
  const aside = await setAside(disk, dir, store);
  const number = (await readPointer(disk, dir))?.number ?? 1;
  await writePointer(disk, dir, number);
  await incoming.moveTo(backendPath(dir, number));
  return aside;
}
