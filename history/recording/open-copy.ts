/** Finds or makes the member that has the copy of a recorded cluster. */

import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import type { Archive, Timeline } from '../../backup/archive.ts';
import { headOf } from '../../backup/chains.ts';
import type { Point } from '../../backup/format/names.ts';
import { CLOCK_LIMITS } from '../../backup/limits.ts';
import { planRestore } from '../../backup/read/plan.ts';
import { bytesToRead, fromAnyBase, raiseRows, restoreInto } from '../../backup/read/restore.ts';
import { findRunningSource } from '../../backup/read/source.ts';
import { isRecorded } from '../../backup/recorded.ts';
import { UsageError } from '../../config/usage-error.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { memoryLimitBytes } from '../../io/node/memory.ts';
import type { MemberConfig } from '../../member/config.ts';
import { restoreRows } from '../../member/start/restore-etcd-file.ts';
import type { Backend } from '../../storage/backend/backend.ts';
import { copyIo } from '../archive/copy-member.ts';
import { FIRST_REVISION, isOfCluster } from './format.ts';
import { RECORDING_LIMITS } from './limits.ts';

/** The end of an archive. */
export interface ArchiveEnd {
  /** The newest timeline. */
  readonly timeline: Timeline | undefined;
  /** Whether that is one of this cluster. */
  readonly isOwn: boolean;
  /** The last point of any timeline, and whether that is a state of this cluster. */
  readonly head: (Point & { readonly isOwn: boolean }) | undefined;
}

/** Errors: UsageError if the archive belongs to another cluster, and the user has not accepted that; ArchiveError. */
export async function findEnd(
  archive: Archive,
  { uid, afterTimeline }: { readonly uid: string; readonly afterTimeline: number | undefined },
): Promise<ArchiveEnd> {
  const timelines = await archive.timelines();
  const timeline = timelines.at(-1);
  const isOwn = timeline !== undefined && isOfCluster(timeline, uid);
  if (timeline !== undefined && !isRecorded(timeline))
    throw new UsageError('the archive has the backup of a store: give the recording its own --backup-url');
  if (timeline !== undefined && !isOwn && afterTimeline !== timeline.number)
    throw new UsageError(
      `the archive has the recording of another cluster, whose kube-system has another UID: check the kubeconfig's context, give this cluster its own --backup-url, or let it succeed the other with --after-timeline ${timeline.number}`,
    );
  for (const each of timelines.toReversed()) {
    const head = headOf(await archive.list(each, (bases) => bases.at(-1)));
    if (head !== undefined) return { timeline, isOwn, head: { ...head, isOwn: isOfCluster(each, uid) } };
  }
  return { timeline, isOwn, head: undefined };
}

/** Watches the archive for a heartbeat. Errors: UsageError if another process records the cluster; ArchiveError. */
export async function rejectRival(archive: Archive, { timeline, isOwn }: ArchiveEnd): Promise<void> {
  const quietMs = RECORDING_LIMITS.heartbeatMs + CLOCK_LIMITS.uploadMs;
  const includes = ({ number }: Timeline): boolean => number >= (timeline?.number ?? 0);
  const running = isOwn ? await findRunningSource(archive, { clock: nodeClock, quietMs, includes }) : undefined;
  if (running !== undefined)
    throw new UsageError(`another process records this cluster in timeline ${running} of the archive: stop it first`);
}

export const hasCopy = ({ dataDir }: MemberConfig): boolean => existsSync(dataDir);

export const discardCopy = ({ dataDir }: MemberConfig): Promise<void> => rm(dataDir, { recursive: true, force: true });

/**
 * Makes a copy with the cluster's last archived state, or an empty one. Its revisions follow all that the archive has.
 * Errors: ArchiveError, DiskError.
 */
export async function createCopy(config: MemberConfig, archive: Archive, end: ArchiveEnd): Promise<void> {
  const raiseTo = Math.max(FIRST_REVISION, (end.head?.revision ?? 0) + 1);
  const found = (neededBytes: number, load: (backend: Backend) => Promise<unknown>): Promise<unknown> =>
    restoreRows(config, copyIo(), { token: randomUUID(), neededBytes, load });
  await discardCopy(config);
  if (!end.isOwn || end.head?.isOwn !== true)
    return void (await found(0, (backend) => backend.write(raiseRows(raiseTo), { sync: true })));
  const plan = await planRestore(archive, { type: 'latest' });
  const options = { archive, raiseTo, dropAuth: true, memoryLimitBytes: memoryLimitBytes() };
  await fromAnyBase(plan, (base) =>
    found(bytesToRead(plan, base), (backend) => restoreInto(plan, base, { ...options, backend })),
  );
}
