import type { Archive, Timeline } from '../archive.ts';
import { type ArchiveError, isUnreadable } from '../archive-error.ts';
import type { ArchiverLimits } from '../limits.ts';
import type { StoredObject } from '../object-store.ts';
import type { Position } from './position.ts';

/** The reason why a chain must be replaced. */
export interface Flaw {
  readonly reason: string;
  /** False if the chain can still be restored, but only with an earlier key. */
  readonly isBroken: boolean;
}

type ScrubLimits = Pick<ArchiverLimits, 'scrubObjects' | 'scrubBytes' | 'scrubAgain'>;
type OnBytes = (bytes: number) => void;

/** Reads back the objects of the newest chain, a bounded amount in each round. */
export class Scrubber {
  readonly #archive: Archive;
  readonly #limits: ScrubLimits;
  readonly #onBytes: OnBytes;
  /** The size that each object had when it was last read, and the round of that. */
  #read = new Map<string, { readonly sizeBytes: number; readonly round: number }>();
  #round = 0;

  constructor(archive: Archive, limits: ScrubLimits, onBytes: OnBytes) {
    this.#onBytes = onBytes;
    this.#archive = archive;
    this.#limits = limits;
  }

  /** Checks the objects of a fresh listing. Errors: ArchiveError UNAVAILABLE, NEWER. */
  async scrub({ timeline, base, needed }: Position): Promise<Flaw | undefined> {
    if (base === undefined) return undefined;
    const { scrubObjects, scrubBytes, scrubAgain } = this.#limits;
    const round = ++this.#round;
    const names = new Set([base, ...needed].map(({ name }) => name));
    this.#read = new Map([...this.#read].filter(([name]) => names.has(name)));
    // A large base is read less often, so that it costs as much per round as the log.
    const isBaseDue = (round - this.#rank(base)) * scrubBytes >= base.sizeBytes || this.#rank(base) <= 0;
    const count = Math.min(scrubObjects, needed.filter((segment) => this.#rank(segment) <= 0).length + scrubAgain);
    const log = [...needed].sort((a, b) => this.#rank(a) - this.#rank(b)).slice(0, count);
    let plannedBytes = 0;
    const due = log.filter(({ sizeBytes }) => {
      plannedBytes += sizeBytes;
      return plannedBytes - sizeBytes < scrubBytes;
    });
    for (const { name, sizeBytes } of isBaseDue ? [...due, base] : due) {
      const flaw = await findFlaw(this.#archive, timeline, name, this.#onBytes);
      if (flaw !== undefined) return flaw;
      this.#read.set(name, { sizeBytes, round });
    }
    return undefined;
  }

  /** Orders objects: empty or resized ones, then unread ones, then by the round of the last reading. */
  #rank({ name, sizeBytes }: StoredObject): number {
    const read = this.#read.get(name);
    return sizeBytes === 0 || sizeBytes !== (read?.sizeBytes ?? sizeBytes) ? -1 : (read?.round ?? 0);
  }
}

/** Reads a whole object with the key that encrypts now. Errors: ArchiveError UNAVAILABLE, NEWER. */
export async function findFlaw(
  archive: Archive,
  timeline: Timeline,
  name: string,
  onBytes?: OnBytes,
): Promise<Flaw | undefined> {
  const attempt = (reader: Archive): Promise<ArchiveError | undefined> =>
    reader.check(timeline, name, onBytes).then(
      () => undefined,
      (error: unknown) => {
        if (isUnreadable(error)) return error;
        throw error;
      },
    );
  const first = await attempt(archive.withFirstKey());
  if (first === undefined) return undefined;
  const error = first.code === 'KEY' ? await attempt(archive) : first;
  return { reason: error?.message ?? `${name} is encrypted with an earlier key`, isBroken: error !== undefined };
}
