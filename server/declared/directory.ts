/** Reads and prepares the data directory of a declared member that does not run. The functions fail with DiskError. */

import { basename } from 'node:path';
import type { Disk } from '../../io/interfaces.ts';
import type { MemberConfig } from '../../member/config.ts';
import type { MemberIo } from '../../member/member-io.ts';
import { classifyDirectory } from '../../member/start/classify-directory.ts';
import { lockDirectories, prepareDirectory } from '../../member/start/data-directory.ts';
import { NOT_FOUNDED, readFounding } from '../../member/start/founding-record.ts';
import { decodeMetadata, type MemberMetadata } from '../../member/start/metadata.ts';
import { isOfMember, removeEntries, scanDirectory } from '../../member/start/own-files.ts';
import {
  finishSettingAside,
  isAsideName,
  removeAside,
  removeSegments,
  setDirectoryAside,
} from '../../member/start/rejoin.ts';
import { isMarkedRemoved } from '../../member/start/removed.ts';
import { finishRestore, RESTORING } from '../../member/start/restored-directory.ts';
import { countStoredRows } from '../../member/start/stored-rows.ts';
import { settleWalPlace, walPath } from '../../member/start/wal-place.ts';
import { openCommand } from '../../proto/command.ts';
import { openWal, walExists } from '../../storage/wal/open.ts';
import { WalError } from '../../storage/wal/wal-error.ts';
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
    if ((await classifyDirectory(disk, config)).kind === 'member') return { type: 'member' };
    await prepareDirectory(disk, config);
    if (!(await walExists(disk, walPath(config)))) return { type: 'empty' };
    const record = await readFounding(disk, dataDir);
    if (record?.incarnation !== NOT_FOUNDED) return { type: 'member' };
    const { clusterId } = await readIdentity(disk, config);
    return { type: 'empty', founder: { directory: record.directory, clusterId } };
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
    await prepareDirectory(disk, config);
    await removeSegments(disk, walPath(config));
    // The record of the founding is last. Until then, it shows that the directory has promised nothing.
    const entries = (await scanDirectory(disk, dataDir)).filter((each) => isOfMember(each) || each.name === RESTORING);
    await removeEntries(disk, dataDir, entries);
  });
}

/**
 * Moves the data aside, and records the ID to join under. So that scaling cannot fill the volume, data with keys
 * replaces what was set aside before, and data without any is not added to that. Data that cannot be read replaces
 * nothing, and stays. Returns the path of the data, or undefined if none was kept.
 */
export function prepareToJoin(
  io: Pick<MemberIo, 'disk' | 'backends'>,
  config: MemberConfig,
  id: bigint,
): Promise<string | undefined> {
  const { disk } = io;
  const { dataDir } = config;
  return whileLocked(disk, config, async () => {
    const hasKeys = await findKeys(io, config);
    const entries = await scanDirectory(disk, dataDir);
    const earlier = entries.filter(({ name, own }) => isAsideName(name) && own.length > 0).map(({ name }) => name);
    const hasBackend = entries.some(({ name, own }) => name === 'backend' && own.length > 0);
    const hasFiles = hasBackend || (await walExists(disk, walPath(config)));
    const aside = await setDirectoryAside(disk, config, id);
    if (aside === undefined) return undefined;
    if (!hasFiles || (hasKeys === false && earlier.length > 0)) {
      await removeAside(disk, config, basename(aside));
      return undefined;
    }
    if (hasKeys === true) for (const name of earlier) await removeAside(disk, config, name);
    return aside;
  });
}

/** Reports whether a member has stored any key. Returns undefined if damage hides the answer. */
async function findKeys(io: Pick<MemberIo, 'disk' | 'backends'>, config: MemberConfig): Promise<boolean | undefined> {
  const revisions = await countStoredRows(io, config.dataDir, { space: 'revision', limit: 1 });
  if (revisions !== 0) return revisions === undefined ? undefined : true;
  try {
    // The backend may lag behind the log.
    const { wal, content } = await openWal(io.disk, walPath(config));
    await wal.close();
    return content.entries.some(({ type, data }) => {
      const command = type === 'normal' ? openCommand(data) : undefined;
      return command?.type === 'command' && (command.body.case === 'put' || command.body.case === 'txn');
    });
  } catch (error) {
    if (error instanceof WalError) return undefined;
    throw error;
  }
}

async function whileLocked<T>(disk: Disk, config: MemberConfig, work: () => Promise<T>): Promise<T> {
  const lock = await lockDirectories(disk, config);
  return work().finally(() => lock.release());
}
