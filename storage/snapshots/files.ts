import { join } from 'node:path';
import type { Disk } from '../../io/interfaces.ts';
import type { SnapshotMeta } from '../../raft/types.ts';
import { removeFile } from '../backend/remove-database.ts';

/** Matches snapshot files, including unfinished ones left by older versions. */
const SNAPSHOT = /^[0-9a-f]{16}-[0-9a-f]{16}\.snap(\.part)?$|^incoming\.part$/;

type Position = Pick<SnapshotMeta, 'index' | 'term'>;

/** Returns the path of the file that serves the snapshot at `position` to followers. */
export function snapshotPath(dir: string, position: Position): string {
  const hex = (value: number): string => value.toString(16).padStart(16, '0');
  return join(dir, `${hex(position.index)}-${hex(position.term)}.snap`);
}

/** Deletes the snapshots in `dir`. They are usable only by the process that wrote them. */
export async function removeStaleSnapshots(disk: Disk, dir: string): Promise<void> {
  if (!(await disk.exists(dir))) return;
  for (const name of await disk.list(dir)) if (SNAPSHOT.test(name)) await removeFile(disk, join(dir, name));
}
