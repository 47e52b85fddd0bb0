import { groupResource } from '../../apiserver/registry/object-meta.ts';
import { adviseOnKeys } from '../../apiserver/store/encryption/transformer.ts';
import {
  type CheckOptions,
  decrypted,
  resourceAt,
  storedResources,
  unreadableText,
} from '../../apiserver/store-check/stored-resources.ts';
import { type Files, newestFiles } from '../../backup/files.ts';
import { planRestore } from '../../backup/read/plan.ts';
import { bytesToRead, fromAnyBase, restoreInto } from '../../backup/read/restore.ts';
import { isRecorded } from '../../backup/recorded.ts';
import { readTransformers } from '../../config/apiserver/encryption-options.ts';
import { storePrefix } from '../../config/apiserver/store-options.ts';
import { requiredArchive, restorePoint } from '../../config/backup-command-options.ts';
import { BACKUP_VERIFY_FLAGS } from '../../config/backup-flags.ts';
import { type Given, givenOf } from '../../config/flag.ts';
import { FORK_SOURCE_FLAGS } from '../../config/fork-flags.ts';
import { UsageError } from '../../config/usage-error.ts';
import { type Flags, parseFlags } from '../../config/values.ts';
import { DiskError } from '../../io/interfaces.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import { type KubeContext, KubeconfigError, loadKubeconfig } from '../../kube-client/kubeconfig.ts';
import { currentValues } from '../../storage/etcd-file/current-values.ts';
import { EtcdFileError } from '../../storage/etcd-file/etcd-file-error.ts';
import { type BackendValues, indexValues } from '../archive/current-values.ts';
import { withArchive } from '../archive/open.ts';
import { replaySpace } from '../archive/replay-space.ts';
import type { Period, Recording } from '../recording/format.ts';
import { readLastPeriods } from '../recording/last-periods.ts';
import { describeLacks, includes } from '../recording/notes.ts';
import { isOmitted } from '../recording/omissions.ts';
import { resourceText } from '../reports.ts';
import { type ForkImage, ImageBuilder } from './image.ts';
import { readRunningCluster } from './running-cluster.ts';
import { isSavedFork, readSavedFork } from './saved-file.ts';

type SourceFlags = Flags<typeof FORK_SOURCE_FLAGS>;

const STORED = ['etcd-prefix', 'encryption-provider-config'];

/** The flags that name a source, each with the further flags that apply to it. */
const SOURCES: Readonly<Record<string, readonly string[]>> = {
  file: STORED,
  'backup-url': ['backup-key-file', 'at', 'timeline', ...STORED],
  kubeconfig: ['context'],
};

/** What the caller knows about the objects in a store. */
export interface StoreKnowledge {
  /** How this machine's master stores them. It applies to a snapshot, unless a flag says otherwise. */
  readonly local: Partial<CheckOptions>;
  findStorage(
    values: Pick<BackendValues, 'under'>,
    known: { readonly files: Files; readonly given: Partial<CheckOptions> },
  ): Promise<{
    readonly stored: CheckOptions;
    readonly release: string;
    readonly isStated: boolean;
    readonly recording: Recording | undefined;
  }>;
}

/**
 * Reads the source that `FORK_SOURCE_FLAGS` name, and changes nothing. `local` has the prefix and keys for a
 * snapshot, unless flags name others. Errors: UsageError, ExitError, ArchiveError.
 */
export async function readSource(given: Given, knowledge: StoreKnowledge): Promise<ForkImage> {
  const flags = parseFlags(FORK_SOURCE_FLAGS, given);
  const [source, second] = Object.keys(SOURCES).filter((name) => given.has(name));
  if (source === undefined || second !== undefined || given.get(source) === '')
    throw new UsageError('a fork needs one source: a file, --backup-url or --kubeconfig');
  const idle = [...given.keys()].find((name) => ![source, 'keep-secrets', ...(SOURCES[source] ?? [])].includes(name));
  if (idle !== undefined) throw new UsageError(`--${idle} does not apply to this kind of source`);
  const builder = new ImageBuilder({ keepsSecrets: flags.get('keep-secrets') });
  if (source === 'file') await readFile(flags, builder, knowledge);
  else if (source === 'kubeconfig') await readRunningCluster(readContext(flags), builder);
  else await readArchive(given, builder, knowledge);
  return builder.finish();
}

/**
 * Reads a saved fork or a snapshot into the builder. The file is never read as a kubeconfig, because that can name a
 * program to run.
 */
