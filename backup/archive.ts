import { utf8Bytes } from '../base/bytes.ts';
import type { Random } from '../base/random.ts';
import { ArchiveError, isUnreadable } from './archive-error.ts';
import { headOf, type Objects } from './chains.ts';
import { type Codec, THREADED_CODEC } from './format/codec.ts';
import {
  type Address,
  type ChunkPlace,
  NO_OWNER,
  newSecret,
  type PlacedChunk,
  type Secret,
  seal,
  unseal,
  unsealChunk,
  unsealPlaced,
  type VerifiedChunk,
  verified,
} from './format/envelope.ts';
import type { ArchiveKey } from './format/keys.ts';
import {
  type Base,
  type FileSet,
  folderOf,
  type Gap,
  gapName,
  type Point,
  parseBase,
  parseFiles,
  parseGap,
  parseIndex,
  parseRoot,
  parseSegment,
  parseTimeline,
  rootOf,
  type Segment,
  segmentsFrom,
  TIMELINES,
  timelineName,
} from './format/names.ts';
import { decodeRecord, encodeRecord } from './format/records.ts';
import { ARCHIVE_LIMITS } from './limits.ts';
import type { ObjectStore, Pieces } from './object-store.ts';

/** One linear history of one cluster. A restored cluster starts the next timeline. */
export interface Timeline {
  readonly number: number;
  /** Random, 16 hexadecimal digits. Every object of the timeline carries it. Empty if the timeline is unreadable. */
  readonly id: string;
  /** The cluster id and the incarnation of its founding, in hexadecimal. */
  readonly cluster: string;
  /** The ID of its `TimelineWriter`. Copies of a cluster's disks differ only in this. */
  readonly generation?: string | undefined;
  readonly createdMs: number;
  /** The number of the timeline that the cluster was restored from or diverged from; 0 for none. */
  readonly parent: number;
  /** Where the earlier timelines ended when this one began, by their ids. Release 0.2.0 omits it. */
  readonly heads?: Readonly<Record<string, Omit<Point, 'revision'>>> | undefined;
  /** The --restore-to with which declared members have begun the cluster, if they have. */
  readonly restoredTo?: string | undefined;
  /** Set if the store ignores conditional writes, so that a rival's record can replace this one. */
  readonly isReplaceable?: boolean;
  /** Set if the timeline's own record is unusable. The other fields are then from a base, if one is usable. */
  readonly fault?: string;
}

/** A generation of masters or a forced cluster, which writes only to timelines of its own. */
export interface TimelineWriter {
  readonly id: string;
  /** The id of the timeline that had its data when it began. */
  readonly parent: string | undefined;
  /** The ids of other timelines of its cluster, whose archives it may use too. */
  readonly related?: readonly string[] | undefined;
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

/** The key of the `meta` row in which declared members record `Timeline.restoredTo`. */
export const RESTORED_TO_ROW = utf8Bytes('backupRestoredTo');

export interface Listing extends Objects {
  readonly timeline: Timeline;
}

/** Returns the fields of a timeline that its record and its bases hold. */
export function recordOf(timeline: Timeline): Timeline {
  const { number, id, cluster, generation, createdMs, parent, heads, restoredTo } = timeline;
  return { number, id, cluster, generation, createdMs, parent, heads, ...(restoredTo !== undefined && { restoredTo }) };
}

export interface ArchiveOptions {
  /** The first key encrypts. With keys, unencrypted objects are rejected. */
  readonly keys: readonly ArchiveKey[];
  /** Must be fit for cryptography. */
  readonly random: Random;
  readonly codec?: Codec;
}

/** Typed access to the objects at one URL. Methods fail with ArchiveError. */
export class Archive {
  readonly store: ObjectStore;
  readonly #options: ArchiveOptions & { readonly codec: Codec };

  constructor(store: ObjectStore, options: ArchiveOptions) {
    this.store = store;
    this.#options = { codec: THREADED_CODEC, ...options };
  }

  get keys(): readonly ArchiveKey[] {
    return this.#options.keys;
  }

  get isEncrypted(): boolean {
    return this.#options.keys.length > 0;
  }

  /** The public id of the key that encrypts, in hexadecimal, or ''. */
  get keyId(): string {
    return this.#options.keys[0]?.id.toString('hex') ?? '';
  }

