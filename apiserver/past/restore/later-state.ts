import { tooLarge } from '../../errors.ts';
import { PAST_LIMITS } from '../limits.ts';
import type { Change, PastValue } from '../span.ts';

/** A key whose newest state differs from the point's. */
export interface LaterValue {
  readonly key: string;
  readonly isDeleted: boolean;
  /** Its last value, unless that is unknown, is the point's, or did not fit. */
  readonly last: PastValue | undefined;
}

/** The keys of one resource at the point. */
export interface ComparedKeys {
  readonly prefix: string;
  readonly revisions: ReadonlyMap<string, number>;
  /** If set, its values leave half of the memory to the other resources. */
  readonly isNumerous: boolean;
}

interface Entry {
  deletedAt: number;
  putAt: number;
  value: Buffer | undefined;
}

const ENTRY_BYTES = 200;

/** Collects the differences between a later history and the point, from writes in any order. */
export class LaterState {
  readonly #resources: readonly (ComparedKeys & { readonly entries: Map<string, Entry> })[];
  readonly #branchRevision: number | undefined;
  #sizeBytes = 0;

  constructor(resources: readonly ComparedKeys[], branchRevision?: number) {
    this.#branchRevision = branchRevision;
    this.#resources = resources.map((keys) => ({ ...keys, entries: new Map() }));
  }

  /** The keys under other prefixes are ignored. */
  get prefixes(): readonly string[] {
    return this.#resources.map(({ prefix }) => prefix);
  }

  /** Copies the value if it is needed. Errors: ApiError if the memory for differences is full. */
  add({ key, revision, value }: Change): void {
    const resource = this.#resources.find(({ prefix }) => key.startsWith(prefix));
    if (resource === undefined) return;
    const { entries, revisions, isNumerous } = resource;
    const entry = entries.get(key) ?? { deletedAt: 0, putAt: 0, value: undefined };
    this.#sizeBytes += entries.has(key) ? -(entry.value?.length ?? 0) : ENTRY_BYTES + key.length;
    entries.set(key, entry);
    if (value === undefined) entry.deletedAt = Math.max(entry.deletedAt, revision);
    else if (revision > entry.putAt) {
      const fits = !isNumerous || this.#sizeBytes < PAST_LIMITS.laterBytes / 2;
      entry.putAt = revision;
      // A slice of Buffer's pool would keep the values alive that later writes replace.
      entry.value = fits && revision !== revisions.get(key) ? Buffer.from(new Uint8Array(value).buffer) : undefined;
    }
    if (entry.deletedAt > entry.putAt && !revisions.has(key)) entry.value = undefined;
    this.#sizeBytes += entry.value?.length ?? 0;
    if (this.#sizeBytes > PAST_LIMITS.laterBytes) throw tooLarge('too many objects have changed');
  }

  /** Yields the differences under a prefix in key order. `isComplete`: a key without a write does not exist. */
  *under(prefix: string, { isComplete }: { readonly isComplete: boolean }): Iterable<LaterValue> {
    const resource = this.#resources.find((each) => each.prefix === prefix);
    if (resource === undefined) return;
    const { entries, revisions } = resource;
    for (const key of [...new Set([...entries.keys(), ...(isComplete ? revisions.keys() : [])])].sort()) {
      const { deletedAt = 0, putAt = 0, value } = entries.get(key) ?? {};
      if (this.#isInherited(Math.max(deletedAt, putAt), revisions.get(key))) continue;
      const isDeleted = deletedAt >= putAt;
      if (isDeleted ? revisions.has(key) : putAt !== revisions.get(key))
        yield { key, isDeleted, last: value && { key, revision: putAt, value } };
    }
  }

  /** Reports whether the history has left a key as it was at the branch. `writtenAt` is 0 if it has no trace of it. */
  #isInherited(writtenAt: number, atPoint = 0): boolean {
    if (this.#branchRevision === undefined) return false;
    return writtenAt === 0 ? atPoint > this.#branchRevision : writtenAt <= this.#branchRevision;
  }
}
