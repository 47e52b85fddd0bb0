/** Reads the evidence in every timeline of an archive. It writes nothing. */

import type { Archive, Timeline } from '../../../backup/archive.ts';
import { type ArchiveError, isUnreadable } from '../../../backup/archive-error.ts';
import { headOf } from '../../../backup/chains.ts';
import { type Files, readFiles } from '../../../backup/files.ts';
import type { Base, FileSet } from '../../../backup/format/names.ts';
import { ARCHIVE_LIMITS } from '../../../backup/limits.ts';
import { readNewestValues } from '../../../backup/read/newest-values.ts';
import { isSplit } from '../../../backup/split.ts';
import { utf8Text } from '../../../base/bytes.ts';
import { findDeparture } from '../backup/departure.ts';
import { readArchived } from '../generation/archived.ts';
import { SETTINGS_RECORD } from '../state/settings/record.ts';
import type { Records } from '../state/store.ts';
import { combine, type Evidence, type KeyFiles, parseKeyFiles, sealKeysOf } from './evidence.ts';
import { RECOVERY_LIMITS } from './limits.ts';
import { provenTimeline } from './plan.ts';
import { PLANNED_KEYS, type StoreView } from './point.ts';
import { openWithAny } from './settings.ts';

/** The point for which an archive is read. */
export interface ArchiveQuery extends Pick<StoreView, 'revision' | 'belongsTo'> {
  readonly records: Records;
  /** The key in the local `pki/`. */
  readonly sealKey: string;
  /** The running generation that asks. Its own timelines have no news for it. */
  readonly writer?: string | undefined;
}

/** Returns the evidence in some timelines, or undefined if they are those of another cluster. Errors: ArchiveError. */
export async function readArchiveEvidence(
  archive: Archive,
  timelines: readonly Timeline[],
  query: ArchiveQuery,
): Promise<Evidence | undefined> {
  // A timeline that a repair has split off is older than its number suggests.
  const readable = timelines.filter(({ id }) => id !== '').sort((a, b) => Number(isSplit(b)) - Number(isSplit(a)));
  const isCurrent = ({ generation }: Timeline): boolean => generation !== undefined && generation === query.writer;
  const listed = await Promise.all(
    readable.filter((timeline) => !isCurrent(timeline)).map((timeline) => listTimeline(archive, timeline)),
  );
  const newest = combine(await Promise.all(listed.map((each) => readNewestFiles(archive, each))));
  const record = SETTINGS_RECORD.in(query.records);
  const opens = (key: string): boolean => openWithAny(record, [key]) !== undefined;
  // Clusters may share the archive's key, but a timeline begins only beside those of its own cluster.
  const isOwn =
    readable.some(isCurrent) ||
    readable.some((timeline) => timeline.id === provenTimeline(query.records) || query.belongsTo?.(timeline)) ||
    sealKeysOf(newest).some((key) => key === query.sealKey || opens(key));
  const isOpen = [query.sealKey, ...sealKeysOf(newest)].some(opens);
  const needsKey = record !== undefined && !(isOwn && isOpen);
  const sealKeys = needsKey ? await findSealKey(archive, listed, { revision: query.revision, opens }) : [];
  if (!isOwn && sealKeys.length === 0) return undefined;
  const parts: Partial<Evidence>[] = [newest, { sealKeys }];
  for (const each of listed) {
    const history = await readHistory(archive, each, query.revision);
    // A generation that began after the end of a timeline has followed its departure already.
    const isPast = each !== listed.at(-1) && (history.histories?.[0]?.head.revision ?? 0) < query.revision;
    const departure = isPast
      ? undefined
      : await findDeparture(archive, each.timeline, [query.sealKey, ...sealKeysOf(newest)]);
    parts.push(history, { departures: departure === undefined ? [] : [departure] });
  }
  for (const sealKey of new Set([query.sealKey, ...sealKeysOf(newest)]))
    parts.push({ generations: [...(await readArchived({ store: archive.store, sealKey })).values()].flat() });
  for (const timeline of timelines.filter(({ id }) => id === '')) {
    // The key of a timeline that ended before the point may have been discarded on purpose.
    const lacksKey = ((await archive.head(timeline))?.revision ?? 0) > query.revision;
    const unknown = lacksKey ? [`timeline ${timeline.number} cannot be read`] : [];
    parts.push({ lacksKey, unknown, warnings: [skipped(timeline, timeline.fault ?? '')] });
  }
  return combine(parts);
}

