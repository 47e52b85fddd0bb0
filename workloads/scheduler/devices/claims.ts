import type { Node } from '../../../apiserver/api/core/node.ts';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import type { DeviceClass } from '../../../apiserver/api/resource/device-class.ts';
import { type ResourceClaim, resourceClaim } from '../../../apiserver/api/resource/resource-claim.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import { isControlledBy } from '../../controllers/claim.ts';
import { listTaintRules } from '../../controllers/resource/device-taints.ts';
import { resourceClaimsOf } from '../../controllers/resource/pod-claims.ts';
import { memoize } from '../../lookups.ts';
import { fitsSelector } from '../node-match.ts';
import { amountOf, requestsOf } from '../requests.ts';
import { type Attempt, claimLabel, pendingClaims } from './alternatives.ts';
import type { Choice } from './assignment.ts';
import { Budget } from './budget.ts';
import { MAX_DEVICES_PER_CLAIM } from './demands.ts';
import { type ExtendedClaim, extendedClaimFor, extendedClaimsOf, type Providers, providersOf } from './extended.ts';
import type { Inventory } from './inventory.ts';
import { canSkipOperations, includesNode } from './offers.ts';
import { type DeviceWait, deviceWaitOf } from './readiness.ts';
import { ELSEWHERE, NO_FIT, type Rejection, unfit } from './rejection.ts';
import { chooseDevices } from './search.ts';
import { deviceSelection } from './selection.ts';

/** Source: resource/v1 ResourceClaimReservedForMaxSize. */
const MAX_CONSUMERS = 256;
/** Source: resource/v1 FirstAvailableDeviceRequestMaxSize. */
const MAX_ALTERNATIVES = 8;

/** The devices that a Pod needs. */
export interface ClaimedDevices {
  readonly type: 'claimed';
  /** Its stored claims. */
  readonly claims: readonly ResourceClaim[];
  /** Its extended resources that devices provide, on nodes that advertise none of them. */
  readonly providers: Providers;
  readonly wait: DeviceWait | undefined;
  /** Returns what the Pod gets on a node, or the reason why the node does not fit. */
  readonly on: (node: Node) => DevicePlan | Rejection;
  /** The last rejection of each type that `on` has returned. */
  readonly rejections: ReadonlyMap<Rejection['type'], Rejection>;
  /** Counts a node's devices of a class. */
  readonly countOn: (node: Node, provider: DeviceClass) => { readonly used: number; readonly total: number };
}

export interface DevicePlan {
  readonly type: 'fit';
  /** The devices for the claims that have none yet. */
  readonly choices: readonly Choice[];
  readonly extended?: ExtendedClaim | undefined;
}

/** A claim is still being created from its template, which is not reported. */
interface AwaitsClaim {
  readonly type: 'awaits-claim';
}

/** Returns the devices that a Pod needs, or the reason why no node fits. Source: pkg/scheduler dynamicresources. */
export function claimedDevices(pod: Pod, tools: Tools, inventory: Inventory): ClaimedDevices | AwaitsClaim | Rejection {
  const named = usableClaims(pod, tools);
  if (named.type !== 'usable') return named;
  const { features } = tools;
  const providers = providersOf(pod, tools);
  const stored = providers.size > 0 ? extendedClaimsOf(pod, tools) : [];
  const claims = [...named.claims, ...stored];
  const budget = new Budget(tools.clock);
  const attempt = { tools, budget, taintRules: listTaintRules(tools) };
  const pending = pendingClaims(claims, attempt);
  if (pending.type !== 'pending') return pending;
  const wait = deviceWaitOf(claims, tools);
  const extendedOn = extendedClaims(pod, { providers, stored: stored[0] });
  const pendingIn = memoize(({ claim }: ExtendedClaim) => pendingClaims([claim], attempt));
  const plan: ClaimedDevices['on'] = (node) => {
    if (wait !== undefined && wait.leftMs <= 0) return ELSEWHERE;
    const rejection = checkAllocated(claims, node);
    if (rejection !== undefined) return rejection;
    const extended = extendedOn(node);
    if (extended !== undefined && extended.type !== 'extended') return extended;
    const more = extended && pendingIn(extended);
    if (more !== undefined && more.type !== 'pending') return more;
    const all = [...pending.claims, ...(more?.claims ?? [])];
    if (all.length === 0) return { type: 'fit', choices: [], extended };
    const result = budget.run(() => chooseDevices(all, { node, features, budget, ...inventory.on(node, features) }));
    return result.type === 'fit' ? { type: 'fit', choices: result.choices, extended } : result;
  };
  const rejections = new Map<Rejection['type'], Rejection>();
  // The reservation needs the result for the chosen node again, also after the deadline or a change of the inventory.
  const on = memoize((node: Node) => {
    const result = rejections.get('error') ?? plan(node);
    if (result.type !== 'fit') rejections.set(result.type, result);
    return result;
  });
  return { type: 'claimed', claims, providers, wait, on, rejections, countOn: deviceCounter(inventory, attempt) };
}

