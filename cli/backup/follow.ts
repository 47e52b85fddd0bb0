import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { MIRROR_LIMITS } from '../../backup/limits.ts';
import { Mirror } from '../../backup/mirror.ts';
import { Archiver } from '../../backup/write/archiver.ts';
import { ETCD_SERVER_VERSION } from '../../client/etcd-version.ts';
import { connectKvClient } from '../../client/grpc-client.ts';
import type { KvClient } from '../../client/kv-client.ts';
import { EXIT } from '../../config/usage-error.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import { openArchive, withArchive } from '../../master/archive/open.ts';
import { restoreIo } from '../../master/archive/snapshot-restore.ts';
import { createLogger, type Logger } from '../../master/process/log.ts';
import { checkDirectory } from '../../master/process/preflight.ts';
import { type Ending, runUntilStopped } from '../../master/process/shutdown.ts';
import type { MemberConfig } from '../../member/config.ts';
import { MEMBER_LIMITS } from '../../member/limits.ts';
import { startMember } from '../../member/member.ts';
import { restoreEtcdFile } from '../../member/start/restore-etcd-file.ts';
import type { FollowSettings } from '../flags/follow-options.ts';
import { saveSnapshot } from '../run/snapshot-save.ts';

interface Following extends FollowSettings {
  readonly source: KvClient;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/** Runs `keelson backup follow` until it is stopped, and returns the exit code. */
export async function follow(settings: FollowSettings): Promise<number> {
  checkDirectory('data-dir', settings.dataDir);
  await withArchive(settings.archive, (archive) => archive.timelines()); // a wrong key or bucket fails at once
  await nodeDisk.makeDirectory(settings.dataDir);
  const lock = await nodeDisk.lock(settings.dataDir);
  const logger = createLogger({ level: 'info', format: 'json', outputs: ['stderr'] }, {});
  const source = connectKvClient(settings.connection);
  const stopping = new AbortController();
  logger.info(
    {},
    'a watch does not report changes of users and roles, leases without keys, or compactions: the archive lacks them',
  );
  const running = (async () => {
    while (!stopping.signal.aborted) await copyOnce({ ...settings, source, logger, signal: stopping.signal });
  })();
  const ended = running.then((): Ending => ({ code: EXIT.ok, reason: 'stopped' }));
  try {
    const stop = (): Promise<void> => {
      stopping.abort();
      return running;
    };
    return await runUntilStopped(stop, { logger, ended });
  } finally {
    await source.close();
    await lock.release();
  }
}

/** Archives a local copy of the store until it is stopped or the copy is out of step, which discards the copy. */
async function copyOnce(following: Following): Promise<void> {
  const { source, logger, signal } = following;
  const { header } = await source.status({ timeoutMs: MIRROR_LIMITS.callMs });
  const clusterId = header?.clusterId ?? 0n;
  const cluster = `followed-${clusterId.toString(16)}`;
  const config = configOf(join(following.dataDir, cluster));
  const io = { ...restoreIo(), soon: (run: () => void) => void setImmediate(run) };
  if (!existsSync(join(config.dataDir, 'wal'))) {
    const path = join(following.dataDir, `${cluster}.db`);
    for (const stale of [path, config.dataDir]) await rm(stale, { recursive: true, force: true });
    logger.info({}, 'copying a snapshot of the store');
    await saveSnapshot(path, following.connection);
    await restoreEtcdFile(config, io, { path, skipHashCheck: false, bumpRevision: 0, dropAuth: false });
    await rm(path);
  }
  const member = await startMember(config, io);
  const archiver = new Archiver(member, { archive: openArchive(following.archive), logger, cluster });
  const reason = await new Mirror(member, { source, clusterId, logger, signal }).run();
  const failure = member.isRunning ? undefined : await member.ended;
  await member.stop();
  await archiver.close();
  if (failure !== undefined) throw new Error(`the local copy failed: ${'reason' in failure ? failure.reason : ''}`);
  if (reason === undefined) return;
  logger.warn({ reason }, 'starting again from a snapshot, in a new timeline');
  await rm(config.dataDir, { recursive: true });
}

/** The copy is a cluster of one member that listens nowhere. */
function configOf(dataDir: string): MemberConfig {
  const peerUrls = ['http://localhost:0'];
  return {
    name: 'copy',
    dataDir,
    listenPeerAddresses: [],
    advertisePeerUrls: peerUrls,
    advertiseClientUrls: [],
    initialCluster: [{ name: 'copy', peerUrls }],
    initialClusterState: 'new',
    initialClusterToken: 'copy',
    serverVersion: ETCD_SERVER_VERSION,
    keepsExpiredLeases: true,
    autoCompaction: { mode: 'periodic', retentionMs: MIRROR_LIMITS.historyMs },
    limits: { maxRequestBytes: MEMBER_LIMITS.greatestRequestBytes },
  };
}
