import type { Simulation } from '../../apiserver/api/cluster-objects.ts';
import { type Node, node as nodeShape } from '../../apiserver/api/core/node.ts';
import { persistentVolumeClaim as claimShape } from '../../apiserver/api/core/persistent-volume-claim.ts';
import { type Pod, pod as podShape } from '../../apiserver/api/core/pod.ts';
import { type Service, service as serviceShape } from '../../apiserver/api/core/service.ts';
import { ingress as ingressShape } from '../../apiserver/api/networking/ingress.ts';
import { LOCAL_PORT } from '../../apiserver/api/simulation.ts';
import { isNotFound, timestamp, unless } from '../../apiserver/controller-api/calls.ts';
import type { Stored } from '../../apiserver/controller-api/informer.ts';
import { type ControllerRecord, defineController } from '../../apiserver/controller-api/record.ts';
import { each, keyOf, related } from '../../apiserver/controller-api/watches.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import type { Shape } from '../../apiserver/scheme/shapes.ts';
import { readyCondition } from '../controllers/core/node-state.ts';
import { podCondition } from '../controllers/core/pod-state.ts';
import { PROVISIONER } from '../controllers/storage/annotations.ts';
import { API_SERVER_ADDRESS } from './addresses.ts';
import { ingressAddresses, serviceAddresses } from './load-balancers.ts';
import { healthyConditions } from './node-objects.ts';
import { isOff, settingsOf } from './simulation.ts';
import { provision } from './volumes.ts';

/** What the simulation knows about a copy of another cluster. */
export interface ForkSettings {
  /** The fork's own CA. */
  readonly caPem: string;
  readonly nodes: readonly { readonly name: string; readonly hostIP: string | undefined }[];
  /** The generations of the copied objects for which `isHeld` is true, by UID. */
  readonly held: ReadonlyMap<string | undefined, number | undefined>;
}

/** Reports whether a real kubelet or provider has dealt with a built-in object, so that the simulation leaves it alone. */
export function isHeld(object: KubeObject): boolean {
  if (object.kind === 'Pod') return Boolean((object as Partial<Pod>).status?.startTime);
  if (object.kind === 'PersistentVolumeClaim') return object.metadata?.annotations?.[PROVISIONER] !== undefined;
  return object.kind === 'Service' || object.kind === 'Ingress';
}

/** Reports whether a Pod keeps the status that its real kubelet wrote. */
export function isAsCopied(pod: Pod, fork: ForkSettings | undefined): boolean {
  const { uid, generation } = pod.metadata;
  if (!fork?.held.has(uid) || fork.held.get(uid) !== generation || settingsOf(pod).length > 0) return false;
  // The node controller has marked the Pod while its node was off.
  const [ready, containers] = ['Ready', 'ContainersReady'].map((type) => podCondition(pod, type)?.status);
  return !(ready === 'False' && containers === 'True' && (pod.spec.readinessGates ?? []).length === 0);
}

/** Reports whether a Node's kubelet is not reporting. */
export const isSilent = (node: Node): boolean => (readyCondition(node)?.status ?? 'Unknown') === 'Unknown';

/** Describes a fork, in which every node and every Service without a local port is simulated. */
export const forkSimulation = ({ caPem }: ForkSettings): Simulation => ({
  fork: { caPem },
  apiServerAddress: API_SERVER_ADDRESS,
  hasNode: Boolean,
  hasAllNodes: async () => true,
  hasHost: async (host) => host !== '127.0.0.1',
  hasService: async ({ namespace = '', name = '' }, objects) =>
    !(await objects.find<Service>('services', namespace, name))?.metadata.annotations?.[LOCAL_PORT],
});

/** Returns the controllers that stand in for the nodes and the providers of a fork's source. */
export function forkSimulators({ held }: ForkSettings): readonly ControllerRecord[] {
  const exceptHeld = <T extends Stored>(shape: Shape<T>, record: ControllerRecord): ControllerRecord => ({
    ...record,
    async reconcile(key, tools) {
      if (!held.has(tools.get(shape, key.namespace, key.name)?.metadata.uid)) await record.reconcile(key, tools);
    },
  });
  return [
    nodePower,
    readinessGates(held),
    exceptHeld(claimShape, anyProvisioner),
    exceptHeld(serviceShape, serviceAddresses()),
    exceptHeld(ingressShape, ingressAddresses),
  ];
}

/** Makes a Node ready that was added or powered on. The rest of its status stays as it is. */
const nodePower = defineController({
  name: 'simulated-nodes',
  component: 'kubelet',
  fieldManager: 'kubelet',
  watches: [each(nodeShape)],
  async reconcile({ name }, tools) {
    const node = tools.get(nodeShape, '', name);
    if (node === undefined || isOff(node) || !isSilent(node)) return;
    const report = ({ status }: Node): void => {
      const before = status.conditions ?? [];
      const own = healthyConditions(before, timestamp(tools.clock.wallMs()));
      status.conditions = [...before.filter(({ type }) => !own.some((one) => one.type === type)), ...own];
    };
    await unless(tools.update<Node>(nodeShape, node, report, { subresource: 'status' }), isNotFound);
  },
});

/** Returns the readiness gates on which no program has reported, once a Pod's containers are ready. */
function waitingGatesOf(pod: Pod): readonly string[] {
  if (pod.spec.readinessGates === undefined || podCondition(pod, 'ContainersReady')?.status !== 'True') return [];
  const reported = new Set(pod.status.conditions?.map(({ type }) => type));
  return [...new Set(pod.spec.readinessGates.map(({ conditionType }) => conditionType))].filter(
    (type) => !reported.has(type),
  );
}

/** Opens the readiness gates of new Pods, as the controller of a load balancer would. */
const readinessGates = (held: ForkSettings['held']): ControllerRecord =>
  defineController({
    name: 'simulated-readiness-gates',
    component: 'kubelet',
    fieldManager: 'kubelet',
    watches: [related(podShape, (pod) => (waitingGatesOf(pod).length > 0 ? [keyOf(pod)] : []))],
    async reconcile({ namespace, name }, tools) {
      const pod = tools.get(podShape, namespace, name);
      if (pod === undefined || held.has(pod.metadata.uid) || waitingGatesOf(pod).length === 0) return;
      const times = { lastProbeTime: null, lastTransitionTime: timestamp(tools.clock.wallMs()) };
      const open = (draft: Pod): void => {
        const opened = waitingGatesOf(draft).map((type) => ({ type, status: 'True', ...times }));
        draft.status.conditions = [...(draft.status.conditions ?? []), ...opened];
      };
      await unless(tools.update<Pod>(podShape, pod, open, { subresource: 'status' }), isNotFound);
    },
  });

/** Provisions the claims of all storage classes. */
const anyProvisioner = defineController({
  name: 'simulated-volumes',
  component: 'simulated-volumes',
  watches: [each(claimShape)],
  async reconcile({ namespace, name }, tools) {
    const claim = tools.get(claimShape, namespace, name);
    if (claim === undefined || claim.metadata.deletionTimestamp || claim.spec.volumeName) return;
    if (claim.metadata.annotations?.[PROVISIONER] !== undefined) await provision(tools, claim);
  },
});
