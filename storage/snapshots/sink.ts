import type { SnapshotMeta } from '../../raft/types.ts';
import type { BackendOp } from '../backend/backend.ts';
import { encodeHeader } from './format.ts';
import { SnapshotParser } from './parser.ts';
import { SnapshotError } from './snapshot-error.ts';

/** Receives the rows of an incoming snapshot. It is not used until the whole snapshot is verified. */
export interface SnapshotTarget {
  write(rows: readonly BackendOp[]): Promise<void>;
  /** Discards the written rows. */
  abandon(): Promise<void>;
}

/** A completely received and verified snapshot. */
export interface ReceivedSnapshot<T> {
  readonly meta: SnapshotMeta;
  readonly rows: number;
  readonly sizeBytes: number;
  readonly target: T;
}

interface Incoming<T> {
  readonly meta: SnapshotMeta;
  readonly parser: SnapshotParser;
  readonly target: T;
}

const NAME = 'the incoming snapshot';

/**
 * Receives the chunks of a snapshot and writes its rows to a target as they arrive. It handles one snapshot at a time:
 * offset 0 discards any previous one. Calls must not overlap.
 */
export class SnapshotSink<T extends SnapshotTarget> {
  readonly #clusterId: bigint;
  readonly #begin: () => Promise<T>;
  #incoming: Incoming<T> | undefined;
  #nextOffset = 0;

  /** Snapshots from a cluster other than `clusterId` are rejected. */
  constructor(options: { readonly clusterId: bigint; readonly begin: () => Promise<T> }) {
    this.#clusterId = options.clusterId;
    this.#begin = options.begin;
  }

  /** The snapshot that is arriving. */
  get meta(): SnapshotMeta | undefined {
    return this.#incoming?.meta;
  }

  /** Where the next chunk must begin. */
  get nextOffset(): number {
    return this.#nextOffset;
  }

  /**
   * Processes a chunk.
   * Errors: SnapshotError OUT_OF_ORDER if it is not the next chunk of the same snapshot; CORRUPT, FORMAT, WRONG_CLUSTER
   * or the target's error, after which the snapshot is abandoned.
   */
  async write(chunk: {
    readonly meta: SnapshotMeta;
    readonly offset: number;
    readonly data: Uint8Array;
  }): Promise<void> {
    if (chunk.offset === 0) await this.#start(chunk.meta);
    const incoming = this.#incoming;
    const isSame = incoming?.meta.index === chunk.meta.index && incoming.meta.term === chunk.meta.term;
    if (incoming === undefined || !isSame || chunk.offset !== this.#nextOffset)
      throw new SnapshotError('OUT_OF_ORDER', NAME, `a chunk at ${chunk.offset}, the next is ${this.#nextOffset}`);
    await this.#orAbandon(async () => {
      const blocks = incoming.parser.push(chunk.data);
      if (chunk.offset === 0) this.#assertExpected(incoming);
      for (const rows of blocks) await incoming.target.write(rows);
    });
    this.#nextOffset += chunk.data.length;
  }

  /** Verifies the snapshot after its last chunk. Errors: as for `write`; OUT_OF_ORDER if no chunk was received. */
  async finish(): Promise<ReceivedSnapshot<T>> {
    const incoming = this.#incoming;
    if (incoming === undefined) throw new SnapshotError('OUT_OF_ORDER', NAME, 'no chunk was received');
    const { header, rows, sizeBytes } = await this.#orAbandon(async () => {
      this.#assertExpected(incoming);
      return incoming.parser.finish();
    });
    this.#forget();
    return { meta: header.meta, rows, sizeBytes, target: incoming.target };
  }

  /** Discards the partially received snapshot. */
  async abandon(): Promise<void> {
    const target = this.#incoming?.target;
    this.#forget();
    await target?.abandon();
  }

  async #start(meta: SnapshotMeta): Promise<void> {
    await this.abandon();
    this.#incoming = { meta, parser: new SnapshotParser(NAME), target: await this.#begin() };
  }

  #forget(): void {
    this.#incoming = undefined;
    this.#nextOffset = 0;
  }

  async #orAbandon<R>(work: () => Promise<R>): Promise<R> {
    try {
      return await work();
    } catch (error) {
      await this.abandon();
      throw error;
    }
  }

  /** Checks the header, once it is received, against the cluster id and the announced position. */
  #assertExpected({ parser, meta: announced }: Incoming<T>): void {
    if (parser.header === undefined) return;
    const { clusterId, meta } = parser.header;
    if (clusterId !== this.#clusterId) {
      const detail = `it belongs to cluster ${clusterId.toString(16)}, not to ${this.#clusterId.toString(16)}`;
      throw new SnapshotError('WRONG_CLUSTER', NAME, detail);
    }
    const encode = (of: SnapshotMeta): Buffer => encodeHeader({ clusterId, meta: of }).bytes;
    if (!encode(meta).equals(encode(announced)))
      throw new SnapshotError('CORRUPT', NAME, `it is at index ${meta.index}, but was announced at ${announced.index}`);
  }
}
