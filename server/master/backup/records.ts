/** The two keys through which masters share the proof of their backup and the demand for a base. */

import type { TakenBase } from '../../../backup/write/base-requests.ts';
import type { CallOptions, KvClient } from '../../../etcd-client/kv-client.ts';
import { commit, StoreRecord, unchangedSince } from '../state/store.ts';

/** The result of a restore that was tried. */
export type Verdict =
  | { readonly ok: true; readonly revision: number; readonly objects: number }
  /** `isDamage`: a new base would help. */
  | { readonly ok: false; readonly problem: string; readonly isDamage: boolean };

/** A verdict with its origin. */
export type Proof = Verdict & {
  readonly master: string;
  /** The revision of the store when the proof began. It identifies the proof. */
  readonly began: number;
  /** Its start, by that master's clock. */
  readonly timeMs: number;
  readonly tookMs: number;
};

export interface ProofRecord {
  /** Identifies the timeline and the key that the leader uses. Only the leader changes it, and drops the rest then. */
  readonly subject?: string;
  readonly last?: Proof;
  /** The master that is running a proof. */
  readonly prover?: string | undefined;
  /** Why the newest attempt reached no verdict. */
  readonly obstacle?: string | undefined;
}

/** A demand for a base, which the leader replaces with the result. */
export interface BaseRecord {
  readonly isPending?: boolean;
  /** Set if a proof, and not an operator, has asked. */
  readonly isRepair?: boolean | undefined;
  readonly base?: TakenBase;
  readonly error?: string;
}

export const PROOF = new StoreRecord<ProofRecord>('proof');
export const BASE_REQUEST = new StoreRecord<BaseRecord>('base');

/** A record with the revision of its last write, or 0. */
export interface Stored<T> {
  readonly value: T;
  readonly modRevision: number;
}

/** Reads a record without a quorum. One that is absent or damaged is empty. Errors: StoreError. */
export async function readBackupRecord<T>(
  kv: KvClient,
  record: StoreRecord<T>,
  call: CallOptions = {},
): Promise<Stored<Partial<T>>> {
  const { value = {}, revision } = await record.read(kv, { ...call, serializable: true });
  return { value: { ...value }, modRevision: revision };
}

/** Writes a record unless it has changed since `modRevision`. Returns the new revision, or 0. Errors: StoreError. */
export async function writeBackupRecord<T>(
  kv: KvClient,
  record: StoreRecord<T>,
  { value, modRevision }: { readonly value: NoInfer<T>; readonly modRevision?: number },
): Promise<number> {
  const when = modRevision === undefined ? [] : [unchangedSince(record.key, modRevision)];
  return (await commit(kv, [record.put(value)], { when })) ?? 0;
}
