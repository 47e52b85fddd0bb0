/** One event in the history of the cluster. `atMs`: of this process's monotonic clock. */
export interface JournalLine {
  readonly atMs: number;
  readonly kind: 'fault' | 'healed' | 'leader' | 'note' | 'finding';
  /** The member that the event concerns, or undefined for all members. */
  readonly member: string | undefined;
  readonly text: string;
}

/** The state of the members at one moment, and the clients' totals up to then. */
export interface Sample {
  readonly atMs: number;
  readonly members: readonly {
    readonly name: string;
    readonly state: 'down' | 'paused' | 'silent' | 'up' | 'leader';
  }[];
  readonly operations: number;
  readonly acknowledged: number;
  readonly unknown: number;
}

/** The story of a run. */
export class Journal {
  readonly startMs = performance.now();
  readonly lines: JournalLine[] = [];
  readonly samples: Sample[] = [];
  readonly #print: (text: string) => void;

  /** `print` is called with each line. */
  constructor(print: (text: string) => void) {
    this.#print = print;
  }

  note(kind: JournalLine['kind'], text: string, member?: string): void {
    const line = { atMs: performance.now(), kind, member, text };
    this.lines.push(line);
    this.print(text, line.atMs);
  }

  /** Prints without keeping. */
  print(text: string, atMs = performance.now()): void {
    this.#print(`${((atMs - this.startMs) / 1000).toFixed(1).padStart(7)}  ${text}`);
  }
}
