/** Plans how empty members begin a cluster, and restores the archive if that is the plan. */

import { type Archive, RESTORED_TO_ROW, type Timeline } from '../../backup/archive.ts';
import { ArchiveError } from '../../backup/archive-error.ts';
import { CLOCK_LIMITS, S3_LIMITS } from '../../backup/limits.ts';
import { planRestore } from '../../backup/read/plan.ts';
import { fromAnyBase, type Restored, raisedRevision, restoreInto, restoreToken } from '../../backup/read/restore.ts';
import { findRunningSource } from '../../backup/read/source.ts';
import { isRecorded } from '../../backup/recorded.ts';
import { readUnusedRestores } from '../../backup/unused-restores.ts';
import { utf8Bytes } from '../../base/bytes.ts';
import type { ArchiveSettings } from '../../config/backup-options.ts';
import type { DeclaredRestore } from '../../config/member/declared-options.ts';
import { DEFAULT_BUMP } from '../../config/snapshot-flags.ts';
import { UsageError } from '../../config/usage-error.ts';
import { NOT_A_STORE } from '../../history/recording/format.ts';
import type { Logger } from '../../io/interfaces.ts';
import type { MemberConfig } from '../../member/config.ts';
import type { MemberIo } from '../../member/member-io.ts';
import { foundingCluster } from '../../member/start/identity.ts';
import { restoreRows } from '../../member/start/restore-etcd-file.ts';
import type { Host } from '../host/host.ts';
import type { BootstrapPlan } from './decide.ts';

export interface BootstrapSources {
  readonly config: MemberConfig;
  readonly backup: ArchiveSettings | undefined;
  /** Replaces `backup`, so that a correction reaches a member that waits. Errors: UsageError. */
  readonly readBackup?: (() => ArchiveSettings | undefined) | undefined;
  readonly restore: DeclaredRestore | undefined;
  readonly io: MemberIo;
  readonly host: Pick<Host, 'openArchive'>;
  readonly logger: Logger;
}

/** A bootstrap plan that can fill the data directory if it is a restore. That fails with ArchiveError or DiskError. */
export type RunnableBootstrap = BootstrapPlan & { readonly run?: () => Promise<Restored> };

/** Returns how the cluster begins, or why it must not. */
export async function planBootstrap(sources: BootstrapSources): Promise<RunnableBootstrap> {
  const { config, restore, readBackup = () => sources.backup } = sources;
  const founding = { type: 'found', clusterId: foundingCluster(config).clusterId } as const;
  try {
    const backup = readBackup();
    if (backup === undefined) return restore === undefined ? founding : rejected('restore-to needs a --backup-url');
    return await useArchive(backup, sources, async (archive) => {
      const timelines = await archive.timelines();
      if (restore !== undefined) return planRestoring(archive, timelines, { ...sources, backup, restore });
      if (timelines.length === 0) return founding;
      return rejected('the archive has data: set restore-to, or give a new cluster another --backup-url');
    });
  } catch (error) {
    if (error instanceof UsageError) return rejected(`the archive's settings are wrong: ${error.message}`);
    if (!(error instanceof ArchiveError)) throw error;
    const text = error.describe?.('restore-from-timeline') ?? error.message;
    return rejected(`${restore === undefined ? 'the archive cannot be read' : 'the restore is not possible'}: ${text}`);
  }
}

async function planRestoring(
  archive: Archive,
  timelines: readonly Timeline[],
  sources: BootstrapSources & { readonly backup: ArchiveSettings; readonly restore: DeclaredRestore },
): Promise<RunnableBootstrap> {
  const { config, backup, restore, io, logger } = sources;
  const restoredTo = describeRestore(restore);
  const forNewest = `for the newest data, set restore-to to latest and restore-from-timeline to ${timelines.at(-1)?.number}`;
  const done = timelines.find((timeline) => timeline.restoredTo === restoredTo);
  if (done !== undefined)
    return rejected(`the restore to ${restoredTo} was done before, and began timeline ${done.number}: ${forNewest}`);
  const plan = await planRestore(archive, restore.target, restore.timeline);
  if (isRecorded(plan.listing.timeline)) return rejected(NOT_A_STORE);
  const isLatest = restore.target.type === 'latest' && plan.listing.timeline.number === timelines.at(-1)?.number;
  const outdated = isLatest ? [] : await findOutdatedRequests(archive, timelines);
  if (outdated.includes(restoredTo)) {
    const { number } = plan.listing.timeline;
    const isTaken = outdated.includes(describeRestore({ ...restore, timeline: number }));
    const again = isTaken ? 'name that point in another way' : `set restore-from-timeline to ${number}`;
    return rejected(
      `the restore to ${restoredTo} was requested while the cluster ran, and it has continued since: ${forNewest}; to give up all writes after that point nevertheless, ${again}`,
    );
  }
  const running = await findRunningSource(archive, { clock: io.clock, quietMs: CLOCK_LIMITS.watchMs });
  if (running !== undefined) return rejected(`another cluster still writes timeline ${running} of the archive`);
  const options = { raiseTo: raisedRevision(plan, Number(DEFAULT_BUMP)), dropAuth: false };
  const token = restoreToken(config.initialClusterToken, plan, options);
  const fill = (from: Archive): Promise<Restored> =>
    fromAnyBase(
      plan,
      (base) =>
        restoreRows(config, io, {
          token,
          neededBytes: base.sizeBytes,
          load: async (backend) => {
            const { memoryLimitBytes } = io;
            const restored = await restoreInto(plan, base, { ...options, archive: from, backend, memoryLimitBytes });
            const row = { op: 'put', space: 'meta', key: RESTORED_TO_ROW, value: utf8Bytes(restoredTo) } as const;
            await backend.write([row], { sync: true });
            return restored;
          },
        }),
      ({ message }) => logger.warn({ reason: message }, 'using an earlier base'),
    );
  return {
    type: 'restore',
    clusterId: foundingCluster({ ...config, initialClusterToken: token }).clusterId,
    run: () => {
      for (const warning of plan.warnings) logger.warn({}, warning);
      return useArchive(backup, sources, fill);
    },
  };
}

/** Returns the requests that a running cluster has seen before its last write. */
async function findOutdatedRequests(archive: Archive, timelines: readonly Timeline[]): Promise<readonly string[]> {
  const readable = timelines.filter(({ id }) => id !== '');
  const notes = (await Promise.all(readable.map((timeline) => readUnusedRestores(archive, timeline)))).flat();
  const heads = notes.length === 0 ? [] : await Promise.all(readable.map((timeline) => archive.head(timeline)));
  const newest = Math.max(...heads.map((head) => head?.revision ?? 0));
  return notes.filter(({ revision }) => revision < newest).map(({ request }) => request);
}

/** Returns the text by which the archive remembers a restore. It must not change between releases. */
export function describeRestore({ target, timeline }: DeclaredRestore): string {
  const place = timeline === undefined ? '' : ` in timeline ${timeline}`;
  if (target.type === 'latest') return `latest${place}`;
  return (target.type === 'time' ? new Date(target.timeMs).toISOString() : `revision ${target.revision}`) + place;
}

/** Errors: those of `work`. */
export function useArchive<T>(
  settings: ArchiveSettings,
  { host }: Pick<BootstrapSources, 'host'>,
  work: (archive: Archive) => Promise<T>,
): Promise<T> {
  const archive = host.openArchive(settings, { attempts: S3_LIMITS.commandAttempts });
  return work(archive).finally(() => archive.store.close());
}

const rejected = (reason: string): BootstrapPlan => ({ type: 'rejected', reason });
