import type { Random } from '../../../base/random.ts';
import type { RestoreForecast } from '../../../history/recovery/forecast.ts';
import { PROOF } from '../backup/records.ts';
import { storePrefixOf } from '../settings/stored-secrets.ts';
import {
  beginGeneration,
  conflictsWith,
  FIRST,
  type Generation,
  isGeneration,
  type KnownGenerations,
  reconcile,
  resumeGeneration,
  supersedes,
} from '../state/generation/generation.ts';
import { GENERATION } from '../state/generation/records.ts';
import { digestOf, type StoredKeys } from '../state/keys/authorities.ts';
import { FINGERPRINTS } from '../state/keys/fingerprints.ts';
import { newRotation, parseRotation, ROTATION, type Rotation, stepOf } from '../state/keys/rotation.ts';
import { successionOf } from '../state/keys/succession.ts';
import { registrationsIn } from '../state/registration.ts';
import type { Revocation } from '../state/revocations.ts';
import { SETTINGS_RECORD } from '../state/settings/record.ts';
import { nextKeys } from '../state/settings/secret-keys.ts';
import { guardsData, withoutDetached } from '../state/settings/topics.ts';
import { applyChanges, type Changes, type ClusterSettings, pick } from '../state/settings/values.ts';
import type { Records } from '../state/store.ts';
import { type Evidence, type History, type RestoredPoint, relatedTimelinesOf } from './evidence.ts';
import { firstRevision } from './revision.ts';
import { type FindFault, findSettings, type KnownSettings, listUnchecked, mergeSettings } from './settings.ts';
import {
  areReplacedSince,
  type FoundKeys,
  findDeletedTokens,
  findRevocations,
  foreignKeysIn,
  newestKeys,
  rotationFor,
  tokenIdsIn,
} from './trust.ts';

/** The master that begins a generation. */
export interface Source {
  /** A restore creates a copy from an archive or a snapshot. A recovery and a resume continue a master's directory. */
  readonly kind: 'restore' | 'recovery' | 'resume';
  /** The keys and the settings in its `pki/`. */
  readonly keys: FoundKeys & StoredKeys;
  readonly settings: ClusterSettings;
  /** The cluster's settings on the command line of a restored master. */
  readonly flags?: Changes | undefined;
  readonly lineage?: KnownGenerations | undefined;
  /** Set if its member is connected to its peers with those keys, so that only a rotation can replace them. */
  readonly isConnected?: boolean;
}

/** All that a plan depends on. */
export interface PlanInputs {
  readonly source: Source;
  readonly point: RestoredPoint;
  readonly evidence: Evidence;
}

/** How a generation begins. It contains secrets. */
export interface GenerationPlan extends PlanInputs {
  readonly generation: Generation & { readonly firstRevision: number };
  /** The generations that had replaced the point's, even if it has continued beside them; for a resume, all that conflict. */
  readonly successors: readonly Generation[];
  readonly keys: FoundKeys;
  /** The shared files that do not belong to the point. */
  readonly foreignKeys: readonly string[];
  readonly rotation: Rotation | undefined;
  /** Whether the point's CAs were replaced, which ends all join tokens. */
  readonly replacesCas: boolean;
  /** The revocations that the point lacks. */
  readonly revocations: readonly Revocation[];
  readonly deletedTokens: readonly string[];
  readonly settings: ClusterSettings;
  readonly known: KnownSettings;
  readonly warnings: readonly string[];
  /** `prepare.ts` adds these two, because the forecast reads objects with the planned keys. */
  readonly forecast?: RestoreForecast | undefined;
  readonly pausesControllers?: boolean;
}

interface PlanIo {
  readonly nowMs: number;
  readonly random: Random;
  readonly findFault: FindFault;
}

/** Decides how a generation begins. It reads and writes nothing. */
export async function planGeneration(inputs: PlanInputs, io: PlanIo): Promise<GenerationPlan> {
  const { source, point, evidence } = inputs;
  const { records } = point;
  const { nowMs } = io;
  const keys = isConnected(inputs) ? source.keys : newestKeys(source.keys, records, evidence);
  const known = findSettings(SETTINGS_RECORD.in(records), { local: source.settings, evidence });
  const { settings, warnings } = await mergeSettings(known, io.findFault);
  const missingKeys = findMissingKeys(keys, evidence);
  const rotation = rotationFor(keys.authorities, { records, evidence, nowMs });
  const mustRotate = missingKeys.length > 0 && stepOf(parseRotation(rotation)) === 0;
  const replacesCas = areReplacedSince(records, keys.authorities);
  return {
    ...inputs,
    keys,
    known,
    replacesCas,
    ...nextGeneration(inputs, io),
    foreignKeys: foreignKeysIn(records, { ...keys, origin: source.keys.origin }),
    // No master can open this one, so `status` reports it until the operator runs the command.
    rotation: mustRotate ? newRotation(keys.authorities, [], nowMs) : rotation,
    revocations: findRevocations(records, evidence, nowMs),
    deletedTokens: [...new Set([...(replacesCas ? tokenIdsIn(records) : []), ...findDeletedTokens(records, evidence)])],
    settings: {
      ...(source.kind === 'restore' ? detach(settings, source.flags) : settings),
      // No other master has to learn the newest key, so it encrypts without another restart.
      keys: (source.kind === 'recovery' && nextKeys(settings)) || settings.keys,
      unchecked: listUnchecked(known, evidence),
      lostArchive: (source.kind === 'restore' && 'backup-url' in known.newest.values) || known.newest.lostArchive,
    },
    warnings: [...evidence.warnings, ...missingKeys, ...warnings],
  };
}

