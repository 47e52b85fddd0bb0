/** Collects evidence from the local files, the archives and the former masters. A source that fails is reported. */

import { join } from 'node:path';
import type { Archive, Timeline } from '../../../backup/archive.ts';
import { S3_LIMITS } from '../../../backup/limits.ts';
import { messageOf } from '../../../base/error-message.ts';
import type { Host } from '../../host/host.ts';
import { using, withTimeout } from '../../host/wait.ts';
import { type Departure, describeDeparture } from '../backup/departure.ts';
import { DEPARTURE_LIMITS } from '../backup/limits.ts';
import { nameArchive, urlIn } from '../backup/naming.ts';
import { archiveIn, archiveValuesOf } from '../settings/archive.ts';
import { readTextIfAny } from '../state/checked-files.ts';
import { type PkiFolder, storeAccess } from '../state/directory.ts';
import { GENERATION_LIMITS } from '../state/generation/limits.ts';
import { readKeys } from '../state/keys/authorities.ts';
import type { UncheckedArchive, Values } from '../state/settings/values.ts';
import { type ArchiveQuery, readArchiveEvidence } from './archive-evidence.ts';
import { combine, type Evidence, type History, type KeyFiles, parseKeyFiles } from './evidence.ts';
import { RECOVERY_LIMITS } from './limits.ts';
import { storedGeneration } from './plan.ts';
import { readerOf, readRecords } from './point.ts';

/** Reads a `pki/`. Errors: UsageError; ExitError that names a damaged key. */
export const readKeyFiles = ({ pki, files }: PkiFolder): KeyFiles & ReturnType<typeof readKeys> => ({
  ...parseKeyFiles(pki, (name) => readTextIfAny(join(pki, name), files)),
  ...readKeys({ pki, files }),
});

/** Returns the records of the master at a URL, if it responds and has the store's CA in `pki`. */
export async function askMaster(url: string, pki: string, { connect, files }: Host): Promise<Partial<Evidence>> {
  const timeoutMs = GENERATION_LIMITS.peerMs;
  try {
    return await using(connect(storeAccess({ pki, files }, { clientUrl: url, others: [] })), async (kv) => {
      const { header, isLearner } = await kv.status({ timeoutMs });
      if (isLearner) return {};
      const values = await readRecords(readerOf(kv, timeoutMs));
      const head = { revision: header?.revision ?? 0 };
      const fromRevision = storedGeneration(values).firstRevision ?? 0;
      const place = `the running master at ${url}`;
      return { histories: [{ place, head, fromRevision, values, deleted: new Set(), isComplete: true }] };
    });
  } catch {
    return {};
  }
}

/** Returns the distinct archives that some settings name. The first settings with a URL provide its key. */
export function findArchives(named: readonly UncheckedArchive[]): readonly UncheckedArchive[] {
  const found = new Map<string, UncheckedArchive>();
  for (const { values, revision, ...rest } of named) {
    const url = urlIn(values);
    const first = found.get(url) ?? { ...rest, values: archiveValuesOf(values), revision };
    if (url !== '') found.set(url, { ...rest, ...first, revision: Math.min(first.revision, revision) });
  }
  return [...found.values()];
}

interface ReadOptions {
  readonly host: Host;
  /** Whether the cluster has never used the archive, so that it may be empty. */
  readonly isNew?: boolean;
  readonly timeoutMs?: number | undefined;
}

/** Adds the evidence of the archives to which the cluster has moved, and a warning for each move. */
export async function followDepartures(found: Evidence, query: ArchiveQuery, options: ReadOptions): Promise<Evidence> {
  let evidence = found;
  const placeOf = ({ timeline }: Departure): string | undefined =>
    evidence.histories.find((history) => history.timeline?.id === timeline.id)?.place;
  const queue = [...found.departures];
  for (const [i, departure] of queue.entries()) {
    const { to: values, timeline, isAuthentic } = departure;
    const fact = describeDeparture(departure, placeOf(departure));
    evidence = combine([evidence, { warnings: [fact] }]);
    if (evidence.asked.includes(urlIn(values))) continue;
    if (urlIn(values) === '' || !isAuthentic || i >= DEPARTURE_LIMITS.formerArchives) {
      const reason = urlIn(values) === '' ? 'the backup was turned off' : `${nameArchive(values)} was not read`;
      evidence = combine([evidence, { unknown: [`${reason}, so later revocations and settings are missing too`] }]);
      continue;
    }
    const named = { values, revision: query.revision, sinceMs: options.host.clock.wallMs(), cluster: timeline.cluster };
    const next = asMovedTo(values, { next: combine([await askArchive(named, query, options)]), known: evidence });
    queue.push(...next.departures);
    evidence = combine([evidence, next]);
  }
  return evidence;
}

