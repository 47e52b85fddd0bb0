import type { Node } from '../../../apiserver/api/core/node.ts';
import { type DeviceClass, deviceClass } from '../../../apiserver/api/resource/device-class.ts';
import type { DeviceTaintRule } from '../../../apiserver/api/resource/device-taint-rule.ts';
import type {
  DeviceRequest,
  ExactDeviceRequest,
  ResourceClaim,
} from '../../../apiserver/api/resource/resource-claim.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import { type Features, isAvailable } from '../../../apiserver/scheme/features.ts';
import { taintsByRules } from '../../controllers/resource/device-taints.ts';
import { memoize } from '../../lookups.ts';
import { tolerates } from '../node-match.ts';
import type { Budget } from './budget.ts';
import { consumedAmounts, consumptionOf, type Quantities } from './capacity.ts';
import { type Constraint, covers, parseConstraint } from './constraints.ts';
import { type Amounts, canSkipOperations, deviceId, includesNode, type Offer } from './offers.ts';
import { allocationError, type Rejection, unfit } from './rejection.ts';
import { deviceSelection } from './selection.ts';

/** A claim that has no devices yet. */
export interface PendingClaim {
  readonly claim: ResourceClaim;
  /** Each request has its alternatives in order of preference. */
  readonly requests: readonly { readonly request: DeviceRequest; readonly alternatives: readonly Alternative[] }[];
}

/** One way to satisfy a request of a claim. */
export interface Alternative {
  /** The name of a subrequest is `request/subrequest`. */
  readonly name: string;
  readonly request: NamedRequest;
  readonly claim: ResourceClaim;
  readonly deviceClass: DeviceClass;
  readonly constraints: readonly Constraint[];
  readonly judge: (offer: Offer, node: Node) => Verdict;
}

/** How a device suits a request, whatever is allocated. */
export type Verdict =
  | { readonly type: 'suitable'; readonly share: Share | undefined }
  /** The request selects it, but a taint or a missing feature forbids it. A request for all devices then fails. */
  | { readonly type: 'forbidden' }
  | { readonly type: 'unsuitable' }
  | Rejection;

/** The part of a shared device that one allocation consumes. */
export interface Share {
  readonly quantities: Quantities;
  readonly amounts: Amounts;
}

/** The inputs that all nodes of one attempt have in common. */
export interface Attempt {
  readonly tools: Pick<Tools, 'features' | 'get'>;
  readonly taintRules: readonly DeviceTaintRule[];
  readonly budget: Budget;
}

type NamedRequest = ExactDeviceRequest & { readonly name: string };

/** Other effects, also those of later releases, do not prevent an allocation. */
const REPELLING = ['NoSchedule', 'NoExecute'];

/** Returns a claim's name for messages. */
export const claimLabel = ({ metadata }: ResourceClaim): string =>
  `claim ${metadata.namespace}/${metadata.name ?? metadata.generateName}`;

/** Reports whether a device can have several allocations. */
export const isShared = ({ device }: Offer, features: Features): boolean =>
  device.allowMultipleAllocations === true && isAvailable(features, { gate: 'DRAConsumableCapacity' });

/** Reports whether a request is for all devices under a constraint, where a violation is an error. */
export const constrainsAll = ({ request, constraints }: Alternative): boolean =>
  request.allocationMode === 'All' && constraints.length > 0;

/** Resolves the requests of the claims that have no devices. A missing class is a rejection. */
export function pendingClaims(
  claims: readonly ResourceClaim[],
  attempt: Attempt,
): { readonly type: 'pending'; readonly claims: readonly PendingClaim[] } | Rejection {
  const pending: PendingClaim[] = [];
  for (const claim of claims.filter(({ status }) => status.allocation === undefined)) {
    const allConstraints = (claim.spec.devices.constraints ?? []).map(parseConstraint);
    const requests: PendingClaim['requests'][number][] = [];
    for (const parent of claim.spec.devices.requests ?? []) {
      const { exactly, firstAvailable = [] } = parent;
      const alternatives: Alternative[] = [];
      for (const request of exactly ? [{ ...exactly, name: parent.name }] : firstAvailable) {
        const name = exactly ? parent.name : `${parent.name}/${request.name}`;
        const found = attempt.tools.get(deviceClass, '', request.deviceClassName);
        if (found === undefined)
          return unfit(`request ${name}: device class ${request.deviceClassName} does not exist`);
        const constraints = allConstraints.filter((one) => covers(one.requests, name));
        const alternative = { name, request, claim, deviceClass: found, constraints };
        alternatives.push({ ...alternative, judge: judgeFor(alternative, attempt) });
      }
      requests.push({ request: parent, alternatives });
    }
    pending.push({ claim, requests });
  }
  return { type: 'pending', claims: pending };
}

