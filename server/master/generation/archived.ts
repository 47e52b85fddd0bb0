import { isUnreadable } from '../../../backup/archive-error.ts';
import { folderOf, nextNumbered, parseTimeline, TIMELINES, timelineName } from '../../../backup/format/names.ts';
import type { ObjectStore } from '../../../backup/object-store.ts';
import { utf8Bytes } from '../../../base/bytes.ts';
import { type Generation, isGeneration } from '../state/generation/generation.ts';
import { GENERATION_LIMITS } from '../state/generation/limits.ts';
import { seal, unseal } from '../state/keys/sealing.ts';
import { parseJson } from '../state/store.ts';

/** An open archive, and the masters' key. The archive's own key is optional, and other clusters may share it. */
export interface ArchiveAccess {
  readonly store: ObjectStore;
  readonly sealKey: string;
  /** The timeline of the master's cluster, while its archiver works. */
  readonly own?: { readonly number: number; readonly id: string } | undefined;
}

/** Where `cluster recover` announces a generation before it has a timeline, so that a second recovery replaces it. */
export const NO_TIMELINE = 0;

/** The generations in an archive, by the number of the timeline. */
export type Archived = ReadonlyMap<number, readonly Generation[]>;

/** An object whose change outdates a listing. */
interface Sentinel {
  readonly name: string;
  /** Undefined while it does not exist. */
  readonly content?: string | undefined;
  /** Set if no successor begins by changing it, so that it is read less often. */
  readonly isMinor?: boolean;
}

interface Listed {
  readonly archived: Archived;
  /** Without any, the listing must be repeated. */
  readonly sentinels: readonly Sentinel[];
}

/** Reads the generations that the key opens. Errors: ArchiveError. */
export const readArchived = async (access: ArchiveAccess): Promise<Archived> => (await listArchived(access)).archived;

/**
 * Reads the generations repeatedly, and lists the archive only if they may have changed, because S3 charges as much for
 * a listing as for twelve reads. Timelines and announcements have serial numbers in every release, so the name of a
 * successor's first object is known in advance.
 */
export class ArchiveWatch {
  #last: (Listed & { readonly subject: string; readonly probes: number }) | undefined;

  /** Errors: ArchiveError. */
  async read(access: ArchiveAccess): Promise<Archived> {
    const { probesPerListing, probesPerMinor } = GENERATION_LIMITS;
    const last = this.#last;
    const subject = `${access.own?.id} ${access.sealKey}`;
    this.forget();
    if (last?.subject === subject && last.sentinels.length > 0 && last.probes < probesPerListing) {
      const due = last.sentinels.filter(({ isMinor }) => isMinor !== true || last.probes % probesPerMinor === 0);
      // A failure may concern only one folder, which the listing tolerates.
      const found = await Promise.all(due.map(({ name }) => readSmall(access.store, name).catch(() => null)));
      if (due.every(({ content }, i) => content === found[i])) this.#last = { ...last, probes: last.probes + 1 };
    }
    this.#last ??= { ...(await listArchived(access)), subject, probes: 1 };
    return this.#last.archived;
  }

  /** Makes the next call list the archive. */
  forget(): void {
    this.#last = undefined;
  }
}

async function listArchived(access: ArchiveAccess): Promise<Listed> {
  const { store, own } = access;
  const numbers = (await store.list(TIMELINES)).flatMap(parseTimeline).slice(-GENERATION_LIMITS.timelines);
  // A command writes that folder, perhaps as another user.
  const announced = listTimeline(access, NO_TIMELINE).catch(() => undefined);
  const parts = await Promise.all([announced, ...numbers.map((number) => listTimeline(access, number))]);
  const next = { name: timelineName(Math.max(own?.number ?? 0, ...numbers) + 1) };
  const isComplete = parts[0] !== undefined && numbers.includes(own?.number ?? 0);
  return {
    archived: new Map([[NO_TIMELINE, []], ...parts.flatMap((part) => [...(part?.archived ?? [])])]),
    sentinels: isComplete ? [next, ...parts.flatMap((part) => part?.sentinels ?? [])] : [],
  };
}

async function listTimeline({ store, sealKey, own }: ArchiveAccess, timeline: number): Promise<Listed> {
  const { objects, objectBytes } = GENERATION_LIMITS;
  const read = async (name: string): Promise<Sentinel> => ({ name, content: await readSmall(store, name) });
  // A later timeline may be removed, and its number used again.
  const record = timeline > (own?.number ?? timeline) ? await read(timelineName(timeline)) : undefined;
  const folder = folderOf(timeline, 'succession');
  const listed = await store.list(folder);
  const small = listed.slice(-objects).filter(({ sizeBytes }) => sizeBytes <= objectBytes);
  const found = await Promise.all(small.map(({ name }) => read(name)));
  const generations = found.map(({ content = '' }) => parseJson(unseal(content, sealKey) ?? '')).filter(isGeneration);
  const archived = new Map([[timeline, generations]]);
  const next = { name: nextNumbered(folder, listed) };
  // If the last announcement is damaged or expires, it must be repeated, and its number may be used again.
  const last = found.slice(-1).map((sentinel) => ({ ...sentinel, isMinor: true }));
  if (record !== undefined) return { archived, sentinels: [record, next] };
  if (timeline === NO_TIMELINE) return { archived, sentinels: [next, ...last] };
  // A successor may also appear in this cluster's own timeline, because a recovery by release 0.4.0 begins no new one.
  return { archived, sentinels: timeline === own?.number ? [{ ...next, isMinor: true }, ...last] : [] };
}

/** Returns an object, or the start of a large one, or undefined if it does not exist. */
async function readSmall(store: ObjectStore, name: string): Promise<string | undefined> {
  let content = '';
  try {
    for await (const piece of store.get(name)) {
      content += Buffer.from(piece).toString('latin1');
      if (content.length > GENERATION_LIMITS.objectBytes) break;
    }
    return content;
  } catch (error) {
    if (isUnreadable(error)) return undefined;
    throw error;
  }
}

/** Adds a generation to a timeline, after its other ones. Objects are immutable, so this also repairs. Errors: ArchiveError. */
export async function archiveGeneration(
  { store, sealKey }: ArchiveAccess,
  { generation, timeline }: { readonly generation: Generation; readonly timeline: number },
): Promise<void> {
  const folder = folderOf(timeline, 'succession');
  await store.put(nextNumbered(folder, await store.list(folder)), [
    utf8Bytes(seal(JSON.stringify(generation), sealKey)),
  ]);
}