/**
 * Reports whether this master stays connected to peers that run with its keys. It would lose them if it changed those
 * keys alone.
 */
function isConnected({ source, point, evidence }: PlanInputs): boolean {
  const { id } = storedGeneration(point.records);
  const isPeer = ({ timeline, values }: History): boolean =>
    timeline === undefined && storedGeneration(values).id === id && foreignKeysIn(values, source.keys).length === 0;
  return source.isConnected === true || (source.kind === 'resume' && evidence.histories.some(isPeer));
}

function nextGeneration(
  { source, point, evidence }: PlanInputs,
  io: PlanIo,
): Pick<GenerationPlan, 'generation' | 'successors'> {
  const { generation: copy, successors = [] } = source.lineage ?? {};
  const own = reconcile(storedGeneration(point.records), copy);
  const stored = evidence.histories.map(({ values }) => storedGeneration(values));
  const known = [...successors, ...evidence.generations, ...stored];
  const highest = Math.max(
    point.storeRevision,
    source.lineage?.resumed?.revision ?? 0,
    ...known.map((each) => each.firstRevision ?? 0),
    ...evidence.histories.map(({ head }) => head.revision),
  );
  const timelines = evidence.histories.filter(({ timeline }) => timeline !== undefined);
  const parent = timelines.findLast(({ fromRevision }) => fromRevision <= point.revision) ?? timelines[0];
  const isReplaced = source.kind === 'resume' ? conflictsWith : supersedes;
  const generation = {
    ...(source.kind === 'resume'
      ? resumeGeneration(own, known, io.nowMs)
      : beginGeneration([own, ...known], { ...io, formerUrls: formerUrlsIn(point.records, source.lineage) })),
    firstRevision: firstRevision(highest, io.nowMs),
    pointRevision: point.revision,
    parentTimeline: parent?.timeline?.id ?? provenTimeline(point.records),
    relatedTimelines: relatedTimelinesOf(evidence),
  };
  return { generation, successors: known.filter((other) => isReplaced(other, own)) };
}

/** Returns the histories with writes that the point lacks. A resumed master gets its own generation's from its peers. */
export const lostHistories = ({ point, evidence, source, generation }: GenerationPlan): readonly History[] =>
  evidence.histories.filter(({ head, values, fromRevision }) => {
    const isOwn = values.has(GENERATION.key)
      ? storedGeneration(values).id === generation.id
      : fromRevision <= point.revision;
    return head.revision > point.revision && !(source.kind === 'resume' && isOwn);
  });

/** Returns the prefixes of the Kubernetes objects that a plan deletes. */
export const droppedObjects = ({ replacesCas, settings }: GenerationPlan): readonly string[] =>
  replacesCas ? [`${storePrefixOf(settings)}/secrets/kube-system/bootstrap-token-`] : [];

/** Returns the generation of a store. */
export function storedGeneration(records: Records): Generation {
  const stored = GENERATION.in(records);
  return isGeneration(stored) ? stored : FIRST;
}

/**
 * Returns the ID of the timeline that a store's masters were proving. It is all that a snapshot knows of its archive.
 */
export const provenTimeline = (records: Records): string | undefined => PROOF.in(records)?.subject?.split(' ')[0];

/** Returns the client URLs at which masters of the point or of its predecessors may run. */
export function formerUrlsIn(records: Records, lineage: KnownGenerations | undefined): readonly string[] {
  // Release 0.3.0 records no client URL.
  const registered = [...registrationsIn(records)].flatMap(
    ([peerUrl, { clientUrl }]) => clientUrl ?? (peerUrl.endsWith(':2380') ? peerUrl.replace(/2380$/, '2379') : []),
  );
  const { formerUrls } = reconcile(storedGeneration(records), lineage?.generation);
  return [...new Set([...(lineage?.pending?.formerUrls ?? []), ...registered, ...formerUrls])];
}

/**
 * Removes the settings that a restore does not inherit, and applies the flags that stored data depends on. The masters
 * adopt the other flags once those have worked.
 */
const detach = (settings: ClusterSettings, flags: Changes = {}): ClusterSettings => ({
  ...settings,
  values: applyChanges(withoutDetached(settings.values), pick(flags, guardsData)),
});

/** Returns a warning if a history has later CAs, whose keys an unencrypted archive lacks. */
export function findMissingKeys({ authorities }: FoundKeys, { histories, files }: Evidence): readonly string[] {
  const known = [authorities, ...files.flatMap((each) => each.authorities ?? [])].map(digestOf);
  const later = histories.find(({ values }) => {
    const rotation = ROTATION.in(values);
    const createdMs = FINGERPRINTS.in(values)?.createdMs ?? Number.POSITIVE_INFINITY;
    const isKnown = rotation === undefined || rotation.digests.some((digest) => known.includes(digest));
    return !isKnown && createdMs >= successionOf(authorities).newestMs;
  });
  return later === undefined
    ? []
    : [`${later.place} has rotated the CAs, but its keys are not available; run keelson certs rotate --ca`];
}
