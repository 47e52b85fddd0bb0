import { createHash } from 'node:crypto';

/** The meaning of a line in the timeline; a line without a mark is only text. */
export type TraceMark =
  /** A process runs from here, or not any more. */
  | { readonly type: 'up' | 'down' | 'pause' | 'resume'; readonly member: string }
  | { readonly type: 'leader'; readonly member: string; readonly term: number }
  /** The member is not, or is no longer, the leader. */
  | { readonly type: 'follower'; readonly member: string }
  | { readonly type: 'fault' }
  /** A call ended that began at `startMs`. */
  | { readonly type: 'call'; readonly client: number; readonly startMs: number; readonly isKnown: boolean }
  | { readonly type: 'violation' };

/** One line of a run's trace. Times are in virtual milliseconds. */
export interface TraceLine {
  readonly atMs: number;
  readonly text: string;
  readonly mark: TraceMark | undefined;
}

/**
 * Records a run: as a hash (two runs of one seed must have the same), line by line, or not at all, which is fastest.
 */
export class Trace {
  readonly #hash = createHash('sha256');
  readonly #onLine: ((line: TraceLine) => void) | undefined;
  readonly #isOn: boolean;
  #lines = 0;

  /** `onLine` is called with each line as it is written, for a live log. */
  constructor(options: { readonly hashed?: boolean; readonly onLine?: (line: TraceLine) => void } = {}) {
    this.#onLine = options.onLine;
    this.#isOn = options.hashed === true || options.onLine !== undefined;
  }

  get lines(): number {
    return this.#lines;
  }

  /** `text` is only called while the trace is on. */
  add(atMs: number, text: () => string, mark?: TraceMark): void {
    if (!this.#isOn) return;
    this.#lines++;
    const line = { atMs, text: text(), mark };
    this.#hash.update(`${line.atMs} ${line.text}\n`);
    this.#onLine?.(line);
  }

  /** Returns the hash so far, hexadecimal. */
  digest(): string {
    return this.#hash.copy().digest('hex').slice(0, 16);
  }
}
