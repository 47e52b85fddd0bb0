import { type Features, isAvailable } from '../../../../apiserver/scheme/features.ts';
import type { Gate } from '../../../../apiserver/scheme/gates.ts';
import { Prng } from '../../../../base/prng.ts';
import type { Body } from '../../storage/kit.ts';
import { allocatedClaim, claim, type DeviceCluster, DRIVER, selecting, times } from './kit.ts';

const NODES = [
  { metadata: { name: 'n0', labels: { rack: 'a' } }, status: { declaredFeatures: ['DRAOptionalNodeOperations'] } },
  { metadata: { name: 'n1', labels: { rack: 'b' } }, status: {} },
];
const inRacks = (...values: string[]) => ({
  nodeSelector: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'rack', operator: 'In', values }] }] },
});
const REACHES = [
  { nodeName: 'n0' },
  { nodeName: 'n1' },
  { allNodes: true },
  { allNodes: true },
  inRacks('a'),
  inRacks('a', 'b'),
  inRacks('b', 'a'),
  {
    nodeSelector: {
      nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'NotIn', values: ['n2'] }] }],
    },
  },
];
const OWN = `device.attributes["${DRIVER}"]`;
const SELECTORS = [
  `device.driver == "${DRIVER}"`,
  `${OWN}.?numa.orValue(0) == 0`,
  `has(${OWN}.numa) && ${OWN}.numa != 0`,
  `has(${OWN}.link) && ${OWN}.link != [1, 2]`,
  `!("memory" in device.capacity["${DRIVER}"]) || device.capacity["${DRIVER}"].memory.isLessThan(quantity("8Gi"))`,
];
const FAILING_SELECTORS = [`${OWN}.link == 1`, `${OWN}.numa`];
const SCALARS = [{ int: 1 }, { int: 2 }, { string: '1' }, { bool: true }, { version: '1.0.0' }, { version: '1.0.0+b' }];
const LISTS = [
  { ints: [1, 2] },
  { ints: [2, 3] },
  { ints: [3, 1] },
  { strings: ['1', '2'] },
  { bools: [true] },
  { versions: ['1.0.0'] },
];
const POLICIES = [
  undefined,
  { default: '1', validValues: ['1', '4'] },
  { default: '2', validRange: { min: '2' } },
  { default: '1', validRange: { min: '1', step: '2', max: '5' } },
  { default: '0', validRange: { min: '0', step: '1024' } },
];
const FRACTIONAL = { default: '500m', validRange: { min: '500m', step: '250m' } };
const TOLERATIONS = [
  { operator: 'Exists' },
  { key: 'a', operator: 'Exists', effect: 'NoSchedule' },
  { key: 'a', operator: 'Equal', value: 'x' },
  { operator: 'Equal', value: 'x' },
];

/** Draws small clusters. Each uses a few features heavily, because with all of them hardly any claim would fit. */
export class ClusterDraw {
  readonly #random: Prng;
  readonly #features: Features;
  readonly #topics = new Map<string, boolean>();

  constructor(seed: number, features: Features) {
    this.#random = new Prng(seed);
    this.#features = features;
  }

