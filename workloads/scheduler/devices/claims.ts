import type { Node } from '../../../apiserver/api/core/node.ts';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import { type DeviceClass, deviceClass } from '../../../apiserver/api/resource/device-class.ts';
import { type ResourceClaim, resourceClaim } from '../../../apiserver/api/resource/resource-claim.ts';
import { resourceSlice } from '../../../apiserver/api/resource/resource-slice.ts';
import { CostExceeded, EvaluationError } from '../../../apiserver/cel/errors.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import { isControlledBy } from '../../controllers/claim.ts';
import { listTaintRules } from '../../controllers/resource/device-taints.ts';
import { resourceClaimsOf } from '../../controllers/resource/pod-claims.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import { memoize } from '../../lookups.ts';
import { fitsSelector } from '../node-match.ts';
import { amountOf, requestsOf as podRequestsOf } from '../requests.ts';
import { type ExtendedClaim, extendedClaimFor, extendedClaimsOf, type Providers, providersOf } from './extended.ts';
import { Inventory } from './inventory.ts';
import { poolsOf } from './pools.ts';
import { type DeviceWait, deviceWaitOf } from './readiness.ts';
import { type Alternative, type Choice, chooseDevices, MAX_DEVICES_PER_CLAIM } from './search.ts';
import { deviceFilter } from './selection.ts';

export const CLAIM_ELSEWHERE = 'resourceclaim not available on the node';
/** Source: resource/v1 ResourceClaimReservedForMaxSize. */
const MAX_CONSUMERS = 256;
/** Source: resource/v1 FirstAvailableDeviceRequestMaxSize. */
const MAX_ALTERNATIVES = 8;
export const TIMED_OUT = 'timed out trying to allocate devices';
const TIMEOUT = new Error(TIMED_OUT);

const NO_FIT = 'cannot allocate all claims';

/** The devices that a Pod needs. */
export interface ClaimedDevices {
  /** Its stored claims. */
  readonly claims: readonly ResourceClaim[];
  /** Its extended resources that devices provide, on nodes that advertise none of them. */
  readonly providers: Providers;
  readonly wait: DeviceWait | undefined;
  /** Returns what the Pod gets on a node, or the reason why the node does not fit. */
  readonly on: (node: Node) => DevicePlan | string;
  /** Counts a node's devices of a class. */
  readonly countOn: (node: Node, provider: DeviceClass) => { readonly used: number; readonly total: number };
}

export interface DevicePlan {
  /** The devices for the claims that have none yet. */
  readonly choices: readonly Choice[];
  readonly extended?: ExtendedClaim | undefined;
}

/**
 * Returns the devices that a Pod needs, or the reason why no node fits; '' while a claim is created from its template.
 * Source: pkg/scheduler dynamicresources.
 */
export function claimedDevices(pod: Pod, tools: Tools): ClaimedDevices | string {
  const named = usableClaims(pod, tools);
  if (typeof named === 'string') return named;
  const providers = providersOf(pod, tools);
  const stored = providers.size > 0 ? extendedClaimsOf(pod, tools) : [];
  const claims = [...named, ...stored];
  const deadlineMs = tools.clock.nowMs() + WORKLOAD_LIMITS.deviceSearchMs;
  const checkTime = (): void => {
    if (tools.clock.nowMs() > deadlineMs) throw TIMEOUT;
  };
  const requests = requestsOf(claims, tools, checkTime);
  if (typeof requests === 'string') return requests;
  const wait = deviceWaitOf(claims, tools);
  const inventory = new Inventory(poolsOf(tools.list(resourceSlice), listTaintRules(tools)), tools.list(resourceClaim));
  const extendedOn = extendedClaims(pod, { providers, stored: stored[0] });
  const requestsIn = memoize(({ claim }: ExtendedClaim) => requestsOf([claim], tools, checkTime));
  const on: ClaimedDevices['on'] = (node) => {
    if (wait !== undefined && wait.leftMs <= 0) return CLAIM_ELSEWHERE;
    if (!claims.every(({ status }) => fitsSelector(status.allocation?.nodeSelector, node))) return CLAIM_ELSEWHERE;
    const extended = extendedOn(node);
    if (typeof extended === 'string') return extended;
    const more = extended === undefined ? [] : requestsIn(extended);
    if (typeof more === 'string') return more;
    const { offers, flaws } = inventory.on(node);
    if (flaws.size > 0 && requests.flat().some(({ allocationMode }) => allocationMode === 'All'))
      return `asks for all devices, but a resource pool is currently ${flaws.has('invalid') ? 'invalid' : 'being updated'}`;
    const choices = chooseDevices([...requests, ...more], offers, { inventory, checkTime });
    if (choices !== undefined) return { choices, extended };
    return flaws.has('invalid') ? 'invalid resource pools were encountered' : NO_FIT;
  };
  const filterOf = memoize(({ spec }: DeviceClass) =>
    deviceFilter({}, spec.selectors ?? [], { checkTime, features: tools.features }),
  );
  const countOn: ClaimedDevices['countOn'] = (node, provider) => {
    const found = orReason(() => inventory.on(node).offers.filter(filterOf(provider).accepts));
    const offers = typeof found === 'string' ? [] : found;
    return { used: offers.filter((offer) => inventory.isUsed(offer)).length, total: offers.length };
  };
  // The reservation needs the result for the chosen node again, also after the deadline.
  return { claims, providers, wait, countOn, on: memoize((node: Node) => orReason(() => on(node))) };
}

