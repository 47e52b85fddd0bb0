import { walExists } from '../../storage/wal/open.ts';
import type { WalObserver } from '../../storage/wal/segmented-wal.ts';
import type { MemberConfig } from '../config.ts';
import type { MemberIo } from '../member-io.ts';
import { startFirst } from './first-start.ts';
import { readFormat } from './metadata.ts';
import type { OpenedMember } from './opened-member.ts';
import { assertNotRemoved } from './removed.ts';
import { reopen } from './reopen.ts';
import { clearReplacedFounder } from './replaced-founder.ts';
import { settleWalPlace, walPath } from './wal-place.ts';

/**
 * Opens the data directory, which the caller has locked. If it is empty, founds or joins a cluster.
 * Errors: CORRUPT and WalError with a message for the operator; DiskError.
 */
export async function openMember(config: MemberConfig, io: MemberIo, observer: WalObserver): Promise<OpenedMember> {
  const { disk } = io;
  const format = await readFormat(disk, config.dataDir);
  await clearReplacedFounder(config, io);
  await assertNotRemoved(disk, config.dataDir);
  await settleWalPlace(disk, config);
  if (await walExists(disk, walPath(config))) return reopen(config, io, { format, observer });
  return startFirst(config, io, observer);
}
