/** The state of a search as a pure state machine: which findings are failures, and which one to confirm next. */

import { type Fault, identityOf } from './fault.ts';
import { isPermanent, nameOf, overlap } from './finding.ts';
import type { Waits } from './oracle.ts';
import { describeEvent } from './report/causes.ts';
import type { Failure } from './verdict.ts';

/** A run with findings. They become a failure with both the end of its own wait and a confirmation. */
export interface Suspect {
  /** Changes when a confirmation must start again. */
  readonly id: number;
  readonly seen: Failure;
  readonly sinceMs: number;
  /** How long the findings must last in a repetition. */
  readonly waitMs: number;
  readonly isWaiting: boolean;
  readonly confirmation: 'due' | 'running' | 'over';
  readonly repetition?: Failure;
}

export interface Triage {
  readonly waits: Waits;
  readonly suspects: readonly Suspect[];
  /** The findings of overloaded runs. Only a repetition that tests the same faults removes one. */
  readonly overloaded: readonly { readonly seen: Failure; readonly isRepeating: boolean }[];
  readonly nextId: number;
  /** The longest wait that ended with a repair. */
  readonly slowestRepairMs: number;
}

export type TriageEvent =
  | { readonly type: 'found'; readonly seen: Failure; readonly isWaiting: boolean }
  | { readonly type: 'repaired' | 'dismissed'; readonly run: number }
  | { readonly type: 'overloaded'; readonly seen: Failure }
  | { readonly type: 'ended'; readonly run: number; readonly tested: readonly Fault[] }
  | { readonly type: 'confirmation'; readonly id: number; readonly state: 'running' | 'over' }
  | { readonly type: 'repeated'; readonly id: number; readonly repetition: Failure };

export const initialTriage = (waits: Waits): Triage => ({
  waits,
  suspects: [],
  overloaded: [],
  nextId: 1,
  slowestRepairMs: 0,
});

/** Returns the state after an event. */
export function advance(state: Triage, event: TriageEvent, nowMs: number): Triage {
  switch (event.type) {
    case 'found':
      return withFindings(state, event, nowMs);
    case 'confirmation':
      return changed(state, event.id, { confirmation: event.state });
    case 'repeated':
      return changed(state, event.id, { repetition: event.repetition });
    case 'overloaded': {
      const { seen } = event;
      const isOther = (one: { readonly seen: Failure }): boolean => one.seen.run !== seen.run;
      const overloaded = [...state.overloaded.filter(isOther), { seen, isRepeating: true }];
      return { ...state, suspects: state.suspects.filter(isOther), overloaded };
    }
    case 'ended': {
      const tested = event.tested.map(identityOf);
      const overloaded = state.overloaded.flatMap((one) => {
        if (one.seen.run !== event.run) return one;
        return one.seen.faults.every((fault) => tested.includes(identityOf(fault)))
          ? []
          : { ...one, isRepeating: false };
      });
      return { ...state, overloaded };
    }
    case 'repaired':
    case 'dismissed': {
      const gone = state.suspects.find(({ seen }) => seen.run === event.run);
      const waitedMs = gone !== undefined && event.type === 'repaired' ? nowMs - gone.sinceMs : 0;
      const suspects = state.suspects.filter((one) => one !== gone);
      return { ...state, suspects, slowestRepairMs: Math.max(state.slowestRepairMs, waitedMs) };
    }
  }
}

const changed = (state: Triage, id: number, fields: Partial<Suspect>): Triage => ({
  ...state,
  suspects: state.suspects.map((one) => (one.id === id ? { ...one, ...fields } : one)),
});

/** Findings that change later than a repetition waits need a new one, which waits as long as their own run. */
function withFindings(state: Triage, { seen, isWaiting }: Pick<Suspect, 'seen' | 'isWaiting'>, nowMs: number): Triage {
  const { fullMs, repeatMs, briefMs } = state.waits;
  const old = state.suspects.find((one) => one.seen.run === seen.run);
  const isSame = String(old?.seen.findings.map(nameOf)) === String(seen.findings.map(nameOf));
  if (old !== undefined && (isSame || old.waitMs === fullMs || nowMs - old.sinceMs < old.waitMs))
    return changed(state, old.id, { seen, isWaiting });
  const waitMs = old !== undefined ? fullMs : seen.findings.some(isPermanent) ? briefMs : repeatMs;
  const [id, sinceMs] = [state.nextId, old?.sinceMs ?? nowMs];
  const others = state.suspects.filter((one) => one !== old);
  return {
    ...state,
    nextId: id + 1,
    suspects: [...others, { id, seen, sinceMs, waitMs, isWaiting, confirmation: 'due' }],
  };
}

