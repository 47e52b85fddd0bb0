import { crc32c } from '../../base/crc32c.ts';
import { writeUint32 } from '../../base/little-endian.ts';
import type { StateHashRow } from '../../proto/gen/command.ts';
import type { BackendOp, Keyspace } from '../backend/backend.ts';
import { writeUint64 } from '../mvcc/revision-key.ts';

/** Never change these numbers: different versions in one cluster must compute equal hashes. */
const SPACE_NUMBER: Readonly<Record<Keyspace, number>> = {
  revision: 1,
  lease: 2,
  meta: 3,
  member: 4,
  alarm: 5,
  auth: 6,
};

const PUT = 1;
const DELETE = 2;
/** Operation 1 B, keyspace 1 B, key size 4 B, value size 4 B, entry index 8 B. This makes the encoding unambiguous. */
const HEADER_BYTES = 18;

/** A read-only view of the state hash. */
export interface StateHashView {
  /** The hash of every change since the cluster enabled hashing. */
  readonly value: number;
  /** Whether the state has changed since the last mark. */
  readonly isChanged: boolean;
  /** Index of the last mark; 0 before the first. */
  readonly mark: number;
  /** This member's hash at the mark. */
  readonly own: number;
  /** The hash of a majority of the voters at the mark, or undefined if there is no majority yet. */
  readonly decided: number | undefined;
  readonly votes: ReadonlyMap<bigint, number>;
}

/**
 * A rolling CRC-32C of every row that applied entries wrote or deleted, in order. It is equal on members that started
 * equal and applied the same entries. Each update is a bijection of the previous value, so a difference never
 * disappears. The physical deletes of a compaction are excluded, because each member performs them at its own pace.
 */
export class StateHash implements StateHashView {
  value = 0;
  isChanged = false;
  mark = 0;
  own = 0;
  decided: number | undefined;
  votes = new Map<bigint, number>();
  readonly #header = new Uint8Array(HEADER_BYTES);

  /** Adds the changes of the entry at `index`, which are the rows from `first` on. */
  add(index: number, rows: readonly BackendOp[], first: number): void {
    for (let i = first; i < rows.length; i++) this.#addRow(index, rows[i] as BackendOp);
    if (rows.length > first) this.isChanged = true;
  }

  /** Resets the hash. All members call this at the same entry. */
  begin(): void {
    this.value = 0;
    this.isChanged = true;
  }

  /** Records the current hash as that of the mark at `index`, and starts a new round of votes. */
  setMark(index: number): void {
    this.mark = index;
    this.own = this.value;
    this.decided = undefined;
    this.votes = new Map();
    this.isChanged = false;
  }

  toRow(): StateHashRow {
    const { value, isChanged: changed, mark, own, decided } = this;
    const votes = [...this.votes].map(([memberID, hash]) => ({ memberID, mark, hash }));
    return { value, changed, mark, own, isDecided: decided !== undefined, decided: decided ?? 0, votes };
  }

  restore(row: StateHashRow): void {
    this.value = row.value;
    this.isChanged = row.changed;
    this.mark = row.mark;
    this.own = row.own;
    this.decided = row.isDecided ? row.decided : undefined;
    this.votes = new Map(row.votes.map(({ memberID, hash }) => [memberID, hash]));
  }

  #addRow(index: number, op: BackendOp): void {
    const header = this.#header;
    const { key } = op;
    const value = op.op === 'put' ? op.value : undefined;
    header[0] = op.op === 'put' ? PUT : DELETE;
    header[1] = SPACE_NUMBER[op.space];
    writeUint32(header, 2, key.length);
    writeUint32(header, 6, value?.length ?? 0);
    writeUint64(header, 10, index);
    const hash = crc32c(key, crc32c(header, this.value));
    this.value = value === undefined ? hash : crc32c(value, hash);
  }
}
