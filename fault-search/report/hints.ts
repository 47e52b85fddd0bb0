import type { Fault } from '../fault.ts';
import { FINDING_KINDS, type Finding } from '../finding.ts';
import { isRead } from '../requests.ts';
import type { Failure } from '../verdict.ts';

type Hint = readonly [findings: readonly Finding['kind'][], fits: (fault: Fault) => boolean, text: string];

const after =
  (...kinds: readonly Fault['kind'][]) =>
  ({ kind }: Fault): boolean =>
    kinds.includes(kind);
const interrupts = after('kill', 'lose-response', 'error', 'conflict');
const expires = after('expire-watch');
const UNFINISHED = ['missing', 'leaked', 'different'] as const;

/** The first hint that fits both the finding and the fault is given. */
const HINTS: readonly Hint[] = [
  [
    FINDING_KINDS,
    ({ at }) => isRead(at),
    'Any read can fail. Only 404 means that an object does not exist; retry after other errors.',
  ],
  [
    ['two-leaders'],
    after('lose-lease'),
    'A leader that cannot renew its lease must stop writing, or exit, before the lease expires.',
  ],
  [
    ['deleted', 'missing'],
    after('stale-read'),
    'After a restart, a cache can show the past. Before deleting, read from the API server or set a UID precondition.',
  ],
  [
    ['deleted', 'regenerated'],
    after('kill'),
    'A restarted program has lost its memory. Keep the objects that already exist.',
  ],
  [
    ['diverged'],
    interrupts,
    'A retry generates another value. Store it once, and derive each copy from the stored one.',
  ],
  [['repeated'], interrupts, 'Record that work is done before deleting the object that shows it.'],
  [['duplicated'], interrupts, 'A retry repeats a create that was applied. Give children deterministic names.'],
  [
    ['leaked'],
    (fault) => fault.kind === 'kill' && fault.at.verb !== 'create',
    'A program can stop between any two writes. Remove a finalizer, or whatever else records a cleanup, last.',
  ],
  [
    ['missing', 'different'],
    after('kill'),
    'A program can stop between any two writes. One write must not count as proof of the next.',
  ],
  [
    UNFINISHED,
    after('lose-response'),
    'A write that returns an error may have been applied. Read again before retrying.',
  ],
  [
    [...UNFINISHED, 'exited'],
    after('error', 'conflict'),
    'Any write can fail. Return the error, so that the object is reconciled again.',
  ],
  [['exited'], expires, 'Any watch can expire. List again after 410, and handle DeletedFinalStateUnknown.'],
  [UNFINISHED, expires, 'A watch can skip states and deletions. Act on the current state instead of on events.'],
  [
    ['duplicated'],
    after('delay-watch', 'expire-watch', 'cut-watch'),
    "A cache can lag behind the program's own writes. Give children deterministic names.",
  ],
  [
    [...UNFINISHED, 'deleted'],
    after('freeze'),
    'A paused leader resumes with an old view. Make its writes conditional on a resourceVersion or UID.',
  ],
  [
    [...UNFINISHED, 'exited'],
    after('control-plane'),
    'During a failover, requests fail and watches end. Retry with a backoff, and list again after 410.',
  ],
];

/** Returns the usual remedy for a failure, if it has a single cause for which one is known. */
export function hintFor({ faults: [fault, second], findings: [finding], isReproduced }: Failure): string | undefined {
  if (fault === undefined || second !== undefined || finding === undefined || !isReproduced) return undefined;
  return HINTS.find(([kinds, fits]) => kinds.includes(finding.kind) && fits(fault))?.[2];
}
