import { utf8Bytes } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Disk } from '../../io/interfaces.ts';

/** The member was removed from its cluster and cannot rejoin, even after a restart. */
export class MemberRemovedError extends StoreError {
  constructor(dataDir: string) {
    super(
      'MEMBER_NOT_FOUND',
      `this member has been removed from its cluster for good; to rejoin, add it again (member add) and start it with an empty data directory: ${dataDir} belongs to the removed member. If another member was started with --force-new-cluster by mistake, instead stop that one, delete ${pathOf(dataDir)}, and start this one again`,
    );
  }
}

/**
 * Records the removal in the data directory. The member may have learned of it from a peer and have no log entry for
 * it.
 */
export async function markRemoved(disk: Disk, dataDir: string): Promise<void> {
  await disk.writeFileAtomically(pathOf(dataDir), utf8Bytes('removed\n'));
}

/** Forgets a removal, and reports whether one was recorded. The log and the peers still decide. Errors: DiskError. */
export async function unmarkRemoved(disk: Disk, dataDir: string): Promise<boolean> {
  if (!(await disk.exists(pathOf(dataDir)))) return false;
  await disk.remove(pathOf(dataDir));
  await disk.syncDirectory(dataDir);
  return true;
}

/** Reports whether a removal is recorded. Errors: DiskError. */
export const isMarkedRemoved = (disk: Disk, dataDir: string): Promise<boolean> => disk.exists(pathOf(dataDir));

/** Errors: MemberRemovedError. */
export async function assertNotRemoved(disk: Disk, dataDir: string): Promise<void> {
  if (await isMarkedRemoved(disk, dataDir)) throw new MemberRemovedError(dataDir);
}

/** Records that the cluster has continued without a peer that forced a new one. Errors: DiskError. */
export const markSplitOff = (disk: Disk, dataDir: string, peer: bigint): Promise<void> =>
  disk.writeFileAtomically(splitOffPathOf(dataDir, peer), utf8Bytes('seceded\n'));

/** Reports whether `markSplitOff` was called for a peer. Errors: DiskError. */
export const hasSplitOff = (disk: Disk, dataDir: string, peer: bigint): Promise<boolean> =>
  disk.exists(splitOffPathOf(dataDir, peer));

const splitOffPathOf = (dataDir: string, peer: bigint): string => `${dataDir}/SECEDED.${peer.toString(16)}`;

function pathOf(dataDir: string): string {
  return `${dataDir}/REMOVED`;
}