/** The order of the checks decides which errors are reported, and is that of kube-scheduler. */
function judgeFor(alternative: Omit<Alternative, 'judge'>, attempt: Attempt): Alternative['judge'] {
  const { budget, tools } = attempt;
  const { metadata, spec } = alternative.deviceClass;
  const byClass = deviceSelection(spec.selectors ?? [], { owner: `class ${metadata.name}`, budget });
  const byClaim = deviceSelection(alternative.request.selectors ?? [], {
    owner: claimLabel(alternative.claim),
    budget,
  });
  const select = memoize((offer: Offer) => {
    const selection = byClass(offer);
    return selection.type === 'selected' ? byClaim(offer) : selection;
  });
  const verdictOf = memoize((offer: Offer) => judgeSelected(offer, alternative, attempt));
  const mayWait = isAvailable(tools.features, { gate: 'DRADeviceBindingConditions' });
  const maySkip = isAvailable(tools.features, { gate: 'DRAOptionalNodeOperations' });
  return (offer, node) => {
    const { device, slice } = offer;
    if (!mayWait && (device.bindingConditions?.length || device.bindsToNode)) return { type: 'unsuitable' };
    const selection = select(offer);
    if (selection.type !== 'selected') return selection;
    if (slice.perDeviceNodeSelection && !includesNode(device, node)) return { type: 'unsuitable' };
    const verdict = verdictOf(offer);
    const isUnsupported = slice.skipNodeOperations?.length && !(maySkip && canSkipOperations(node));
    return verdict.type === 'suitable' && isUnsupported ? { type: 'forbidden' } : verdict;
  };
}

function judgeSelected(offer: Offer, { request, claim }: Omit<Alternative, 'judge'>, attempt: Attempt): Verdict {
  const { features } = attempt.tools;
  const { adminAccess, capacity } = request;
  attempt.budget.checkTime();
  const consumption = isAvailable(features, { gate: 'DRAConsumableCapacity' })
    ? consumptionOf(offer, capacity?.requests ?? {}, { features, adminAccess })
    : undefined;
  if (consumption?.type === 'unsuitable') return consumption;
  if (consumption?.type === 'invalid') {
    const device = request.allocationMode === 'All' ? offer.device.name : deviceId(offer);
    const where = `${claimLabel(claim)}, request ${request.name}`;
    return allocationError(`${where}: checking capacity for device ${device}: ${consumption.message}`);
  }
  const lacksCounters = offer.consumes.size > 0 && !isAvailable(features, { gate: 'DRAPartitionableDevices' });
  if (lacksCounters || isRepelled(offer, request, attempt)) return { type: 'forbidden' };
  if (!consumption || adminAccess || !isShared(offer, features)) return { type: 'suitable', share: undefined };
  const quantities = consumption.value;
  return { type: 'suitable', share: { quantities, amounts: consumedAmounts(quantities, offer.slice.driver) } };
}

function isRepelled({ device, slice }: Offer, { tolerations }: NamedRequest, { tools, taintRules }: Attempt): boolean {
  if (!isAvailable(tools.features, { gate: 'DRADeviceTaints' })) return false;
  const byRules = taintsByRules(taintRules, { driver: slice.driver, pool: slice.pool.name, device: device.name });
  const taints = [...(device.taints ?? []), ...byRules];
  return taints.some((taint) => REPELLING.includes(taint.effect) && !tolerates(tolerations, taint));
}
