import { memoize } from '../../lookups.ts';
import { constrainsAll, type PendingClaim } from './alternatives.ts';
import { Assignment, type Choice } from './assignment.ts';
import { type Demand, type Demands, demandsOf, MAX_DEVICES_PER_CLAIM, type SearchScope } from './demands.ts';
import type { Candidate } from './inventory.ts';
import { mayFit } from './look-ahead.ts';
import { deviceId } from './offers.ts';
import { NO_FIT, type Rejection, unfit } from './rejection.ts';

export type SearchResult = { readonly type: 'fit'; readonly choices: readonly Choice[] } | Rejection;

/**
 * Chooses devices for all claims on a node. The result is the first solution or error in the order of requests,
 * alternatives and devices. Call it within `Budget.run`. Source: dynamic-resource-allocation/structured.
 */
export function chooseDevices(claims: readonly PendingClaim[], scope: SearchScope): SearchResult {
  const demands = demandsOf(claims, scope);
  if (demands.type !== 'demands') return demands;
  const result = new Search(demands.requests, scope).satisfy(0);
  if (result !== undefined) return result;
  const hasInvalid = scope.flaws.some(({ type }) => type === 'invalid');
  return hasInvalid ? unfit('invalid resource pools were encountered') : NO_FIT;
}

/** Devices of one kind are interchangeable: where one of them leads to a dead end, so do the others. */
type Kind = string | Candidate;

/** A depth-first search that skips only branches without a result. Its methods return undefined at a dead end. */
class Search {
  readonly #requests: Demands;
  readonly #scope: SearchScope;
  readonly #assignment: Assignment;
  readonly #signatureOf = memoize((candidate: Candidate) => this.#signature(candidate));
  /** Looking ahead evaluates all selectors, so it starts only when the first choices have failed. */
  #hasBacktracked = false;

  constructor(requests: Demands, scope: SearchScope) {
    this.#requests = requests;
    this.#scope = scope;
    this.#assignment = new Assignment(scope);
  }

  /** Satisfies the requests from an index on. */
  satisfy(index: number): SearchResult | undefined {
    const demands = this.#requests[index];
    if (demands === undefined) return { type: 'fit', choices: this.#assignment.choices };
    for (const demand of demands) {
      if (this.#assignment.sizeOf(demand.alternative.claim) + demand.count > MAX_DEVICES_PER_CLAIM) continue;
      const result = this.#pick(demand, index);
      if (result !== undefined) return result;
    }
    return undefined;
  }

  /** `excluded` has the kinds that have failed in place of an earlier device of this demand. */
  #pick(demand: Demand, index: number, excluded?: ReadonlySet<Kind>): SearchResult | undefined {
    const { alternative, count, candidates, start } = demand;
    if (count === 0) return this.satisfy(index + 1);
    if (this.#hasBacktracked && !this.#mayFit(demand, index)) return undefined;
    this.#scope.budget.checkDepth(this.#assignment.choices.length);
    const failed = new Set(excluded);
    // A request for all devices cannot skip one.
    const end = alternative.request.allocationMode === 'All' ? start + 1 : candidates.length;
    for (let i = start; i < end; i++) {
      const candidate = candidates[i] as Candidate;
      const choice = this.#assignment.consider(alternative, candidate);
      if (choice === undefined) continue;
      if (choice.type !== 'choice') return choice;
      if (failed.size > 0 && failed.has(this.#kindOf(candidate))) continue;
      const isChecked = this.#hasBacktracked;
      this.#assignment.push(choice);
      const result = this.#pick({ alternative, count: count - 1, candidates, start: i + 1 }, index, failed);
      if (result !== undefined) return result;
      this.#assignment.pop();
      this.#hasBacktracked = true;
      if (!isChecked && !this.#mayFit(demand, index)) return undefined;
      failed.add(this.#kindOf(candidate));
    }
    return undefined;
  }

  #mayFit(demand: Demand, index: number): boolean {
    const remaining = [[demand], ...this.#requests.slice(index + 1)];
    const { budget, features } = this.#scope;
    return mayFit(remaining, { assignment: this.#assignment, budget, features });
  }

  #kindOf(candidate: Candidate): Kind {
    const isUsed = candidate.use || this.#assignment.choices.some((one) => one.candidate === candidate);
    return isUsed ? candidate : this.#signatureOf(candidate);
  }

  /** Returns everything that the search reads of an unused device. */
  #signature({ offer }: Candidate): string {
    const { node, budget } = this.#scope;
    const verdicts = this.#requests.flat().map(({ alternative }) => {
      budget.step();
      const values = alternative.constraints.map((one) => [one.isList(offer), one.valuesOf(offer)]);
      const verdict = alternative.judge(offer, node);
      // The order of such devices decides whether the request meets a taken device first, or an error.
      return constrainsAll(alternative) && verdict.type !== 'unsuitable' ? deviceId(offer) : [verdict, values];
    });
    const { allowMultipleAllocations, capacity = {} } = offer.device;
    return JSON.stringify([verdicts, [...offer.consumes].join(), allowMultipleAllocations && capacity]);
  }
}
