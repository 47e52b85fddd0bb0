import type { Index, Term } from '../../../base/brand.ts';
import { byteString, bytesOf } from '../../../base/bytes.ts';
import { OrderedMap } from '../../../base/ordered-map.ts';
import { COMMAND_FORMAT, encodeLogCommand } from '../../../proto/command.ts';
import type { CommandBody } from '../../../proto/command-rules.ts';
import {
  type Compare,
  type DeleteRangeRequest,
  EMPTY_COMPARE,
  EMPTY_DELETE_RANGE_REQUEST,
  EMPTY_PUT_REQUEST,
  EMPTY_RANGE_REQUEST,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  type TxnRequest,
  type TxnResponse,
} from '../../../proto/gen/etcd.ts';
import type { Entry } from '../../../raft/types.ts';
import type { BackendOp, Keyspace } from '../../../storage/backend/backend.ts';
import { createMachine, type MachineOptions } from '../../../storage/machine/create.ts';
import {
  type Applied,
  type Checkpoint,
  type Machine,
  type RangePlan,
  RESTORE_ORDER,
  type RevisionPair,
} from '../../../storage/machine/machine.ts';
import { beginRestore } from '../../../storage/machine/restore.ts';
import { LoadedValues } from '../../../storage/mvcc/loaded-values.ts';
import type { RestoreOptions } from '../../../storage/mvcc/restore.ts';
import { encodeRevisionKey } from '../../../storage/mvcc/revision-key.ts';
import { RowHash } from '../../../storage/mvcc/row-hash.ts';

/** A machine, and an in-memory backend that holds its writes. */
export class World {
  machine: Machine;
  /** Row keys and values as byte strings, so that whole backends can be compared. */
  readonly rows = new Map<Keyspace, OrderedMap<string>>();
  /** The keys whose previous values are loaded for their events. */
  wantsPrevious = (_key: string): boolean => true;
  #nextId = 0n;

  constructor(options: MachineOptions = {}) {
    this.machine = createMachine(options);
  }

