import { keyBehind } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import { type MemoryPlan, planMemory } from '../../io/memory-plan.ts';
import type { Backend, BackendRow, Keyspace } from '../../storage/backend/backend.ts';
import { BACKEND_LIMITS } from '../../storage/backend/limits.ts';
import type { MachineOptions } from '../../storage/machine/create.ts';
import { type CheckpointOf, type Machine, type MachineRestore, RESTORE_ORDER } from '../../storage/machine/machine.ts';
import { indexBytesOf } from '../../storage/machine/memory-size.ts';
import { beginRestore } from '../../storage/machine/restore.ts';
import { encodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import type { MemberConfig } from '../config.ts';
import { assertIndexFits, cacheLimitOf } from '../memory-shares.ts';
import type { FoundCheckpoint } from './checkpoint.ts';

/** Rows read at a time while the machine is rebuilt. */
const RESTORE_BOUNDS = { limit: 4096, maxBytes: BACKEND_LIMITS.scanBytes } as const;

type Config = Pick<MemberConfig, 'format' | 'valueCacheBytes'>;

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
  const restore = beginRestore({ ...machineOptions(config), isBulk: checkpoint === undefined });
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
    for await (const piece of piecesOf(backend, space, from)) {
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
  // Without packs, each compaction deletes its rows, and a tombstone after the checkpoint may be among them.
  if (!backend.isPacked && restore.compactRevision > of.revision) return false;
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
  backend: Backend,
  space: Keyspace,
  visit: (key: Uint8Array, value: Uint8Array) => void,
): Promise<void> {
  for await (const piece of piecesOf(backend, space)) for (const { key, value } of piece) visit(key, value);
}

async function* piecesOf(
  backend: Backend,
  space: Keyspace,
  start: Uint8Array = new Uint8Array(0),
): AsyncGenerator<readonly BackendRow[], void> {
  const view = backend.view({ isLive: true });
  try {
    for (let from = start; ; ) {
      const rows = await view.scan(space, { from, ...RESTORE_BOUNDS });
      const last = rows.at(-1);
      if (last === undefined) return;
      yield rows;
      from = keyBehind(last.key);
    }
  } finally {
    await view.close();
  }
}

export function machineOptions({ format }: Pick<MemberConfig, 'format'>): Pick<MachineOptions, 'format'> {
  return format === undefined ? {} : { format };
}
