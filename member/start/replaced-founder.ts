import { basename } from 'node:path';
import { walExists } from '../../storage/wal/open.ts';
import type { MemberConfig } from '../config.ts';
import type { MemberIo } from '../member-io.ts';
import { NOT_FOUNDED, readFounding } from './founding-record.ts';
import { addedMember } from './join.ts';
import { removeAside, setDirectoryAside } from './rejoin.ts';
import { walPath } from './wal-place.ts';

/**
 * Clears the directory of a founder that never joined consensus, if the running cluster has a new member at its peer
 * URLs. This happens after a lost disk: the member is started with its old flags, fails to found a cluster, and is then
 * removed, added again and started as `existing`. The directory has no votes or acknowledged entries, but would keep
 * the removed id. Errors: DiskError, CORRUPT.
 */
export async function clearReplacedFounder(config: MemberConfig, io: MemberIo): Promise<void> {
  const { dataDir, walDir, initialClusterState } = config;
  if (initialClusterState !== 'existing' || !(await walExists(io.disk, walPath(config)))) return;
  const record = await readFounding(io.disk, dataDir);
  if (record === undefined || record.directory === 0n || record.incarnation !== NOT_FOUNDED) return;
  const added = await addedMember(config, io);
  if (added === undefined) return;
  const aside = await setDirectoryAside(io.disk, { dataDir, walDir }, added);
  if (aside !== undefined) await removeAside(io.disk, config, basename(aside));
}
