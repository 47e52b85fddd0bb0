import type { Archive, Timeline } from './archive.ts';
import { type ArchiveError, isDamage } from './archive-error.ts';
import { filesName } from './format/names.ts';
import { ARCHIVE_LIMITS } from './limits.ts';

/** Certificates and keys by relative path. */
export type Files = ReadonlyMap<string, Uint8Array>;

/** Archives a set of files whenever it has changed. Each file is two chunks: its path and its content. */
export class FileUploader {
  readonly #archive: Archive;
  readonly #read: () => Promise<Files>;
  #uploaded: { readonly state: string; readonly name: string } | undefined;

  constructor(archive: Archive, read: () => Promise<Files>) {
    this.#archive = archive;
    this.#read = read;
  }

  /** The name of the last upload. */
  get name(): string | undefined {
    return this.#uploaded?.name;
  }

  /** Makes the next call upload the files even if they have not changed. */
  forget(): void {
    this.#uploaded = undefined;
  }

  async upload(timeline: Timeline, timeMs: number): Promise<void> {
    const chunks = [...(await this.#read())].flatMap(([path, content]) => [Buffer.from(path), Buffer.from(content)]);
    const state = [timeline.id, ...chunks.map((chunk) => chunk.toString('base64'))].join();
    if (chunks.length === 0 || state === this.#uploaded?.state) return;
    // The last name counts, even if it was written while the clock was ahead.
    const lastMs = (await this.#archive.fileSets(timeline)).at(-1)?.timeMs ?? 0;
    const name = filesName(timeline.number, Math.max(timeMs, lastMs + 1));
    await this.#archive.write(timeline, name, chunks);
    this.#uploaded = { state, name };
  }
}

/**
 * Returns the newest files of a timeline, or those of its parent if the cluster was lost before it uploaded its own.
 * An archive that is not encrypted has none. With `onDamage`, an earlier set replaces a damaged one. Errors:
 * ArchiveError.
 */
export async function newestFiles(
  archive: Archive,
  timeline: Timeline,
  onDamage?: (error: ArchiveError) => void,
): Promise<Files> {
  if (!archive.isEncrypted) return new Map();
  const sets = (await archive.fileSets(timeline)).slice(-ARCHIVE_LIMITS.fileSets).reverse();
  for (const [i, { name }] of sets.entries()) {
    try {
      return await readFiles(archive, timeline, name);
    } catch (error) {
      if (onDamage === undefined || !isDamage(error) || i === sets.length - 1) throw error;
      onDamage(error);
    }
  }
  const parent = (await archive.timelines()).find(({ number }) => number === timeline.parent);
  return parent === undefined ? new Map() : newestFiles(archive, parent, onDamage);
}

/** Reads one set of files. Errors: ArchiveError. */
export async function readFiles(archive: Archive, timeline: Timeline, name: string): Promise<Files> {
  const chunks = await archive.readAll(timeline, name);
  return new Map(chunks.flatMap((content, at) => (at % 2 === 0 ? [] : [[String(chunks[at - 1]), content] as const])));
}
