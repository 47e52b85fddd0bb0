import { NO_MEMBER } from '../../base/brand.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { DiskError } from '../../io/interfaces.ts';
import { AlarmType } from '../../proto/gen/etcd.ts';
import { BACKEND_LIMITS } from '../../storage/backend/limits.ts';
import { META } from '../../storage/machine/rows.ts';
import { SnapshotError } from '../../storage/snapshots/snapshot-error.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import type { LocalMember } from '../local-member.ts';
import { freeBytesAt } from '../member-io.ts';

/** The received rows that the disk may not show yet. */
const UNFLUSHED_BYTES = BACKEND_LIMITS.writeBuffers * BACKEND_LIMITS.writeBufferBytes;

/**
 * Reports whether a member may discard its revisions for a snapshot. They must be large enough to matter, and a healthy
 * member must lead, which shows that the cluster does not depend on them.
 */
export async function mayDiscard({ leader, isLeader, replica, machine, limits }: LocalMember): Promise<boolean> {
  if (leader === NO_MEMBER || isLeader) return false;
  if (machine.alarms(AlarmType.CORRUPT).some(({ memberID }) => memberID === leader)) return false;
  const size = await replica.writer.size().catch(() => undefined);
  return (size?.totalBytes ?? 0) >= limits.minFreeDiskBytes;
}

/**
 * Makes sure that the disk can take more of a snapshot of which `receivedBytes` have arrived. If both do not fit, the
 * member gives up its own state, which is outdated or damaged, and keeps its log. `fence` must stop it from serving.
 * Errors: SnapshotError NO_SPACE.
 */
export async function reserveForSnapshot(
  member: LocalMember,
  receivedBytes: number,
  fence: (reason: string) => void,
): Promise<void> {
  const { io, config, limits, replica } = member;
  const spareBytes = async (): Promise<number> =>
    (await freeBytesAt(io, config.dataDir)) - Math.min(receivedBytes, UNFLUSHED_BYTES);
  if ((await spareBytes()) >= 2 * limits.minFreeDiskBytes + MEMBER_LIMITS.snapshotSpaceCheckBytes) return;
  if (await mayDiscard(member)) {
    const { backend } = replica.writer;
    fence('it has discarded its data, because the disk is too small for that and the snapshot that replaces it');
    try {
      await backend.write([{ op: 'put', space: 'meta', key: META.discarded, value: EMPTY_BYTES }], { sync: true });
      await backend.clearRevisions();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error; // a damaged database accepts no writes
    }
  }
  if ((await spareBytes()) < MEMBER_LIMITS.snapshotSpaceCheckBytes)
    throw new SnapshotError('NO_SPACE', config.dataDir, "this member's disk is too small for the snapshot: enlarge it");
}
