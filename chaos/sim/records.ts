import { byteString, utf8Text } from '../../base/bytes.ts';
import { decodeKeyValue, type Event } from '../../proto/gen/etcd.ts';
import type { LeaseProbe, LeaseRecord } from '../checkers/leases.ts';
import type { GuardedWrite } from '../checkers/locks.ts';
import type { ReadRecord } from '../checkers/reads.ts';
import type { Change } from '../checkers/revision-log.ts';
import type { StateReport } from '../checkers/same-state.ts';
import type { TxnRecord } from '../checkers/transactions.ts';
import type { WatchEvent, WatchMessage, WatchRecord } from '../checkers/watches.ts';
import type { KvInput, KvOutput } from '../models/kv.ts';
import { rowOf } from '../models/txn.ts';

/** A client's call. Times are logical turns of the run; a smaller one is earlier. */
export interface Call {
  readonly client: number;
  readonly member: string;
  readonly input: KvInput;
  /** The virtual start time. */
  readonly startMs: number;
  readonly start: number;
  end: number;
  /** The result, or undefined if the outcome is unknown. */
  output: KvOutput | undefined;
  /** The revision in the response header. */
  revision: number;
  wrote: boolean;
}

/** A transaction with its place in the run. */
export interface TxnCall extends TxnRecord {
  readonly start: number;
  readonly end: number;
}

/** A lease under observation. */
export interface OpenLease extends LeaseRecord {
  readonly key: string;
  readonly renewedMs: number[];
  revokedMs: number | undefined;
  goneMs: number | undefined;
  wentUnseen?: boolean;
}

/** A watch under observation. */
export interface OpenWatch extends WatchRecord {
  readonly received: WatchMessage[];
  compactedTo: number | undefined;
}

/** Everything that is checked at the end of a run. */
export class Records {
  readonly calls: Call[] = [];
  readonly reads: ReadRecord[] = [];
  readonly transactions: TxnCall[] = [];
  /** Values of transactions that were certainly rejected. */
  readonly refused: { readonly client: number; readonly values: readonly string[] }[] = [];
  readonly watches: OpenWatch[] = [];
  readonly leases: OpenLease[] = [];
  readonly leaseLooks: LeaseProbe[] = [];
  readonly guarded: GuardedWrite[] = [];
  readonly states: StateReport[] = [];
  /** Revisions to which a client requested a compaction. */
  readonly compactions = new Set<number>();
}

/** Converts an event to a change. */
export function changeOf(event: Event): Change {
  const kv = event.kv === undefined ? undefined : decodeKeyValue(event.kv);
  const previous = event.prevKv === undefined ? undefined : utf8Text(decodeKeyValue(event.prevKv).value);
  return {
    key: kv?.key ?? byteString(new Uint8Array(0)),
    value: event.type === 1 ? undefined : utf8Text(kv?.value ?? new Uint8Array(0)),
    previous,
    ...(kv !== undefined && kv.lease !== 0n && { lease: kv.lease }),
  };
}

/** Converts an event, with all attributes of its key. */
export function watchEventOf(event: Event): WatchEvent {
  const kv = event.kv === undefined || event.type === 1 ? undefined : rowOf(event.kv)[1];
  const previousKv = event.prevKv === undefined ? undefined : rowOf(event.prevKv)[1];
  return { revision: revisionOf(event), change: changeOf(event), kv, previousKv };
}

/** Returns the revision an event belongs to. */
export function revisionOf(event: Event): number {
  return event.kv === undefined ? 0 : decodeKeyValue(event.kv).modRevision;
}
