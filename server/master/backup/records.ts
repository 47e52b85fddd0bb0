/** The two keys through which masters share the proof of their backup and the demand for a base. */

import type { TakenBase } from '../../../backup/write/base-requests.ts';
import { utf8Text } from '../../../base/bytes.ts';
import type { CallOptions, KvClient } from '../../../etcd-client/kv-client.ts';
import { decodeKeyValue, EMPTY_RANGE_REQUEST } from '../../../proto/gen/etcd.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import { RECORDS } from '../state/records.ts';
import { put, unchangedSince } from '../state/store.ts';

const CALL: CallOptions = { timeoutMs: MASTER_LIMITS.callMs };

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

interface Records {
  readonly proof: ProofRecord;
  readonly base: BaseRecord;
}

/** A record with the revision of its last write, or 0. */
export interface Stored<T> {
  readonly value: T;
  readonly modRevision: number;
}

/** Reads a record without a quorum. One that is absent or damaged is empty. Errors: StoreError. */
export async function readBackupRecord<Name extends keyof Records>(
  kv: KvClient,
  name: Name,
  call = CALL,
): Promise<Stored<Records[Name]>> {
  const { kvs } = await kv.range({ ...EMPTY_RANGE_REQUEST, key: RECORDS[name].key, serializable: true }, call);
  const [found] = kvs.map(decodeKeyValue);
  if (found === undefined) return { value: {}, modRevision: 0 };
  try {
    return { value: { ...JSON.parse(utf8Text(found.value)) }, modRevision: found.modRevision };
  } catch {
    return { value: {}, modRevision: found.modRevision };
  }
}

/** Writes a record unless it has changed since `modRevision`. Returns the new revision, or 0. Errors: StoreError. */
export async function writeBackupRecord<Name extends keyof Records>(
  kv: KvClient,
  name: Name,
  { value, modRevision }: { readonly value: Records[Name]; readonly modRevision?: number },
): Promise<number> {
  const compare = modRevision === undefined ? [] : [unchangedSince(RECORDS[name].key, modRevision)];
  const success = [put(RECORDS[name].key, JSON.stringify(value))];
  const { succeeded, header } = await kv.txn({ compare, success, failure: [] }, CALL);
  return succeeded ? (header?.revision ?? 0) : 0;
}
