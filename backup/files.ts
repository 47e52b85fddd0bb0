import type { Archive, Timeline } from './archive.ts';
import { filesName } from './format/names.ts';

/** Certificates and keys by relative path. */
export type Files = ReadonlyMap<string, Uint8Array>;

/** Archives a set of files whenever it has changed. Each file is two chunks: its path and its content. */
export class FileUploader {
  readonly #archive: Archive;
  readonly #read: () => Promise<Files>;
  #uploaded = '';

  constructor(archive: Archive, read: () => Promise<Files>) {
    this.#archive = archive;
    this.#read = read;
  }

  async upload(timeline: Timeline, timeMs: number): Promise<void> {
    const chunks = [...(await this.#read())].flatMap(([path, content]) => [Buffer.from(path), Buffer.from(content)]);
    const state = [timeline.id, ...chunks.map((chunk) => chunk.toString('base64'))].join();
    if (chunks.length === 0 || state === this.#uploaded) return;
    await this.#archive.write(timeline, filesName(timeline.number, timeMs), chunks);
    this.#uploaded = state;
  }
}

/**
 * Returns the newest files of a timeline, or those of its parent if the cluster was lost before it uploaded its own.
 * An archive that is not encrypted has none. Errors: ArchiveError.
 */
export async function newestFiles(archive: Archive, timeline: Timeline): Promise<Files> {
  if (!archive.isEncrypted) return new Map();
  const name = (await archive.fileSets(timeline)).at(-1);
  if (name === undefined) {
    const parent = (await archive.timelines()).find(({ number }) => number === timeline.parent);
    return parent === undefined ? new Map() : newestFiles(archive, parent);
  }
  const chunks = await archive.readAll(timeline, name);
  return new Map(chunks.flatMap((content, i) => (i % 2 === 0 ? [] : [[String(chunks[i - 1]), content] as const])));
}
