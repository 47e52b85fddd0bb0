import { namespace as namespaceShape } from '../../apiserver/api/core/namespace.ts';
import { type Node, node as nodeShape } from '../../apiserver/api/core/node.ts';
import { persistentVolume as volumeShape } from '../../apiserver/api/core/persistent-volume.ts';
import { persistentVolumeClaim as claimShape } from '../../apiserver/api/core/persistent-volume-claim.ts';
import { type Pod, pod as podShape } from '../../apiserver/api/core/pod.ts';
import { type Service, service as serviceShape } from '../../apiserver/api/core/service.ts';
import { podDisruptionBudget as budgetShape } from '../../apiserver/api/policy/pod-disruption-budget.ts';
import { deviceClass } from '../../apiserver/api/resource/device-class.ts';
import { deviceTaintRule } from '../../apiserver/api/resource/device-taint-rule.ts';
import { resourceClaim } from '../../apiserver/api/resource/resource-claim.ts';
import { resourceSlice } from '../../apiserver/api/resource/resource-slice.ts';
import { csiDriver } from '../../apiserver/api/storage/csi-driver.ts';
import { csiNode } from '../../apiserver/api/storage/csi-node.ts';
import { csiStorageCapacity } from '../../apiserver/api/storage/csi-storage-capacity.ts';
import { storageClass as classShape } from '../../apiserver/api/storage/storage-class.ts';
import { volumeAttachment } from '../../apiserver/api/storage/volume-attachment.ts';
import { isConflict, isNotFound } from '../../apiserver/controller-api/calls.ts';
import type { Index, Stored } from '../../apiserver/controller-api/informer.ts';
import { type ControllerRecord, defineController, type Tools } from '../../apiserver/controller-api/record.ts';
import { ifServed, type Key, keyOf, related, type Watch } from '../../apiserver/controller-api/watches.ts';
import { isAvailable } from '../../apiserver/scheme/features.ts';
import type { Shape } from '../../apiserver/scheme/shapes.ts';
import { messageOf } from '../../base/error-message.ts';
import type { Clock } from '../../io/interfaces.ts';
import { hasEnded } from '../controllers/core/pod-state.ts';
import { isReservedFor } from '../controllers/resource/pod-claims.ts';
import { WORKLOAD_LIMITS } from '../limits.ts';
import { ClusterView } from './cluster-view.ts';
import { configuredConstraints, SPREAD_OWNERS } from './default-constraints.ts';
import { type ClaimedDevices, claimedDevices, needsPreparation } from './devices/claims.ts';
import { providersOf } from './devices/extended.ts';
import { discardClaims, hasReservation, releaseDevices, reserveDevices, staleClaimsOf } from './devices/reservation.ts';
import { Effort, isTooDemanding } from './effort.ts';
import { filterNodes, type PodRequirements, requirementsOf } from './filters.ts';
import { Holds } from './holds.ts';
import type { NodeInfo } from './node-info.ts';
import { onlyNodeOf } from './node-match.ts';
import { SCHEDULER, type SchedulerProfile } from './profile.ts';
import { SchedulingQueue } from './queue.ts';
import { awaitsResize, evaluateResize } from './resizes.ts';
import { bestOf } from './scores.ts';
import { type NamespaceLabels, ownConstraints } from './topology.ts';
import { awaitsNode, nominate, postpone, refuse, reportSchedulerError } from './unschedulable.ts';
import { type AssumedVolumes, bindOn, claimedVolumes, selectedNodeOf } from './volumes.ts';

/**
 * Assigns each new Pod to a node. Decisions are made synchronously on an in-memory view of the cluster, and the
 * bindings are written concurrently. Source: pkg/scheduler.
 */
