import type { Clock } from '../../io/interfaces.ts';
import { Pacer } from '../../io/pacer.ts';
import { addressOf, belongsTo, type ClusterIps, MANAGED_BY, type Owner } from '../allocation/cluster-ips.ts';
import type { NodePorts } from '../allocation/node-ports.ts';
import { allPortsOf } from '../allocation/port-requests.ts';
import { addressesOf } from '../allocation/service-claims.ts';
import { type Service, service as serviceShape } from '../api/core/service.ts';
import { services as serviceKind } from '../api/core/service-kind.ts';
import { formatIp, parseIp } from '../api/meta/ip.ts';
import { type IPAddress, ipAddress } from '../api/networking/ip-address.ts';
import { ipAddresses } from '../api/networking/ip-address-kind.ts';
import type { CachedObject } from '../cache/types.ts';
import { isAlreadyThere, unless } from '../controller-api/calls.ts';
import { type ControllerRecord, defineController, type Tools } from '../controller-api/record.ts';
import { atStart, changesOf, ifServed, type Key, keyOf } from '../controller-api/watches.ts';
import { Ages } from '../controller-runner/ages.ts';
import type { ControllerServices } from '../controller-runner/controller.ts';
import { CONTROLLER_LIMITS } from '../controller-runner/limits.ts';

/**
 * Repairs allocations after a writer crashed between allocating an address or port and writing the Service, or between
 * deleting the Service and releasing them. It also records the allocations of Services that have no record. Source:
 * Kubernetes registry/core/service ipallocator/controller and portallocator/controller.
 */
export class ServiceRepair {
  readonly #services: Pick<ControllerServices, 'registry' | 'onError' | 'leader'>;
  readonly #ips: ClusterIps;
  readonly #ports: NodePorts;
  readonly #clock: Clock;
  readonly #ages: Ages;
  /** How many runs in a row have found a port without a Service. */
  readonly #leaks = new Map<number, number>();

  constructor(
    services: Pick<ControllerServices, 'registry' | 'onError' | 'leader'>,
    pools: { readonly ips: ClusterIps; readonly ports: NodePorts; readonly clock: Clock },
  ) {
    this.#services = services;
    this.#ips = pools.ips;
    this.#ports = pools.ports;
    this.#clock = pools.clock;
    this.#ages = new Ages(pools.clock);
  }

  /** Runs one full pass. Errors: ApiError from the store. */
  async run(): Promise<void> {
    const { registry } = this.#services;
    const held = registry.cache(serviceKind);
    const taken = registry.cache(ipAddresses);
    await Promise.all([held.ready(), taken.ready()]);
    const usedPorts = await this.#ports.used();
    // Read the addresses first, so that a Service that allocates one later is still found among the Services.
    await taken.waitFresh();
    const addresses = await this.#decode<IPAddress>(taken.list());
    await held.waitFresh();
    const services = await this.#decode<Service>(held.list());
    await this.#repairAddresses(services, addresses);
    await this.#repairPorts(services, usedPorts);
  }

  async #decode<T>(objects: readonly CachedObject[]): Promise<readonly T[]> {
    const decoded: T[] = [];
    await new Pacer(this.#clock).each(objects, (cached) => decoded.push(cached.object() as T));
    return decoded;
  }

  async #repairAddresses(services: readonly Service[], addresses: readonly IPAddress[]): Promise<void> {
    const { registry, onError } = this.#services;
    const owners = new Map<string, Owner>();
    const byName = new Map(addresses.map((address) => [address.metadata.name, address]));
    for (const service of services) {
      const owner = { namespace: service.metadata.namespace ?? '', name: service.metadata.name ?? '' };
      for (const { name, family } of recordsOf(service)) {
        owners.set(name, owner);
        const address = byName.get(name);
        if (address === undefined)
          await unless(registry.create(ipAddresses, '', addressOf(name, family, owner)), isAlreadyThere);
        else if (!belongsTo(address, owner))
          onError(`Service ${owner.namespace}/${owner.name} has the address ${name} of another object`, undefined);
      }
    }
    const ageMs = this.#ages.now();
    for (const address of addresses) {
      const { name = '', labels, creationTimestamp } = address.metadata;
      if (owners.has(name) || labels?.[MANAGED_BY.key] !== MANAGED_BY.value) continue;
      if (ageMs(address, creationTimestamp) < CONTROLLER_LIMITS.claimGraceMs) continue;
      const parent = address.spec.parentRef ?? {};
      await this.#ips.release(name, { namespace: parent.namespace ?? '', name: parent.name ?? '' });
    }
  }

  async #repairPorts(services: readonly Service[], used: ReadonlySet<number>): Promise<void> {
    const held = new Set(services.flatMap(allPortsOf));
    for (const port of [...this.#leaks.keys()]) if (!used.has(port) || held.has(port)) this.#leaks.delete(port);
    for (const port of used) if (!held.has(port)) this.#leaks.set(port, (this.#leaks.get(port) ?? 0) + 1);
    const leaked = [...this.#leaks].filter(([, runs]) => runs >= CONTROLLER_LIMITS.leakRuns).map(([port]) => port);
    await this.#ports.repair(
      [...held].filter((port) => !used.has(port)),
      leaked,
      this.#services.leader,
    );
    for (const port of leaked) this.#leaks.delete(port);
  }
}

/** Returns the names of the IPAddresses that a Service needs. */
const recordsOf = (service: Service) =>
  addressesOf(service)
    .flatMap((text) => parseIp(text) ?? [])
    .map(({ family, value }) => ({ name: formatIp(family, value), family }));

const unrecordedServices = changesOf(serviceShape, (service, caches, { now }) =>
  service === now && recordsOf(service).some(({ name }) => !caches.of(ipAddress)?.get('', name))
    ? [keyOf(service)]
    : [],
);

const deletedAddresses = changesOf(ipAddress, ({ spec: { parentRef } }, _caches, { now }) =>
  now === undefined && parentRef?.resource === 'services' && parentRef.namespace
    ? [{ namespace: parentRef.namespace, name: parentRef.name ?? '' }]
    : [],
);

/** Records a Service's addresses at once, because another Service could get them before the next full pass. */
async function recordAddresses(key: Key, tools: Tools): Promise<void> {
  const missing = () => {
    const service = tools.get(serviceShape, key.namespace, key.name);
    return service === undefined ? [] : recordsOf(service).filter(({ name }) => !tools.get(ipAddress, '', name));
  };
  // An address is released after its Service is written, so the Services must be the newer of the two caches.
  if (missing().length > 0) await tools.fresh(ipAddress);
  const suspects = missing().map(({ name }) => name);
  if (suspects.length > 0) await tools.fresh(serviceShape);
  for (const { name, family } of missing())
    if (suspects.includes(name)) await unless(tools.create(ipAddress, addressOf(name, family, key)), isAlreadyThere);
}

/** Runs the repair immediately and then every few minutes, and restores missing IPAddresses in between. */
export const serviceRepair = (
  repair: Pick<ServiceRepair, 'run'>,
  { onError }: Pick<ControllerServices, 'onError'>,
): ControllerRecord =>
  defineController({
    name: 'service-repair',
    watches: [atStart, ifServed(unrecordedServices), ifServed(deletedAddresses)],
    async reconcile(key, tools) {
      if (key.namespace !== '') return recordAddresses(key, tools);
      tools.again(CONTROLLER_LIMITS.serviceRepairMs);
      // A failed run is not retried early: runs count towards freeing a port only if they are minutes apart.
      await repair.run().catch((error: unknown) => onError('repairing the addresses and ports of Services', error));
    },
  });
