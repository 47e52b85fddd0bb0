import type { MemberId } from '../base/brand.ts';

/** The voters of a configuration; `outgoing` is empty unless the configuration is joint (Raft thesis §4.3). */
export interface Voters {
  readonly voters: ReadonlySet<MemberId>;
  readonly outgoing: ReadonlySet<MemberId>;
}

export type VoteResult = 'pending' | 'won' | 'lost';

/**
 * Returns the greatest value that a quorum has reached. A quorum is a majority or, during joint consensus, a majority
 * of both configurations. Calls `reached` for each voter. Returns Infinity if there are no voters.
 */
export function quorumValue({ voters, outgoing }: Voters, reached: (member: MemberId) => number): number {
  const incoming = majorityValue(voters, reached);
  return outgoing.size === 0 ? incoming : Math.min(incoming, majorityValue(outgoing, reached));
}

/** Returns the result of an election, given the votes so far. A configuration without voters always wins. */
export function voteResult({ voters, outgoing }: Voters, votes: ReadonlyMap<MemberId, boolean>): VoteResult {
  const incoming = majorityResult(voters, votes);
  const other = majorityResult(outgoing, votes);
  if (incoming === other) return incoming;
  if (incoming === 'lost' || other === 'lost') return 'lost';
  return 'pending';
}

function majorityValue(voters: ReadonlySet<MemberId>, reached: (member: MemberId) => number): number {
  if (voters.size === 0) return Number.POSITIVE_INFINITY;
  // Insertion sort: there are few voters, and this runs for every follower response.
  const falling: number[] = [];
  for (const voter of voters) {
    const value = reached(voter);
    let at = falling.length;
    for (; at > 0 && (falling[at - 1] as number) < value; at--) falling[at] = falling[at - 1] as number;
    falling[at] = value;
  }
  return falling[voters.size >> 1] as number;
}

function majorityResult(voters: ReadonlySet<MemberId>, votes: ReadonlyMap<MemberId, boolean>): VoteResult {
  if (voters.size === 0) return 'won';
  let granted = 0;
  let missing = 0;
  for (const voter of voters) {
    const vote = votes.get(voter);
    if (vote === undefined) missing++;
    else if (vote) granted++;
  }
  const majority = (voters.size >> 1) + 1;
  if (granted >= majority) return 'won';
  return granted + missing >= majority ? 'pending' : 'lost';
}