export function schedulerController(
  clock: Clock,
  { scoring, defaultConstraints }: SchedulerProfile = {},
): ControllerRecord {
  let view = new ClusterView();
  let queue = new SchedulingQueue(clock, () => undefined);
  let holds = new Holds(view, () => undefined);
  const assumed: AssumedVolumes = new Map();
  /** The last attempt for a Pod with devices. These run one at a time, so that no device is allocated twice. */
  let allocating: Promise<unknown> = Promise.resolve();
  const effort = new Effort();
  let servesDevices = false;
  const usesDevices = (pod: Pod, tools: Tools): boolean =>
    pod.spec.resourceClaims !== undefined || (servesDevices && providersOf(pod, tools).size > 0);
  return defineController({
    name: 'scheduler',
    component: SCHEDULER,
    concurrency: WORKLOAD_LIMITS.bindingsAtOnce,
    watches: [
      followCluster(clock, (fresh) => {
        ({ view, queue, holds, servesDevices } = fresh);
      }),
      wakes(claimShape, ({ metadata }) => queue.wake(metadata.namespace)),
      ...AWAITED.map((shape) => wakes(shape, () => queue.wake())),
      // Affinity terms select namespaces by their labels.
      wakes(namespaceShape, () => queue.wakeSoon({ isFreed: false })),
      ...[serviceShape, ...(defaultConstraints ? SPREAD_OWNERS : [])].map((shape) => wakes(shape, () => undefined)),
      related(budgetShape, () => []),
    ],
    reconcile(key, tools) {
      const own = queue;
      const pod = tools.get(podShape, key.namespace, key.name);
      const isSerial = pod !== undefined && usesDevices(pod, tools);
      const attempt = isSerial
        ? allocating.then(() => tools.fresh(resourceClaim)).then(() => schedule(key, tools))
        : schedule(key, tools);
      if (isSerial) allocating = Promise.allSettled([attempt]);
      return attempt.finally(() => own.finish(key));
    },
  });

  async function schedule(key: Key, tools: Tools): Promise<void> {
    const pod = tools.get(podShape, key.namespace, key.name);
    queue.unpark(key);
    if (pod === undefined) return;
    if (awaitsNode(pod))
      return effort.spend(tools, { pod, hasDevices: usesDevices(pod, tools) }, () => place(pod, tools));
    if (!awaitsResize(pod) || !isAvailable(tools.features, { gate: 'InPlacePodVerticalScalingSchedulerPreemption' }))
      return;
    queue.park(pod);
    return evaluateResize(tools, view, pod);
  }

  async function place(pod: Pod, tools: Tools): Promise<void> {
    const labelsOf: NamespaceLabels = (name) => tools.get(namespaceShape, '', name)?.metadata.labels;
    const wait = async (reason: string): Promise<void> => {
      queue.park(pod);
      holds.release(pod);
      await postpone(tools, view, { pod, reason });
    };
    if (isTooDemanding(view, pod)) return wait('pod has too many scheduling rules for a cluster of this size');
    const hasDevices = usesDevices(pod, tools);
    let volumes = claimedVolumes(pod, tools, assumed);
    if (typeof volumes === 'string') {
      // A claim that was created together with the Pod may not be in the cache yet.
      await tools.fresh(claimShape, volumeShape);
      // A Pod that has changed meanwhile gets another attempt, and one that is gone must not be put on a node.
      const current = tools.get(podShape, pod.metadata.namespace ?? '', pod.metadata.name ?? '');
      if (current?.metadata.resourceVersion !== pod.metadata.resourceVersion) return;
      if (hasDevices !== usesDevices(pod, tools)) return tools.again(0);
      volumes = claimedVolumes(pod, tools, assumed);
    }
    if (typeof volumes === 'string') {
      await wait(volumes);
      const idle = hasDevices ? claimedDevices(pod, tools, view.devices) : undefined;
      if (idle?.type === 'claimed' && hasReservation(idle, pod)) await releaseDevices(tools, idle, pod);
      return;
    }
    const constraints =
      ownConstraints(pod, tools.features) ??
      (defaultConstraints && configuredConstraints(pod, defaultConstraints, tools));
    if (!hasDevices) return choose(pod, tools, { labelsOf, volumes, constraints });
    const stale = staleClaimsOf(pod, tools);
    if (stale.length > 0) {
      await discardClaims(tools, stale);
      return tools.again(WORKLOAD_LIMITS.waitingPodsMs);
    }
    const devices = claimedDevices(pod, tools, view.devices);
    if (devices.type === 'awaits-claim') return queue.park(pod);
    if (devices.type !== 'claimed') return wait(devices.message);
    if (devices.wait && devices.wait.leftMs <= 0 && hasReservation(devices, pod)) {
      queue.park(pod);
      holds.release(pod);
      await reportPreBind(tools, pod, { plugin: 'DynamicResources', why: devices.wait.failure });
      await nominate(tools, pod, undefined);
      return releaseDevices(tools, devices, pod);
    }
    return choose(pod, tools, { labelsOf, volumes, constraints, devices });
  }

  /** Chooses a node and takes the place there in one synchronous step. */
  async function choose(pod: Pod, tools: Tools, needs: Parameters<typeof requirementsOf>[2]): Promise<void> {
    const { labelsOf, volumes, devices } = needs;
    const held = holds.take(pod);
    // A provisioner that fails on a node removes the selection, and then all nodes are considered again.
    const kept = volumes.delayed.every(({ isUnderWay }) => isUnderWay) ? held : undefined;
    if (held !== kept && devices && hasReservation(devices, pod)) {
      queue.wakeSoon({ isFreed: true });
      await nominate(tools, pod, undefined);
      await releaseDevices(tools, devices, pod);
      return tools.again(WORKLOAD_LIMITS.waitingPodsMs);
    }
    // A volume counts for its driver only once it is bound, and by then the Pod can go nowhere else.
    const checkDrivers = (one: NodeInfo) => (one.name === kept?.nodeName ? undefined : volumes.checkDrivers?.(one));
    const requirements = requirementsOf(view, pod, kept ? { ...needs, volumes: { ...volumes, checkDrivers } } : needs);
    const meant = (held === undefined ? pod.status.nominatedNodeName : kept?.nodeName) ?? onlyNodeOf(pod.spec);
    const { free, refusals } = filterNodes(view, requirements, meant);
    const services = (): readonly Service[] => tools.list(serviceShape, pod.metadata.namespace);
    const cluster = { view, labelsOf, services, scoring, features: tools.features };
    const error = devices?.rejections.get('error');
    const nodeInfo = free.length === 0 || error ? undefined : tools.random.pick(bestOf(free, requirements, cluster));
    if (held !== undefined && held.nodeName !== nodeInfo?.name) queue.wakeSoon({ isFreed: true });
    if (nodeInfo?.node === undefined) {
      queue.park(pod);
      if (error) await reportDeviceError(tools, pod, error.message);
      else await refuse(tools, view, { requirements, refusals });
      if (devices === undefined) return;
      if (devices.rejections.has('elsewhere') || hasReservation(devices, pod))
        await releaseDevices(tools, devices, pod);
      if (devices.rejections.has('exhausted')) tools.again(WORKLOAD_LIMITS.deviceRetryMs);
      return;
    }
    const spot = { node: nodeInfo.node, sinceMs: kept?.sinceMs ?? clock.nowMs() };
    if (volumes.delayed.length > 0) return awaitVolumes(tools, requirements, spot);
    if (devices && needsPreparation(devices, spot.node)) return awaitDevices(tools, { pod, devices }, spot);
    return bind(tools, { view, queue }, { requirements, nodeInfo });
  }

  async function awaitVolumes(tools: Tools, { pod, volumes, devices }: PodRequirements, spot: Spot): Promise<void> {
    const start = async (): Promise<void> => {
      await bindOn(tools, volumes.delayed, { node: spot.node, assumed });
      // The volume may tie the Pod to this node, so no other Pod may take its devices meanwhile.
      if (devices) await reserveDevices(tools, devices, { pod, node: spot.node, isBinding: false });
    };
    await hold(tools, pod, { ...spot, plugin: 'VolumeBinding', start });
    const leftMs = spot.sinceMs + WORKLOAD_LIMITS.provisioningMs - clock.nowMs();
    if (leftMs > 0) return tools.again(leftMs);
    return reportPreBind(tools, pod, { plugin: 'VolumeBinding', why: 'binding volumes: context deadline exceeded' });
  }

  async function awaitDevices(
    tools: Tools,
    { pod, devices }: { readonly pod: Pod; readonly devices: ClaimedDevices },
    spot: Spot,
  ): Promise<void> {
    const start = (): Promise<void> => reserveDevices(tools, devices, { pod, node: spot.node, isBinding: false });
    await hold(tools, pod, { ...spot, plugin: 'DynamicResources', start });
    tools.again(devices.wait?.leftMs ?? WORKLOAD_LIMITS.deviceBindingMs);
    if (devices.wait && devices.claims.every((claim) => isReservedFor(claim, pod))) return;
    const message = `waiting for binding conditions for device on node ${spot.node.metadata.name}`;
    tools.event(pod, { type: 'Normal', reason: 'BindingConditionsPending', action: 'Scheduling', message });
  }

  /** Keeps a Pod's place on a node, and starts the work of other programs that must precede the binding. */
  async function hold(
    tools: Tools,
    pod: Pod,
    { node, sinceMs, plugin, start }: Spot & { readonly plugin: string; readonly start: () => Promise<void> },
  ): Promise<void> {
    queue.park(pod);
    holds.add(pod, { nodeName: node.metadata.name ?? '', sinceMs });
    try {
      await start();
    } catch (error) {
      // The runner retries with a growing delay, which the wake-up for the freed place must not cut short.
      queue.unpark(keyOf(pod));
      holds.release(pod);
      if (!isConflict(error)) await reportPreBind(tools, pod, { plugin, why: messageOf(error) });
      throw error;
    }
    // Without it, a cluster autoscaler takes the node for empty.
    if (
      isAvailable(tools.features, { gate: 'NominatedNodeNameForExpectation' }) &&
      pod.status.nominatedNodeName !== node.metadata.name
    )
      await nominate(tools, pod, node.metadata.name);
  }
}

