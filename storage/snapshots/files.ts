import { join } from 'node:path';
import type { Disk } from '../../io/interfaces.ts';
import type { SnapshotMeta } from '../../raft/types.ts';
import { removeFile } from '../backend/remove-database.ts';

/** Those that older versions left unfinished are among them. */
const SNAPSHOT = /^[0-9a-f-]+\.snap(\.part)?$|^incoming\.part$/;

type Position = Pick<SnapshotMeta, 'index' | 'term'>;

/** The file from which followers are sent the snapshot at this position. */
export function snapshotPath(dir: string, position: Position): string {
  const hex = (value: number): string => value.toString(16).padStart(16, '0');
  return join(dir, `${hex(position.index)}-${hex(position.term)}.snap`);
}

/** Deletes the snapshots in `dir`: they are of no use to another process than the one that wrote them. */
export async function removeStaleSnapshots(disk: Disk, dir: string): Promise<void> {
  if (!(await disk.exists(dir))) return;
  for (const name of await disk.list(dir)) if (SNAPSHOT.test(name)) await removeFile(disk, join(dir, name));
}
