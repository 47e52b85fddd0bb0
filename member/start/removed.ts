import { utf8Bytes } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Disk } from '../../io/interfaces.ts';

/** The member was removed from its cluster and cannot rejoin, even after a restart. */
export class MemberRemovedError extends StoreError {
  constructor(dataDir: string) {
    super(
      'MEMBER_NOT_FOUND',
      `this member has been removed from its cluster for good; to rejoin, add it again (member add) and start it with an empty data directory: ${dataDir} belongs to the removed member`,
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

/** Forgets a removal that only a peer has reported. Its log and its peers still decide. Errors: DiskError. */
export async function unmarkRemoved(disk: Disk, dataDir: string): Promise<void> {
  if (!(await disk.exists(pathOf(dataDir)))) return;
  await disk.remove(pathOf(dataDir));
  await disk.syncDirectory(dataDir);
}

/** Errors: MemberRemovedError. */
export async function assertNotRemoved(disk: Disk, dataDir: string): Promise<void> {
  if (await disk.exists(pathOf(dataDir))) throw new MemberRemovedError(dataDir);
}

function pathOf(dataDir: string): string {
  return `${dataDir}/REMOVED`;
}