  /** Applies one command as the next entry, its values fetched, its writes written. */
  apply(body: CommandBody): Applied {
    return this.applyEntry({
      type: 'normal',
      data: encodeLogCommand(++this.#nextId, body, { clusterFormat: COMMAND_FORMAT }),
    });
  }

  applyEntry({ type, data }: Pick<Entry, 'type' | 'data'>): Applied {
    const entry: Entry = { index: (this.machine.applied + 1) as Index, term: 1 as Term, type, data };
    const input = { loaded: new LoadedValues(), wantsPrevious: this.wantsPrevious };
    for (let needs = this.machine.needs(entry, input); needs.length > 0; needs = this.machine.needs(entry, input))
      input.loaded.add(needs, this.fetch(needs));
    const applied = this.machine.apply(entry, input);
    this.write(this.machine.takeWrites());
    return applied;
  }

  write(ops: readonly BackendOp[]): void {
    for (const op of ops) {
      const space = this.space(op.space);
      if (op.op === 'put') space.set(byteString(op.key), byteString(op.value));
      else space.delete(byteString(op.key));
    }
  }

  space(name: Keyspace): OrderedMap<string> {
    let space = this.rows.get(name);
    if (space === undefined) this.rows.set(name, (space = new OrderedMap()));
    return space;
  }

  fetch(revisions: readonly RevisionPair[]): Uint8Array[] {
    return revisions.map(({ main, sub }) => {
      const value = this.space('revision').get(byteString(encodeRevisionKey(main, sub, false)));
      if (value === undefined) throw new Error(`revision ${main}.${sub} is not in the backend`);
      return bytesOf(value);
    });
  }

  range(request: RangeRequest): Exclude<RangePlan, { type: 'fetch' }> {
    const plan = this.machine.range(request);
    if (plan.type !== 'fetch') return plan;
    const values = this.fetch(plan.revisions);
    for (const [i, at] of plan.revisions.entries())
      this.machine.cache(at, values[i] as Uint8Array, { displaces: values.length === 1 });
    return plan.finish(values);
  }

  readTxn(request: TxnRequest): TxnResponse {
    let plan = this.machine.readTxn(request);
    while (plan.type === 'fetch') plan = plan.finish(this.fetch(plan.revisions));
    if (plan.type === 'error') throw plan.error;
    return plan.response;
  }

  /** Runs all pending compaction, and deletes the dead rows. */
  compactFully(maxKeys = 3): void {
    while (this.machine.compactionStep(maxKeys));
    this.sweep();
  }

  /** Deletes the first dead rows. No compaction step may be pending. */
  sweep(maxRows = Number.POSITIVE_INFINITY): void {
    for (const key of this.deadRows().slice(0, maxRows)) this.space('revision').delete(key);
  }

  /** Returns the keys of the rows that the machine does not need. */
  deadRows(machine = this.machine): string[] {
    const rows = entries(this.space('revision'));
    return rows.filter(([key, value]) => !machine.isWanted(bytesOf(key), bytesOf(value))).map(([key]) => key);
  }

  hashKv(revision = 0): { readonly hash: number; readonly compactRevision: number; readonly revision: number } {
    const hash = this.machine.hashKv(revision);
    if ('error' in hash) throw hash.error;
    const rows = entries(this.space('revision')).map(([key, value]) => ({ key: bytesOf(key), value: bytesOf(value) }));
    const sum = new RowHash(hash.bounds);
    sum.add(rows, hash.kept(sum.compactedOf(rows)));
    return { hash: sum.value, compactRevision: hash.compactRevision, revision: hash.revision };
  }

  /** Returns a machine restored from the rows alone. */
  restored(options: RestoreOptions = {}): Machine {
    const restore = beginRestore(options);
    restore.limitCache(this.machine.cacheState().limitBytes);
    for (const name of RESTORE_ORDER) {
      for (const [key, value] of entries(this.space(name))) restore.row(name, bytesOf(key), bytesOf(value));
    }
    return restore.finish();
  }

  restart(): void {
    this.machine = this.restored({ isBulk: true });
  }

  /** Returns a checkpoint whose blocks stay valid. */
  checkpoint(): Checkpoint {
    const checkpoint = this.lazyCheckpoint();
    return { ...checkpoint, blocks: [...checkpoint.blocks] };
  }

  /** Like `checkpoint`, but reads the blocks only when they are first needed, after any later changes. */
  lazyCheckpoint(): Checkpoint {
    while (this.machine.repackStep(100));
    const checkpoint = this.machine.checkpoint();
    let blocks: readonly Uint8Array[] | undefined;
    const read = (): Iterator<Uint8Array> => {
      blocks ??= [...checkpoint.blocks];
      return blocks.values();
    };
    return { ...checkpoint, blocks: { [Symbol.iterator]: read } };
  }

  /** Begins or continues a repack. */
  repackSome(maxKeys = 2): void {
    this.machine.planRepack()?.begin();
    this.machine.repackStep(maxKeys);
  }

  /** Returns a machine restored from a checkpoint, the later revisions and the other rows. */
  restoredFromCheckpoint(checkpoint = this.checkpoint()): Machine {
    const restore = beginRestore();
    restore.limitCache(this.machine.cacheState().limitBytes);
    const first = byteString(encodeRevisionKey(checkpoint.revision + 1, 0, false));
    for (const name of RESTORE_ORDER) {
      if (name === 'revision') {
        if (!restore.beginBlocks(checkpoint)) throw new Error('the checkpoint is of another state than the rows');
        for (const block of checkpoint.blocks) restore.block(Uint8Array.from(block));
      }
      for (const [key, value] of entries(this.space(name)))
        if (name !== 'revision' || key >= first) restore.row(name, bytesOf(key), bytesOf(value));
    }
    return restore.finish();
  }

  /** Every row, for comparing two backends. */
  dump(): string[] {
    const names: readonly Keyspace[] = RESTORE_ORDER;
    return names.flatMap((name) =>
      entries(this.space(name)).map(([key, value]) => `${name} ${hex(key)} ${hex(value)}`),
    );
  }
}

export function entries(map: OrderedMap<string>): [string, string][] {
  const all: [string, string][] = [];
  for (const cursor = map.cursor(''); cursor.valid; cursor.next()) all.push([cursor.key, cursor.value]);
  return all;
}

function hex(bytes: string): string {
  return [...bytes].map((char) => char.charCodeAt(0).toString(16).padStart(2, '0')).join('');
}

export function put(key: string, value: string, options: Partial<PutRequest> = {}): PutRequest {
  return { ...EMPTY_PUT_REQUEST, key, value: bytesOf(value), ...options };
}

export function range(key: string, rangeEnd = '', options: Partial<RangeRequest> = {}): RangeRequest {
  return { ...EMPTY_RANGE_REQUEST, key, rangeEnd, ...options };
}

export function deleteRange(key: string, rangeEnd = '', options: Partial<DeleteRangeRequest> = {}): DeleteRangeRequest {
  return { ...EMPTY_DELETE_RANGE_REQUEST, key, rangeEnd, ...options };
}

export function compare(
  key: string,
  target: number,
  result: number,
  operand: Compare['targetUnion'],
  rangeEnd = '',
): Compare {
  return { ...EMPTY_COMPARE, key, rangeEnd, target, result, targetUnion: operand };
}

export function txn(
  compares: readonly Compare[],
  success: readonly RequestOp[],
  failure: readonly RequestOp[] = [],
): TxnRequest {
  return { compare: compares, success, failure };
}

export const op = {
  put: (request: PutRequest): RequestOp => ({ request: { case: 'requestPut', requestPut: request } }),
  range: (request: RangeRequest): RequestOp => ({ request: { case: 'requestRange', requestRange: request } }),
  delete: (request: DeleteRangeRequest): RequestOp => ({
    request: { case: 'requestDeleteRange', requestDeleteRange: request },
  }),
  txn: (request: TxnRequest): RequestOp => ({ request: { case: 'requestTxn', requestTxn: request } }),
} as const;
