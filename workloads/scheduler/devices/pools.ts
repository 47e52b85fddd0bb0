import type { DeviceTaint } from '../../../apiserver/api/resource/device-selectors.ts';
import type { DeviceTaintRule } from '../../../apiserver/api/resource/device-taint-rule.ts';
import type {
  CounterRequirement,
  Device,
  ResourceSlice,
  ResourceSliceSpec,
} from '../../../apiserver/api/resource/resource-slice.ts';
import { ownOf } from '../../../apiserver/scheme/json.ts';
import { groupBy, repeats } from '../../../apiserver/scheme/lists.ts';
import { taintsByRules } from '../../controllers/resource/device-taints.ts';
import { amountOf } from '../requests.ts';

/** A device that a driver publishes. */
export interface Offer {
  readonly driver: string;
  readonly pool: string;
  readonly device: Device;
  /** Returns its own taints and those of DeviceTaintRules. */
  readonly taints: () => readonly DeviceTaint[];
  /** The nodes that can use it. */
  readonly reach: Pick<Device, 'nodeName' | 'nodeSelector' | 'allNodes'>;
  /** The amounts that it takes from the shared counters of its pool, by counter. */
  readonly consumes: ReadonlyMap<string, number>;
}

/** The newest generation of a driver's pool. */
export interface Pool {
  readonly offers: readonly Offer[];
  readonly counters: ReadonlyMap<string, number>;
  /** Why its devices cannot be allocated: its driver is still publishing it, or its slices contradict each other. */
  readonly flaw: 'incomplete' | 'invalid' | undefined;
}

/** Returns the pools in the order in which they are tried: by name, but last if their devices have to be prepared. */
export function poolsOf(slices: readonly ResourceSlice[], rules: readonly DeviceTaintRule[]): readonly Pool[] {
  const specs = slices.map(({ spec }) => spec);
  const pools = [...groupBy(specs, ({ driver, pool }) => `${driver} ${pool.name}`)]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, all]) => poolOf(all, rules));
  const isSlow = ({ offers }: Pool): boolean => offers.some(({ device }) => device.bindingConditions?.length);
  return [...pools.filter((pool) => !isSlow(pool)), ...pools.filter(isSlow)];
}

function poolOf(all: readonly ResourceSliceSpec[], rules: readonly DeviceTaintRule[]): Pool {
  const { driver, pool } = all.reduce((a, b) => (b.pool.generation > a.pool.generation ? b : a));
  const specs = all.filter((spec) => spec.pool.generation === pool.generation);
  const amounts = (set: string, counters: Readonly<Record<string, CounterRequirement>> = {}) =>
    Object.entries(counters).map(
      ([name, { value = '0' }]) => [`${driver} ${pool.name} ${set} ${name}`, amountOf(value)] as const,
    );
  const sets = specs.flatMap(({ sharedCounters = [] }) => sharedCounters);
  const counters = new Map<string, number>(sets.flatMap((set) => amounts(set.name, set.counters)));
  const offers = specs.flatMap((spec) =>
    (spec.devices ?? []).map((device): Offer => {
      const consumes = new Map(device.consumesCounters?.flatMap((one) => amounts(one.counterSet, one.counters)));
      const id = { driver, pool: pool.name, device: device.name };
      const taints = (): readonly DeviceTaint[] => [...(device.taints ?? []), ...taintsByRules(rules, id)];
      return { ...id, device, taints, reach: spec.perDeviceNodeSelection ? device : spec, consumes };
    }),
  );
  if (specs.length !== pool.resourceSliceCount) return { offers, counters, flaw: 'incomplete' };
  const isInvalid =
    repeats(offers.map(({ device }) => device.name)).includes(true) ||
    repeats(sets.map(({ name }) => name)).includes(true) ||
    offers.some(({ consumes }) => [...consumes.keys()].some((name) => !counters.has(name)));
  return { offers, counters, flaw: isInvalid ? 'invalid' : undefined };
}

/** Returns an attribute or a capacity. A name without a domain is in the domain of the driver. */
export function lookUp<T>(entries: Readonly<Record<string, T>> = {}, driver: string, name: string): T | undefined {
  const short = name.startsWith(`${driver}/`) ? name.slice(driver.length + 1) : name;
  return ownOf(entries, short) ?? ownOf(entries, `${driver}/${short}`);
}
