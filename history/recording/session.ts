import { randomBytes, randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { type Files, newestFiles } from '../../backup/files.ts';
import { OutOfStep } from '../../backup/mirror.ts';
import type { SourceHealth } from '../../backup/source-health.ts';
import { Archiver } from '../../backup/write/archiver.ts';
import type { ArchiveSettings } from '../../config/backup-options.ts';
import { UsageError } from '../../config/usage-error.ts';
import type { Logger } from '../../io/interfaces.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { startMember } from '../../member/member.ts';
import { copyConfig, copyIo } from '../archive/copy-member.ts';
import { openArchive, withArchive } from '../archive/open.ts';
import type { RecordedCluster } from './cluster.ts';
import { Copy } from './copy.ts';
import { clusterName, KEY_FILE, type Omissions, type Recording, readRecording, transformerOf } from './format.ts';
import { keepIndexed } from './indexer.ts';
import { RECORDING_LIMITS } from './limits.ts';
import { isNamedBy } from './omissions.ts';
import { type ArchiveEnd, createCopy, discardCopy, findEnd, hasCopy, rejectRival } from './open-copy.ts';
import { Recorder } from './recorder.ts';

export interface SessionOptions {
  readonly cluster: RecordedCluster;
  readonly archive: ArchiveSettings;
  readonly dataDir: string;
  readonly omissions: Omissions;
  readonly afterTimeline: number | undefined;
  /** Set if the last session has found that the cluster has another history than the copy. */
  readonly isOutOfStep: boolean;
  readonly health: SourceHealth;
  readonly logger: Logger;
  readonly signal: AbortSignal;
  /** Called when the recording begins. */
  onStart(parts: { readonly archiver: Archiver; readonly recorder: Recorder }): void;
}

/** How a session has ended: by the signal, or so that another one must follow. */
export type SessionEnd = 'stopped' | 'stale-copy' | 'out-of-step';

const KEY_BYTES = 32;
/** Readers find the other objects through these. */
const NEEDED = ['namespaces', 'customresourcedefinitions.apiextensions.k8s.io'];

/**
 * Rejects omissions that name nothing: with a misspelt name, the resource would be recorded after all. A name with a
 * group may be that of a later CRD. Errors: UsageError, StatusError.
 */
export async function checkOmissions(cluster: RecordedCluster, { resources }: Omissions): Promise<void> {
  const { kinds } = await cluster.discover();
  if (kinds.length === 0)
    throw new UsageError('the cluster lists no resources: recording needs Kubernetes 1.30 or newer');
  // Events are never recorded.
  for (const text of resources.filter((each) => !/^(?:ev|events?)(?:\.|$)/.test(each))) {
    const named = kinds.filter((kind) => isNamedBy(kind, text));
    const [, group = ''] = /\.(.*)/.exec(text) ?? [];
    if (named.length === 0 && (group === '' || kinds.some((kind) => kind.group === group && !group.includes('.'))))
      throw new UsageError(`--omit-resources: the cluster has no resource "${text}"; see kubectl api-resources`);
    if (named.some(({ resource }) => NEEDED.includes(resource)))
      throw new UsageError(`--omit-resources: "${text}" cannot be left out, because the other objects need it`);
  }
}

/**
 * Records a cluster in one timeline. The copy in the data directory continues the archive's newest timeline. Without
 * one, the copy comes from the archive, and begins a timeline. Errors: UsageError, StatusError, ArchiveError, DiskError.
 */
export async function recordSession(options: SessionOptions): Promise<SessionEnd> {
  const { cluster, omissions, health, logger, signal } = options;
  const { uid } = await health.observe(cluster.probe());
  const config = copyConfig(join(options.dataDir, 'recorded'));
  const { end, files, isNew } = await withArchive(options.archive, async (archive) => {
    if (!archive.isEncrypted && !omissions.secretValues)
      throw new UsageError(
        'an archive without a key would expose Secrets: add --backup-key-file or --omit-secret-values',
      );
    const found = await findEnd(archive, { uid, afterTimeline: options.afterTimeline });
    const isMissing = !found.isOwn || !hasCopy(config);
    if (isMissing) await rejectRival(archive, found).then(() => createCopy(config, archive, found));
    const archived = found.isOwn && found.timeline ? await newestFiles(archive, found.timeline) : new Map();
    return { end: found, files: archived, isNew: isMissing };
  });
  const keys: Files = files.has(KEY_FILE) ? files : new Map([[KEY_FILE, randomBytes(KEY_BYTES)]]);
  let recording: Recording | undefined;
  let recorder: Recorder | undefined;
  let isReplacing = false;
  const member = await startMember(config, copyIo());
  // It must be there before the member applies an entry, or the log has a gap.
  const archive = openArchive(options.archive, { writer: member });
  const archiver: Archiver = new Archiver(member, {
    archive,
    logger,
    cluster: clusterName(uid, omissions),
    writer: () => recording && { id: recording.generation, parent: end.timeline?.id },
    files: async () => keys,
    needsKey: options.archive.needsKey,
    retention: options.archive.retention,
    // A Pod that restarts often must prune too.
    limits: { heartbeatMs: RECORDING_LIMITS.heartbeatMs, firstPruneMs: 0 },
    // Any object records that the cluster had its state at that time. Without contact, only writes are uploaded.
    isPaused: () =>
      recorder?.mayBeArchived !== true || (!health.isCurrent && archiver.status().revision === member.machine.revision),
    dropsLog: () => isReplacing && recorder?.mayBeArchived !== true,
  });
  const closing = new AbortController();
  const indexing = keepIndexed(archive, { archiver, logger, clock: nodeClock, signal: closing.signal });
  let isStale = false;
  try {
    await member.readBarrier(member.deadline());
    const copy = new Copy(member, transformerOf(archive.isEncrypted ? keys : new Map()));
    const earlier = await readRecording(copy.under);
    const isBehind = member.machine.revision < (end.head?.revision ?? 0);
    isStale = !isNew && (isBehind || earlier?.generation !== end.timeline?.generation);
    if (isStale) return 'stale-copy';
    const lacksKey = archive.isEncrypted && keys !== files;
    isReplacing = options.isOutOfStep || lacksKey || !isDeepStrictEqual(earlier?.omissions, omissions);
    const generation = earlier === undefined || isNew || isReplacing ? randomUUID() : earlier.generation;
    recording = { release: '', unseen: [], ...earlier, generation, omissions };
    const interruption = earlier && describeInterruption(end, options);
    const hasBase = (): boolean => archiver.status().revision > 0;
    const parts = { cluster, copy, health, logger, clock: nodeClock };
    recorder = new Recorder({ ...parts, uid, recording, isReplacing, interruption, hasBase });
    options.onStart({ archiver, recorder });
    await recorder.run(signal);
    return 'stopped';
  } catch (error) {
    if (!(error instanceof OutOfStep)) throw error;
    logger.warn({ reason: error.message }, 'listing all objects again, in a new timeline');
    return 'out-of-step';
  } finally {
    closing.abort();
    await member.stop();
    await archiver.close();
    await indexing;
    if (isStale) await discardCopy(config);
  }
}

function describeInterruption({ head }: ArchiveEnd, { isOutOfStep }: SessionOptions) {
  const reason = isOutOfStep ? 'the cluster went back to an earlier state' : 'the recording was stopped';
  return { fromMs: head?.timeMs ?? nodeClock.wallMs(), reason };
}
