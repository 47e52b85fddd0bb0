import { StoreError } from '../../../base/store-error.ts';
import {
  type CopiedAuth,
  type CopiedLeases,
  type CopiedRevision,
  type PhaseChange,
  TakeoverPhase,
  type TakeoverRow,
  type TakeoverStep,
} from '../../../proto/gen/command.ts';
import { WireError } from '../../../proto/reader.ts';
import { AuthStore } from '../../auth/auth-store.ts';
import { NO_KEY } from '../../mvcc/key-records.ts';
import { authRows, restoreAuthRow } from '../auth-rows.ts';
import { leaseGoneRow, leaseRow, takeoverRow } from '../rows.ts';
import type { Effect, State } from '../state.ts';

const { NONE, VERIFYING, FOLLOWING, SWITCHING, SWITCHED, ABANDONED, FAILED } = TakeoverPhase;

/** The phases from which each phase can be entered, and whether that ends the epoch. */
const TRANSITIONS: Readonly<Record<number, { readonly from: readonly number[]; readonly endsEpoch: boolean }>> = {
  [VERIFYING]: { from: [VERIFYING, FOLLOWING, SWITCHING], endsEpoch: true },
  [FOLLOWING]: { from: [VERIFYING], endsEpoch: false },
  [SWITCHING]: { from: [FOLLOWING], endsEpoch: false },
  [SWITCHED]: { from: [SWITCHING], endsEpoch: false },
  [ABANDONED]: { from: [VERIFYING, FOLLOWING, SWITCHING, ABANDONED], endsEpoch: true },
  [FAILED]: { from: [VERIFYING, FOLLOWING, SWITCHING, ABANDONED], endsEpoch: true },
};

/** A watch does not report TTLs, so a lease has this one from its first key until it is copied. */
const PROVISIONAL_TTL_SECONDS = 3600;

const DONE: Effect = { outcome: { type: 'none' } };

/** Reports whether the store is a copy of an etcd that still decides all writes. */
export function followsEtcd({ phase }: TakeoverRow): boolean {
  return phase !== NONE && phase !== SWITCHED;
}

/** Reports whether a takeover can move to `phase`. */
export function canEnter(takeover: TakeoverRow, phase: number): boolean {
  return TRANSITIONS[phase]?.from.includes(takeover.phase) === true;
}

/** Applies a step of a takeover. Errors: UNKNOWN if it is outdated or malformed. */
export function applyTakeover(state: State, { epoch, step }: TakeoverStep): Effect {
  if (step === undefined || !followsEtcd(state.takeover) || epoch !== state.takeover.epoch) return outdated();
  switch (step.case) {
    case 'enter':
      return enter(state, step.enter);
    case 'revision':
      return copyRevision(state, step.revision);
    case 'leases':
      return copyLeases(state, step.leases);
    case 'auth':
      return copyAuth(state, step.auth);
  }
}

function enter(state: State, { phase, problem }: PhaseChange): Effect {
  if (!canEnter(state.takeover, phase)) return outdated();
  const epoch = state.takeover.epoch + (TRANSITIONS[phase]?.endsEpoch ? 1 : 0);
  state.takeover = { ...state.takeover, phase, epoch, problem };
  state.rows.push(takeoverRow(state.takeover));
  return phase === SWITCHED ? { outcome: { type: 'switched' } } : DONE;
}

function copyRevision(state: State, { revision, changes }: CopiedRevision): Effect {
  const { store, lessor, rows } = state;
  if (revision !== store.revision + 1) return outdated();
  const write = store.write(rows);
  let fits = true;
  for (const { key, value, lease, isDelete } of changes) {
    if (isDelete) {
      const id = store.keys.findLive(key);
      if (id === NO_KEY) fits = false;
      else write.delete([id]);
    } else {
      if (lease !== 0n && !lessor.has(lease)) setLease(state, lease, PROVISIONAL_TTL_SECONDS);
      write.put(key, value, lease);
    }
  }
  const events = write.end();
  // Failing in the same entry leaves no moment at which the wrong copy could be switched to.
  if (!fits) enter(state, { phase: FAILED, problem: `etcd's revision ${revision} deletes a key that the copy lacks` });
  return { ...DONE, events };
}

function copyLeases(state: State, { leases }: CopiedLeases): Effect {
  const { lessor, rows } = state;
  for (const { ID, TTL } of leases) {
    if (TTL > 0) setLease(state, ID, TTL);
    // The keys of an ended lease are deleted by one of etcd's revisions.
    else if (lessor.get(ID)?.keys.length === 0) {
      lessor.revoke(ID);
      rows.push(leaseGoneRow(ID));
    }
  }
  return DONE;
}

function setLease({ lessor, rows }: State, id: bigint, ttlSeconds: number): void {
  if (lessor.ttlSeconds(id) === ttlSeconds) return;
  lessor.set(id, ttlSeconds);
  rows.push(leaseRow(id, ttlSeconds));
}

function copyAuth(state: State, { rows }: CopiedAuth): Effect {
  const auth = new AuthStore();
  try {
    for (const { key, value } of rows) restoreAuthRow(auth, key, value);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return { outcome: { type: 'error', error: new StoreError('UNKNOWN', error.message) } };
  }
  const users = [...new Set([...state.auth.userNames(), ...auth.userNames()])];
  const roles = [...new Set([...state.auth.roleNames(), ...auth.roleNames()])];
  for (const row of authRows(auth, { type: 'changed', users, roles })) state.rows.push(row);
  state.auth = auth;
  // Any password may have changed, so all tokens end.
  return { ...DONE, auth: { type: 'disabled' } };
}

function outdated(): Effect {
  return { outcome: { type: 'error', error: new StoreError('UNKNOWN', 'the state of the takeover has changed') } };
}
