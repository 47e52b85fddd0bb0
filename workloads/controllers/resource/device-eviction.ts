import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import type { DeviceTaint } from '../../../apiserver/api/resource/device-selectors.ts';
import { type DeviceTaintRule, deviceTaintRule } from '../../../apiserver/api/resource/device-taint-rule.ts';
import { type ResourceClaim, resourceClaim } from '../../../apiserver/api/resource/resource-claim.ts';
import { type ResourceSlice, resourceSlice } from '../../../apiserver/api/resource/resource-slice.ts';
import { forEachBounded } from '../../../apiserver/controller-api/calls.ts';
import type { Change, Informers, Stored } from '../../../apiserver/controller-api/informer.ts';
import { type ControllerRecord, defineController, type Tools } from '../../../apiserver/controller-api/record.ts';
import { changesOf, each, ifServed, type Key, keyOf } from '../../../apiserver/controller-api/watches.ts';
import { isAvailable } from '../../../apiserver/scheme/features.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import { evictPod } from '../core/pod-control.ts';
import { type DeviceId, selectsDevice } from './device-taints.ts';
import { resourceClaimsOf } from './pod-claims.ts';

export const DEVICE_EVICTION = 'device-taint-eviction-controller';

/** The number of Pods that each rule has evicted since the controller started, by the rule's UID. */
export type EvictionCounts = Map<string | undefined, number>;

/**
 * Deletes the Pods of a claim that does not tolerate the NoExecute taints of its devices, whether a ResourceSlice or a
 * DeviceTaintRule has them. Source: pkg/controller/devicetainteviction.
 */
export const deviceEvictionController = (counts: EvictionCounts): ControllerRecord =>
  defineController({
    name: 'device-taint-eviction',
    component: DEVICE_EVICTION,
    watches: [
      each(resourceClaim),
      ifServed(
        changesOf(deviceTaintRule, (rule, caches, { now, before }) => {
          if (now?.metadata.uid !== rule.metadata.uid) counts.delete(rule.metadata.uid);
          const isNews =
            now?.metadata.uid !== before?.metadata.uid || now?.metadata.generation !== before?.metadata.generation;
          return isNews && evicts(rule.spec.taint) ? claimsWith(caches, (id) => selectsDevice(rule, id)) : [];
        }),
      ),
      changesOf(resourceSlice, (slice, caches) =>
        caches.of(resourceSlice)?.indexed(byTaintedPool, byPool(slice)).length
          ? claimsWith(caches, (id) => poolOf(id) === byPool(slice))
          : [],
      ),
      changesOf(podShape, (pod, _, change) =>
        isArrivalOrEnd(change) ? claimNamesOf(pod).map((name) => ({ ...keyOf(pod), name })) : [],
      ),
    ],
    begin: () => counts.clear(),
    async reconcile({ namespace, name }, tools) {
      const claim = tools.get(resourceClaim, namespace, name);
      if (claim?.status.allocation === undefined || !isAvailable(tools.features, { gate: 'DRADeviceTaints' })) return;
      const hasRules = isAvailable(tools.features, { gate: 'DRADeviceTaintRules' });
      const rules = hasRules ? tools.list(deviceTaintRule).filter(({ spec }) => evicts(spec.taint)) : [];
      const times = rules.map((rule) => untilEvictionMs(tools, claim, rule));
      const leftMs = times.reduce((a, b) => Math.min(a, b), publishedEvictionMs(tools, claim));
      if (leftMs > 0) return Number.isFinite(leftMs) ? tools.again(leftMs) : undefined;
      const causes = rules.filter((_, i) => Number.isFinite(times[i]));
      await forEachBounded(runningPodsOf(tools, claim), WORKLOAD_LIMITS.podConcurrency, async (pod) => {
        const message = 'Device Taint manager: deleting due to NoExecute taint';
        await evictPod(tools, pod, { reason: 'DeletionByDeviceTaintManager', message });
        tools.event(pod, { type: 'Normal', reason: 'DeviceTaintManagerEviction', message: 'Marking for deletion' });
        for (const { name = '', uid } of causes.map(({ metadata }) => metadata))
          if (tools.get(deviceTaintRule, '', name)?.metadata.uid === uid) counts.set(uid, (counts.get(uid) ?? 0) + 1);
      });
    },
  });

export const evicts = ({ effect }: DeviceTaint): boolean => effect === 'NoExecute';