/** Parses a set of archived files. */
export const parseArchivedFiles = (files: Files, { number }: Timeline): KeyFiles =>
  parseKeyFiles(`timeline ${number}`, (name) => {
    const content = files.get(`master/${name}`);
    return content && utf8Text(content);
  });

interface Listed {
  readonly timeline: Timeline;
  readonly bases: readonly Base[];
  readonly fileSets: readonly FileSet[];
}

const listTimeline = async (archive: Archive, timeline: Timeline): Promise<Listed> => ({
  timeline,
  bases: await archive.bases(timeline),
  fileSets: archive.isEncrypted ? await archive.fileSets(timeline) : [],
});

/** Reads several sets: the last may be damaged, or be that of a new leader whose files were behind. */
async function readNewestFiles(archive: Archive, { timeline, fileSets }: Listed): Promise<Partial<Evidence>> {
  const sets = await Promise.all(
    fileSets.slice(-ARCHIVE_LIMITS.fileSets).map(({ name }) => tryFiles(archive, timeline, name)),
  );
  return {
    files: sets.flatMap((set) => (set instanceof Error ? [] : [parseArchivedFiles(set, timeline)])),
    warnings: sets.slice(-1).flatMap((set) => (set instanceof Error ? [skipped(timeline, set.message)] : [])),
  };
}

/** Searches the older files, beginning with those that were uploaded with the last base before the point. */
async function findSealKey(
  archive: Archive,
  listed: readonly Listed[],
  { revision, opens }: { readonly revision: number; readonly opens: (key: string) => boolean },
): Promise<readonly string[]> {
  const nearMs = listed.flatMap(({ bases }) => bases).findLast((base) => base.revision <= revision)?.timeMs ?? 0;
  const sets = listed
    .flatMap(({ timeline, fileSets }) => fileSets.map((set) => ({ ...set, timeline })))
    .sort((a, b) => Math.abs(a.timeMs - nearMs) - Math.abs(b.timeMs - nearMs));
  for (const { timeline, name } of sets.slice(0, RECOVERY_LIMITS.olderFileSets)) {
    const files = await tryFiles(archive, timeline, name);
    const key = files instanceof Error ? undefined : files.get('master/seal.key');
    if (key !== undefined && opens(utf8Text(key))) return [utf8Text(key)];
  }
  return [];
}

const tryFiles = (archive: Archive, timeline: Timeline, name: string): Promise<Files | ArchiveError> =>
  readFiles(archive, timeline, name).catch((error: unknown) => (isUnreadable(error) ? error : Promise.reject(error)));

async function readHistory(archive: Archive, { timeline, bases }: Listed, after: number): Promise<Partial<Evidence>> {
  const listing = await archive.list(timeline, (all) => all.at(-1));
  const head = headOf(listing);
  if (head === undefined) return {};
  const { damage, ...records } = await readNewestValues(archive, listing, { prefixes: PLANNED_KEYS, after });
  const fromRevision = bases[0]?.revision ?? head.revision;
  return {
    histories: [{ ...records, place: `timeline ${timeline.number}`, timeline, head, fromRevision }],
    lacksKey: damage.some(({ code }) => code === 'KEY'),
    warnings: damage.slice(0, 1).map(({ message }) => skipped(timeline, message)),
  };
}

const skipped = ({ number }: Timeline, cause: string): string =>
  `timeline ${number} cannot be read completely, so a revocation or a rotation in it may be missed: ${cause}`;
