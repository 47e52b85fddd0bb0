import type { Clock } from '../../io/interfaces.ts';
import { RemoteContent } from '../aggregation/remote-content.ts';
import { ClusterIps } from '../allocation/cluster-ips.ts';
import type { NodePorts } from '../allocation/node-ports.ts';
import type { Controller } from '../controller-runner/controller.ts';
import { API_SERVER, identityOf } from '../controller-runner/identities.ts';
import type { Access } from '../controller-runner/local-client.ts';
import { type PauseState, runnable } from '../controller-runner/operator-pause.ts';
import type { ControllerHost } from '../controller-runner/process/host.ts';
import { controllerOf, servicesOf } from '../controller-runner/runner.ts';
import { extensionController, standIn } from '../controller-runner/stand-in.ts';
import { apiAvailability } from '../controllers/api-availability.ts';
import { apiServiceRegistration } from '../controllers/api-services.ts';
import { crdLifecycle } from '../controllers/crd-lifecycle.ts';
import { flowControl } from '../controllers/flow-control.ts';
import { garbageCollection } from '../controllers/garbage-collection/collector.ts';
import { namespaceDefaults } from '../controllers/namespace-defaults.ts';
import { NAMESPACE_CONTROLLER, namespaceDeletion } from '../controllers/namespace-deletion.ts';
import { roleAggregation } from '../controllers/role-aggregation.ts';
import { ServiceRepair, serviceRepair } from '../controllers/service-repair.ts';
import { MIGRATOR, storageMigration } from '../controllers/storage-migration.ts';
import type { Aggregation } from './aggregation.ts';
import type { ServerSettings } from './options.ts';

/** The addresses and ports that Services are given. */
export interface ServicePools {
  readonly ips: ClusterIps;
  readonly ports: NodePorts;
  readonly clock: Clock;
}

/** Returns the controllers of the API server that leads. */
export function controllersOf(
  { controllers, rootCaPem, isRootCaFallback, extension }: ServerSettings,
  { services, client, isPaused }: Access & PauseState,
  {
    aggregation,
    host,
    ...pools
  }: ServicePools & { readonly aggregation: Aggregation; readonly host: ControllerHost | undefined },
): readonly Controller[] {
  const own = servicesOf(API_SERVER, services);
  const repair = new ServiceRepair(own, { ...pools, ips: new ClusterIps(own.registry, own.random) });
  const always = [
    controllerOf(crdLifecycle(services), services),
    controllerOf(apiServiceRegistration(services.catalog), services),
    controllerOf(apiAvailability(aggregation), services),
    controllerOf(flowControl, services),
    controllerOf(serviceRepair(repair, services), services),
  ];
  const remoteContent = new RemoteContent(aggregation, identityOf(NAMESPACE_CONTROLLER).user);
  const switchable = [
    standIn(services, garbageCollection(servicesOf('garbage-collector-controller', services))),
    controllerOf(namespaceDeletion(servicesOf(NAMESPACE_CONTROLLER, services), remoteContent), services),
    standIn(services, controllerOf(namespaceDefaults(services, { rootCaPem, isRootCaFallback }), services)),
    standIn(services, controllerOf(storageMigration(servicesOf(MIGRATOR, services)), services)),
    ...(host === undefined ? [controllerOf(roleAggregation, services)] : []),
  ];
  const local = [...always, ...switchable.filter(({ name }) => controllers.includes(name))];
  if (host !== undefined) {
    const start = async () => host.lead({ services, client, isPaused });
    return [...runnable(local, { isPaused }), { name: 'process', start }];
  }
  const added = (extension?.controllers(client) ?? []).map((one) => extensionController(one, services));
  return runnable([...local, ...added], { isPaused });
}
