import type { Random } from '../../base/random.ts';
import { contains, formatCidr, formatIp, type IpFamily, type IpRange, parseCidr, parseIp } from '../api/meta/ip.ts';
import type { IPAddress } from '../api/networking/ip-address.ts';
import { ipAddresses } from '../api/networking/ip-address-kind.ts';
import type { ServiceCIDR } from '../api/networking/service-cidr.ts';
import { serviceCidrs } from '../api/networking/service-cidr-kind.ts';
import { dependOn } from '../cache/depend-on.ts';
import { ApiError } from '../errors.ts';
import type { ReserveOptions } from '../registry/definition.ts';
import type { Registry } from '../registry/registry.ts';
import { addressesToTry, usable } from './address-order.ts';

/** The Service that an address belongs to. */
export interface Owner {
  readonly namespace: string;
  readonly name: string;
}

/** Thrown when an address cannot be allocated. `isFull` means that the ranges are exhausted. */
export class NoAddress extends Error {
  override readonly name = 'NoAddress';
  readonly isFull: boolean;
  constructor(why: string, isFull = false) {
    super(why);
    this.isFull = isFull;
  }
}

/** The label of IPAddresses that belong to Services, as kube-apiserver sets it. */
export const MANAGED_BY = { key: 'ipaddress.kubernetes.io/managed-by', value: 'ipallocator.k8s.io' } as const;

/**
 * Allocates addresses from the ServiceCIDRs to Services. An address is allocated by creating an IPAddress of that name,
 * so the store lets only one writer win, whether it is another Keelson server or a kube-apiserver.
 */
export class ClusterIps {
  readonly #registry: Registry;
  readonly #random: Random;
  readonly #initial: readonly IpRange[];

  /** `initial` are the ranges of the flags, which serve until the server has created their ServiceCIDR. */
  constructor(registry: Registry, random: Random, initial: readonly IpRange[] = []) {
    this.#initial = initial;
    this.#registry = registry;
    this.#random = random;
  }

  /**
   * Allocates `wanted`, or any address for ''. A dry run allocates nothing. Errors: NoAddress, ApiError from the store.
   */
  async take(family: IpFamily, wanted: string, owner: Owner, how: ReserveOptions): Promise<string> {
    const ranges = await this.#ranges(family, how);
    if (wanted !== '') return this.#takeOne(ranges, wanted, owner, how);
    if (ranges.length === 0) throw new NoAddress('range is full', true);
    if (how.dryRun) return formatIp(family, (ranges[0] as IpRange).first);
    const taken = this.#registry.cache(ipAddresses);
    await taken.ready();
    for (const range of ranges) {
      for (const value of addressesToTry(range, this.#random)) {
        const name = formatIp(family, value);
        if (taken.get('', name) === undefined && (await this.#create(addressOf(name, family, owner), how))) return name;
      }
    }
    throw new NoAddress('range is full', true);
  }

  /** Gives an address back, when it belongs to `owner`. */
  async release(text: string, owner: Owner): Promise<void> {
    const ip = parseIp(text);
    if (ip === undefined) return;
    const name = formatIp(ip.family, ip.value);
    try {
      const found = (await this.#registry.get(ipAddresses, '', name)) as IPAddress;
      if (!belongsTo(found, owner)) return;
      const { uid = '' } = found.metadata;
      await this.#registry.delete(ipAddresses, '', name, { preconditions: { uid } });
    } catch (error) {
      if (!(error instanceof ApiError && (error.code === 404 || error.code === 409))) throw error;
    }
  }

  async #takeOne(ranges: readonly IpRange[], wanted: string, owner: Owner, how: ReserveOptions): Promise<string> {
    const { dryRun } = how;
    const ip = parseIp(wanted);
    const range = ip && ranges.find((candidate) => contains(candidate, ip));
    if (ip === undefined || (range === undefined && (!dryRun || ranges[0] === undefined)))
      throw new NoAddress('the provided network does not match the current range');
    const within = range ?? (ranges[0] as IpRange);
    const { first, last } = usable(within);
    const name = formatIp(ip.family, ip.value);
    if (ip.value < first || ip.value > last) {
      const why = `the provided IP (${name}) is not in the valid range. The range of valid IPs is ${formatCidr(within)}`;
      throw new NoAddress(why);
    }
    if (!dryRun && !(await this.#create(addressOf(name, ip.family, owner), how)))
      throw new NoAddress('provided IP is already allocated');
    return wanted;
  }

  /** Returns false if the address is already allocated. The repair can free it again before a slow request ends. */
  async #create(address: IPAddress, { dependencies }: ReserveOptions): Promise<boolean> {
    try {
      const created = await this.#registry.create(ipAddresses, '', address);
      const { name = '', resourceVersion } = created.metadata ?? {};
      const place = { resource: ipAddresses, cache: this.#registry.cache(ipAddresses), namespace: '', name };
      const factsOf = ({ metadata }: IPAddress): unknown => metadata.uid;
      dependOn({ dependencies, factsOf }, place, [created], Number(resourceVersion));
      return true;
    } catch (error) {
      if (error instanceof ApiError && error.reason === 'AlreadyExists') return false;
      throw error;
    }
  }

  /** Ranges of ServiceCIDRs that are ready; without a condition they are. */
  async #ranges(family: IpFamily, reader: ReserveOptions): Promise<readonly IpRange[]> {
    const cache = this.#registry.cache(serviceCidrs);
    await cache.ready();
    const all = cache.list().map((cached) => cached.object());
    dependOn(reader, { resource: serviceCidrs, cache, namespace: '', name: '' }, all);
    if (all.length === 0) return this.#initial.filter((range) => range.family === family);
    const ready = all
      .map((one) => one as ServiceCIDR)
      .filter(({ metadata, status }) => {
        const condition = status.conditions?.find(({ type }) => type === 'Ready');
        return metadata.deletionTimestamp === undefined && (condition?.status ?? 'True') === 'True';
      });
    return ready
      .flatMap(({ spec }) => spec.cidrs ?? [])
      .flatMap((cidr) => parseCidr(cidr) ?? [])
      .filter((range) => range.family === family);
  }
}

export function addressOf(name: string, family: IpFamily, { namespace, name: service }: Owner): IPAddress {
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'IPAddress',
    metadata: {
      name,
      labels: { 'ipaddress.kubernetes.io/ip-family': family, [MANAGED_BY.key]: MANAGED_BY.value },
    },
    spec: { parentRef: { group: '', resource: 'services', namespace, name: service } },
  };
}

export function belongsTo({ spec: { parentRef } }: IPAddress, owner: Owner): boolean {
  return parentRef?.resource === 'services' && parentRef.namespace === owner.namespace && parentRef.name === owner.name;
}
