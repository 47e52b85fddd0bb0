import type { MemberId } from '../../base/brand.ts';
import { hexOf, utf8Text } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import {
  decodeAlarmChange,
  decodeConfRow,
  decodeLeaseRow,
  decodeStateHashRow,
  decodeTakeoverRow,
} from '../../proto/gen/command.ts';
import { decodeMember } from '../../proto/gen/etcd.ts';
import { WireError } from '../../proto/reader.ts';
import type { ConfState } from '../../raft/types.ts';
import type { Keyspace } from '../backend/backend.ts';
import { CheckpointRestore } from '../mvcc/checkpoint-restore.ts';
import { type RestoreOptions, StoreRestore } from '../mvcc/restore.ts';
import { readUint64 } from '../mvcc/revision-key.ts';
import { restoreAuthRow } from './auth-rows.ts';
import { ReplicatedMachine } from './create.ts';
import { type CheckpointOf, type Machine, type MachineRestore, RESTORE_ORDER } from './machine.ts';
import { type MachineMemory, memoryOf } from './memory-size.ts';
import { META, readApplied, removedIdOf } from './rows.ts';
import { State } from './state.ts';

/** Starts building a machine from rows. Entries that the backend lacks are then replayed from the log. */
export function beginRestore(options: RestoreOptions = {}): MachineRestore {
  return new Restore(options);
}

class Restore implements MachineRestore {
  readonly #state = new State();
  #revisions: StoreRestore;
  #stage = 0;
  #blocks: CheckpointRestore | undefined;

  constructor(options: RestoreOptions) {
    this.#revisions = new StoreRestore(this.#state.store, options);
  }

  row(space: Keyspace, key: Uint8Array, value: Uint8Array): void {
    this.#enter(space, key);
    try {
      if (!this.#take(space, key, value)) throw corrupt(space, key, 'is not valid for this version');
    } catch (error) {
      throw error instanceof WireError ? corrupt(space, key, error.message) : error;
    }
  }

  get applied(): { readonly index: number; readonly term: number } {
    return { index: this.#state.applied, term: this.#state.appliedTerm };
  }

  get compactRevision(): number {
    return this.#state.store.compactRevision;
  }

  beginBlocks({ applied, appliedTerm, revision, compactRevision }: CheckpointOf): boolean {
    const state = this.#state;
    if (applied > state.applied || appliedTerm > state.appliedTerm || compactRevision > this.compactRevision)
      return false;
    const isSame = appliedTerm === state.appliedTerm && compactRevision === this.compactRevision;
    if (applied === state.applied && !isSame) return false;
    this.#blocks = new CheckpointRestore(state.store, revision);
    return true;
  }

  block(block: Uint8Array): void {
    if (this.#blocks?.block(block) !== true) throw new StoreError('CORRUPT', 'a block of the checkpoint is invalid');
    if (this.#blocks.isWhole) this.#revisions = new StoreRestore(this.#state.store, {});
  }

  memory(): MachineMemory {
    return memoryOf(this.#state, this.#revisions.unorderedKeys);
  }

  limitCache(limitBytes: number): void {
    this.#state.store.slabs.limit(limitBytes);
  }

  finish(): Machine {
    this.#assertWhole();
    if (this.#revisions.finish().hasDeadRows) this.#state.compaction.foundDeadRows();
    return new ReplicatedMachine(this.#state);
  }

  #assertWhole(): void {
    if (this.#blocks?.isWhole === false) throw new StoreError('CORRUPT', 'blocks of the checkpoint are missing');
  }

  /** Enforces RESTORE_ORDER. Keyspaces that are not listed there may appear anywhere. */
  #enter(space: Keyspace, key: Uint8Array): void {
    const stage = (RESTORE_ORDER as readonly Keyspace[]).indexOf(space);
    if (stage < 0) return;
    if (stage < this.#stage) throw corrupt(space, key, `comes after rows of ${RESTORE_ORDER[this.#stage]}`);
    this.#stage = stage;
  }

  #take(space: Keyspace, key: Uint8Array, value: Uint8Array): boolean {
    const { alarms, lessor, membership } = this.#state;
    switch (space) {
      case 'revision':
        this.#assertWhole();
        return this.#revisions.row(key, value);
      case 'lease': {
        const { ID, TTL } = decodeLeaseRow(value);
        return lessor.grant(ID, TTL) === undefined;
      }
      case 'member':
        membership.set(decodeMember(value));
        return true;
      case 'meta':
        return this.#meta(key, value);
      case 'alarm': {
        const { memberID, alarm, automatic } = decodeAlarmChange(value);
        alarms.set({ memberID, alarm, automatic });
        return true;
      }
      case 'auth':
        return restoreAuthRow(this.#state.auth, key, value);
    }
  }

  /** Restores a `meta` row. Unknown names belong to other modules and are ignored. */
  #meta(key: Uint8Array, value: Uint8Array): boolean {
    const state = this.#state;
    if (isNamed(key, META.discarded)) throw new StoreError('CORRUPT', 'its data was discarded for a snapshot');
    const removed = removedIdOf(key);
    if (removed !== undefined) state.membership.remove(removed);
    else if (isNamed(key, META.compact)) {
      if (value.length !== 8) return false;
      state.store.compactRevision = readUint64(value, 0);
    } else if (isNamed(key, META.applied)) {
      const applied = readApplied(value);
      if (applied === undefined) return false;
      state.applied = applied.index;
      state.appliedTerm = applied.term;
    } else if (isNamed(key, META.conf)) state.membership.conf = confOf(value);
    else if (isNamed(key, META.stateHash)) state.stateHash.restore(decodeStateHashRow(value));
    else if (isNamed(key, META.takeover)) state.takeover = decodeTakeoverRow(value);
    else if (isNamed(key, META.clusterFormat)) {
      if (value.length !== 8) return false;
      state.clusterFormat = readUint64(value, 0);
    }
    return true;
  }
}

function confOf(value: Uint8Array): ConfState {
  const row = decodeConfRow(value);
  const ids = (list: readonly bigint[]): readonly MemberId[] => list.map((id) => id as MemberId);
  return {
    voters: ids(row.voters),
    votersOutgoing: ids(row.votersOutgoing),
    learners: ids(row.learners),
    learnersNext: ids(row.learnersNext),
    autoLeave: row.autoLeave,
  };
}

function isNamed(key: Uint8Array, name: Uint8Array): boolean {
  return key.length === name.length && name.every((byte, i) => key[i] === byte);
}

function corrupt(space: Keyspace, key: Uint8Array, what: string): StoreError {
  const name = space === 'meta' ? utf8Text(key) : hexOf(key);
  return new StoreError('CORRUPT', `the row ${name} of the keyspace ${space} ${what}`);
}
