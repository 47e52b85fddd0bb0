import type { Simulation } from '../apiserver/api/cluster-objects.ts';
import { node } from '../apiserver/api/core/node.ts';
import { pod } from '../apiserver/api/core/pod.ts';
import type { ApiClient, Extension, ExtensionController } from '../apiserver/controller-api/api-client.ts';
import { addonsController } from './addons/controller.ts';
import { dnsSpreadController } from './addons/dns-spread.ts';
import type { AddonSettings } from './addons/settings.ts';
import { type ControllerSettings, DEFAULT_CONTROLLER_SETTINGS } from './controller-settings.ts';
import { servingApprovingController } from './controllers/certificates/serving-approving.ts';
import { DEFAULT_NODE_SETTINGS, type NodeSettings } from './node-settings.ts';
import { type ForkSettings, forkSimulation, forkSimulators } from './nodes/fork.ts';
import { ingressAddresses, serviceAddresses } from './nodes/load-balancers.ts';
import { podLog } from './nodes/logs.ts';
import { type Measured, simulatedMetrics } from './nodes/metrics.ts';
import { nodeHeartbeat } from './nodes/node-heartbeat.ts';
import { simulatedNodes } from './nodes/node-objects.ts';
import { simulationOf } from './nodes/own-nodes.ts';
import { podRunner } from './nodes/pod-runner.ts';
import { volumeProvisioner } from './nodes/volumes.ts';
import { workloadControllers } from './records.ts';

export interface WorkloadSettings {
  /** The controllers to run. Names that are not in `WORKLOAD_CONTROLLERS` are ignored. */
  readonly controllers: readonly string[];
  readonly controllerSettings?: ControllerSettings | undefined;
  readonly nodes?: NodeSettings | undefined;
  readonly addons?: AddonSettings | undefined;
  /** The number of simulated nodes. */
  readonly simulatedNodes: number;
  /** The path of a file with simulation annotations for Pods that lack them. */
  readonly simulationFile?: string | undefined;
  /** Set in a copy of another cluster, all of whose Nodes are simulated. It replaces `simulatedNodes`. */
  readonly fork?: ForkSettings | undefined;
  /** See `SimulatedNode`. */
  readonly entryPointMs?: number | undefined;
}

/** Returns the workload controllers, the scheduler and the simulated nodes as an extension of an API server. */
export function workloads(settings: WorkloadSettings): Extension {
  const { fork, simulatedNodes: count } = settings;
  const simulation = fork ? forkSimulation(fork) : count > 0 ? simulationOf(count) : undefined;
  return {
    simulation,
    podLog,
    controllers: (client) => [
      ...workloadControllers(client, {
        ...settings,
        ...(settings.controllerSettings ?? DEFAULT_CONTROLLER_SETTINGS),
        simulation,
        nodes: settings.nodes ?? DEFAULT_NODE_SETTINGS,
      }),
      ...masterControllers(settings, client),
      ...(simulation ? simulators(settings, client) : []),
    ],
    kinds: (client) => (simulation ? simulatedMetrics(measured(client, simulation)) : []),
  };
}

/** Yields the controllers that only masters have. */
function* masterControllers(
  { addons, controllers }: WorkloadSettings,
  client: ApiClient,
): Iterable<ExtensionController> {
  if (addons !== undefined && controllers.includes('certificatesigningrequest-approving'))
    yield { record: servingApprovingController(client.authorizer, addons) };
  if (addons?.enabled !== undefined) yield { record: addonsController(addons) };
  // It relies on the ReplicaSet's controller to replace a Pod.
  if (addons !== undefined && controllers.includes('replicaset'))
    yield { record: dnsSpreadController(), yieldsTo: 'kube-controller-manager' };
}

function simulators(settings: WorkloadSettings, { clock }: ApiClient): readonly ExtensionController[] {
  const { simulatedNodes: count, simulationFile, entryPointMs, fork } = settings;
  if (fork !== undefined) {
    const nodes = fork.nodes.map((one, i) => ({ ...one, index: i + 1, isForked: true }));
    return [podRunner(nodes, clock, simulationFile, fork), ...forkSimulators(fork)].map((record) => ({ record }));
  }
  const nodes = simulatedNodes(count).map((one) => ({ ...one, entryPointMs }));
  const providers = [volumeProvisioner, serviceAddresses(), ingressAddresses];
  return [nodeHeartbeat(nodes), podRunner(nodes, clock, simulationFile), ...providers].map((record) => ({ record }));
}

/** Returns the Pods and nodes whose usage is reported. */
function measured({ informers, clock }: ApiClient, { hasNode, fork }: Simulation): Measured {
  return {
    hasNode,
    fork,
    pods: async () => {
      const pods = informers.of(pod)?.cache;
      await pods?.ready();
      return pods?.listReadable() ?? [];
    },
    nodes: async () => {
      const nodes = informers.of(node)?.cache;
      await nodes?.ready();
      return nodes?.list() ?? [];
    },
    clock,
  };
}