/** The node that was chosen for a Pod, and the time of that choice. */
interface Spot {
  readonly node: Node;
  readonly sinceMs: number;
}

const reportPreBind = (tools: Tools, pod: Pod, { plugin, why }: { readonly plugin: string; readonly why: string }) =>
  reportSchedulerError(tools, pod, `running PreBind plugin "${plugin}": ${why}`);

async function reportDeviceError(tools: Tools, pod: Pod, message: string): Promise<void> {
  await reportSchedulerError(tools, pod, `running "DynamicResources" filter plugin: ${message}`);
  if (pod.status.nominatedNodeName) await nominate(tools, pod, undefined);
}

const DEVICE_KINDS: readonly Shape<Stored>[] = [resourceClaim, resourceSlice, deviceClass];

/** Cluster-wide kinds whose changes can let a parked Pod fit. */
const AWAITED: readonly Shape<Stored>[] = [
  ...[volumeShape, classShape, csiNode, csiDriver, csiStorageCapacity, volumeAttachment],
  ...[...DEVICE_KINDS, deviceTaintRule],
];

/** Calls `wake` for each change of a kind. The keys reach the runner through the queue. */
const wakes = (shape: Shape<Stored>, wake: (object: Stored) => void): Watch =>
  ifServed(
    related(shape, (object) => {
      wake(object);
      return [];
    }),
  );

