import type { Node } from '../../../apiserver/api/core/node.ts';
import type { DeviceRequest, ResourceClaim } from '../../../apiserver/api/resource/resource-claim.ts';
import { type Features, isAvailable } from '../../../apiserver/scheme/features.ts';
import type { Gate } from '../../../apiserver/scheme/gates.ts';
import { type Alternative, claimLabel, type PendingClaim } from './alternatives.ts';
import type { Budget } from './budget.ts';
import type { Candidate, NodeDevices } from './inventory.ts';
import { allocationError, type Rejection, unfit } from './rejection.ts';

/** Source: resource/v1 AllocationResultsMaxSize. */
export const MAX_DEVICES_PER_CLAIM = 32;

/** The inputs of the search on one node. */
export interface SearchScope extends NodeDevices {
  readonly node: Node;
  readonly features: Features;
  readonly budget: Budget;
}

/** An alternative on one node: it needs `count` of the candidates from the index `start` on. */
export interface Demand {
  readonly alternative: Alternative;
  readonly count: number;
  readonly candidates: readonly Candidate[];
  readonly start: number;
}

/** For each request of all claims, its alternatives. */
export type Demands = readonly (readonly Demand[])[];

/** Returns the demands of claims on a node, or a reason against them that needs no search. */
export function demandsOf(
  claims: readonly PendingClaim[],
  scope: SearchScope,
): { readonly type: 'demands'; readonly requests: Demands } | Rejection {
  const all: Demand[][] = [];
  for (const { claim, requests } of claims) {
    let total = 0;
    for (const { request, alternatives } of requests) {
      const disabled = checkGates(claim, request, scope.features);
      if (disabled !== undefined) return disabled;
      const demands: Demand[] = [];
      for (const alternative of alternatives) {
        const found = demandOf(alternative, scope);
        if (found.type !== 'demand') return found;
        demands.push(found.demand);
      }
      const least = Math.min(...demands.map(({ count }) => count));
      if (total + least > MAX_DEVICES_PER_CLAIM) {
        const excess = `adding ${least} devices exceeds the claim limit of ${MAX_DEVICES_PER_CLAIM}`;
        return allocationError(
          `${claimLabel(claim)}, request ${request.name}: ${excess}, with ${total} already accounted for`,
        );
      }
      total += least;
      all.push(demands.filter(({ count }) => count > 0));
    }
    const distinct = claim.spec.devices.constraints?.findIndex(({ distinctAttribute }) => distinctAttribute) ?? -1;
    if (distinct >= 0 && !isAvailable(scope.features, { gate: 'DRAConsumableCapacity' }))
      return gateError(claim, `constraint #${distinct}: has distinctAttribute`, 'DRAConsumableCapacity');
  }
  return { type: 'demands', requests: all };
}

/** A claim keeps the fields that it got while a gate was on. Ignoring them would allocate the wrong devices. */
function checkGates(claim: ResourceClaim, request: DeviceRequest, features: Features): Rejection | undefined {
  const { name, exactly, firstAvailable = [] } = request;
  if (firstAvailable.length > 0 && !isAvailable(features, { gate: 'DRAPrioritizedList' }))
    return gateError(claim, `request ${name}: has subrequests`, 'DRAPrioritizedList');
  const gate = 'DRAConsumableCapacity';
  if (isAvailable(features, { gate })) return undefined;
  if (exactly?.capacity) return gateError(claim, `request ${name}: has capacity requests`, gate);
  const sharing = firstAvailable.find(({ capacity }) => capacity);
  return sharing && gateError(claim, `subrequest ${sharing.name}: has capacity requests`, gate);
}

const gateError = (claim: ResourceClaim, use: string, gate: Gate): Rejection =>
  allocationError(`${claimLabel(claim)}, ${use}, but the ${gate} feature is disabled`);

function demandOf(
  alternative: Alternative,
  { candidates, flaws, node, budget }: SearchScope,
): { readonly type: 'demand'; readonly demand: Demand } | Rejection {
  const { allocationMode, count = 1 } = alternative.request;
  if (allocationMode !== 'All')
    return { type: 'demand', demand: { alternative, count: Number(count), candidates, start: 0 } };
  const [flaw] = flaws;
  const selected: Candidate[] = [];
  for (const candidate of candidates.slice(0, flaw?.position)) {
    budget.step();
    const verdict = alternative.judge(candidate.offer, node);
    if (verdict.type === 'error') return verdict;
    if (verdict.type !== 'unsuitable') selected.push(candidate);
  }
  if (flaw === undefined)
    return { type: 'demand', demand: { alternative, count: selected.length, candidates: selected, start: 0 } };
  // The pool is not named, because the Pod's condition would then have a sentence for each node.
  const state = flaw.type === 'invalid' ? 'invalid' : 'being updated';
  return unfit(`asks for all devices, but a resource pool is currently ${state}`);
}
