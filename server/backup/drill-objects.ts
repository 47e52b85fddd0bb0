import { groupBy } from '../../apiserver/scheme/lists.ts';
import { RELEASES, type Release, UNRECORDED_RELEASE } from '../../apiserver/scheme/releases.ts';
import type { Fault } from '../../apiserver/store/unreadable.ts';
import { checkStore, decodeOnly, type Finding } from '../../apiserver/store-check/check-store.ts';
import type { CheckOptions } from '../../apiserver/store-check/stored-resources.ts';
import type { Files } from '../../backup/files.ts';
import { utf8Text } from '../../base/bytes.ts';
import { counted } from '../../base/counted.ts';
import { printable } from '../../base/printable.ts';
import { storePrefix } from '../../config/apiserver/store-options.ts';
import type { Settings } from '../../config/settings.ts';
import type { BackendValues } from '../../history/archive/current-values.ts';
import { type Recording, readRecording, transformerOf } from '../../history/recording/format.ts';
import { describeLacks } from '../../history/recording/notes.ts';
import { archivedCopy, textOf } from '../archiver/drill-keys.ts';
import { combine } from '../master/recovery/evidence.ts';
import { findSettings } from '../master/recovery/settings.ts';
import { initialSettings } from '../master/settings/convert.ts';
import { transformersOf } from '../master/settings/stored-secrets.ts';
import { MASTERS_PREFIX } from '../master/state/records.ts';
import type { SettingsRecord } from '../master/state/settings/record.ts';
import { SETTINGS_RECORD } from '../master/state/settings/record.ts';
import { type ClusterSettings, textIn } from '../master/state/settings/values.ts';
import { readRecordedRelease } from '../store-defaults.ts';

/** A report lists this many different reasons. */
const MAX_REASONS = 10;

/** What a drill may know besides the archive. */
export interface OutsideKnowledge {
  /** The prefix and the keys that the operator would give to the restored API server. */
  readonly given?: Partial<CheckOptions> | undefined;
  /** The settings of the running masters. They make the objects of an archive without keys readable, for browsing. */
  readonly cluster?: ClusterSettings | undefined;
}

interface Knowledge extends OutsideKnowledge {
  readonly files: Files;
  /** The command line of a restore that is being tried. */
  readonly master?: Settings;
  /** The settings in the plan of a restored master. */
  readonly planned?: ClusterSettings | undefined;
}

export interface ReadObjects {
  /** How the objects are stored. */
  readonly stored: CheckOptions;
  /** The Kubernetes release that a restored master would serve. */
  readonly release: Release;
  /** Whether masters wrote the store. */
  readonly isOfMasters: boolean;
  readonly isRecording: boolean;
  /** The number of objects that were read. */
  readonly objects: number;
  readonly problems: readonly string[];
  /** Those of the problems that only an unavailable KMS causes. */
  readonly outages: readonly string[];
  readonly warnings: readonly string[];
}

/** Decrypts and decodes every Kubernetes object with the settings that a restored master would use. Errors: DiskError. */
export async function readObjects(values: Pick<BackendValues, 'under'>, known: Knowledge): Promise<ReadObjects> {
  const { stored, release, isOfMasters, recording, elsewhere } = await findStorage(values, known);
  const { objects, findings } = await checkStore(values.under, stored, decodeOnly);
  const having = (...faults: readonly Fault[]) => findings.filter(({ fault }) => fault && faults.includes(fault));
  const outages = summarize(having('unavailable'), 'cannot be checked while the KMS is unavailable');
  const unreadable = [
    ...outages,
    ...summarize(having('missing-key'), 'cannot be read').map((line) => `${line} (the key is missing)`),
    ...summarize(having('damaged', 'unsupported'), 'cannot be read'),
  ];
  // A dry run predicts whether the restore starts, which `findObstacle` decides.
  const isDryRun = known.master !== undefined && known.planned !== undefined;
  const unserved = findings.filter(({ problem }) => problem !== 'unreadable');
  return {
    stored,
    release,
    isOfMasters,
    isRecording: recording !== undefined,
    objects: objects - findings.length,
    problems: [
      ...(RELEASES.includes(release) ? [] : [`this Keelson cannot serve the cluster's Kubernetes ${release}`]),
      ...(isDryRun ? [] : unreadable),
    ],
    outages: isDryRun ? [] : outages,
    warnings: [
      ...(isDryRun
        ? findings.flatMap(({ key, fault }) => (fault ? `${printable(key)} cannot be read (${fault})` : []))
        : []),
      ...summarize(unserved, 'would not be served'),
      ...(elsewhere === '' ? [] : [`other stores have ${elsewhere}: drill their archives too`]),
      ...(recording === undefined ? [] : describeLacks(recording, { sinceMs: Number.POSITIVE_INFINITY })),
    ],
  };
}

/** Returns how a restored master would read the objects of a store, and its settings. Errors: DiskError. */
export async function findStorage(
  values: Pick<BackendValues, 'under'>,
  { files, given, cluster, planned }: Knowledge,
): Promise<
  Pick<ReadObjects, 'stored' | 'release' | 'isOfMasters'> & {
    /** Whether the release is known. Otherwise, the store may be one of Kubernetes. */
    readonly isStated: boolean;
    readonly record: SettingsRecord | undefined;
    /** Set if the objects were recorded through the Kubernetes API. */
    readonly recording: Recording | undefined;
    readonly settings: ClusterSettings;
    /** The resources that other stores have, or ''. */
    readonly elsewhere: string;
  }
> {
  let record: SettingsRecord | undefined;
  let isOfMasters = false;
  for await (const { key, value } of values.under(MASTERS_PREFIX)) {
    isOfMasters = true;
    if (key === SETTINGS_RECORD.key) record = JSON.parse(utf8Text(value)) as SettingsRecord;
  }
  const copy = archivedCopy(files);
  const kept = copy?.settings ?? (files.size === 0 ? cluster : undefined) ?? initialSettings(copy?.shared ?? {});
  const evidence = combine([{ sealKeys: [textOf(files, 'master/seal.key')] }]);
  const settings = findSettings(record, { local: kept, evidence }).point;
  const recording = await readRecording(values.under);
  const ofRecording = recording && transformerOf(files);
  const stored = {
    prefix: given?.prefix ?? storePrefix(textIn((planned ?? settings).values, 'etcd-prefix') || '/registry'),
    transformerOf: ofRecording ? () => ofRecording : (given?.transformerOf ?? transformersOf(planned ?? settings)),
  };
  const recorded = (await readRecordedRelease(values.under, stored.prefix)) as Release | undefined;
  const isStated = isOfMasters || recorded !== undefined;
  const elsewhere = textIn(settings.values, 'etcd-servers-overrides').replace(/#[^,]*/g, '');
  return {
    stored,
    release: recorded ?? UNRECORDED_RELEASE,
    isStated,
    isOfMasters,
    record,
    recording,
    settings,
    elsewhere,
  };
}

/** Returns one line for each reason, with the first key that it applies to. */
function summarize(findings: readonly Finding[], predicate: string): readonly string[] {
  const reasons = [...groupBy(findings, ({ reason }) => reason)];
  const lines = reasons
    .slice(0, MAX_REASONS)
    .map(([reason, all]) => `${counted(all.length, 'object')} ${predicate}, such as ${all[0]?.key}: ${reason}`);
  const rest = reasons.slice(MAX_REASONS).flatMap(([, all]) => all);
  return rest.length === 0 ? lines : [...lines, `${counted(rest.length, 'more object')} ${predicate}`];
}
