import type { StateHashVote } from '../../../proto/gen/command.ts';
import { AlarmType } from '../../../proto/gen/etcd.ts';
import type { ActiveAlarm } from '../alarms.ts';
import { alarmGoneRow, alarmRow } from '../rows.ts';
import type { Effect, State } from '../state.ts';

/**
 * The member id of a cluster-wide alarm, raised when the corrupt member is unknown. Source: etcd's compact hash check.
 */
export const ALL_MEMBERS = 0n;

/**
 * Starts a round: every member records its hash at this entry. If the previous round had conflicting votes and no
 * majority, raises a cluster-wide alarm.
 */
export function applyStateHashMark(state: State, index: number): Effect {
  const { stateHash } = state;
  const isSplit = stateHash.decided === undefined && new Set(stateHash.votes.values()).size > 1;
  const raised = isSplit ? raise(state, ALL_MEMBERS) : [];
  stateHash.setMark(index);
  return effectOf(raised);
}

/**
 * Counts a member's hash at the last mark; votes for other marks are ignored. Once a majority of voters agree, each
 * member with a different hash gets a CORRUPT alarm, and each member that agrees has its alarm cleared. No single
 * member, not even the leader, can therefore accuse a healthy majority.
 */
export function applyStateHashVote(state: State, { memberID, mark, hash }: StateHashVote): Effect {
  const { stateHash, membership } = state;
  if (mark !== stateHash.mark || membership.get(memberID) === undefined) return effectOf([]);
  stateHash.votes.set(memberID, hash);
  const majority = majorityOf(state);
  if (majority === undefined) return effectOf([]);
  stateHash.decided = majority;
  const changed: ActiveAlarm[] = clear(state, ALL_MEMBERS);
  for (const [voter, vote] of stateHash.votes) {
    changed.push(...(vote === majority ? clear(state, voter) : raise(state, voter)));
  }
  const isWrong = stateHash.own !== majority;
  return { ...effectOf(changed), ...(isWrong && { diverged: { mark, own: stateHash.own, majority } }) };
}

/** Returns the hash that a majority of the voters reported, or undefined if there is none yet. */
function majorityOf({ stateHash, membership }: State): number | undefined {
  const { voters } = membership.conf;
  const counts = new Map<number, number>();
  for (const voter of voters) {
    const vote = stateHash.votes.get(voter);
    if (vote === undefined) continue;
    const count = (counts.get(vote) ?? 0) + 1;
    if (count > voters.length / 2) return vote;
    counts.set(vote, count);
  }
  return undefined;
}

function raise({ alarms, rows }: State, memberID: bigint): ActiveAlarm[] {
  if (alarms.get(memberID, AlarmType.CORRUPT) !== undefined) return [];
  const raised = { memberID, alarm: AlarmType.CORRUPT, automatic: true };
  alarms.set(raised);
  rows.push(alarmRow(raised));
  return [raised];
}

/** Clears an automatic CORRUPT alarm. An alarm that a client raised must be cleared by a client. */
function clear({ alarms, rows }: State, memberID: bigint): ActiveAlarm[] {
  const active = alarms.get(memberID, AlarmType.CORRUPT);
  if (active === undefined || !active.automatic) return [];
  alarms.delete(active);
  rows.push(alarmGoneRow(active));
  return [active];
}

function effectOf(alarms: readonly ActiveAlarm[]): Effect {
  return { outcome: alarms.length === 0 ? { type: 'none' } : { type: 'alarm', alarms } };
}
