import { Clock } from './clock.ts';
import type { Span } from './drawing/picture.ts';
import { RUNNER_LIMITS } from './limits.ts';

/** One event of a run. Times are milliseconds since its start. */
export interface Line {
  readonly atMs: number;
  readonly kind: 'step' | 'fault' | 'finding' | 'process' | 'write' | 'read' | 'lease' | 'change' | 'output';
  /** The replica, command or kind of object that the line is about. */
  readonly source: string;
  readonly text: string;
  /** Set if the line is drawn as a bar. `toMs` is undefined if it lasted until the end. */
  readonly bar?: { readonly lane: string; readonly kind: Span['kind']; toMs: number | undefined };
}

/** The events of a run, as plain data. */
export interface TimelineRecord {
  readonly lines: readonly Line[];
  readonly omitted: number;
}

/** Records what happens in a run, for the report. */
export class Timeline {
  /** For waits. The lines have the time of the wall clock. */
  readonly clock = new Clock();
  readonly lines: Line[] = [];
  /** The number of lines beyond the limit. */
  omitted = 0;
  readonly #startMs = performance.now();

  now(): number {
    return performance.now() - this.#startMs;
  }

  add(line: Omit<Line, 'atMs'>, atMs = this.now()): void {
    const isEssential = line.kind === 'step' || line.kind === 'fault' || line.kind === 'finding';
    if (isEssential || this.lines.length < RUNNER_LIMITS.maxTimelineLines) this.lines.push({ ...line, atMs });
    else this.omitted++;
  }

  /** Returns a copy of the lines so far, in which `mask` has rewritten what the processes printed. */
  masked(mask: (text: string) => string): TimelineRecord {
    const lines = this.lines.map((line) => (line.kind === 'output' ? { ...line, text: mask(line.text) } : line));
    return { lines, omitted: this.omitted };
  }

  /** Adds a line with a bar, and returns the function that ends the bar. */
  begin(line: Omit<Line, 'atMs' | 'bar'>, kind: Span['kind'], lane = line.source): () => void {
    const bar: NonNullable<Line['bar']> = { lane, kind, toMs: undefined };
    this.add({ ...line, bar });
    return () => {
      bar.toMs ??= this.now();
    };
  }
}