/** Keeps the view up to date, queues new Pods, and wakes the parked ones shortly after capacity may have been freed. */
function followCluster(
  clock: Clock,
  use: (fresh: {
    readonly view: ClusterView;
    readonly queue: SchedulingQueue;
    readonly holds: Holds;
    readonly servesDevices: boolean;
  }) => void,
): Watch {
  return (caches) => {
    const pods = caches.of(podShape);
    const nodes = caches.of(nodeShape);
    if (pods === undefined || nodes === undefined) return undefined;
    const slices = caches.of(resourceSlice);
    const claims = caches.of(resourceClaim);
    const view = new ClusterView();
    const waiting = (): readonly Pod[] => pods.indexed(byWaiting, 'node');
    return {
      // A cache's initial state produces no events, so a view that started earlier would have no nodes.
      ready: async () => {
        await Promise.all([pods, nodes, slices, claims].map((informer) => informer?.cache.ready()));
      },
      prepare: () => {
        view.load(nodes.list(), pods.list());
        view.devices.load(slices?.list() ?? [], claims?.list() ?? []);
        waiting(); // The first lookup builds the index.
        return view.follow(caches, () => undefined);
      },
      start: (add: (key: Key) => void) => {
        const queue = new SchedulingQueue(clock, add);
        const holds = new Holds(view, () => queue.wakeSoon({ isFreed: true }));
        use({ view, queue, holds, servesDevices: DEVICE_KINDS.every((shape) => caches.of(shape) !== undefined) });
        // The choices of the previous leader count before any new one is made.
        for (const pod of waiting()) {
          const nodeName = selectedNodeOf(pod, caches);
          if (nodeName !== undefined) holds.add(pod, { nodeName, sinceMs: clock.nowMs() });
        }
        const stopView = view.follow(caches, (change) => queue.wakeSoon(change));
        const stopQueue = pods.listen(({ now, before }) => {
          if (now !== undefined && awaitsNode(now)) queue.push([now]);
          else if (before !== undefined) holds.release(now ?? before);
          if (now !== undefined && awaitsResize(now)) queue.push([now]);
        });
        queue.push([...pods.indexed(byWaiting, 'resize'), ...waiting().toSorted(byCreation)]);
        return () => {
          stopQueue();
          stopView();
          queue.close();
        };
      },
    };
  };
}

