import { join } from 'node:path';
import { memoryBackend, type ReplayBackend, type ReplaySpace } from '../../backup/read/replay-space.ts';
import { messageOf } from '../../base/error-message.ts';
import { sizeText } from '../../base/size-text.ts';
import { DiskError } from '../../io/interfaces.ts';
import { MemoryGauge } from '../../io/memory-gauge.ts';
import { planMemory } from '../../io/memory-plan.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import { freeDiskBytes, isInMemory } from '../../io/node/free-space.ts';
import { memoryLimitBytes, processMemory } from '../../io/node/memory.ts';
import { openScratch, scratchParent } from '../../io/node/scratch.ts';
import type { BackendOp } from '../../storage/backend/backend.ts';
import { packedStore } from '../../storage/backend/packed.ts';
import { piecesOf } from '../../storage/backend/pieces.ts';
import { rocksStore } from '../../storage/backend/rocks.ts';
import { RESTORE_ORDER } from '../../storage/machine/machine.ts';

const MIB = 1024 * 1024;
/** A store stays in memory up to this part of the memory limit, and at most this size. */
const MEMORY_SHARE = 1 / 32;
const MAX_MEMORY_BYTES = 256 * MIB;
/** The memory of a row in memory besides its bytes. */
const ROW_BYTES = 200;
/** The disk is checked after this many bytes. It keeps the reserve, because a member's log may be on it. */
const CHECK_BYTES = 16 * MIB;
const RESERVE_BYTES = 256 * MIB;
/** Files on a tmpfs count as memory, and may take this part of it. */
const TMPFS_SHARE = 1 / 4;

/** Returns the space that keeps a small store in memory, and a larger one in a private directory in `parent`. */
export function replaySpace(parent?: string): ReplaySpace {
  const limitBytes = memoryLimitBytes();
  return {
    memoryLimitBytes: limitBytes,
    async open(leastBytes) {
      const backend = new GrowingBackend(await memoryBackend(), { parent, limitBytes });
      await backend.reserve(leastBytes).catch(async (error: unknown) => {
        await backend.close();
        throw error;
      });
      return backend;
    },
  };
}

interface Place {
  readonly parent: string | undefined;
  readonly limitBytes: number;
}

/** A backend that moves from memory to RocksDB when it has grown. A write must not overlap another call. */
class GrowingBackend implements ReplayBackend {
  readonly #place: Place;
  /** V8 would let the buffers of a replay exceed a small limit. */
  readonly #gauge: MemoryGauge;
  #backend: ReplayBackend;
  #scratch: { readonly path: string; remove(): Promise<void> } | undefined;
  #writtenBytes = 0;
  #nextCheckBytes = 0;

  constructor(inMemory: ReplayBackend, place: Place) {
    this.#backend = inMemory;
    this.#place = place;
    this.#gauge = new MemoryGauge(processMemory, place.limitBytes);
  }

  write: ReplayBackend['write'] = async (ops) => {
    const bytes = this.#sizeOf(ops);
    await this.reserve(bytes);
    this.#writtenBytes += bytes;
    await this.#backend.write(ops);
    this.#gauge.passed(bytes);
  };

  getMany: ReplayBackend['getMany'] = async (space, keys) => {
    const values = await this.#backend.getMany(space, keys);
    this.#gauge.passed(values.reduce((sum, value) => sum + (value?.length ?? 0), 0));
    return values;
  };

  view: ReplayBackend['view'] = (options) => {
    const view = this.#backend.view(options);
    return {
      close: () => view.close(),
      scan: async (space, range) => {
        const rows = await view.scan(space, range);
        this.#gauge.passed(rows.reduce((sum, { value }) => sum + value.length, 0));
        return rows;
      },
    };
  };

  async close(): Promise<void> {
    // The files are deleted next, so a failed flush does not matter.
    await this.#backend.close().catch(() => undefined);
    await this.#scratch?.remove();
  }

  /** Makes sure that `bytes` more can be written. Errors: DiskError. */
  async reserve(bytes: number): Promise<void> {
    const totalBytes = this.#writtenBytes + bytes;
    if (this.#scratch === undefined) {
      if (totalBytes > Math.min(MAX_MEMORY_BYTES, MEMORY_SHARE * this.#place.limitBytes)) await this.#move(totalBytes);
    } else if (totalBytes >= this.#nextCheckBytes) await this.#assertSpace(this.#scratch.path, bytes);
  }

  #sizeOf(ops: readonly BackendOp[]): number {
    const rowBytes = this.#scratch === undefined ? ROW_BYTES : 0;
    return ops.reduce((sum, op) => sum + rowBytes + op.key.length + (op.op === 'put' ? op.value.length : 0), 0);
  }

  async #move(neededBytes: number): Promise<void> {
    const parent = this.#place.parent ?? scratchParent();
    this.#scratch = await openScratch(parent, { outlivesHandledSignals: true }).catch((error: unknown) => {
      throw new DiskError('IO', parent, `cannot hold the archived store (${messageOf(error)})${this.#advice}`);
    });
    await this.#assertSpace(this.#scratch.path, neededBytes);
    const store = rocksStore(nodeDisk, { maxCacheBytes: planMemory(this.#place.limitBytes).bufferBytes });
    const view = this.#backend.view();
    this.#backend = await packedStore(store, () => undefined).open(join(this.#scratch.path, 'backend'));
    for (const space of RESTORE_ORDER)
      for await (const rows of piecesOf(view, space))
        await this.#backend.write(rows.map((row) => ({ op: 'put', space, ...row })));
    await view.close();
  }

  async #assertSpace(path: string, neededBytes: number): Promise<void> {
    this.#nextCheckBytes = this.#writtenBytes + CHECK_BYTES;
    const isMemory = isInMemory(path);
    const memoryBytes = isMemory ? TMPFS_SHARE * this.#place.limitBytes - this.#writtenBytes : Number.POSITIVE_INFINITY;
    const freeBytes = Math.min(memoryBytes, (await freeDiskBytes(path)) - (isMemory ? CHECK_BYTES : RESERVE_BYTES));
    if (neededBytes <= freeBytes) return;
    const limit = isMemory ? 'this directory is in memory' : `${sizeText(RESERVE_BYTES)} of this disk must stay free`;
    throw new DiskError(
      'NO_SPACE',
      this.#place.parent ?? scratchParent(),
      `the archived store needs at least ${sizeText(this.#writtenBytes + neededBytes)} of temporary space, and ${limit}${this.#advice}`,
    );
  }

  get #advice(): string {
    return this.#place.parent === undefined ? '; set TMPDIR to a writable directory on a disk with enough space' : '';
  }
}