export const isOpen = ({ isWaiting, confirmation }: Suspect): boolean => isWaiting || confirmation !== 'over';
export const isConfirmed = ({ isWaiting, seen, repetition }: Suspect): boolean =>
  !isWaiting && overlap(seen.findings, repetition?.findings ?? []);

/** Returns the distinct failures. */
export function failuresOf({ suspects }: Triage): readonly Failure[] {
  const failures: Failure[] = [];
  for (const { repetition } of suspects.filter(isConfirmed))
    if (repetition !== undefined && !isKnown(repetition, failures)) failures.push(repetition);
  return failures;
}

/**
 * Reports whether a failure explains a run. Two bugs can have the same findings, so the event must be the same too. A
 * part of the findings is known only after a fault in the same step.
 */
export function isKnown(seen: Failure, failures: readonly Failure[]): boolean {
  const { findings, faults } = seen;
  const names = new Set(findings.map(nameOf));
  return failures.some((failure) => {
    if (lastEventOf(failure) !== lastEventOf(seen)) return false;
    const known = new Set(failure.findings.map(nameOf));
    const isSameStep = failure.faults.at(-1)?.at.step === faults.at(-1)?.at.step;
    return [...names].every((name) => known.has(name)) && (isSameStep || known.size === names.size);
  });
}

const lastEventOf = ({ faults }: Failure): string | undefined => faults.map(describeEvent).at(-1);

/** Returns the failures, the runs that had one, and the findings that did not recur or are still undecided. */
export function resultsOf(state: Triage) {
  const failures = failuresOf(state);
  const isExplained = (one: Suspect): boolean => isConfirmed(one) || isKnown(one.seen, failures);
  const unconfirmed = state.suspects.flatMap((one): Failure | [] => {
    if (isOpen(one) || failures.some(({ run }) => run === one.seen.run)) return [];
    // A repetition that shows only a known failure confirms none of the run's other findings.
    const known = isExplained(one) ? failures.flatMap(({ findings }) => findings) : [];
    const findings = one.seen.findings.filter((finding) => !overlap([finding], known));
    return findings.length > 0 ? { ...one.seen, findings } : [];
  });
  const undecided = [
    ...state.suspects.filter((one) => isOpen(one) && !isExplained(one)),
    ...state.overloaded.filter(
      ({ seen, isRepeating }) => isRepeating && state.suspects.every((one) => one.seen.run !== seen.run),
    ),
  ];
  return {
    failures,
    unconfirmed: [...unconfirmed, ...state.overloaded.flatMap(({ seen, isRepeating }) => (isRepeating ? [] : seen))],
    undecided: undecided.map(({ seen }) => seen),
    failedRuns: state.suspects.filter((one) => !one.isWaiting && isExplained(one)).map(({ seen }) => seen.run),
  };
}

/** Returns the suspect whose confirmation should start now, while at most `limit` may be in progress. */
export function nextToConfirm(state: Triage, limit: number, nowMs: number): Suspect | undefined {
  const open = state.suspects.filter(isOpen);
  const ahead = open.filter((one) => one.confirmation === 'running' || one.repetition !== undefined);
  return open.find(({ confirmation, isWaiting, sinceMs, seen }) => {
    // A program that has repaired findings is likely to repair these in the same time.
    const isEarly = nowMs - sinceMs < 1.1 * state.slowestRepairMs;
    if (confirmation !== 'due' || (isWaiting && (isEarly || isKnown(seen, failuresOf(state))))) return false;
    // A similar finding waits, because it may turn out to be known.
    const isSimilar = (other: Suspect): boolean =>
      lastEventOf(other.seen) === lastEventOf(seen) && overlap(other.seen.findings, seen.findings);
    return ahead.length < limit && !ahead.some(isSimilar);
  });
}
