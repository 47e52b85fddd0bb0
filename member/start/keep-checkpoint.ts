import { pause } from '../clients/deadline.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import type { LocalMember } from '../local-member.ts';
import { writeCheckpoint } from './checkpoint.ts';
import type { MemberMetadata } from './metadata.ts';

/**
 * If a checkpoint is worthwhile, waits for the stopping member's backend to catch up with its machine and returns true.
 * `isDriven` resolves when nothing more is applied.
 */
export async function settleForCheckpoint(member: LocalMember, isDriven: Promise<void>): Promise<boolean> {
  const { keys, liveBytes } = member.machine.size();
  const isWorth = keys >= member.limits.checkpointKeys && liveBytes <= MEMBER_LIMITS.maxCheckpointBytes;
  if (!isWorth || member.fenced !== undefined) return false;
  await isDriven;
  await Promise.race([
    member.replica.writer.reached(member.machine.applied).catch(() => undefined),
    pause(member.io.clock, MEMBER_LIMITS.checkpointWaitMs),
  ]);
  return true;
}

/**
 * Writes the checkpoint of a stopped member, so that the next start reads one file instead of all rows. Errors:
 * DiskError.
 */
export async function keepCheckpoint(member: LocalMember, identity: MemberMetadata): Promise<void> {
  const { machine, replica, io, config } = member;
  const { writtenIndex, isDeleting } = replica.writer;
  const checkpoint = writtenIndex === machine.applied && !isDeleting ? machine.checkpoint() : undefined;
  if (checkpoint === undefined) return;
  const freeBytes = (await io.freeDiskBytes?.(config.dataDir)) ?? Number.POSITIVE_INFINITY;
  const { keys, liveBytes } = machine.size();
  if (freeBytes < 2 * (liveBytes + keys * MEMBER_LIMITS.checkpointKeyBytes) + MEMBER_LIMITS.minFreeDiskBytes) return;
  const untilMs = io.clock.nowMs() + MEMBER_LIMITS.checkpointWriteMs;
  const isLate = (): boolean => io.clock.nowMs() > untilMs;
  await writeCheckpoint(io.disk, config.dataDir, identity, { checkpoint, isLate });
}