  cluster(): DeviceCluster {
    const slices = this.#some(1, 3, (i) => this.#pool(`p${2 - i}`)).flat();
    const classes = ['any', 'other'].map((name) => ({
      metadata: { name },
      spec: { ...(name === 'other' && this.#selectors()), config: this.#configs() },
    }));
    const results = slices.flatMap(({ spec }) => this.#results(spec));
    const allocated = results.map((result, i) => allocatedClaim(`other${i}`, [result]));
    return { nodes: NODES, classes, slices, allocated, claims: this.#some(1, 2, (i) => this.#claim(`c${i}`)) };
  }

  /** Decides whether to use a topic here. One whose gate is off is rare, and stands for objects that were stored before. */
  #uses(topic: string, probability: number, gate?: Gate): boolean {
    const isOn = gate === undefined || isAvailable(this.#features, { gate });
    if (!this.#topics.has(topic)) this.#topics.set(topic, this.#random.chance(isOn ? 0.4 : 0.04));
    return this.#topics.get(topic) === true && this.#random.chance(probability);
  }

  #some<T>(min: number, max: number, create: (i: number) => T): T[] {
    return times(this.#random.between(min, max), create);
  }

  /** Returns entries with a name that has the driver's domain, lacks it, or both. */
  #named(name: string, draw: () => unknown): object {
    if (this.#uses('names', 0.05)) return { [`${DRIVER}/${name}`]: draw(), [name]: draw() };
    return { [this.#uses('names', 0.5) ? `${DRIVER}/${name}` : name]: draw() };
  }

  #pool(name: string): Body[] {
    const driver = this.#uses('drivers', 0.3) ? 'fpga.example.com' : DRIVER;
    const generations = this.#uses('flaws', 0.3) ? [2, 1] : [1];
    return generations.flatMap((generation) => {
      const hasCounters = this.#uses('counters', 0.8, 'DRAPartitionableDevices');
      const specs = this.#some(1, 2, (i) => this.#deviceSlice(this.#uses('flaws', 0.2) ? 0 : i, { hasCounters }));
      if (hasCounters) specs.push(...times(this.#uses('flaws', 0.1) ? 2 : 1, () => this.#counterSlice()));
      const miscount = this.#uses('flaws', 0.2) ? this.#random.pick([-1, 1]) : 0;
      const pool = { name, generation, resourceSliceCount: Math.max(1, specs.length + miscount) };
      return specs.map((spec, i) => ({
        metadata: { name: `${name}-${generation}-${9 - i}` },
        spec: { driver, pool, ...spec },
      }));
    });
  }

  #counterSlice(): object {
    const sharedCounters = ['a', 'b'].map((name) => ({
      name,
      counters: { x: this.#counter(2, 6), y: this.#counter(2, 6) },
    }));
    return { ...this.#random.pick(REACHES), sharedCounters };
  }

  #counter(min: number, max: number): object {
    return { value: this.#uses('flaws', 0.01) ? '-1' : `${this.#random.between(min, max)}` };
  }

  #deviceSlice(index: number, { hasCounters }: { readonly hasCounters: boolean }): object {
    const random = this.#random;
    const isPerDevice = this.#uses('per device', 0.5, 'DRAPartitionableDevices');
    const devices = this.#some(1, 5, (i) => {
      const device = this.#device(`d${index}${i}`);
      if (hasCounters && random.chance(0.8)) {
        const counterSet = this.#uses('flaws', 0.03) ? 'unknown' : random.pick(['a', 'b']);
        const counters = { x: this.#counter(0, 3), ...(random.chance(0.5) && { y: this.#counter(1, 2) }) };
        device.consumesCounters = [{ counterSet, counters }];
      }
      return isPerDevice ? { ...device, ...random.pick(REACHES) } : device;
    });
    return {
      devices,
      ...(isPerDevice ? { perDeviceNodeSelection: true } : random.pick(REACHES)),
      ...(this.#uses('skipping', 0.3, 'DRAOptionalNodeOperations') && { skipNodeOperations: ['*'] }),
    };
  }

  #device(name: string): Body {
    const random = this.#random;
    const link = () => random.pick<object>(this.#uses('lists', 0.7, 'DRAListTypeAttributes') ? LISTS : SCALARS);
    const numa = this.#named('numa', () => ({ int: random.between(0, 2) }));
    const device: Body = { name, attributes: { ...numa, ...(random.chance(0.9) && this.#named('link', link)) } };
    if (this.#uses('sharing', 0.7, 'DRAConsumableCapacity')) device.allowMultipleAllocations = true;
    const lanes = () => {
      const policy = this.#uses('fractions', 0.5, 'DRAFractionalCapacityRange') ? FRACTIONAL : random.pick(POLICIES);
      return { value: random.pick(['5', '8', '2048']), requestPolicy: device.allowMultipleAllocations && policy };
    };
    if (random.chance(0.9)) device.capacity = this.#named('lanes', lanes);
    if (random.chance(0.3)) device.capacity = { ...device.capacity, memory: { value: random.pick(['4Gi', '8Gi']) } };
    if (this.#uses('taints', 0.4, 'DRADeviceTaints')) {
      const effect = random.pick(['NoSchedule', 'NoExecute', 'None']);
      device.taints = [{ key: random.pick(['a', 'b']), value: random.pick(['x', 'y']), effect }];
    }
    if (this.#uses('binding', 0.2, 'DRADeviceBindingConditions')) {
      device.bindingConditions = ['Attached'];
      device.bindingFailureConditions = ['Broken'];
    }
    if (this.#uses('binding', 0.1, 'DRADeviceBindingConditions')) device.bindsToNode = true;
    return device;
  }

  #results({ driver, pool, devices = [] }: Body): object[] {
    return devices.flatMap(({ name, allowMultipleAllocations = false }: Body) => {
      if (!this.#random.chance(0.2)) return [];
      const result = { driver, pool: pool.name, device: name, adminAccess: this.#uses('admin', 0.3) };
      // A driver may have changed allowMultipleAllocations after the allocation.
      const isShare = this.#random.chance(allowMultipleAllocations ? 0.9 : 0.1);
      const consumedCapacity = this.#named('lanes', () => this.#random.pick(['0', '2', '4']));
      return isShare ? this.#some(1, 2, (i) => ({ ...result, shareID: `${i}`, consumedCapacity })) : [result];
    });
  }

  #claim(name: string): Body {
    const random = this.#random;
    const requests = this.#some(random.chance(0.02) ? 0 : 1, 2, () =>
      this.#uses('alternatives', 0.6, 'DRAPrioritizedList')
        ? this.#some(1, 3, () => this.#request())
        : { ...this.#request(), ...(this.#uses('admin', 0.4) && { adminAccess: random.chance(0.8) }) },
    );
    const names = requests.flatMap((one, i) => [
      `r${i}`,
      ...(Array.isArray(one) ? one.map((_, j) => `r${i}/s${j}`) : []),
    ]);
    const someNames = () => names.filter(() => random.chance(0.4));
    const constraints = this.#some(0, this.#uses('constraints', 1) ? 3 : 1, () => {
      const type = this.#uses('distinct', 0.6, 'DRAConsumableCapacity') ? 'distinctAttribute' : 'matchAttribute';
      return { requests: someNames(), [type]: `${DRIVER}/${random.pick(['numa', 'link'])}` };
    });
    return claim(name, requests, {
      constraints,
      config: this.#configs().map((one) => ({ ...one, requests: someNames() })),
    });
  }

  #request(): object {
    const random = this.#random;
    const count = random.pick(this.#uses('extremes', 0.05) ? [32, 33, 2 ** 40] : [1, 1, 1, 2, 2, 3]);
    const request: Body = { deviceClassName: random.pick(['any', 'other']), count, ...this.#selectors() };
    if (this.#uses('all', 0.3)) Object.assign(request, { allocationMode: 'All', count: undefined });
    if (this.#uses('taints', 0.5, 'DRADeviceTaints')) request.tolerations = [random.pick(TOLERATIONS)];
    if (this.#uses('sharing', 0.7, 'DRAConsumableCapacity')) {
      const amounts = this.#uses('extremes', 0.2)
        ? ['-1', '10E', '1000001u', `${2n ** 63n - 1n}`]
        : ['0', '1', '1100m', '2', '3', '6'];
      const requests = this.#named('lanes', () => random.pick(amounts));
      request.capacity = { requests: random.chance(0.1) ? { ...requests, memory: '3Gi' } : requests };
    }
    return request;
  }

  #selectors(): object {
    if (!this.#uses('selectors', 0.6)) return {};
    if (isAvailable(this.#features, { gate: 'DRAListTypeAttributes' }) && this.#uses('lists', 0.3))
      return selecting(
        `has(${OWN}.link) && ${OWN}.link.includes(${this.#random.pick(['2', '"1"', 'semver("1.0.0")'])})`,
      );
    return selecting(this.#random.pick(this.#uses('extremes', 0.3) ? FAILING_SELECTORS : SELECTORS));
  }

  #configs(): object[] {
    const opaque = () => ({ opaque: { driver: DRIVER, parameters: { id: this.#random.between(0, 99) } } });
    return this.#uses('configs', 0.7) ? this.#some(1, 2, opaque) : [];
  }
}
