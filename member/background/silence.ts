import type { MemberId } from '../../base/brand.ts';
import type { MemberTimes } from '../config.ts';
import { PEER_LIMITS } from '../limits.ts';
import type { PeerTraffic } from '../peers/peers.ts';

export interface SilenceOptions {
  readonly times: Pick<MemberTimes, 'tickMs' | 'electionMs'>;
  /** All voters, including this member. */
  readonly voters: () => readonly MemberId[];
  readonly isLeader: () => boolean;
  /** Called when the verdict changes. */
  readonly onChange: (silent: readonly MemberId[]) => void;
}

/**
 * Finds the voters from which nothing arrives. Only the leader has a verdict: it expects a response to every heartbeat,
 * and a member that cannot reach it serves no write. Followers count too, so that a new leader knows at once how long
 * its predecessor has been silent. It counts ticks instead of time, so a pause of this process is not blamed on a peer.
 */
export class Silence {
  readonly #options: SilenceOptions;
  readonly #limitTicks: number;
  /** For each other voter, a sum that grows with all that arrives from it, and the ticks since it last grew. */
  #peers = new Map<MemberId, { readonly received: number; readonly ticks: number }>();
  #verdict = '';

  constructor(options: SilenceOptions) {
    const { tickMs, electionMs } = options.times;
    this.#options = options;
    this.#limitTicks = Math.max(PEER_LIMITS.leastSilenceMs, PEER_LIMITS.silenceElectionTimeouts * electionMs) / tickMs;
  }

  tick(traffic: readonly Pick<PeerTraffic, 'id' | 'receivedBytes' | 'answers'>[]): void {
    const before = this.#peers;
    const voters = this.#options.voters();
    this.#peers = new Map();
    for (const { id, receivedBytes, answers } of traffic) {
      const last = before.get(id);
      const received = receivedBytes + answers;
      const ticks = last?.received === received ? last.ticks + 1 : 0;
      if (voters.includes(id)) this.#peers.set(id, { received, ticks });
    }
    this.judge();
  }

  /** Renews the verdict. Also called when the role changes, so that it precedes the new leader's first response. */
  judge(): void {
    const { isLeader, voters, onChange } = this.#options;
    const quiet = [...this.#peers].filter(([, { ticks }]) => ticks >= this.#limitTicks).map(([id]) => id);
    // A leader that hears no majority is the one that is cut off.
    const silent = isLeader() && 2 * quiet.length < voters().length ? quiet : [];
    if (silent.join() === this.#verdict) return;
    this.#verdict = silent.join();
    onChange(silent);
  }
}
