import { utf8Bytes } from '../base/bytes.ts';
import type { Random } from '../base/random.ts';
import { isDamage } from './archive-error.ts';
import { type Address, NO_OWNER, seal, unseal } from './format/envelope.ts';
import type { ArchiveKey } from './format/keys.ts';
import {
  type Base,
  folderOf,
  type Gap,
  gapName,
  parseBase,
  parseFiles,
  parseGap,
  parseSegment,
  parseTimeline,
  type Segment,
  segmentsFrom,
  TIMELINES,
  timelineName,
} from './format/names.ts';
import { decodeRecord, encodeRecord } from './format/records.ts';
import type { ObjectStore, Pieces } from './object-store.ts';

/** One linear history of one cluster. A restored cluster starts the next timeline. */
export interface Timeline {
  readonly number: number;
  /** Random, 16 hexadecimal digits. Every object of the timeline carries it. */
  readonly id: string;
  /** The cluster id and the incarnation of its founding, in hexadecimal. */
  readonly cluster: string;
  readonly createdMs: number;
  /** The number of the timeline that the cluster was restored from or diverged from; 0 for none. */
  readonly parent: number;
  /** Set if the store ignores conditional writes, so that a rival's record can replace this one. */
  readonly isReplaceable?: boolean;
  /** Set if the timeline's own record is unusable and this is the copy in a base. */
  readonly fault?: string;
}

const TIMELINE_FIELDS = {
  number: 'number',
  id: 'string',
  cluster: 'string',
  createdMs: 'number',
  parent: 'number',
} as const;

/** The key of the `meta` row in which a restore records the id of the timeline that it read. */
export const ORIGIN_ROW = utf8Bytes('backupOrigin');

/** The objects of a timeline, each list in the order of the names. */
export interface Listing {
  readonly timeline: Timeline;
  readonly bases: readonly Base[];
  readonly segments: readonly Segment[];
  readonly gaps: readonly Gap[];
}

/** Typed access to the objects at one URL. Methods fail with ArchiveError. */
export class Archive {
  readonly store: ObjectStore;
  readonly #keys: readonly ArchiveKey[];
  readonly #random: Random;

  /** With `keys`, the first encrypts and unencrypted objects are rejected. `random` must be fit for cryptography. */
  constructor(store: ObjectStore, options: { readonly keys: readonly ArchiveKey[]; readonly random: Random }) {
    this.store = store;
    this.#keys = options.keys;
    this.#random = options.random;
  }

  get isEncrypted(): boolean {
    return this.#keys.length > 0;
  }

  /** Returns all timelines, oldest first. A record that is missing or damaged is recovered from a base. */
  async timelines(): Promise<readonly Timeline[]> {
    const listed = (await this.store.list(TIMELINES)).flatMap(parseTimeline);
    const found = await Promise.all(listed.map((number) => this.#recorded(number)));
    // Numbers are consecutive, so the lowest unused one reveals a missing record.
    for (let number = 1; ; number++) {
      if (listed.includes(number)) continue;
      const recovered = await this.#fromBase(number, `${timelineName(number)} is missing`);
      if (recovered === undefined) return found.sort((a, b) => a.number - b.number);
      found.push(recovered);
    }
  }

  /**
   * Tries to create a timeline, and returns the one that has the number afterwards, which may be a rival's. The record
   * is written twice, and only a store that ignores conditional writes keeps the second.
   */
  async claim(wanted: Omit<Timeline, 'id'>): Promise<Timeline> {
    const id = Buffer.from(this.#random.bytes(8)).toString('hex');
    const address = { name: timelineName(wanted.number), owner: NO_OWNER };
    await this.#write(address, [encodeRecord({ ...wanted, id })]);
    await this.#write(address, [encodeRecord({ ...wanted, id, isReplaceable: true })]);
    return this.#recorded(wanted.number);
  }

  /** Lists a timeline. If `since` selects a base, the result is as if everything before that base had been pruned. */
  async list(timeline: Timeline, since?: (bases: readonly Base[]) => Base | undefined): Promise<Listing> {
    // A writer creates a gap, then the segments that lead to a base, then the base. Listing in the opposite order
    // never shows an object without those that it depends on.
    const bases = await this.bases(timeline);
    const from = since?.(bases)?.index ?? 0;
    const segments = await this.segments(timeline, from);
    const gaps = (await this.store.list(folderOf(timeline.number, 'gap'))).flatMap(parseGap);
    if (from > 0) gaps.unshift({ name: gapName(timeline.number, 1, from), first: 1, last: from });
    return { timeline, bases: bases.filter(({ index }) => index >= from), segments, gaps };
  }

  async bases({ number }: Pick<Timeline, 'number'>): Promise<readonly Base[]> {
    return (await this.store.list(folderOf(number, 'base'))).flatMap(parseBase);
  }

  /** Returns the segments that end at `index` or later. */
  async segments({ number }: Timeline, index: number): Promise<readonly Segment[]> {
    return (await this.store.list(folderOf(number, 'log'), segmentsFrom(number, index))).flatMap(parseSegment);
  }

  /** Returns the names of the archived sets of certificates and keys, oldest first. */
  async fileSets({ number }: Timeline): Promise<readonly string[]> {
    return (await this.store.list(folderOf(number, 'files'))).flatMap(parseFiles);
  }

  recordGap(timeline: Timeline, { first, last }: Omit<Gap, 'name'>): Promise<void> {
    return this.write(timeline, gapName(timeline.number, first, last), []);
  }

  write(timeline: Timeline, name: string, chunks: Pieces): Promise<void> {
    return this.#write({ name, owner: timeline.id }, chunks);
  }

  /** Yields the verified chunks of an object. */
  read(timeline: Timeline, name: string): AsyncGenerator<Buffer, void> {
    return unseal({ name, owner: timeline.id }, this.store.get(name), this.#keys);
  }

  readAll(timeline: Timeline, name: string): Promise<readonly Buffer[]> {
    return this.#readAll({ name, owner: timeline.id });
  }

  async #recorded(number: number): Promise<Timeline> {
    const name = timelineName(number);
    try {
      const [record] = await this.#readAll({ name, owner: NO_OWNER });
      return decodeRecord(name, record, TIMELINE_FIELDS);
    } catch (error) {
      const recovered = isDamage(error) ? await this.#fromBase(number, error.message) : undefined;
      if (recovered === undefined) throw error;
      return recovered;
    }
  }

  async #fromBase(number: number, fault: string): Promise<Timeline | undefined> {
    const name = (await this.bases({ number })).at(-1)?.name;
    if (name === undefined) return undefined;
    for await (const record of unseal({ name, owner: undefined }, this.store.get(name), this.#keys)) {
      const { id, cluster, createdMs, parent } = decodeRecord(name, record, TIMELINE_FIELDS);
      return { number, id, cluster, createdMs, parent, fault };
    }
    return undefined;
  }

  #write(address: Address, chunks: Pieces): Promise<void> {
    return this.store.put(address.name, seal(address, chunks, { key: this.#keys[0], random: this.#random }));
  }

  async #readAll(address: Address): Promise<readonly Buffer[]> {
    const chunks: Buffer[] = [];
    for await (const chunk of unseal(address, this.store.get(address.name), this.#keys)) chunks.push(chunk);
    return chunks;
  }
}