/** Returns the reason why a node cannot use the devices that the claims already have. */
function checkAllocated(claims: readonly ResourceClaim[], node: Node): Rejection | undefined {
  if (!claims.every(({ status }) => fitsSelector(status.allocation?.nodeSelector, node))) return ELSEWHERE;
  const skipping = claims.find(({ status }) =>
    status.allocation?.devices.results?.some((one) => one.skipNodeOperations?.length),
  );
  if (skipping === undefined || canSkipOperations(node)) return undefined;
  return unfit(`resource ${claimLabel(skipping)} allocation requires DRAOptionalNodeOperations feature on the node`);
}

function deviceCounter(inventory: Inventory, { tools, budget }: Attempt): ClaimedDevices['countOn'] {
  const selectionOf = memoize(({ metadata, spec }: DeviceClass) =>
    memoize(deviceSelection(spec.selectors ?? [], { owner: `class ${metadata.name}`, budget })),
  );
  return (node, provider) => {
    const select = selectionOf(provider);
    const found = budget.run(() => {
      const { candidates } = inventory.on(node, tools.features);
      return candidates.filter(({ offer }) => includesNode(offer.reach, node) && select(offer).type === 'selected');
    });
    const selected = Array.isArray(found) ? found : [];
    return { used: selected.filter(({ use }) => use !== undefined).length, total: selected.length };
  };
}

/** Returns a function that returns the claim for a node, if it needs one, or the reason why the node does not fit. */
function extendedClaims(
  pod: Pod,
  { providers, stored }: { readonly providers: Providers; readonly stored: ResourceClaim | undefined },
): (node: Node) => ExtendedClaim | Rejection | undefined {
  const known = new Map<string, ExtendedClaim>();
  const amounts = requestsOf(pod.spec);
  return ({ status: { allocatable = {} } }) => {
    const needed = [...providers].filter(([name]) => amountOf(allocatable[name] ?? '0') === 0);
    if (needed.length === 0) return stored && ELSEWHERE;
    if (needed.reduce((sum, [name]) => sum + (amounts.get(name) ?? 0), 0) > 1000 * MAX_DEVICES_PER_CLAIM) return NO_FIT;
    const key = needed.map(([name]) => name).join();
    const wanted = known.get(key) ?? extendedClaimFor(pod, new Map(needed));
    known.set(key, wanted);
    if (stored === undefined) return wanted;
    return same(countsOf(stored), countsOf(wanted.claim)) ? { ...wanted, claim: stored } : ELSEWHERE;
  };
}

/** A webhook may have changed the other fields. */
const countsOf = ({ spec }: ResourceClaim) => spec.devices.requests?.map(({ name, exactly }) => [name, exactly?.count]);

/** Reports whether a Pod must wait for the binding conditions of a device before it is bound to a node. */
export function needsPreparation({ wait, on }: ClaimedDevices, node: Node): boolean {
  if (wait !== undefined) return true;
  const plan = on(node);
  return plan.type === 'fit' && plan.choices.some(({ candidate }) => candidate.offer.device.bindingConditions?.length);
}

/** Returns a sum that is the larger, the earlier the alternatives are that the requests get on a node. */
export function preferenceOf({ claims, on }: ClaimedDevices, node: Node): number {
  const plan = on(node);
  if (plan.type !== 'fit') return 0;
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

function usableClaims(
  pod: Pod,
  tools: Tools,
): { readonly type: 'usable'; readonly claims: readonly ResourceClaim[] } | AwaitsClaim | Rejection {
  const { namespace = '', name: podName, uid } = pod.metadata;
  const claims = new Set<ResourceClaim>();
  for (const { name, template } of resourceClaimsOf(pod)) {
    if (name === undefined) return { type: 'awaits-claim' };
    const claim = tools.get(resourceClaim, namespace, name);
    if (claim === undefined) return unfit(`could not find ResourceClaim "${namespace}/${name}"`);
    if (claim.metadata.deletionTimestamp) return unfit(`resourceclaim "${name}" is being deleted`);
    if (template !== undefined && !isControlledBy(claim, pod))
      return unfit(
        `ResourceClaim ${namespace}/${name} was not created for Pod ${namespace}/${podName} (Pod is not owner)`,
      );
    const others = (claim.status.reservedFor ?? []).filter((consumer) => consumer.uid !== uid);
    if (others.length >= MAX_CONSUMERS) return unfit('resourceclaim in use');
    claims.add(claim);
  }
  return { type: 'usable', claims: [...claims] };
}
