import type { DeviceSubRequest, ResourceClaim } from '../../../apiserver/api/resource/resource-claim.ts';
import { sortedJson } from '../../../apiserver/scheme/exact-json.ts';
import type { Json } from '../../../apiserver/scheme/json.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import type { Inventory } from './inventory.ts';
import { lookUp, type Offer } from './pools.ts';
import type { DeviceFilter } from './selection.ts';

/** One way to satisfy a request of a claim. The name of a subrequest is `request/subrequest`. */
export interface Alternative extends DeviceSubRequest, DeviceFilter {
  readonly claim: ResourceClaim;
  readonly adminAccess?: boolean | undefined;
}

export interface Choice {
  readonly alternative: Alternative;
  readonly offer: Offer;
}

/** Source: resource/v1 AllocationResultsMaxSize. */
export const MAX_DEVICES_PER_CLAIM = 32;

/**
 * Chooses devices among `offers` for all requests, each given as its alternatives in order of preference. Returns
 * undefined if there is no solution, or none within the limit of steps. The inventory is unchanged afterwards.
 * `checkTime` throws to end the search. Source: dynamic-resource-allocation/structured.
 */
export function chooseDevices(
  requests: readonly (readonly Alternative[])[],
  offers: readonly Offer[],
  { inventory, checkTime }: { readonly inventory: Inventory; readonly checkTime: () => void },
): readonly Choice[] | undefined {
  const chosen: Choice[] = [];
  let steps = 0;

  const isFree = ({ adminAccess, claim, shareOf }: Alternative, offer: Offer): boolean =>
    adminAccess
      ? shareOf(offer) !== undefined || !chosen.some((one) => one.offer === offer && one.alternative.claim === claim)
      : inventory.isFree(offer, shareOf(offer));

  const satisfy = (index: number): readonly Choice[] | undefined => {
    const alternatives = requests[index];
    if (alternatives === undefined) return [...chosen];
    for (const alternative of alternatives) {
      checkTime();
      const { allocationMode, accepts, toleratesTaints, shareOf } = alternative;
      // A request for all devices leaves out shared ones that are full, but fails on one that is taken or tainted.
      const isMeant = (offer: Offer): boolean => accepts(offer) && (!shareOf(offer) || isFree(alternative, offer));
      const count = allocationMode === 'All' ? offers.filter(isMeant).length : Number(alternative.count ?? 1);
      // Selectors are costly, so the search for a single device evaluates them only until one matches.
      const usable = offers.filter(
        (offer) => isFree(alternative, offer) && toleratesTaints(offer) && (count === 1 || accepts(offer)),
      );
      const total = count + chosen.filter((one) => one.alternative.claim === alternative.claim).length;
      const found = count > 0 && total <= MAX_DEVICES_PER_CLAIM && pick(alternative, usable, count, index);
      if (found) return found;
    }
    return undefined;
  };

  const pick = (
    alternative: Alternative,
    usable: readonly Offer[],
    count: number,
    index: number,
  ): readonly Choice[] | undefined => {
    if (count === 0) return satisfy(index + 1);
    const isCounted = !alternative.adminAccess;
    for (const [i, offer] of usable.entries()) {
      if (!alternative.accepts(offer)) continue;
      if (usable.length - i < count || ++steps > WORKLOAD_LIMITS.deviceSearchSteps) break;
      checkTime();
      if (!isFree(alternative, offer) || !meetsConstraints({ alternative, offer }, chosen)) continue;
      chosen.push({ alternative, offer });
      if (isCounted) inventory.count(offer, alternative.shareOf(offer), 1);
      try {
        const found = pick(alternative, usable.slice(i + 1), count - 1, index);
        if (found !== undefined) return found;
      } finally {
        chosen.pop();
        if (isCounted) inventory.count(offer, alternative.shareOf(offer), -1);
      }
    }
    return undefined;
  };

  return satisfy(0);
}

/** Reports whether a list of request names, as in a constraint or a configuration, covers an alternative. */
export const covers = (requests: readonly string[] = [], { name }: Alternative): boolean =>
  requests.length === 0 || requests.some((request) => name === request || name.startsWith(`${request}/`));

function meetsConstraints({ alternative, offer }: Choice, chosen: readonly Choice[]): boolean {
  const { claim } = alternative;
  return (claim.spec.devices.constraints ?? []).every(({ requests, matchAttribute, distinctAttribute }) => {
    if (!covers(requests, alternative)) return true;
    const attributeOf = ({ device, driver }: Offer): string | undefined => {
      const value = lookUp(device.attributes, driver, matchAttribute ?? distinctAttribute ?? '');
      return value && sortedJson(value as Json);
    };
    const own = attributeOf(offer);
    const others = chosen.filter((one) => one.alternative.claim === claim && covers(requests, one.alternative));
    return (
      own !== undefined && others.every((one) => (attributeOf(one.offer) === own) === (matchAttribute !== undefined))
    );
  });
}
