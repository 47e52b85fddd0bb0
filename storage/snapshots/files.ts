import { join } from 'node:path';
import type { Disk } from '../../io/interfaces.ts';
import { removeFile } from '../backend/remove-database.ts';

const SNAPSHOT = /^[0-9a-f]{16}-[0-9a-f]{16}\.snap(\.part)?$|^incoming\.part$/;

/** Deletes the files from which 0.7.0 and earlier sent snapshots. A killed process has left them in `dir`. */
export async function removeStaleSnapshots(disk: Disk, dir: string): Promise<void> {
  if (!(await disk.exists(dir))) return;
  for (const name of await disk.list(dir)) if (SNAPSHOT.test(name)) await removeFile(disk, join(dir, name));
}
