import { walExists } from '../../storage/wal/open.ts';
import type { MemberConfig } from '../config.ts';
import type { MemberIo } from '../member-io.ts';
import { NOT_FOUNDED, readFounding } from './founding-record.ts';
import { addedMember } from './join.ts';
import { setDirectoryAside } from './rejoin.ts';
import { walPath } from './wal-place.ts';

/**
 * Empties the directory of a founder that never took part, when the cluster that runs has a new member at its peer
 * URLs. So it is after a disk was lost: the member was started once more with its old flags, which found nothing to
 * found, and was then removed, added again and started as an existing cluster's. What lies there has promised nothing,
 * but would keep the id that was removed. Errors: DiskError, CORRUPT.
 */
export async function clearReplacedFounder(config: MemberConfig, io: MemberIo): Promise<void> {
  const { dataDir, walDir, initialClusterState } = config;
  if (initialClusterState !== 'existing' || !(await walExists(io.disk, walPath(config)))) return;
  const record = await readFounding(io.disk, dataDir);
  if (record === undefined || record.directory === 0n || record.incarnation !== NOT_FOUNDED) return;
  const added = await addedMember(config, io);
  if (added === undefined) return;
  const aside = await setDirectoryAside(io.disk, { dataDir, walDir }, added);
  if (aside !== undefined) await io.disk.removeTree(aside);
}