/** Reports whether a change can alter the result of `runningPodsOf`. */
export const isArrivalOrEnd = ({ now, before }: Change<Pod>): boolean =>
  isRunning(now) !== isRunning(before) ||
  (now !== undefined && before !== undefined && claimNamesOf(now).join() !== claimNamesOf(before).join());

const isRunning = (pod: Pod | undefined): boolean => Boolean(pod?.spec.nodeName) && !pod?.metadata.deletionTimestamp;

export const claimNamesOf = (pod: Pod): readonly string[] =>
  [...resourceClaimsOf(pod).map(({ name }) => name), pod.status.extendedResourceClaimStatus?.resourceClaimName].filter(
    (name) => name !== undefined,
  );

export const devicesOf = ({ status }: ResourceClaim) => status.allocation?.devices.results ?? [];

const claimsWith = (caches: Informers, isWanted: (id: DeviceId) => boolean): readonly Key[] =>
  (caches.of(resourceClaim)?.list() ?? []).filter((claim) => devicesOf(claim).some(isWanted)).map(keyOf);

const poolOf = ({ driver, pool }: Omit<DeviceId, 'device'>): string => `${driver} ${pool}`;
const byPool = ({ spec }: ResourceSlice): string => poolOf({ driver: spec.driver, pool: spec.pool.name });
const byTaintedPool = (slice: ResourceSlice): string | undefined =>
  slice.spec.devices?.some(({ taints }) => taints?.some(evicts)) ? byPool(slice) : undefined;

/** Returns the Pods that use a claim on a node and are not being deleted. */
export const runningPodsOf = (tools: Tools, { metadata, status }: ResourceClaim): readonly Pod[] =>
  (status.reservedFor ?? []).flatMap(({ name, uid }) => {
    const pod = tools.get(podShape, metadata.namespace ?? '', name);
    return pod?.metadata.uid === uid && isRunning(pod) && claimNamesOf(pod).includes(metadata.name ?? '') ? [pod] : [];
  });

/** Returns the time until a rule evicts the Pods of a claim if its effect is NoExecute, or Infinity. */
export const untilEvictionMs = (tools: Tools, claim: ResourceClaim, rule: DeviceTaintRule): number =>
  Math.min(
    ...devicesOf(claim)
      .filter((device) => selectsDevice(rule, device))
      .map((device) => toleratedMs(device, rule.spec.taint) - taintAgeMs(tools, rule, rule.spec.taint)),
  );

/** The same for the taints in the newest generation of each pool. */
function publishedEvictionMs(tools: Tools, claim: ResourceClaim): number {
  let timeMs = Number.POSITIVE_INFINITY;
  for (const device of devicesOf(claim))
    for (const slice of tools.indexed(resourceSlice, byTaintedPool, poolOf(device))) {
      const { spec } = slice;
      const taints = spec.devices?.find(({ name }) => name === device.device)?.taints?.filter(evicts) ?? [];
      const pool = taints.length === 0 ? [] : tools.indexed(resourceSlice, byPool, poolOf(device));
      if (pool.some((other) => other.spec.pool.generation > spec.pool.generation)) continue;
      timeMs = Math.min(timeMs, ...taints.map((taint) => toleratedMs(device, taint) - taintAgeMs(tools, slice, taint)));
    }
  return timeMs;
}

/** A toleration without a limit prevails, and otherwise the shortest. */
function toleratedMs({ tolerations = [] }: ReturnType<typeof devicesOf>[number], taint: DeviceTaint): number {
  const limits = tolerations
    .filter(({ effect, key }) => (!effect || effect === 'NoExecute') && (!key || key === taint.key))
    .filter(({ operator, value = '' }) => operator === 'Exists' || value === (taint.value ?? ''))
    .map(({ tolerationSeconds }) => Number(tolerationSeconds ?? Number.POSITIVE_INFINITY));
  if (limits.includes(Number.POSITIVE_INFINITY)) return Number.POSITIVE_INFINITY;
  return limits.length === 0 ? 0 : Math.max(0, Math.min(...limits)) * 1000;
}

/**
 * A user may set `timeAdded` to a later date, and Kubernetes waits for it. A time in the future is therefore taken for
 * that of a wrong clock only if the object was created no earlier.
 */
function taintAgeMs({ ageMs, clock }: Tools, object: Stored, { timeAdded }: DeviceTaint): number {
  const addedMs = Date.parse(timeAdded ?? '') || 0;
  const isPlanned = addedMs > clock.wallMs() && addedMs > Date.parse(object.metadata.creationTimestamp ?? '') + 1_000;
  return isPlanned ? clock.wallMs() - addedMs : ageMs(object, addedMs);
}
