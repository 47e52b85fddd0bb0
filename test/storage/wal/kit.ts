import type { Index, MemberId, Term } from '../../../base/brand.ts';
import type { ConfState, Entry, HardState } from '../../../raft/types.ts';

export function index(value: number): Index {
  return value as Index;
}

/** Returns an entry whose data identifies it, so that a mix-up is detected. */
export function entry(at: number, term: number, type: Entry['type'] = 'normal', extraBytes = 0): Entry {
  const data = new Uint8Array(Buffer.from(`entry ${at} of term ${term} ${'x'.repeat(extraBytes)}`));
  return { index: at as Index, term: term as Term, type, data };
}

/** Normalizes entries to the form that `entry` returns: entries that were read back may be views of a Buffer. */
export function plain(entries: readonly Entry[]): readonly Entry[] {
  return entries.map((each) => ({ ...each, data: new Uint8Array(each.data) }));
}

export function state(term: number, vote = 0n, commit = 0): HardState {
  return { term: term as Term, vote: vote as MemberId, commit: commit as Index };
}

export function conf(voters: readonly bigint[]): ConfState {
  return {
    voters: voters as readonly MemberId[],
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    autoLeave: false,
  };
}
