import { archiveSettings } from '../../../config/backup-options.ts';
import { connectKvClient } from '../../../etcd-client/grpc-client.ts';
import { nodeClock } from '../../../io/node/clock.ts';
import { openArchive } from '../../archive/open.ts';
import type { RunningMember } from '../../member/run.ts';
import type { Parts } from '../../parts.ts';
import type { Ending } from '../../process/shutdown.ts';
import { GenerationGuard } from '../generation/guard.ts';
import { readGeneration } from '../generation/records.ts';
import { Scout } from '../generation/scout.ts';
import { checkStart, type GenerationHost, synchronize } from '../generation/start.ts';
import { withIsolatedMember } from '../recovery/isolated-member.ts';
import { completeResume } from '../recovery/resume.ts';
import { type Master, updateRecord } from '../start/voter.ts';
import { storeAccess } from '../state/directory.ts';
import type { Generation } from '../state/generation.ts';
import { readSealKey } from '../state/keys/authorities.ts';

/**
 * Calls `start` unless a later generation has replaced the master's cluster. The member that it returns also ends when
 * the master learns of one. Errors: ExitError; those of `start`.
 */
export async function startGuarded(
  master: Master,
  { start, parts }: { readonly start: () => Promise<RunningMember>; readonly parts: Parts },
): Promise<RunningMember> {
  const host = hostOf(master);
  const readStored = (): Promise<Generation> =>
    parts.start(
      () => withIsolatedMember(master, async ({ kv }) => (await readGeneration(kv)).generation),
      () => undefined,
    );
  const survey = await checkStart(host, readStored);
  const member = await start();
  await completeResume(master, member);
  // A fenced member serves no reads.
  await synchronize(host, member.kv, { mayWrite: false }).catch(() => undefined);
  const timeline = (): number => (member.backup.isLeader ? (member.backup.status()?.timeline ?? 0) : 0);
  const guard = await parts.start(
    async () => new GenerationGuard(host, { ...member, timeline }, survey),
    (started) => started.stop(),
  );
  member.addMetrics(() => [{ ...CONFLICTS_METRIC, value: guard.conflicts }]);
  const superseded = guard.superseded.then(({ code, message }): Ending => ({ code, reason: message }));
  return { ...member, ended: Promise.race([member.ended, superseded]) };
}

function hostOf(master: Master): GenerationHost {
  const { paths, logger } = master;
  const scout = new Scout({
    clock: nodeClock,
    connect: (url) => connectKvClient({ ...storeAccess(paths, master.record), endpoints: [url] }),
    openArchive: () => {
      const settings = archiveSettings(master.settings, process.env);
      return settings && { sealKey: readSealKey(paths), store: openArchive(settings, { attempts: 1 }).store };
    },
  });
  return {
    ...{ root: paths.root, clock: nodeClock, logger, scout },
    record: () => master.record,
    updateRecord: (change) => updateRecord(master, change),
  };
}

/** The metric behind the alert on two generations. */
export const CONFLICTS_METRIC = {
  name: 'keelson_master_generation_conflicts',
  help: 'Other generations of this cluster that are running, or that claim in the archive to replace it.',
  type: 'gauge',
} as const;