async function readFile(flags: SourceFlags, builder: ImageBuilder, knowledge: StoreKnowledge): Promise<void> {
  const path = flags.get('file');
  try {
    const file = await nodeDisk.open(path, 'read');
    try {
      if (isSavedFork(await file.read(0, 2))) await readSavedFork(path, builder);
      else await readStore(await currentValues(file), builder, { ...knowledge, flags, files: new Map() });
    } finally {
      await file.close();
    }
  } catch (error) {
    if (error instanceof EtcdFileError)
      throw new UsageError(`neither a saved fork nor a snapshot: ${error.in(path).message}`);
    throw error instanceof DiskError ? new UsageError(error.message, { cause: error }) : error;
  }
}

function readContext(flags: SourceFlags): KubeContext {
  try {
    return loadKubeconfig({ kubeconfig: flags.get('kubeconfig'), context: flags.get('context') });
  } catch (error) {
    throw error instanceof KubeconfigError ? new UsageError(`--kubeconfig: ${error.message}`) : error;
  }
}

function readArchive(given: Given, builder: ImageBuilder, { findStorage }: StoreKnowledge): Promise<void> {
  const flags = parseFlags(FORK_SOURCE_FLAGS, given);
  const target = restorePoint(flags.get('at'), Date.now(), '--at');
  const settings = requiredArchive(parseFlags(BACKUP_VERIFY_FLAGS, givenOf(BACKUP_VERIFY_FLAGS, given)));
  return withArchive(settings, async (archive) => {
    const plan = await planRestore(archive, target, flags.get('timeline'));
    const files = await newestFiles(archive, plan.listing.timeline);
    const isPast = isRecorded(plan.listing.timeline) && target.type !== 'latest';
    const known = isPast ? await readLastPeriods(archive) : undefined;
    const { open, memoryLimitBytes } = replaySpace();
    builder.gaps.push(...plan.warnings);
    await fromAnyBase(plan, async (base) => {
      const backend = await open(bytesToRead(plan, base));
      try {
        const options = { archive, backend, raiseTo: undefined, dropAuth: true, memoryLimitBytes };
        const { point } = await restoreInto(plan, base, options);
        const atMs = target.type === 'time' ? target.timeMs : point.timeMs;
        const unseen = known?.filter(({ fromMs, toMs = atMs }) => fromMs <= atMs && atMs <= toMs);
        await readStore(await indexValues(backend), builder, { findStorage, local: {}, flags, files, unseen });
      } finally {
        await backend.close();
      }
    });
  });
}

/** Adds the objects of a store. The keys outside their prefix, which include those of masters, are not copied. */
async function readStore(
  values: Pick<BackendValues, 'under'>,
  builder: ImageBuilder,
  {
    flags,
    files,
    local,
    unseen,
    findStorage,
  }: StoreKnowledge & {
    readonly flags: SourceFlags;
    readonly files: Files;
    readonly unseen?: readonly Period[] | undefined;
  },
): Promise<void> {
  const given: Partial<CheckOptions> = {
    ...local,
    ...(flags.has('etcd-prefix') && { prefix: storePrefix(flags.get('etcd-prefix')) }),
    ...(flags.has('encryption-provider-config') && {
      transformerOf: readTransformers(flags.get('encryption-provider-config')),
    }),
  };
  const { stored, release, isStated, recording } = await findStorage(values, { files, given });
  if (isStated) builder.release = release;
  const resources = await storedResources(values.under, stored);
  for await (const value of values.under(`${stored.prefix}/`)) {
    const found = resourceAt(resources, value.key.slice(stored.prefix.length + 1));
    if (typeof found === 'string') builder.skip(undefined, found);
    if (typeof found !== 'object') continue;
    const [definition] = found;
    const plain = await decrypted(definition, value, stored).catch((error: unknown) => {
      const advice = adviseOnKeys(error);
      const hint = advice === undefined ? '' : `; ${advice}`;
      builder.skip(definition, unreadableText(error) + hint);
    });
    if (plain !== undefined) builder.add(definition, plain);
  }
  if (recording !== undefined) noteRecording(recording, builder, unseen);
}

/** Adds what a recording lacks at its point. `lasting` are the unseen periods that include the point. */
function noteRecording(
  recording: Recording,
  builder: ImageBuilder,
  lasting: readonly Period[] = recording.unseen.filter(({ toMs }) => toMs === undefined),
): void {
  builder.release = recording.release;
  builder.hadReplacedSecrets = recording.omissions.secretValues;
  for (const clause of describeLacks({ ...recording, unseen: lasting }, {}))
    builder.gaps.push(`${clause.charAt(0).toUpperCase()}${clause.slice(1)}.`);
  for (const definition of builder.resources()) {
    const resource = resourceText(groupResource(definition));
    if (isOmitted(definition, recording.omissions) || lasting.some((period) => includes(period, resource)))
      builder.markIncomplete(definition);
  }
}
