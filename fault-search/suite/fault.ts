/** The kinds of faults that a suite gets, in the order in which a test gets them. */
export const SUITE_KINDS = ['error', 'lose-response', 'conflict', 'delay-watch', 'expire-watch'] as const;
export type SuiteKind = (typeof SUITE_KINDS)[number];

/** A fault is `absent` if its write, which depends on timing, did not occur again. */
export type FaultState = 'pending' | 'tried' | 'absent' | 'abandoned';

/** Identifies a write in every run. It has no name or namespace, because tests often generate them. */
export interface Write {
  readonly test: string;
  /** A test's own write is never changed, but a watch can break at it. */
  readonly sender: 'controller' | 'test';
  readonly verb: string;
  /** For example `jobs.batch/status`. */
  readonly resource: string;
  /** Its place, from 1, among the successful writes that have the other fields in common. */
  readonly nth: number;
}

/** A successful write of a run. */
export interface SeenWrite extends Write {
  /** The file and line that sent it, or ''. */
  readonly site: string;
  /** The lines of a controller's calls that led to it, with absolute paths, innermost first. */
  readonly stack: readonly string[];
  /** The ID of its reconcile, or ''. */
  readonly reconcile: string;
  readonly isConditional: boolean;
  /** Whether a manager was watching its resource. */
  readonly isWatched: boolean;
}

/** A fault at the first attempt of a write. */
export interface Fault extends Write {
  readonly kind: SuiteKind;
  /** The write's site in the run without faults. A replay ignores it, and so survives an edit. */
  readonly site: string;
  /** With `--since`: the line of a changed function that led to the write, if the site is not in one. */
  readonly caller?: string;
}

/** Returns a key for the faults at one line of code. */
export const lineOf = ({ site, caller = '' }: Pick<Fault, 'site' | 'caller'>): string => `${site} ${caller}`;

/** Returns a key for the writes that are counted together. */
export const seriesOf = ({ test, sender, verb, resource }: Omit<Write, 'nth'>): string =>
  `${sender} ${verb} ${resource} ${test}`;

export const hitsWatch = ({ kind }: Fault): boolean => kind === 'delay-watch' || kind === 'expire-watch';

/** Returns one phrase, which begins with the name of the fault's kind. */
export function describeFault({ sender, verb, resource, nth, site, caller, kind }: Fault): string {
  const place = site === '' ? '' : ` (${site}${caller === undefined ? '' : `, called from ${caller}`})`;
  return `${kind} at the ${sender}'s ${verb} #${nth} of ${resource}${place}`;
}
