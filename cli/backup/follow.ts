import { ArchiveError } from '../../backup/archive-error.ts';
import { MIRROR_LIMITS } from '../../backup/limits.ts';
import { EXIT } from '../../config/usage-error.ts';
import { withArchive } from '../../history/archive/open.ts';
import { clusterFollower } from '../../history/follow/cluster.ts';
import { storeFollower } from '../../history/follow/etcd.ts';
import type { Follower, Following, FollowParts } from '../../history/follow/follower.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import { every, sleep } from '../../io/timers.ts';
import { checkNewArchive } from '../../server/archive/new-archive.ts';
import { describeDeparture, findLastDeparture } from '../../server/master/backup/departure.ts';
import { createLogger } from '../../server/process/log.ts';
import { checkDirectory } from '../../server/process/preflight.ts';
import { type Ending, runUntilStopped } from '../../server/process/shutdown.ts';
import type { FollowSettings } from '../flags/follow-options.ts';
import { problemOf, serveStatus } from './follow-status.ts';

/** Runs `keelson backup follow` until it is stopped, and returns the exit code. */
export async function follow(settings: FollowSettings): Promise<number> {
  const { dataDir } = settings;
  checkDirectory('data-dir', dataDir);
  await checkNewArchive(settings.archive);
  const left = await withArchive(settings.archive, findLastDeparture); // a wrong key or bucket fails at once
  const logger = createLogger({ level: 'info', format: 'json', outputs: ['stderr'] }, {});
  const missing = await withArchive(settings.archive, async ({ store }) => store.findMissingDirectory?.());
  if (missing !== undefined)
    logger.warn({ path: missing }, "the archive's directory does not exist, and will be created");
  if (left !== undefined) logger.warn({}, describeDeparture(left));
  const follower = 'context' in settings ? await clusterFollower(settings, logger) : storeFollower(settings, logger);
  const parts: FollowParts = { source: follower.health, archiver: undefined };
  const stopServing = await serveStatus(settings.metricsUrls, parts);
  await nodeDisk.makeDirectory(dataDir);
  const lock = await nodeDisk.lock(dataDir);
  const stopReminding = every(nodeClock, MIRROR_LIMITS.reminderMs, () => {
    const reason = problemOf(parts);
    if (reason !== undefined) logger.error({ reason }, 'the backup is unhealthy');
  });
  const stopping = new AbortController();
  const running = copyUntilStopped(follower, { parts, signal: stopping.signal });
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
    await follower.close();
    await lock.release();
  }
}

/** A failure of the first attempt suggests wrong flags, and ends the command. Later outages are waited out. */
async function copyUntilStopped(follower: Follower, following: Following): Promise<void> {
  const { parts, signal } = following;
  for (let isFirst = true; !signal.aborted; isFirst = false) {
    try {
      await follower.copyOnce(following);
    } catch (error) {
      if (signal.aborted && follower.isOutage(error)) return;
      const isOutage = follower.isOutage(error) || (error instanceof ArchiveError && error.code === 'UNAVAILABLE');
      if (isFirst || !isOutage) throw error;
      parts.source.fail(error);
      await sleep(nodeClock, MIRROR_LIMITS.retryMs, signal);
    }
  }
}
