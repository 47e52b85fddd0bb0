/** A revision in the backend: `main` identifies the transaction, and `sub` the change within it. */
export interface RevisionPair {
  readonly main: number;
  readonly sub: number;
  /** The size of its encoded KeyValue. The index has it only for the newest revision of a live key. */
  readonly sizeBytes?: number;
}

/** A value that an entry reads. */
export interface Need extends RevisionPair {
  /** Set if only an event uses it, as the previous value. The entry can be applied without it. */
  readonly isOptional?: true;
}

/** Encoded KeyValues that the driver has read from the backend. A revision never changes, so they do not expire. */
export class LoadedValues {
  readonly #values = new Map<string, Uint8Array>();

  get(main: number, sub: number): Uint8Array | undefined {
    return this.#values.size === 0 ? undefined : this.#values.get(`${main}.${sub}`);
  }

  /** Adds the values of `revisions`, in their order. */
  add(revisions: readonly RevisionPair[], values: readonly Uint8Array[]): void {
    for (const [i, { main, sub }] of revisions.entries()) this.#values.set(`${main}.${sub}`, values[i] as Uint8Array);
  }
}

/** What a driver provides for an entry. It affects the events and the response, never the state. */
export interface EntryInput {
  readonly loaded: LoadedValues;
  /** Reports whether a watcher wants the previous value of a key. Undefined if none wants any. */
  readonly wantsPrevious: ((key: string) => boolean) | undefined;
  /** Reports whether a client of this member waits for a command. If not, its response has no values. Default: true. */
  readonly isAwaited?: (commandId: bigint) => boolean;
  /** A revision in which a deletion exceeds this number of changes has no events. Default: no limit. */
  readonly maxEvents?: number;
}

/** The input of an entry that needs no value from the backend. */
export const NO_INPUT: EntryInput = { loaded: new LoadedValues(), wantsPrevious: undefined };
