import { pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { withCondition } from '../../../apiserver/api/meta/conditions.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import { type DeviceTaintRule, deviceTaintRule } from '../../../apiserver/api/resource/device-taint-rule.ts';
import { resourceClaim } from '../../../apiserver/api/resource/resource-claim.ts';
import { resourceSlice } from '../../../apiserver/api/resource/resource-slice.ts';
import { isNotFound, timestamp, unless } from '../../../apiserver/controller-api/calls.ts';
import type { Informers } from '../../../apiserver/controller-api/informer.ts';
import { type ControllerRecord, defineController, type Tools } from '../../../apiserver/controller-api/record.ts';
import { changesOf, each, type Key, keyOf, relatedByName } from '../../../apiserver/controller-api/watches.ts';
import { groupBy } from '../../../apiserver/scheme/lists.ts';
import { counted } from '../../../base/counted.ts';
import {
  claimNamesOf,
  DEVICE_EVICTION,
  devicesOf,
  type EvictionCounts,
  evicts,
  isArrivalOrEnd,
  runningPodsOf,
  untilEvictionMs,
} from './device-eviction.ts';
import { selectsDevice } from './device-taints.ts';

const TYPE = 'EvictionInProgress';
/** Counting visits all claims, so the changes of this time are counted together. */
const GATHER_MS = 1_000;

/** Reports in each DeviceTaintRule how many Pods it evicts. Source: pkg/controller/devicetainteviction. */
export const taintRuleStatusController = (counts: EvictionCounts): ControllerRecord =>
  defineController({
    name: 'device-taint-rule-status',
    component: DEVICE_EVICTION,
    watches: [
      each(deviceTaintRule),
      changesOf(resourceClaim, (claim, caches) => rulesFor(caches, keyOf(claim))),
      changesOf(podShape, (pod, caches, change) =>
        isArrivalOrEnd(change) ? claimNamesOf(pod).flatMap((name) => rulesFor(caches, { ...keyOf(pod), name })) : [],
      ),
      relatedByName(resourceSlice, () => []),
    ],
    gatherMs: GATHER_MS,
    async reconcile({ name }, tools) {
      const rule = tools.get(deviceTaintRule, '', name);
      if (rule === undefined) return;
      const { generation: observedGeneration, uid } = rule.metadata;
      const shown = rule.status.conditions?.find(({ type }) => type === TYPE);
      // Only an eviction has progress. The preview of the effect None is computed once.
      if (!evicts(rule.spec.taint) && shown?.observedGeneration === observedGeneration) return;
      const evicted = counts.get(uid) ?? 0;
      const { reason, sentences } = stateOf(tools, rule, evicted);
      const total = evicted === 0 ? [] : [`${counted(evicted, 'pod')} evicted since starting the controller.`];
      const status = reason === 'PodsPendingEviction' ? 'True' : 'False';
      const condition = { type: TYPE, status, reason, message: [...sentences, ...total].join(' '), observedGeneration };
      const conditionsOf = (one: DeviceTaintRule) =>
        withCondition(one.status.conditions, condition, timestamp(tools.clock.wallMs()));
      if (same(conditionsOf(rule), rule.status.conditions)) return;
      const report = (draft: DeviceTaintRule): void => {
        draft.status.conditions = conditionsOf(draft);
      };
      await unless(tools.update(deviceTaintRule, rule, report, { subresource: 'status' }), isNotFound);
    },
  });

/** Returns the evicting rules that select a device of a claim, or all of them if the claim has no devices any more. */
function rulesFor(caches: Informers, { namespace, name }: Key): readonly Key[] {
  const claim = caches.of(resourceClaim)?.get(namespace, name);
  const devices = claim === undefined ? [] : devicesOf(claim);
  return (caches.of(deviceTaintRule)?.list() ?? [])
    .filter(({ spec }) => evicts(spec.taint))
    .filter((rule) => devices.length === 0 || devices.some((device) => selectsDevice(rule, device)))
    .map(keyOf);
}

function stateOf(tools: Tools, rule: DeviceTaintRule, evicted: number): { reason: string; sentences: string[] } {
  const { effect } = rule.spec.taint;
  if (effect !== 'None' && effect !== 'NoExecute')
    return { reason: 'OtherEffect', sentences: ['Eviction only happens for the NoExecute effect.'] };
  const claims = tools.list(resourceClaim);
  const affected = claims.filter((claim) => Number.isFinite(untilEvictionMs(tools, claim, rule)));
  const users = affected.flatMap((claim) => runningPodsOf(tools, claim));
  const pods = new Set(users.map(({ metadata }) => metadata.uid));
  const homes = new Set(users.map(({ metadata }) => metadata.namespace));
  const where = homes.size === 1 ? '1 namespace' : `${homes.size} different namespaces`;
  if (effect === 'NoExecute') {
    if (pods.size === 0) return { reason: evicted > 0 ? 'Completed' : 'NotStarted', sentences: [] };
    const subject = pods.size === 1 ? '1 pod needs' : `${pods.size} pods need`;
    return { reason: 'PodsPendingEviction', sentences: [`${subject} to be evicted in ${where}.`] };
  }
  const allocated = claims.flatMap(devicesOf).filter((device) => selectsDevice(rule, device));
  return {
    reason: 'NoEffect',
    sentences: [
      `${counted(countPublished(tools, rule), 'published device')} selected.`,
      `${counted(allocated.length, 'allocated device')} selected.`,
      `${counted(pods.size, 'pod')} would be evicted in ${where} if the effect was NoExecute.`,
      'This information will not be updated again. Recreate the DeviceTaintRule to trigger an update.',
    ],
  };
}

/** Counts the devices that a rule selects in the newest generation of each pool. */
function countPublished(tools: Tools, rule: DeviceTaintRule): number {
  const specs = tools.list(resourceSlice).map(({ spec }) => spec);
  return [...groupBy(specs, ({ driver, pool }) => `${driver} ${pool.name}`).values()].flatMap((slices) => {
    const newest = slices.map(({ pool }) => pool.generation).reduce((a, b) => (b > a ? b : a));
    return slices
      .filter(({ pool }) => pool.generation === newest)
      .flatMap(({ driver, pool, devices }) =>
        (devices ?? []).filter(({ name }) => selectsDevice(rule, { driver, pool: pool.name, device: name })),
      );
  }).length;
}
