import { StoreError } from '../../base/store-error.ts';
import { type MemoryPlan, planMemory } from '../../io/memory-plan.ts';
import type { Backend, BackendRow, Keyspace } from '../../storage/backend/backend.ts';
import { piecesOf } from '../../storage/backend/pieces.ts';
import { type CheckpointOf, type Machine, type MachineRestore, RESTORE_ORDER } from '../../storage/machine/machine.ts';
import { indexBytesOf } from '../../storage/machine/memory-size.ts';
import { beginRestore } from '../../storage/machine/restore.ts';
import { encodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import type { MemberConfig } from '../config.ts';
import { assertIndexFits, cacheLimitOf } from '../memory-shares.ts';
import type { FoundCheckpoint } from './checkpoint.ts';

type Config = Pick<MemberConfig, 'valueCacheBytes'>;

/** What a machine was built from. */
export interface Loaded {
  readonly checkpoint: CheckpointOf | undefined;
  /** The number and size of the rows that were read. */
  readonly rows: number;
  readonly bytes: number;
}

export interface RestoredMachine {
  readonly machine: Machine;
  readonly loaded: Loaded;
}

export interface RestoreMachineOptions {
  readonly checkpoint?: FoundCheckpoint | undefined;
  /** The memory of the process. By default it is unlimited. */
  readonly plan?: MemoryPlan;
  /** Called with the size of each piece of rows. */
  readonly onBytes?: (bytes: number) => void;
}

/**
 * Builds the machine from a backend's rows, and takes the earlier revisions from the checkpoint if that matches. It
 * blocks the thread for a time that grows with the keys. Errors: CORRUPT; INTERNAL if the index does not fit; DiskError.
 */
export async function restoreMachine(
  backend: Backend,
  config: Config,
  options: RestoreMachineOptions = {},
): Promise<RestoredMachine> {
  const { checkpoint, plan = planMemory(), onBytes } = options;
  const restore = beginRestore({ isBulk: checkpoint === undefined });
  // The log and the garbage of the start take the other half. The scrubber fills it later.
  const limitCache = (): void => {
    const spareBytes = cacheLimitOf(plan, {}, indexBytesOf(restore.memory()));
    restore.limitCache(Math.min(config.valueCacheBytes ?? spareBytes, spareBytes / 2));
  };
  let rows = 0;
  let bytes = 0;
  for (const space of RESTORE_ORDER) {
    let from: Uint8Array | undefined;
    if (space === 'revision' && checkpoint !== undefined) {
      if (!takeCheckpoint(restore, backend, checkpoint))
        return restoreMachine(backend, config, { ...options, checkpoint: undefined });
      from = encodeRevisionKey(checkpoint.of.revision + 1, 0, false);
    }
    limitCache();
    for await (const piece of livePieces(backend, space, from)) {
      const before = bytes;
      for (const { key, value } of piece) {
        restore.row(space, key, value);
        bytes += value.length;
      }
      rows += piece.length;
      assertIndexFits(plan, indexBytesOf(restore.memory()));
      limitCache();
      onBytes?.(bytes - before);
    }
  }
  return { machine: restore.finish(), loaded: { checkpoint: checkpoint?.of, rows, bytes } };
}

/** Restores the blocks, and reports whether they are valid and continue with the backend's rows. */
function takeCheckpoint(restore: MachineRestore, backend: Backend, { of, blocks, packKeys }: FoundCheckpoint): boolean {
  if (!restore.beginBlocks(of)) return false;
  try {
    for (const block of blocks) restore.block(block);
  } catch (error) {
    if (error instanceof StoreError && error.code === 'CORRUPT') return false;
    throw error;
  }
  backend.packKeys?.load(packKeys);
  return true;
}

/** Calls `visit` for every row of a keyspace, in order. The backend must not be written meanwhile. */
export async function forEachRow(
  backend: Pick<Backend, 'view'>,
  space: Keyspace,
  visit: (key: Uint8Array, value: Uint8Array) => void,
): Promise<void> {
  for await (const piece of livePieces(backend, space)) for (const { key, value } of piece) visit(key, value);
}

async function* livePieces(
  backend: Pick<Backend, 'view'>,
  space: Keyspace,
  from?: Uint8Array,
): AsyncGenerator<readonly BackendRow[], void> {
  const view = backend.view({ isLive: true });
  try {
    yield* piecesOf(view, space, from && { from });
  } finally {
    await view.close();
  }
}
