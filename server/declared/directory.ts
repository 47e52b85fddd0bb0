/** Reads and prepares the data directory of a declared member that does not run. The functions fail with DiskError. */

import { basename, dirname, join } from 'node:path';
import type { Disk } from '../../io/interfaces.ts';
import type { MemberConfig } from '../../member/config.ts';
import { lockDirectories } from '../../member/start/data-directory.ts';
import { dropFounding, NOT_FOUNDED, readFounding } from '../../member/start/founding-record.ts';
import { decodeMetadata, type MemberMetadata } from '../../member/start/metadata.ts';
import { finishSettingAside, isAsideName, rejoinId, setDirectoryAside } from '../../member/start/rejoin.ts';
import { isMarkedRemoved } from '../../member/start/removed.ts';
import { finishRestore, RESTORING } from '../../member/start/restored-directory.ts';
import { settleWalPlace, walPath } from '../../member/start/wal-place.ts';
import { openWal, walExists } from '../../storage/wal/open.ts';
import type { Directory } from './decide.ts';

export const REMOVED = 'this member was removed from its cluster';

/** Completes an interrupted restore or move, and classifies the directory. */
export function inspectDirectory(disk: Disk, config: MemberConfig): Promise<Directory> {
  const { dataDir } = config;
  return whileLocked(disk, config, async (): Promise<Directory> => {
    await finishRestore(disk, dataDir);
    await finishSettingAside(disk, dataDir);
    await settleWalPlace(disk, config);
    if (await isMarkedRemoved(disk, dataDir)) return { type: 'unusable', reason: REMOVED };
    const record = await readFounding(disk, dataDir);
    const hasLog = await walExists(disk, walPath(config));
    if (record?.incarnation === NOT_FOUNDED && record.directory !== 0n) {
      if (!hasLog) return { type: 'empty' };
      return {
        type: 'empty',
        founder: { directory: record.directory, clusterId: (await readIdentity(disk, config)).clusterId },
      };
    }
    const isUsed = hasLog || (await disk.exists(join(dataDir, 'backend')));
    return isUsed || (await rejoinId(disk, dataDir)) !== undefined ? { type: 'member' } : { type: 'empty' };
  });
}

/** Reads the IDs in a locked directory's log. Errors: WalError. */
export async function readIdentity(disk: Disk, config: MemberConfig): Promise<MemberMetadata> {
  const { wal, content } = await openWal(disk, walPath(config));
  await wal.close();
  return decodeMetadata(content.metadata);
}

/** Deletes what an unfinished founding or restore has left in an `empty` directory. */
export function clearEmptyDirectory(disk: Disk, config: MemberConfig): Promise<void> {
  const { dataDir } = config;
  return whileLocked(disk, config, async () => {
    const log = walPath(config);
    const segments = (await disk.exists(log)) ? await disk.list(log) : [];
    for (const name of segments.filter((each) => each.endsWith('.wal'))) await disk.remove(join(log, name));
    if (segments.length > 0) await disk.syncDirectory(log);
    for (const name of [RESTORING, 'wal', 'checkpoint', 'snapshots', 'backend', 'WAL_DIR', 'FORMAT'])
      await disk.removeTree(join(dataDir, name));
    // Until the rest is gone, the record shows that the directory has promised nothing.
    await disk.syncDirectory(dataDir);
    await dropFounding(disk, dataDir);
  });
}

/**
 * Moves the data aside, and records the ID to join under. Only the latest data that was set aside is kept, so that
 * scaling cannot fill the volume. Returns its path, or undefined if there was no data.
 */
export function prepareToJoin(disk: Disk, config: MemberConfig, id: bigint): Promise<string | undefined> {
  const { dataDir, walDir } = config;
  return whileLocked(disk, config, async () => {
    const aside = await setDirectoryAside(disk, { dataDir, walDir }, id);
    if (aside === undefined) return undefined;
    const hasData = await disk.exists(join(aside, 'backend'));
    const isObsolete = (name: string): boolean => isAsideName(name) && (name === basename(aside)) !== hasData;
    for (const parent of new Set([dirname(aside), walDir ?? dataDir]))
      for (const name of (await disk.list(parent)).filter(isObsolete)) await disk.removeTree(join(parent, name));
    return hasData ? aside : undefined;
  });
}

async function whileLocked<T>(disk: Disk, config: MemberConfig, work: () => Promise<T>): Promise<T> {
  const lock = await lockDirectories(disk, config);
  return work().finally(() => lock.release());
}
