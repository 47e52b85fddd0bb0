import { collect } from '../../../backup/archive.ts';
import { isUnreadable } from '../../../backup/archive-error.ts';
import { folderOf, parseTimeline, TIMELINES } from '../../../backup/format/names.ts';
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
}

/** Where `cluster recover` announces a generation before it has a timeline, so that a second recovery replaces it. */
export const NO_TIMELINE = 0;

/** The generations in an archive, by the number of the timeline. */
export type Archived = ReadonlyMap<number, readonly Generation[]>;

/** Reads the generations that the key opens. Errors: ArchiveError. */
export async function readArchived({ store, sealKey }: ArchiveAccess): Promise<Archived> {
  const { timelines, objects, objectBytes } = GENERATION_LIMITS;
  const readOne = async (name: string): Promise<unknown> => {
    const pieces = await collect(store.get(name)).catch((error: unknown) =>
      isUnreadable(error) ? [] : Promise.reject(error),
    );
    return parseJson(unseal(Buffer.concat(pieces).toString(), sealKey) ?? '');
  };
  const readAll = async (timeline: number): Promise<readonly [number, readonly Generation[]]> => {
    const listed = (await store.list(folderOf(timeline, 'succession'))).slice(-objects);
    const small = listed.filter(({ sizeBytes }) => sizeBytes <= objectBytes);
    return [timeline, (await Promise.all(small.map(({ name }) => readOne(name)))).filter(isGeneration)];
  };
  const numbers = (await store.list(TIMELINES)).flatMap(parseTimeline).slice(-timelines);
  // A command writes that folder, perhaps as another user.
  const announced = readAll(NO_TIMELINE).catch(() => [NO_TIMELINE, []] as const);
  return new Map(await Promise.all([announced, ...numbers.map(readAll)]));
}

/** Adds a generation to a timeline, after its other ones. Objects are immutable, so this also repairs. Errors: ArchiveError. */
export async function archiveGeneration(
  { store, sealKey }: ArchiveAccess,
  { generation, timeline }: { readonly generation: Generation; readonly timeline: number },
): Promise<void> {
  const folder = folderOf(timeline, 'succession');
  const names = (await store.list(folder)).map(({ name }) => name.slice(folder.length));
  const last = Number(names.findLast((name) => /^\d{8}$/.test(name)) ?? 0);
  await store.put(folder + String(last + 1).padStart(8, '0'), [utf8Bytes(seal(JSON.stringify(generation), sealKey))]);
}
