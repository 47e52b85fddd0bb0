import type { ResourceClaim } from '../../../apiserver/api/resource/resource-claim.ts';
import { isAvailable } from '../../../apiserver/scheme/features.ts';
import { type Alternative, claimLabel, isShared, type Share } from './alternatives.ts';
import type { Constraint } from './constraints.ts';
import type { SearchScope } from './demands.ts';
import type { Candidate } from './inventory.ts';
import { deviceId, lookUp, nanosOf, type Offer } from './offers.ts';
import { allocationError, type Rejection } from './rejection.ts';
import { addAmounts, Usage } from './usage.ts';

/** A device for a request. */
export interface Choice {
  readonly type: 'choice';
  readonly alternative: Alternative;
  readonly candidate: Candidate;
  readonly share: Share | undefined;
}

/** The choices of a search on top of the stored allocations, which it leaves unchanged. */
export class Assignment {
  readonly choices: Choice[] = [];
  readonly #scope: SearchScope;
  readonly #usage = new Usage<Candidate>();
  readonly #counters = new Map<string, bigint>();
  /** After each choice under a constraint, the values that all devices have (match) or that any has (distinct). */
  readonly #values = new Map<Constraint, (readonly string[])[]>();

  constructor(scope: SearchScope) {
    this.#scope = scope;
  }

  /** Returns the choice of a device for a request, or undefined if it is not possible after the choices so far. */
  consider(alternative: Alternative, candidate: Candidate): Choice | Rejection | undefined {
    const { budget, node, features } = this.#scope;
    const { request, claim, constraints } = alternative;
    const { offer } = candidate;
    budget.step();
    if (this.#isTaken(alternative, candidate)) return undefined;
    const verdict = alternative.judge(offer, node);
    if (verdict.type !== 'suitable') return verdict.type === 'error' ? verdict : undefined;
    if (!request.adminAccess && !this.#mayUse(candidate, verdict.share)) return undefined;
    const isAll = request.allocationMode === 'All';
    const isFull = verdict.share !== undefined && !this.#hasCapacity(candidate, verdict.share);
    // A request for all devices reports a violated constraint even for a full device.
    if (isFull && !isAll) return undefined;
    for (const constraint of constraints) {
      if (constraint.isList(offer) && !isAvailable(features, { gate: 'DRAListTypeAttributes' }))
        return allocationError(`device ${deviceId(offer)}: unsupported attribute value for ${constraint.attribute}`);
      if (this.#meets(constraint, offer)) continue;
      if (!isAll) return undefined;
      const problem = `cannot add device ${deviceId(offer)} because a claim constraint would not be satisfied`;
      return allocationError(`${claimLabel(claim)}, request ${request.name}: ${problem}`);
    }
    return isFull ? undefined : { type: 'choice', alternative, candidate, share: verdict.share };
  }

  push(choice: Choice): void {
    this.choices.push(choice);
    this.#count(choice, 1);
    for (const constraint of choice.alternative.constraints) {
      const history = this.#values.get(constraint) ?? [];
      const own = constraint.valuesOf(choice.candidate.offer);
      const before = history.at(-1);
      if (before === undefined) history.push(own);
      else history.push(constraint.type === 'match' ? own.filter((one) => before.includes(one)) : [...before, ...own]);
      this.#values.set(constraint, history);
    }
  }

  pop(): void {
    const choice = this.choices.pop();
    if (choice === undefined) return;
    this.#count(choice, -1);
    for (const constraint of choice.alternative.constraints) this.#values.get(constraint)?.pop();
  }

  /** Returns the number of devices that are chosen for a claim. */
  sizeOf(claim: ResourceClaim): number {
    return this.choices.filter(({ alternative }) => alternative.claim === claim).length;
  }

  counterLeft({ counters }: Candidate, name: string): bigint {
    return counters.left(name) - (this.#counters.get(name) ?? 0n);
  }

  capacityLeft(candidate: Candidate, name: string): bigint {
    const { device, slice } = candidate.offer;
    const stored = candidate.use?.consumed.get(name) ?? 0n;
    const chosen = this.#usage.of(candidate)?.consumed.get(name) ?? 0n;
    return nanosOf(lookUp(device.capacity, slice.driver, name)?.value) - stored - chosen;
  }

  #isTaken({ request, claim }: Alternative, candidate: Candidate): boolean {
    const { features } = this.#scope;
    if (!request.adminAccess) {
      if (candidate.use?.exclusive || this.#usage.of(candidate)?.exclusive) return true;
      if (candidate.use && !isAvailable(features, { gate: 'DRAConsumableCapacity' })) return true;
    }
    // Even with admin access, a claim gets an exclusive device only once.
    if (isShared(candidate.offer, features)) return false;
    return this.choices.some((one) => one.candidate === candidate && one.alternative.claim === claim);
  }

  #hasCapacity(candidate: Candidate, { amounts }: Share): boolean {
    return [...amounts].every(([name, amount]) => amount <= this.capacityLeft(candidate, name));
  }

  /** A device that is in use can only be shared, and any other needs its counters. */
  #mayUse(candidate: Candidate, share: Share | undefined): boolean {
    if (candidate.use || this.#usage.of(candidate)) return share !== undefined;
    for (const [name, amount] of candidate.offer.consumes)
      if (candidate.counters.isOverdrawn || amount > this.counterLeft(candidate, name)) return false;
    return true;
  }

  #meets(constraint: Constraint, offer: Offer): boolean {
    const own = constraint.valuesOf(offer);
    const others = this.#values.get(constraint)?.at(-1);
    if (own.length === 0) return false;
    return others === undefined || own.some((one) => others.includes(one)) === (constraint.type === 'match');
  }

  #count({ alternative, candidate, share }: Choice, change: 1 | -1): void {
    if (alternative.request.adminAccess) return;
    const isOnly = this.#usage.count(candidate, share?.amounts, change) && candidate.use === undefined;
    if (isOnly) addAmounts(this.#counters, candidate.offer.consumes, change);
  }
}
