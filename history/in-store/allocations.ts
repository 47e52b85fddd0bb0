import { belongsTo, NoAddress } from '../../apiserver/allocation/cluster-ips.ts';
import { isWithin } from '../../apiserver/allocation/port-range.ts';
import { allPortsOf } from '../../apiserver/allocation/port-requests.ts';
import { addressesOf } from '../../apiserver/allocation/service-claims.ts';
import type { Service } from '../../apiserver/api/core/service.ts';
import { formatIp, parseIp } from '../../apiserver/api/meta/ip.ts';
import type { IPAddress } from '../../apiserver/api/networking/ip-address.ts';
import { ipAddresses } from '../../apiserver/api/networking/ip-address-kind.ts';
import { isNotFound, unless } from '../../apiserver/controller-api/calls.ts';
import type { PastServices } from '../../apiserver/endpoints/past.ts';
import type { Reservation } from '../../apiserver/registry/definition.ts';
import { copyObject } from '../../apiserver/registry/object-meta.ts';
import type { Clock } from '../../io/interfaces.ts';
import { isKind } from '../objects.ts';
import { addressChanges } from '../undelete/addresses.ts';
import type { Item } from '../undelete/item.ts';
import { PodAddresses } from './pod-addresses.ts';

export type Pools = PastServices['pools'];

/**
 * Gives restored Services their cluster IPs and node ports where those are free, and others otherwise. Pods keep their
 * addresses where those are free.
 */
export class Allocations {
  readonly #pools: Pools;
  readonly #podAddresses: PodAddresses;
  /** The ports of existing Services and of this undelete. Others that are marked as used have leaked. */
  #held: Set<number> | undefined;

  constructor(pools: Pools, clock: Clock) {
    this.#pools = pools;
    this.#podAddresses = new PodAddresses(pools.registry, clock);
  }

  /** Allocates for an item, changes it and notes what changed. A dry run allocates nothing. Errors: ApiError. */
  async reserve(item: Item, { dryRun }: { readonly dryRun: boolean }): Promise<Reservation | undefined> {
    await this.#podAddresses.clearTaken(item);
    if (!isKind(item, 'Service')) return undefined;
    const service = item.object as Service;
    const before = copyObject(service) as Service;
    const held = await this.#heldPorts(item);
    const isLost = (port = 0): boolean => port !== 0 && (held.has(port) || !isWithin(this.#pools.ports.range, port));
    const { spec } = service;
    for (const port of spec.ports ?? []) if (isLost(port.nodePort)) delete port.nodePort;
    if (isLost(spec.healthCheckNodePort)) delete spec.healthCheckNodePort;
    for (const ip of addressesOf(before)) {
      if (await this.#isFree(ip, item)) continue;
      delete spec.clusterIP;
      delete spec.clusterIPs;
    }
    let reservation: Reservation | undefined;
    if (!dryRun) {
      // An interrupted undelete may have allocated these and then failed to write the Service.
      await this.#pools.ports.release(allPortsOf(service));
      for (const ip of addressesOf(before)) await this.#pools.ips.release(ip, item);
      reservation = await item.definition.strategy.reserve?.(service, undefined, { dryRun });
    }
    for (const port of allPortsOf(service)) held.add(port);
    item.notes.push(...addressChanges(before, service));
    return reservation;
  }

  async #heldPorts({ definition }: Item): Promise<Set<number>> {
    if (this.#held !== undefined) return this.#held;
    const cache = this.#pools.registry.cache(definition);
    await cache.ready();
    await cache.waitFresh();
    this.#held = new Set(cache.list().flatMap((cached) => allPortsOf(cached.object() as Service)));
    return this.#held;
  }

  async #isFree(text: string, owner: Item): Promise<boolean> {
    const ip = parseIp(text);
    if (ip === undefined) return false;
    const inRange = await unless(
      this.#pools.ips.take(ip.family, text, owner, { dryRun: true }),
      (error) => error instanceof NoAddress,
    );
    const taken = await unless(this.#pools.registry.get(ipAddresses, '', formatIp(ip.family, ip.value)), isNotFound);
    return inRange !== undefined && (taken === undefined || belongsTo(taken as IPAddress, owner));
  }
}