  /** Returns this archive as it appears once the earlier keys are gone. */
  withFirstKey(): Archive {
    return new Archive(this.store, { ...this.#options, keys: this.#options.keys.slice(0, 1) });
  }

  /** Returns all timelines, oldest first. Only the newest must open with the keys. */
  async timelines(): Promise<readonly Timeline[]> {
    const numbers = new Set((await this.store.list(TIMELINES)).flatMap(parseTimeline));
    // Records expire before the objects of their timelines, so look for folders at the unused numbers.
    for (let number = 1; ; number++) {
      if (numbers.has(number)) continue;
      const [next] = (await this.store.list('', rootOf(number), 1)).flatMap(parseRoot);
      if (next === undefined) break;
      numbers.add(next);
      number = Math.max(number, next);
    }
    const sorted = [...numbers].sort((a, b) => a - b);
    return Promise.all(sorted.map((number) => this.#recorded(number, { isNewest: number === sorted.at(-1) })));
  }

  /** Returns the id in a timeline's record: undefined if that is missing, and '' if it is unreadable. */
  recordedId(number: number): Promise<string | undefined> {
    return this.#readTimeline(timelineName(number), NO_OWNER).then(
      ({ id }) => id,
      (error: unknown) => {
        if (!isUnreadable(error)) throw error;
        return error.code === 'MISSING' ? undefined : '';
      },
    );
  }

  /**
   * Tries to create a timeline, and returns the one that has the number afterwards, which may be a rival's. The record
   * is written twice, and only a store that ignores conditional writes keeps the second.
   */
  async claim(wanted: Omit<Timeline, 'id'>): Promise<Timeline> {
    const id = Buffer.from(this.#options.random.bytes(8)).toString('hex');
    const address = { name: timelineName(wanted.number), owner: NO_OWNER };
    await this.#write(address, [encodeRecord({ ...wanted, id })]);
    await this.#write(address, [encodeRecord({ ...wanted, id, isReplaceable: true })]);
    return this.#recorded(wanted.number, { isNewest: true });
  }

  /** Writes the record of a timeline again, if it is missing. */
  renew(timeline: Timeline): Promise<void> {
    return this.#write({ name: timelineName(timeline.number), owner: NO_OWNER }, [encodeRecord(recordOf(timeline))]);
  }

  /** Lists a timeline. If `since` selects a base, the result is as if everything before that base had been pruned. */
  async list(timeline: Timeline, since?: (bases: readonly Base[]) => Base | undefined): Promise<Listing> {
    // A writer creates a gap, then the segments that lead to a base, then the base. Listing in the opposite order
    // never shows an object without those that it depends on.
    const bases = await this.bases(timeline);
    const from = since?.(bases)?.index ?? 0;
    const segments = await this.segments(timeline, from);
    const gaps = await this.gaps(timeline);
    if (from > 0) gaps.unshift({ name: gapName(timeline.number, 1, from), first: 1, last: from });
    return { timeline, bases: bases.filter(({ index }) => index >= from), segments, gaps };
  }

  async bases({ number }: Pick<Timeline, 'number'>): Promise<readonly Base[]> {
    return (await this.store.list(folderOf(number, 'base'))).flatMap(parseBase);
  }

  /** Returns the segments that end at `index` or later. */
  async segments({ number }: Pick<Timeline, 'number'>, index: number): Promise<readonly Segment[]> {
    return (await this.store.list(folderOf(number, 'log'), segmentsFrom(number, index))).flatMap(parseSegment);
  }

  async gaps({ number }: Timeline): Promise<Gap[]> {
    return (await this.store.list(folderOf(number, 'gap'))).flatMap(parseGap);
  }

  async indexes({ number }: Timeline): Promise<readonly Segment[]> {
    return (await this.store.list(folderOf(number, 'index'))).flatMap(parseIndex);
  }

  /** Returns the newest object of a timeline. */
  async head(timeline: Timeline): Promise<Point | undefined> {
    const bases = await this.bases(timeline);
    return headOf({ bases, segments: await this.segments(timeline, bases.at(-1)?.index ?? 0) });
  }

  /** Returns the archived sets of certificates and keys, oldest first. */
  async fileSets({ number }: Timeline): Promise<readonly FileSet[]> {
    return (await this.store.list(folderOf(number, 'files'))).flatMap(parseFiles);
  }

  recordGap(timeline: Timeline, { first, last }: Omit<Gap, 'name'>): Promise<void> {
    return this.write(timeline, gapName(timeline.number, first, last), []);
  }

  write(timeline: Timeline, name: string, chunks: Pieces): Promise<void> {
    return this.#write({ name, owner: timeline.id }, chunks);
  }

  /** Stores an object that the caller seals, for example on another thread. */
  writeSealed(
    name: string,
    sealed: (secret: Secret | undefined) => AsyncIterable<readonly Uint8Array[]>,
  ): Promise<void> {
    return this.store.put(name, flat(sealed(newSecret(this.#options.keys[0], this.#options.random))));
  }

  /** Yields the verified chunks of an object. */
  async *read(timeline: Timeline, name: string): AsyncGenerator<Buffer, void> {
    for await (const { expand } of this.verify(timeline, name, this.store.get(name))) yield await expand();
  }

  /** Like `read`, for a caller that downloads the object and decompresses its chunks. */
  async *verify(
    timeline: Timeline,
    name: string,
    stored: AsyncIterable<Uint8Array>,
  ): AsyncGenerator<VerifiedChunk, void> {
    if (timeline.id === '') throw new ArchiveError('DAMAGED', `timeline ${timeline.number}: ${timeline.fault}`);
    yield* verified({ name, owner: timeline.id }, stored, this.#options);
  }

  /** Like `read`, with the places that `readChunk` takes. */
  readPlaced({ id }: Timeline, name: string): AsyncGenerator<PlacedChunk, void> {
    return unsealPlaced({ name, owner: id }, this.store.get(name), this.#options);
  }

  readChunk({ id }: Timeline, name: string, place: ChunkPlace): Promise<Buffer> {
    return unsealChunk({ name, owner: id }, { place, get: (range) => this.store.get(name, range) }, this.#options);
  }

  readAll(timeline: Timeline, name: string): Promise<readonly Buffer[]> {
    return collect(this.read(timeline, name));
  }

  /** Reads an object to its end. */
  async check(timeline: Timeline, name: string, onBytes?: (bytes: number) => void): Promise<void> {
    for await (const chunk of this.read(timeline, name)) onBytes?.(chunk.length);
  }

  /** Returns a timeline from its record, or else from one of its newest bases. */
  async #recorded(number: number, { isNewest }: { readonly isNewest: boolean }): Promise<Timeline> {
    const errors: ArchiveError[] = [];
    const attempt = (name: string, owner?: string): Promise<Timeline | undefined> =>
      this.#readTimeline(name, owner).catch((error: unknown) => {
        if (!isUnreadable(error)) throw error;
        errors.push(error);
        return undefined;
      });
    const own = await attempt(timelineName(number), NO_OWNER);
    if (own !== undefined) return own;
    const fault = errors[0]?.message ?? '';
    const bases = await this.bases({ number });
    for (const { name } of bases.slice(-ARCHIVE_LIMITS.basesTried).reverse()) {
      const copy = await attempt(name);
      if (copy !== undefined) return { ...recordOf(copy), number, fault };
    }
    const wrongKey = errors.find(({ code }) => code === 'KEY');
    if (isNewest && wrongKey !== undefined && !(await this.#hasKeyOfLog(number, bases))) throw wrongKey;
    return { number, id: '', cluster: 'unknown', createdMs: 0, parent: 0, fault };
  }

  /** Reports whether the newest segment opens. The keys are then right, and the bases that had them are damaged. */
  async #hasKeyOfLog(number: number, bases: readonly Base[]): Promise<boolean> {
    const name = (await this.segments({ number }, bases.at(-1)?.index ?? 0)).at(-1)?.name;
    if (name === undefined) return false;
    return firstOf(unseal({ name, owner: undefined }, this.store.get(name), this.#options)).then(
      () => true,
      (error: unknown) => (isUnreadable(error) ? false : Promise.reject(error)),
    );
  }

  async #readTimeline(name: string, owner: string | undefined): Promise<Timeline> {
    const chunks = unseal({ name, owner }, this.store.get(name), this.#options);
    // Only the start of a base is read.
    const record = owner === undefined ? await firstOf(chunks) : (await collect(chunks))[0];
    return decodeRecord(name, record, TIMELINE_FIELDS);
  }

  #write(address: Address, chunks: Pieces): Promise<void> {
    // The record of a timeline is too small to compress.
    const codec = address.owner === NO_OWNER ? undefined : this.#options.codec;
    return this.writeSealed(address.name, (secret) => seal(address, chunks, { secret, codec }));
  }
}

async function* flat<T>(groups: AsyncIterable<readonly T[]>): AsyncGenerator<T, void> {
  for await (const group of groups) yield* group;
}

export async function collect<T>(source: AsyncIterable<T>): Promise<readonly T[]> {
  const items: T[] = [];
  for await (const item of source) items.push(item);
  return items;
}

export async function firstOf<T>(source: AsyncIterable<T>): Promise<T | undefined> {
  for await (const item of source) return item;
  return undefined;
}
