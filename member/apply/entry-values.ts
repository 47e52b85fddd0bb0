import type { Entry } from '../../raft/types.ts';
import type { Machine, RevisionPair } from '../../storage/machine/machine.ts';
import { type EntryInput, LoadedValues, type Need } from '../../storage/mvcc/loaded-values.ts';
import { MEMBER_LIMITS, MEMORY_LIMITS } from '../limits.ts';

/** Reads the rows of revisions, in order. */
export type ReadRevisions = (revisions: readonly RevisionPair[]) => Promise<readonly Uint8Array[]>;

export interface EntryValuesOptions {
  readonly read: ReadRevisions;
  /** Returns the predicate of EntryInput for the present watchers. */
  readonly wantsPrevious: () => EntryInput['wantsPrevious'];
  /** See EntryInput. */
  readonly isAwaited: (commandId: bigint) => boolean;
  readonly maxEvents: () => number;
  /** Reports whether previous values of this size fit into memory now. */
  readonly fits: (bytes: number) => boolean;
}

/**
 * Loads the values that the entries of a batch read. One read serves the following entries too, so that a batch of
 * updates waits for the disk once.
 */
export class EntryValues {
  readonly #machine: Machine;
  readonly #options: EntryValuesOptions;
  #loaded = new LoadedValues();
  /** The entry for which `#loaded` was begun. Its values stay until it is applied. */
  #loadingFor: Entry | undefined;

  constructor(machine: Machine, options: EntryValuesOptions) {
    this.#machine = machine;
    this.#options = options;
  }

  /**
   * Returns the input with which `batch[at]` can be applied in this turn, or a promise after which to ask again.
   * Errors, as a rejection: those of `read`.
   */
  prepare(batch: readonly Entry[], at: number): EntryInput | Promise<void> {
    const entry = batch[at] as Entry;
    const input = this.#input();
    let needs = this.#machine.needs(entry, input);
    if (needs.length === 0) return input;
    if (!this.#fits(needs.filter(({ isOptional }) => isOptional))) {
      // The watchers fall behind, and get the previous values once there is memory for them.
      needs = needs.filter(({ isOptional }) => !isOptional);
      if (needs.length === 0) return input;
    }
    if (this.#loadingFor === entry) return this.#load(needs);
    this.#loadingFor = entry;
    this.#loaded = new LoadedValues();
    return this.#load(needs.concat(this.#lookAhead(batch, at + 1)));
  }

  #input(): EntryInput {
    const { wantsPrevious, isAwaited, maxEvents } = this.#options;
    return { loaded: this.#loaded, wantsPrevious: wantsPrevious(), isAwaited, maxEvents: maxEvents() };
  }

  #fits(needs: readonly Need[]): boolean {
    const bytes = sizeOf(needs) + needs.length * MEMORY_LIMITS.oldRowBytes;
    return bytes <= MEMBER_LIMITS.lookAheadBytes || this.#options.fits(2 * bytes);
  }

  /** Returns what the next entries would need in the present state, as far as its size is known. */
  #lookAhead(batch: readonly Entry[], from: number): readonly Need[] {
    const input = this.#input();
    const all: Need[] = [];
    let bytes = 0;
    for (const entry of batch.slice(from, from + MEMBER_LIMITS.lookAheadEntries)) {
      const needs = this.#machine.needs(entry, input).filter(({ sizeBytes }) => sizeBytes !== undefined);
      bytes += sizeOf(needs);
      if (bytes > MEMBER_LIMITS.lookAheadBytes) break;
      for (const need of needs) all.push(need);
    }
    return all;
  }

  async #load(needs: readonly Need[]): Promise<void> {
    this.#loaded.add(needs, await this.#options.read(needs));
  }
}

/** Returns the known size of the values of `revisions`. */
export function sizeOf(revisions: readonly RevisionPair[]): number {
  return revisions.reduce((sum, { sizeBytes = 0 }) => sum + sizeBytes, 0);
}

/** Applies an entry where no watcher or client exists and nothing else uses the machine. Errors: those of `read`. */
export async function applyAlone(machine: Machine, entry: Entry, read: ReadRevisions): Promise<void> {
  const input = { loaded: new LoadedValues(), wantsPrevious: undefined, isAwaited: () => false, maxEvents: 0 };
  for (let needs = machine.needs(entry, input); needs.length > 0; needs = machine.needs(entry, input))
    input.loaded.add(needs, await read(needs));
  machine.apply(entry, input);
}
