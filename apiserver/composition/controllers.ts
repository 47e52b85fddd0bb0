import { RemoteContent } from '../aggregation/remote-content.ts';
import type { ClusterIps } from '../allocation/cluster-ips.ts';
import type { NodePorts } from '../allocation/node-ports.ts';
import type { Clock } from '../clock.ts';
import { apiAvailability } from '../controllers/api-availability.ts';
import { apiServiceRegistration } from '../controllers/api-services.ts';
import type { Controller } from '../controllers/controller.ts';
import { crdLifecycle } from '../controllers/crd-lifecycle.ts';
import { controllerOf, type WorkloadServices } from '../controllers/define.ts';
import { flowControl } from '../controllers/flow-control.ts';
import { garbageCollection } from '../controllers/garbage-collection/collector.ts';
import { namespaceDefaults } from '../controllers/namespace-defaults.ts';
import { namespaceDeletion } from '../controllers/namespace-deletion.ts';
import { roleAggregation } from '../controllers/role-aggregation.ts';
import { ServiceRepair, serviceRepair } from '../controllers/service-repair.ts';
import { standIn } from '../controllers/stand-in.ts';
import { systemContext } from '../controllers/system-context.ts';
import { workloadControllers } from '../controllers/workloads.ts';
import { nodeHeartbeat } from '../nodes/node-heartbeat.ts';
import { simulatedNodes } from '../nodes/node-objects.ts';
import { podRunner } from '../nodes/pod-runner.ts';
import { volumeProvisioner } from '../nodes/volumes.ts';
import type { Aggregation } from './aggregation.ts';
import type { ServerSettings } from './options.ts';

/** The addresses and ports that Services are given. */
export interface ServicePools {
  readonly ips: ClusterIps;
  readonly ports: NodePorts;
  readonly clock: Clock;
}

/** The controllers of the API server that leads. */
export function controllersOf(
  { controllers, rootCaPem, simulatedNodes: count = 0, simulationRules }: ServerSettings,
  services: WorkloadServices,
  { aggregation, ...pools }: ServicePools & { readonly aggregation: Aggregation },
): readonly Controller[] {
  const always = [
    controllerOf(crdLifecycle(services), services),
    controllerOf(apiServiceRegistration(services.catalog), services),
    controllerOf(apiAvailability(aggregation), services),
    controllerOf(flowControl, services),
    controllerOf(serviceRepair(new ServiceRepair(services, pools), services), services),
  ];
  const remoteContent = new RemoteContent(aggregation, systemContext('namespace-controller').user);
  const switchable = [
    standIn(services, garbageCollection(services)),
    controllerOf(namespaceDeletion(services, remoteContent), services),
    standIn(services, controllerOf(namespaceDefaults(services, { rootCaPem }), services)),
    controllerOf(roleAggregation, services),
  ];
  return [
    ...always,
    ...switchable.filter(({ name }) => controllers.includes(name)),
    ...workloadControllers(services, controllers),
    ...(count === 0 ? [] : simulation(count, simulationRules).map((record) => controllerOf(record, services))),
  ];
}

function simulation(count: number, rules: ServerSettings['simulationRules']) {
  const nodes = simulatedNodes(count);
  return [nodeHeartbeat(nodes), podRunner(nodes, rules), volumeProvisioner];
}