/** Names the archive in the `next` evidence, and drops the timelines that a move back has led to again. */
function asMovedTo(movedTo: Values, { next, known }: Readonly<Record<'next' | 'known', Evidence>>): Evidence {
  const isNew = ({ timeline, head }: Pick<History, 'timeline' | 'head'>): boolean =>
    !known.histories.some((other) => other.timeline?.id === timeline?.id && other.head.revision >= head.revision);
  const rename = <T extends { readonly place: string }>(item: T): T => ({
    ...item,
    place: `${item.place} of ${nameArchive(movedTo)}`,
  });
  const isEmpty = next.histories.length === 0 && next.unknown.length === 0;
  return {
    ...next,
    files: next.files.map(rename),
    histories: next.histories.filter(isNew).map((history) => ({ ...rename(history), movedTo })),
    departures: next.departures.filter(isNew),
    unknown: isEmpty ? [`${nameArchive(movedTo)} has no history of this cluster`] : next.unknown,
  };
}

/** Returns the evidence in an archive, or reports the archive as unchecked. */
export async function askArchive(
  named: UncheckedArchive,
  query: Omit<ArchiveQuery, 'revision'>,
  options: ReadOptions,
): Promise<Partial<Evidence>> {
  const belongsTo = (timeline: Timeline): boolean =>
    timeline.cluster === named.cluster || query.belongsTo?.(timeline) === true;
  return { ...(await readArchive(named, { ...query, belongsTo }, options)), asked: [urlIn(named.values)] };
}

async function readArchive(
  named: UncheckedArchive,
  query: Omit<ArchiveQuery, 'revision'>,
  { host, isNew = false, timeoutMs }: ReadOptions,
): Promise<Partial<Evidence>> {
  const what = `the archive ${nameArchive(named.values)}`;
  try {
    const timelines = await useArchive(named.values, (archive) => archive.timelines(), { host, timeoutMs });
    if (timelines.length === 0 && !isNew) throw new Error('it is empty, or not mounted');
    if (timelines.length === 0) return {};
    const evidence = await useArchive(
      named.values,
      (archive) => readArchiveEvidence(archive, timelines, { ...query, revision: named.revision }),
      { host, timeoutMs: timeoutMs ?? RECOVERY_LIMITS.evidenceMs },
    );
    if (evidence?.lacksKey === true) {
      const warning = `${what} continues under another key, so revoked credentials may work. The masters check it when you have run keelson config set backup-url=... backup-key-file=FILE, with the newest key first and the earlier ones after it`;
      return combine([evidence, { unchecked: [named], warnings: [warning] }]);
    }
    return evidence ?? { warnings: [`${what} has no timeline that is known to be this cluster's, and was ignored`] };
  } catch (error) {
    const warning = `${what} could not be checked for later writes, revocations, deleted tokens, replaced CAs and settings: ${messageOf(error)}. The masters apply all but the writes when they reach it`;
    return { unchecked: [named], unknown: [`${what} could not be read`], warnings: [warning] };
  }
}

/** The URLs of the archives that are in use. A call to a hung mount cannot be canceled, and occupies a thread. */
const inUse = new WeakMap<Host, Set<string>>();

/** Runs `work` on the archive that some settings name. Errors: UsageError; Error after the timeout; those of `work`. */
export async function useArchive<T>(
  values: Values,
  work: (archive: Archive) => Promise<T>,
  { host, timeoutMs = RECOVERY_LIMITS.contactMs }: ReadOptions,
): Promise<T> {
  const url = urlIn(values);
  const busy = inUse.get(host) ?? new Set();
  if (busy.has(url)) throw new Error('it does not respond');
  const archive = host.openArchive(archiveIn(values), { attempts: S3_LIMITS.commandAttempts });
  inUse.set(host, busy.add(url));
  const giveUp = (): never => {
    throw new Error(`it did not respond within ${timeoutMs / 1000} s`);
  };
  const done = work(archive).finally(() => busy.delete(url));
  return withTimeout(host.clock, timeoutMs, done, giveUp).finally(() => archive.store.close());
}
