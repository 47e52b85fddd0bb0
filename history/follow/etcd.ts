import { rm } from 'node:fs/promises';
import { MIRROR_LIMITS } from '../../backup/limits.ts';
import { Mirror } from '../../backup/mirror.ts';
import { MirrorSource } from '../../backup/mirror-source.ts';
import { copyName } from '../../backup/mirror-timelines.ts';
import { Archiver } from '../../backup/write/archiver.ts';
import { StoreError } from '../../base/store-error.ts';
import { connectGrpcClient, connectKvClient } from '../../etcd-client/grpc-client.ts';
import type { Logger } from '../../io/interfaces.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { sleep } from '../../io/timers.ts';
import { openArchive, withArchive } from '../archive/open.ts';
import { watchAuth } from './etcd-auth.ts';
import { openCopy } from './etcd-copy.ts';
import type { Follower, Following, FollowStoreSettings } from './follower.ts';

/** Returns the follower of an etcd. */
export function storeFollower(settings: FollowStoreSettings, logger: Logger): Follower {
  const { connection } = settings;
  const members = connection.endpoints.map((url) => connectKvClient({ ...connection, endpoints: [url] }));
  const source = new MirrorSource(members, { clock: nodeClock, logger });
  return {
    health: source.health,
    copyOnce: (following) => copyOnce(source, { ...following, settings, logger }),
    isOutage: (error) => error instanceof StoreError,
    close: () => source.close(),
  };
}

/** Archives a local copy of the store until it is stopped or the copy is out of step, which discards the copy. */
async function copyOnce(
  source: MirrorSource,
  { settings, parts, logger, signal }: Following & { readonly settings: FollowStoreSettings; readonly logger: Logger },
): Promise<void> {
  const { health } = source;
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
  const isInContact = (): boolean => health.isCurrent || (signal.aborted && health.failure === undefined);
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
    retention: settings.archive.retention,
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
