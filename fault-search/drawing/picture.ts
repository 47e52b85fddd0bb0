/** A state that lasted for a time. Milliseconds since the start of the run. */
export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
  readonly kind: 'up' | 'paused' | 'leader' | 'answered' | 'unknown' | 'step';
  readonly text: string;
  /** Index of the line that describes it. */
  readonly line: number;
}

/** A row of the picture: a tall one for a process, or a flat one for a client's calls. */
export interface Lane {
  readonly name: string;
  readonly kind: 'member' | 'client';
  readonly spans: readonly Span[];
}

/** A moment that concerns all members. */
export interface Moment {
  readonly atMs: number;
  readonly kind: 'fault' | 'violation';
  readonly text: string;
  readonly line: number;
}

/** A run as rows and moments. */
export interface Picture {
  readonly lanes: readonly Lane[];
  readonly moments: readonly Moment[];
  readonly endMs: number;
}
