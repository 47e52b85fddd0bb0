import type { Node } from '../../../apiserver/api/core/node.ts';
import type { NodeSelectorRequirement } from '../../../apiserver/api/core/selectors.ts';
import type {
  AllocationResult,
  DeviceAllocationConfiguration,
  DeviceRequestAllocationResult,
  ResourceClaim,
} from '../../../apiserver/api/resource/resource-claim.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import { type Features, isAvailable } from '../../../apiserver/scheme/features.ts';
import { groupBy, repeats } from '../../../apiserver/scheme/lists.ts';
import { fitsTerm } from '../node-match.ts';
import type { Choice } from './assignment.ts';
import { covers } from './constraints.ts';

/** Returns a claim's `status.allocation` for its choices, without the time. */
export function allocationOf(
  claim: ResourceClaim,
  choices: readonly Choice[],
  { node, tools }: { readonly node: Node; readonly tools: Pick<Tools, 'features' | 'random'> },
): AllocationResult {
  const results = choices.map((choice) => resultOf(choice, tools));
  return {
    devices: { results, config: configOf(claim, choices, tools.features) },
    nodeSelector: selectorOf(choices, node),
  };
}

function resultOf(
  { alternative, candidate, share }: Choice,
  { random }: Pick<Tools, 'random'>,
): DeviceRequestAllocationResult {
  const { device, slice } = candidate.offer;
  return {
    request: alternative.name,
    driver: slice.driver,
    pool: slice.pool.name,
    device: device.name,
    adminAccess: alternative.request.adminAccess || undefined,
    tolerations: alternative.request.tolerations,
    bindingConditions: device.bindingConditions,
    bindingFailureConditions: device.bindingFailureConditions,
    skipNodeOperations: slice.skipNodeOperations,
    ...(share && { shareID: random.uuid(), consumedCapacity: { ...share.quantities } }),
  };
}

/** The configuration of the classes comes first, so that the claim's overrides it. */
function configOf(
  { spec }: ResourceClaim,
  choices: readonly Choice[],
  features: Features,
): DeviceAllocationConfiguration[] {
  const used = [...new Set(choices.map(({ alternative }) => alternative))];
  const fromClasses = [...groupBy(used, ({ request }) => request.deviceClassName).values()].flatMap((users) => {
    const requests = users.map(({ name }) => name);
    return (users[0]?.deviceClass.spec.config ?? []).map((one) => ({ ...one, source: 'FromClass', requests }));
  });
  const fromClaim = (spec.devices.config ?? [])
    .filter(({ requests }) => !requests?.length || used.some(({ name }) => covers(requests, name)))
    .map((one) => ({ ...one, source: 'FromClaim' }));
  const all = [...fromClasses, ...fromClaim];
  if (!isAvailable(features, { since: '1.37' })) return all;
  return all.map((one) =>
    used.every(({ name }) => covers(one.requests, name)) ? { ...one, requests: undefined } : one,
  );
}

/** Returns the nodes that can use all devices. */
function selectorOf(choices: readonly Choice[], node: Node): AllocationResult['nodeSelector'] {
  const offers = choices.map(({ candidate }) => candidate.offer);
  const { name = '' } = node.metadata;
  if (offers.some(({ reach, device }) => reach.nodeName || device.bindsToNode))
    return { nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: [name] }] }] };
  // Only a device that an earlier version has stored can have several terms.
  const terms = offers.flatMap(
    ({ reach }) => reach.nodeSelector?.nodeSelectorTerms?.find((term) => fitsTerm(term, node)) ?? [],
  );
  if (terms.length === 0) return undefined;
  const matchExpressions = withoutRepeats(terms.flatMap((term) => term.matchExpressions ?? []));
  const matchFields = withoutRepeats(terms.flatMap((term) => term.matchFields ?? []));
  return { nodeSelectorTerms: [{ matchExpressions, matchFields }] };
}

function withoutRepeats(all: readonly NodeSelectorRequirement[]): NodeSelectorRequirement[] {
  const keys = all.map(({ key, operator, values }) => JSON.stringify([key, operator, [...new Set(values)].sort()]));
  const isRepeat = repeats(keys);
  return all.filter((_, i) => !isRepeat[i]);
}
