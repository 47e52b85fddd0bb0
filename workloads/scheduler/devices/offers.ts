import type { Node } from '../../../apiserver/api/core/node.ts';
import type { Device, ResourceSlice, ResourceSliceSpec } from '../../../apiserver/api/resource/resource-slice.ts';
import { ownOf } from '../../../apiserver/scheme/json.ts';
import { parseQuantity } from '../../../apiserver/scheme/quantity.ts';
import { fitsSelector } from '../node-match.ts';

/** Amounts of counters or capacities in billionths, by name. */
export type Amounts = ReadonlyMap<string, bigint>;

/** The nodes that can use a slice or a device. */
export type Reach = Pick<Device, 'nodeName' | 'nodeSelector' | 'allNodes'>;

/** A device that a driver publishes. */
export interface Offer {
  readonly device: Device;
  readonly slice: ResourceSliceSpec;
  readonly reach: Reach;
  /** The amounts that it takes from the shared counters of its pool. */
  readonly consumes: Amounts;
}

/** A ResourceSlice with parsed amounts. The names of counters are unique in the cluster. */
export interface Slice {
  readonly name: string;
  readonly spec: ResourceSliceSpec;
  readonly offers: readonly Offer[];
  readonly counters: Amounts;
  /** A node considers the slice if one of these includes it. */
  readonly reaches: readonly Reach[];
  readonly hasBindingConditions: boolean;
}

export const NO_AMOUNTS: Amounts = new Map();

export const nanosOf = (text = '0'): bigint => parseQuantity(text)?.nanos ?? 0n;

/** Returns a key that sorts pools by driver, and then by name. */
export const poolKey = (driver: string, pool: string): string => `${driver} ${pool}`;

/** Returns a device's name for messages. */
export const deviceId = ({ slice, device }: Offer): string => `${slice.driver}/${slice.pool.name}/${device.name}`;

export function parseSlice({ metadata, spec }: ResourceSlice): Slice {
  const devices = spec.devices ?? [];
  const { sharedCounters = [], perDeviceNodeSelection } = spec;
  const amounts = (set: string, counters: Readonly<Record<string, { value?: string | undefined }>> = {}) =>
    Object.entries(counters).map(
      ([name, { value }]) => [`${poolKey(spec.driver, spec.pool.name)} ${set} ${name}`, nanosOf(value)] as const,
    );
  const offers = devices.map((device): Offer => {
    const consumed = device.consumesCounters?.flatMap((one) => amounts(one.counterSet, one.counters));
    const reach = perDeviceNodeSelection ? device : spec;
    return { device, slice: spec, reach, consumes: consumed ? new Map(consumed) : NO_AMOUNTS };
  });
  return {
    name: metadata.name ?? '',
    spec,
    offers,
    counters: new Map(sharedCounters.flatMap((set) => amounts(set.name, set.counters))),
    reaches: perDeviceNodeSelection ? devices : [spec],
    hasBindingConditions: devices.some(({ bindingConditions }) => bindingConditions?.length),
  };
}

export const includesNode = ({ nodeName, nodeSelector }: Reach, node: Node): boolean =>
  nodeName ? nodeName === node.metadata.name : fitsSelector(nodeSelector, node);

/** Reports whether a node's kubelet can skip the calls of a driver that a slice or an allocation excludes. */
export const canSkipOperations = ({ status }: Node): boolean =>
  status.declaredFeatures?.includes('DRAOptionalNodeOperations') ?? false;

/** Returns the name of an attribute or a capacity with its domain, which defaults to the driver's. */
export const qualify = (name: string, driver: string): string => (name.includes('/') ? name : `${driver}/${name}`);

/** Returns an attribute or a capacity. If it exists with and without the driver's domain, the former counts. */
export function lookUp<T>(entries: Readonly<Record<string, T>> = {}, driver: string, name: string): T | undefined {
  const short = name.startsWith(`${driver}/`) ? name.slice(driver.length + 1) : name;
  return ownOf(entries, qualify(name, driver)) ?? ownOf(entries, short);
}

/** Returns the attributes or capacities that `lookUp` finds. */
export const effectiveEntries = <T>(entries: Readonly<Record<string, T>> = {}, driver: string): [string, T][] =>
  Object.entries(entries).filter(([name]) => name.includes('/') || !Object.hasOwn(entries, qualify(name, driver)));
