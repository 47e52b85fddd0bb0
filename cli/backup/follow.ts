import { rm } from 'node:fs/promises';
import { ArchiveError } from '../../backup/archive-error.ts';
import { MIRROR_LIMITS } from '../../backup/limits.ts';
import { Mirror } from '../../backup/mirror.ts';
import { copyName } from '../../backup/mirror-lineage.ts';
import { MirrorSource } from '../../backup/mirror-source.ts';
import { Archiver } from '../../backup/write/archiver.ts';
import { StoreError } from '../../base/store-error.ts';
import { EXIT } from '../../config/usage-error.ts';
import { connectGrpcClient, connectKvClient } from '../../etcd-client/grpc-client.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import { every, sleep } from '../../io/timers.ts';
import { checkNewArchive } from '../../server/archive/new-archive.ts';
import { openArchive, withArchive } from '../../server/archive/open.ts';
import { describeDeparture, findLastDeparture } from '../../server/master/backup/departure.ts';
import { createLogger, type Logger } from '../../server/process/log.ts';
import { checkDirectory } from '../../server/process/preflight.ts';
import { type Ending, runUntilStopped } from '../../server/process/shutdown.ts';
import type { FollowSettings } from '../flags/follow-options.ts';
import { watchAuth } from './follow-auth.ts';
import { openCopy } from './follow-copy.ts';
import { type FollowParts, problemOf, serveStatus } from './follow-status.ts';

interface Following {
  readonly settings: FollowSettings;
  readonly parts: FollowParts;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/** Runs `keelson backup follow` until it is stopped, and returns the exit code. */
export async function follow(settings: FollowSettings): Promise<number> {
  const { connection, dataDir } = settings;
  checkDirectory('data-dir', dataDir);
  await checkNewArchive(settings.archive);
  const left = await withArchive(settings.archive, findLastDeparture); // a wrong key or bucket fails at once
  const logger = createLogger({ level: 'info', format: 'json', outputs: ['stderr'] }, {});
  if (left !== undefined) logger.warn({}, describeDeparture(left));
  const members = connection.endpoints.map((url) => connectKvClient({ ...connection, endpoints: [url] }));
  const parts: FollowParts = { source: new MirrorSource(members, { clock: nodeClock, logger }), archiver: undefined };
  const stopServing = await serveStatus(settings.metricsUrls, parts);
  await nodeDisk.makeDirectory(dataDir);
  const lock = await nodeDisk.lock(dataDir);
  const stopReminding = every(nodeClock, MIRROR_LIMITS.reminderMs, () => {
    const reason = problemOf(parts);
    if (reason !== undefined) logger.error({ reason }, 'the backup is unhealthy');
  });
  const stopping = new AbortController();
  const running = copyUntilStopped({ settings, parts, logger, signal: stopping.signal });
  const ended = running.then((): Ending => ({ code: EXIT.ok, reason: 'stopped' }));
  try {
    const stop = (): Promise<void> => {
      stopping.abort();
      return running;
    };
    return await runUntilStopped(stop, { logger, ended });
  } finally {
    stopReminding();
    stopServing();
    await parts.source.close();
    await lock.release();
  }
}

/** A failure of the first attempt suggests wrong flags, and ends the command. Later outages are waited out. */
async function copyUntilStopped(following: Following): Promise<void> {
  const { parts, signal } = following;
  for (let isFirst = true; !signal.aborted; isFirst = false) {
    try {
      await copyOnce(following);
    } catch (error) {
      if (signal.aborted && error instanceof StoreError) return;
      const isOutage = error instanceof StoreError || (error instanceof ArchiveError && error.code === 'UNAVAILABLE');
      if (isFirst || !isOutage) throw error;
      parts.source.fail(error);
      await sleep(nodeClock, MIRROR_LIMITS.retryMs, signal);
    }
  }
}

/** Archives a local copy of the store until it is stopped or the copy is out of step, which discards the copy. */
async function copyOnce({ settings, parts, logger, signal }: Following): Promise<void> {
  const { source } = parts;
  const { clusterId } = await source.connect(signal);
  const { member, archivedRevision } = await withArchive(settings.archive, (archive) =>
    openCopy({ settings, archive, clusterId, logger }),
  );
  const kv = connectGrpcClient(settings.connection);
  const hasChanged = watchAuth(member, { kv, logger, signal });
  // If users change all the time, each copy must still reach the archive.
  const hasOtherAuth = async (): Promise<boolean> => archiver.status().revision > 0 && (await hasChanged());
  const mirror = new Mirror(member, { source, clusterId, archivedRevision, hasOtherAuth, signal });
  // An orderly stop uploads everything, or the next start would leave a gap.
  const isInContact = (): boolean => source.isCurrent || (signal.aborted && source.failure === undefined);
  // Any object records that the store had its state at that time. Without contact, only copied writes are uploaded.
  const isPaused = (): boolean =>
    !mirror.wasVerified || (!isInContact() && archiver.status().revision === member.machine.revision);
  const cluster = copyName(clusterId, member.clusterId);
  const archiver: Archiver = new Archiver(member, {
    archive: openArchive(settings.archive, { writer: member }),
    logger,
    cluster,
    isPaused,
    needsKey: settings.archive.needsKey,
  });
  parts.archiver = archiver;
  const reason = await mirror.run().finally(() => kv.close());
  const failure = member.isRunning ? undefined : await member.ended;
  await member.stop();
  await archiver.close();
  parts.archiver = undefined;
  if (failure !== undefined) throw new Error(`the local copy failed: ${'reason' in failure ? failure.reason : ''}`);
  if (reason === undefined) return;
  logger.warn({ reason }, 'starting again from a snapshot, in a new timeline');
  await rm(member.config.dataDir, { recursive: true });
  // A store that never matches its own snapshot must not be asked for snapshots without a pause.
  if (!mirror.wasVerified) await sleep(nodeClock, MIRROR_LIMITS.retryMs, signal);
}