const byWaiting: Index<Pod> = (pod) => {
  if (awaitsNode(pod)) return 'node';
  return awaitsResize(pod) ? 'resize' : undefined;
};

const byCreation = (a: Pod, b: Pod): number =>
  Date.parse(a.metadata.creationTimestamp ?? '') - Date.parse(b.metadata.creationTimestamp ?? '');

async function bind(
  tools: Tools,
  { view, queue }: { readonly view: ClusterView; readonly queue: SchedulingQueue },
  { requirements, nodeInfo }: { readonly requirements: PodRequirements; readonly nodeInfo: NodeInfo },
): Promise<void> {
  const { pod, devices } = requirements;
  const { node, name: nodeName } = nodeInfo;
  // Count the capacity as used now, before the binding is stored.
  view.place(pod, nodeName);
  try {
    if (devices !== undefined && node !== undefined)
      await reserveDevices(tools, devices, { pod, node, isBinding: true });
    await tools.bind(pod, nodeName);
  } catch (error) {
    view.release(pod);
    queue.wakeSoon({ isFreed: true });
    // Another scheduler may have bound the Pod, and the view has then seen that already.
    const current = tools.get(podShape, pod.metadata.namespace ?? '', pod.metadata.name ?? '');
    if (current?.spec.nodeName && !hasEnded(current)) view.place(current, current.spec.nodeName);
    if (!isNotFound(error) && !isConflict(error)) {
      await reportSchedulerError(tools, pod, `running Bind plugin "DefaultBinder": ${messageOf(error)}`);
      throw error;
    }
    // The cause may be a claim, and then no change of the Pod triggers another attempt.
    return tools.again(WORKLOAD_LIMITS.waitingPodsMs);
  }
  const { namespace, name } = pod.metadata;
  const message = `Successfully assigned ${namespace}/${name} to ${nodeName}`;
  tools.event(pod, { type: 'Normal', reason: 'Scheduled', action: 'Binding', message });
}
