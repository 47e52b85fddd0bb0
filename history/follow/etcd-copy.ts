import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type Archive, ORIGIN_ROW } from '../../backup/archive.ts';
import { headOf } from '../../backup/chains.ts';
import { copyName, findParent } from '../../backup/mirror-timelines.ts';
import { utf8Bytes } from '../../base/bytes.ts';
import { UsageError } from '../../config/usage-error.ts';
import type { Logger } from '../../io/interfaces.ts';
import { storeOf } from '../../member/clients/planned-reads.ts';
import type { MemberConfig } from '../../member/config.ts';
import { type Member, startMember } from '../../member/member.ts';
import { restoreEtcdFile } from '../../member/start/restore-etcd-file.ts';
import { copyConfig, copyIo } from '../archive/copy-member.ts';
import { replaySpace } from '../archive/replay-space.ts';
import { saveSnapshot } from '../archive/snapshot-save.ts';
import type { FollowStoreSettings } from './follower.ts';

/** The store to copy, and the archive that the copy is for. */
export interface CopyOptions {
  readonly settings: FollowStoreSettings;
  readonly archive: Archive;
  readonly clusterId: bigint;
  readonly logger: Logger;
}

/** A running copy, and the revision that its timeline has reached; 0 for a new copy. */
export interface Copy {
  readonly member: Member;
  readonly archivedRevision: number;
}

/**
 * Starts the copy in the data directory if it can continue the newest timeline, or else a new one from a snapshot.
 * Errors: UsageError if the archive belongs to another store; ArchiveError; StoreError; DiskError.
 */
export async function openCopy(options: CopyOptions): Promise<Copy> {
  const { settings, archive, clusterId, logger } = options;
  const config = copyConfig(join(settings.dataDir, `followed-${clusterId.toString(16)}`));
  if (existsSync(join(config.dataDir, 'wal'))) {
    // Read before the start: an archiver must attach before the member applies an entry, or the log has a gap.
    const newest = (await archive.timelines()).at(-1);
    const head = newest && headOf(await archive.list(newest, (bases) => bases.at(-1)));
    const member = await startMember(config, copyIo());
    if (newest?.cluster === copyName(clusterId, member.clusterId))
      return { member, archivedRevision: head?.revision ?? 0 };
    await member.stop();
    logger.warn({}, 'the copy in the data directory does not belong to the newest timeline');
  }
  return { member: await createCopy(config, options), archivedRevision: 0 };
}

async function createCopy(config: MemberConfig, options: CopyOptions): Promise<Member> {
  const { settings, logger } = options;
  const path = `${config.dataDir}.db`;
  for (const stale of [path, config.dataDir]) await rm(stale, { recursive: true, force: true });
  logger.info({}, 'copying a snapshot of the store');
  await saveSnapshot(path, settings.connection);
  // The token gives each copy its own id, even for equal snapshots.
  const founding = { ...config, initialClusterToken: randomUUID() };
  await restoreEtcdFile(founding, copyIo(), { path, skipHashCheck: false, bumpRevision: 0, dropAuth: false });
  await rm(path);
  const member = await startMember(config, copyIo());
  try {
    await recordOrigin(member, options);
    await discardOtherCopies(config.dataDir);
    return member;
  } catch (error) {
    await member.stop();
    await rm(config.dataDir, { recursive: true });
    throw error;
  }
}

/** Records the timeline that a new copy continues, without which the archiver treats it as a stranger. */
async function recordOrigin(member: Member, { settings, archive, clusterId }: CopyOptions): Promise<void> {
  const newest = (await archive.timelines()).at(-1);
  if (newest === undefined) return;
  const isAccepted = settings.afterTimeline === newest.number;
  const copy = { store: storeOf(member), clusterId, space: replaySpace(settings.dataDir) };
  const parent = isAccepted ? newest : await findParent(archive, copy);
  if (parent === undefined)
    throw new UsageError(
      `the store at the endpoints (cluster ${clusterId.toString(16)}, revision ${member.machine.revision}) shares no history with the archive: give it its own --backup-url, or make it the latest backup with --after-timeline ${newest.number}`,
    );
  const row = { op: 'put', space: 'meta', key: ORIGIN_ROW, value: utf8Bytes(parent.id) } as const;
  await member.replica.writer.backend.write([row], { sync: true });
}

/** Deletes the copies of the clusters that were followed before. They are unencrypted, and cannot continue. */
async function discardOtherCopies(own: string): Promise<void> {
  for (const name of await readdir(dirname(own))) {
    const path = join(dirname(own), name);
    if (/^followed-[\da-f]+$/.test(name) && path !== own) await rm(path, { recursive: true });
  }
}
