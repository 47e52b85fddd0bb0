import type { Random } from '../../base/random.ts';
import { defineKind } from '../api/define-kind.ts';
import { serviceUnavailable } from '../errors.ts';
import { bytesForStore, objectFromStore } from '../registry/stored-form.ts';
import { objectMeta } from '../scheme/meta-v1.ts';
import { bytes, type Infer, kind, message, text } from '../scheme/shapes.ts';
import type { LeaderFence } from '../store/leader-fence.ts';
import type { ObjectStore, StoreCall, StoredValue } from '../store/object-store.ts';
import {
  freePort,
  isWithin,
  type PortRange,
  parsePortRange,
  portRangeText,
  portsOfBits,
  portsToBits,
} from './port-range.ts';

const rangeAllocation = kind(
  'io.k8s.api.core.v1.RangeAllocation',
  { group: '', version: 'v1', kind: 'RangeAllocation' },
  'Records the allocated ports or addresses of a range.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata.'),
    range: text(2, 'Range that is allocated from.'),
    data: bytes(3, 'Bitmap with one bit for each member of the range.'),
  },
);
type RangeAllocation = Infer<typeof rangeAllocation>;

const rangeAllocations = defineKind(rangeAllocation, { plural: 'rangeallocations', scope: 'Cluster' });

const CALL: StoreCall = { resource: { group: '', resource: 'serviceipallocations' } };
const ATTEMPTS = 100;

/** Thrown when a port cannot be allocated. `isFull` means that the range is exhausted. */
export class NoPort extends Error {
  override readonly name = 'NoPort';
  readonly isFull: boolean;
  constructor(why: string, isFull = false) {
    super(why);
    this.isFull = isFull;
  }
}

/**
 * Allocates node ports to Services. All allocations are one stored object, which kube-apiserver uses too, and it is
 * updated by compare-and-swap.
 */
export class NodePorts {
  readonly range: PortRange;
  readonly #store: ObjectStore;
  readonly #random: Random;
  readonly #key: string;
  /** Serializes this server's changes, so that they do not conflict with each other. */
  #last: Promise<unknown> = Promise.resolve();

  constructor(store: ObjectStore, range: PortRange, random: Random) {
    this.#random = random;
    this.#store = store;
    this.#key = `${store.prefix}/ranges/servicenodeports`;
    this.range = range;
  }

  /**
   * Allocates all the ports or none; 0 means any port. `refuse` creates the error for the port at an index. Errors:
   * that error, or ApiError from the store.
   */
  take(wanted: readonly number[], refuse: (index: number, why: NoPort) => Error): Promise<readonly number[]> {
    return this.#change((used) => {
      const given = [...wanted];
      for (const [i, port] of wanted.entries()) {
        if (port === 0) continue;
        if (!isWithin(this.range, port)) throw refuse(i, new NoPort(outOf(this.range)));
        if (used.has(port)) throw refuse(i, new NoPort('provided port is already allocated'));
        used.add(port);
      }
      for (const [i, port] of wanted.entries()) {
        if (port !== 0) continue;
        const free = freePort(this.range, used, this.#random);
        if (free === undefined) throw refuse(i, new NoPort('range is full', true));
        used.add(free);
        given[i] = free;
      }
      return given;
    });
  }

  async release(ports: readonly number[]): Promise<void> {
    if (ports.length === 0) return;
    await this.#change((used) => {
      for (const port of ports) used.delete(port);
    });
  }

  /** Takes ports that Services hold without a record, and frees those that nothing holds. */
  async repair(held: readonly number[], leaked: readonly number[], leader?: LeaderFence): Promise<void> {
    if (held.length === 0 && leaked.length === 0) return;
    await this.#change(
      (used) => {
        for (const port of held) if (isWithin(this.range, port)) used.add(port);
        for (const port of leaked) used.delete(port);
      },
      { ...CALL, leader },
    );
  }

  /** Returns the ports that are allocated at the moment. */
  async used(): Promise<ReadonlySet<number>> {
    return this.#portsOf((await this.#store.get(this.#key, CALL)).value);
  }

  #change<T>(change: (used: Set<number>) => T, call = CALL): Promise<T> {
    const result = this.#last.then(() => this.#write(change, call));
    this.#last = result.catch(() => undefined);
    return result;
  }

  async #write<T>(change: (used: Set<number>) => T, call: StoreCall): Promise<T> {
    let { value: stored } = await this.#store.get(this.#key, CALL);
    for (let attempt = 1; ; attempt++) {
      const used = this.#portsOf(stored);
      const before = portsToBits(this.range, used);
      const answer = change(used);
      const data = portsToBits(this.range, used);
      if (stored !== undefined && data.equals(before)) return answer;
      const object: RangeAllocation = {
        apiVersion: 'v1',
        kind: 'RangeAllocation',
        metadata: {},
        range: portRangeText(this.range),
        data: data.toString('base64'),
      };
      const value = bytesForStore(rangeAllocations, object);
      const written =
        stored === undefined
          ? await this.#store.create(this.#key, value, 0, call)
          : await this.#store.update(this.#key, value, stored.revision, 0, call);
      if (written.done) return answer;
      if (attempt === ATTEMPTS) throw serviceUnavailable('node port allocations are changing too often');
      stored = written.current;
    }
  }

  /** Ports outside this server's range are forgotten: the range has been changed. */
  #portsOf(stored: StoredValue | undefined): Set<number> {
    if (stored === undefined) return new Set();
    const object = objectFromStore(rangeAllocations, rangeAllocations, stored.value, stored.revision);
    const { range: text = '', data = '' } = object as RangeAllocation;
    const range = parsePortRange(text);
    if (range === undefined) return new Set();
    const ports = portsOfBits(range.first, Buffer.from(data, 'base64'));
    return new Set([...ports].filter((port) => isWithin(this.range, port)));
  }
}

const outOf = (range: PortRange): string =>
  `provided port is not in the valid range. The range of valid ports is ${portRangeText(range)}`;
