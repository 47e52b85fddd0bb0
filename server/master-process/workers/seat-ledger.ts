import type { LevelGrant } from '../../../apiserver/filters/fairness/priority-level.ts';
import type { LevelClaim, SeatClaim, SeatGrant } from '../../../apiserver/filters/fairness/seat-claims.ts';
import { WORKER_LIMITS } from './limits.ts';

/**
 * Grants a master's seats to its processes. Levels get the seats that they would have in one process, and a level's
 * seats follow its flows. A seat is granted again only after its holder has reported it free.
 */
export class SeatLedger {
  /** The latest claims of each process. Their `held` includes the response. */
  readonly #claims = new Map<object, ReadonlyMap<string, LevelClaim>>();
  #grants = 0;

  grant(process: object, { total, levels }: SeatClaim): SeatGrant {
    const own = new Map(levels);
    this.#claims.set(process, own);
    const shares = divide(total, [...levels.keys()], (name) => {
      const { nominal, least, most } = (levels.get(name) as LevelClaim).limits;
      return { least, most: Math.min(most, this.#sum(name, 'wanted')), weight: Math.max(1, nominal) };
    });
    const grants = new Map<string, LevelGrant>();
    const turn = Math.floor(this.#grants++ / WORKER_LIMITS.grantsPerTurn);
    for (const [name, claim] of levels) {
      const { share, spread } = shareOf(claim, this.#claimsOf(name), { seats: shares.get(name) ?? 0, turn });
      const free = this.#limitNow(name, claim, { total, levels }) - this.#sum(name, 'held');
      // Beyond the limit, all would otherwise give up the same excess.
      const seats = Math.min(share, claim.held + Math.max(0, free));
      own.set(name, { ...claim, held: Math.max(claim.held, seats) });
      grants.set(name, { seats, share, spread });
    }
    return grants;
  }

  /** Frees the seats of the processes that have exited. */
  keepOnly(running: readonly object[]): void {
    for (const process of this.#claims.keys()) if (!running.includes(process)) this.#claims.delete(process);
  }

  /** Returns the seats that the other levels leave to one. */
  #limitNow(name: string, { limits }: LevelClaim, { total, levels }: SeatClaim): number {
    let left = total;
    for (const [other, claim] of levels)
      if (other !== name) left -= Math.max(claim.limits.least, this.#sum(other, 'held'));
    return Math.max(limits.least, Math.min(limits.most, left));
  }

  #sum(name: string, field: 'held' | 'wanted'): number {
    return this.#claimsOf(name).reduce((sum, claim) => sum + claim[field], 0);
  }

  #claimsOf(name: string): readonly LevelClaim[] {
    return [...this.#claims.values()].flatMap((levels) => levels.get(name) ?? []);
  }
}

/** Its multiples spread evenly between 0 and 1. */
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2;

/**
 * Returns one claim's part of a level's seats. Present requests come first, and each waiting flow has the same weight,
 * however many processes it uses. While flows wait, each `turn` rounds the shares differently, so that none starves.
 */
function shareOf(
  own: LevelClaim,
  all: readonly LevelClaim[],
  { seats, turn }: Record<'seats' | 'turn', number>,
): Omit<LevelGrant, 'seats'> {
  const spread = new Map<string, number>();
  for (const flow of all.flatMap(({ flows }) => flows)) spread.set(flow, (spread.get(flow) ?? 0) + 1);
  const weightOf = ({ flows }: LevelClaim): number =>
    flows.reduce((sum, flow) => sum + 1 / (spread.get(flow) ?? 1), 0) || 1 / all.length;
  const needs = divide(seats, all, (claim) => ({
    least: 0,
    most: claim.needed,
    weight: weightOf(claim),
    offset: spread.size === 0 ? 0 : (turn * GOLDEN_RATIO + all.indexOf(claim) / all.length) % 1,
  }));
  const parts = divide(seats, all, (claim) => ({ least: needs.get(claim) ?? 0, most: claim.wanted, weight: 1 }));
  return { share: parts.get(own) ?? 0, spread };
}

interface Demand {
  readonly least: number;
  readonly most: number;
  readonly weight: number;
  /** The fraction of a seat that it counts as having in addition. Default: 0. */
  readonly offset?: number;
}

/** Gives each party its `least`, and each further seat to the one with the fewest for its weight. */
function divide<T>(seats: number, parties: readonly T[], demandOf: (party: T) => Demand): ReadonlyMap<T, number> {
  const parts = parties.map((party) => {
    const { least, most, weight, offset = 0 } = demandOf(party);
    return { party, most, weight, offset, given: least };
  });
  for (let left = parts.reduce((rest, { given }) => rest - given, seats); left > 0; left--) {
    const wanting = parts.filter(({ given, most }) => given < most);
    if (wanting.length === 0) break;
    wanting.reduce((a, b) => ((b.given + b.offset) / b.weight < (a.given + a.offset) / a.weight ? b : a)).given++;
  }
  return new Map(parts.map(({ party, given }) => [party, given]));
}
