import { compareQuantities } from '../../scheme/quantity.ts';
import type { PodSpec } from './pod-spec/pod-spec.ts';
import { type Amounts, parseAmounts, sumAmounts } from './pod-spec/resources.ts';

/**
 * Returns the quality of service class of a Pod. Guaranteed: every container has limits and equal requests; BestEffort:
 * no container has either. Source: Kubernetes apis/core/helper/qos ComputePodQOS.
 */
export function qosClassOf(spec: PodSpec): 'Guaranteed' | 'Burstable' | 'BestEffort' {
  // Pod-level resources take precedence if they have a request or a limit, as in Kubernetes 1.37.
  const own =
    Object.keys({ ...spec.resources?.requests, ...spec.resources?.limits }).length > 0 ? spec.resources : undefined;
  const all =
    own === undefined
      ? [...(spec.containers ?? []), ...(spec.initContainers ?? [])].map(({ resources }) => resources)
      : [own];
  const requests = sumAmounts(all.map((one) => countedOf(one.requests)));
  const limits = sumAmounts(all.map((one) => countedOf(one.limits)));
  if (requests.size === 0 && limits.size === 0) return 'BestEffort';
  const areAllLimited = all.every((one) => {
    // A Pod without limits of its own is classified by the sums alone.
    const isPodWithoutLimits = own !== undefined && Object.keys(one.limits ?? {}).length === 0;
    return isPodWithoutLimits || countedOf(one.limits).size === COUNTED.length;
  });
  const isSame = (name: string): boolean => {
    const request = requests.get(name);
    const limit = limits.get(name);
    return request !== undefined && limit !== undefined && compareQuantities(request, limit) === 0;
  };
  return areAllLimited && requests.size === limits.size && [...requests.keys()].every(isSame)
    ? 'Guaranteed'
    : 'Burstable';
}

const COUNTED = ['cpu', 'memory'];

const countedOf = (amounts: { readonly [name: string]: string } | undefined): Amounts =>
  new Map([...parseAmounts(amounts)].filter(([name, { nanos }]) => COUNTED.includes(name) && nanos > 0n));