/** Returns the result of work that evaluates selectors, or the reason why it failed. */
function orReason<T>(work: () => T): T | string {
  try {
    return work();
  } catch (error) {
    if (error === TIMEOUT) return TIMED_OUT;
    if (!(error instanceof EvaluationError || error instanceof CostExceeded)) throw error;
    return `CEL runtime error: ${error.message}`;
  }
}

/** Returns a function that returns the claim for a node, if it needs one, or the reason why the node does not fit. */
function extendedClaims(
  pod: Pod,
  { providers, stored }: { readonly providers: Providers; readonly stored: ResourceClaim | undefined },
): (node: Node) => ExtendedClaim | string | undefined {
  const known = new Map<string, ExtendedClaim>();
  const amounts = podRequestsOf(pod.spec);
  return ({ status: { allocatable = {} } }) => {
    const needed = [...providers].filter(([name]) => amountOf(allocatable[name] ?? '0') === 0);
    if (needed.length === 0) return stored && CLAIM_ELSEWHERE;
    if (needed.reduce((sum, [name]) => sum + (amounts.get(name) ?? 0), 0) > 1000 * MAX_DEVICES_PER_CLAIM) return NO_FIT;
    const key = needed.map(([name]) => name).join();
    const wanted = known.get(key) ?? extendedClaimFor(pod, new Map(needed));
    known.set(key, wanted);
    if (stored === undefined) return wanted;
    return same(countsOf(stored), countsOf(wanted.claim)) ? { ...wanted, claim: stored } : CLAIM_ELSEWHERE;
  };
}

/** A webhook may have changed the other fields. */
const countsOf = ({ spec }: ResourceClaim) => spec.devices.requests?.map(({ name, exactly }) => [name, exactly?.count]);

/** Reports whether a Pod must wait for the binding conditions of a device before it is bound to a node. */
export function needsPreparation({ wait, on }: ClaimedDevices, node: Node): boolean {
  if (wait !== undefined) return true;
  const plan = on(node);
  return typeof plan !== 'string' && plan.choices.some(({ offer }) => offer.device.bindingConditions?.length);
}

/** Returns a sum that is the larger, the earlier the alternatives are that the requests get on a node. */
export function preferenceOf({ claims, on }: ClaimedDevices, node: Node): number {
  const plan = on(node);
  if (typeof plan === 'string') return 0;
  const { choices } = plan;
  let sum = 0;
  for (const claim of claims) {
    const served =
      claim.status.allocation?.devices.results?.map(({ request }) => request) ??
      choices.filter(({ alternative }) => alternative.claim === claim).map(({ alternative }) => alternative.name);
    for (const { name, firstAvailable = [] } of claim.spec.devices.requests ?? []) {
      const rank = firstAvailable.findIndex((one) => served.includes(`${name}/${one.name}`));
      if (rank >= 0) sum += MAX_ALTERNATIVES - rank;
    }
  }
  return sum;
}

function usableClaims(pod: Pod, tools: Tools): readonly ResourceClaim[] | string {
  const { namespace = '', name: podName, uid } = pod.metadata;
  const claims = new Set<ResourceClaim>();
  for (const { name, template } of resourceClaimsOf(pod)) {
    if (name === undefined) return '';
    const claim = tools.get(resourceClaim, namespace, name);
    if (claim === undefined) return `could not find ResourceClaim "${namespace}/${name}"`;
    if (claim.metadata.deletionTimestamp) return `resourceclaim "${name}" is being deleted`;
    if (template !== undefined && !isControlledBy(claim, pod))
      return `ResourceClaim ${namespace}/${name} was not created for Pod ${namespace}/${podName} (Pod is not owner)`;
    const others = (claim.status.reservedFor ?? []).filter((consumer) => consumer.uid !== uid);
    if (others.length >= MAX_CONSUMERS) return 'resourceclaim in use';
    claims.add(claim);
  }
  return [...claims];
}

function requestsOf(
  claims: readonly ResourceClaim[],
  tools: Tools,
  checkTime: () => void,
): readonly (readonly Alternative[])[] | string {
  const requests: Alternative[][] = [];
  for (const claim of claims.filter(({ status }) => status.allocation === undefined))
    for (const { name, exactly, firstAvailable = [] } of claim.spec.devices.requests ?? []) {
      const ways = exactly
        ? [{ ...exactly, name }]
        : firstAvailable.map((one) => ({ ...one, name: `${name}/${one.name}` }));
      const alternatives: Alternative[] = [];
      for (const way of ways) {
        const found = tools.get(deviceClass, '', way.deviceClassName);
        if (found === undefined) return `request ${way.name}: device class ${way.deviceClassName} does not exist`;
        const filter = deviceFilter(way, found.spec.selectors ?? [], { checkTime, features: tools.features });
        alternatives.push({ ...way, ...filter, claim });
      }
      requests.push(alternatives);
    }
  return requests;
}
