/** The state of an adoption in the store. It begins in etcd, and moves with the other data. */

import { prefixEnd, utf8Text } from '../../../base/bytes.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import {
  decodeKeyValue,
  EMPTY_DELETE_RANGE_REQUEST,
  EMPTY_RANGE_REQUEST,
  type RequestOp,
} from '../../../proto/gen/etcd.ts';
import { CALL } from '../../membership/steps.ts';
import { MASTERS_PREFIX, RECORDS } from './records.ts';
import { put, unchangedSince } from './store.ts';

/** The step that all masters are to take. */
export type Step =
  /** etcd is the store. `founder` is the API URL of the first master. */
  | { readonly stage: 'following'; readonly founder: string }
  /** etcd stays the store. */
  | { readonly stage: 'abandoned' }
  /** The members are the store. */
  | { readonly stage: 'adopted' }
  /** No API server runs, so that a snapshot has every write. */
  | { readonly stage: 'stopped'; readonly exported?: Exported };

/** The snapshot from which etcd is restored. */
export interface Exported {
  readonly sha256: string;
  /** The revision of the step in it, by which a restored etcd is recognized. */
  readonly revision: number;
  /** The --initial-cluster of a stacked etcd. */
  readonly etcdPeers: string;
}

/** A master's confirmation of the step that was written at `revision`. */
export interface Confirmation {
  readonly name: string;
  readonly apiUrl: string;
  readonly peerUrl: string;
  readonly etcdPeer?: string | undefined;
  readonly revision: number;
}

export interface Progress {
  readonly step: Step | undefined;
  /** The revision of `step`; 0 if there is none. */
  readonly revision: number;
  readonly reports: readonly Confirmation[];
}

const PREFIX = RECORDS.adoption.key;
const STEP = `${PREFIX}step`;
const REPORTS = `${PREFIX}masters/`;

const under = (key: string) => ({ key, rangeEnd: prefixEnd(key) });
const deleteUnder = (prefix: string): RequestOp => ({
  request: { case: 'requestDeleteRange', requestDeleteRange: { ...EMPTY_DELETE_RANGE_REQUEST, ...under(prefix) } },
});

/** Reports whether etcd is the store at a step. */
export const isOnEtcd = (step: Step | undefined): boolean => step?.stage === 'following' || step?.stage === 'abandoned';

/** Reads the step and the masters' reports. Errors: StoreError. */
export async function readProgress(kv: KvClient, { serializable = false } = {}): Promise<Progress> {
  const rows = (await kv.range({ ...EMPTY_RANGE_REQUEST, ...under(PREFIX), serializable }, CALL)).kvs.map(
    decodeKeyValue,
  );
  const found = rows.find(({ key }) => key === STEP);
  return {
    step: found && (JSON.parse(utf8Text(found.value)) as Step),
    revision: found?.modRevision ?? 0,
    reports: rows.filter((row) => row !== found).map(({ value }) => JSON.parse(utf8Text(value)) as Confirmation),
  };
}

/**
 * Replaces the step of `revision`, and returns the new revision, or undefined if the step has changed. The first step,
 * and its deletion, also delete the keys of earlier masters. Errors: StoreError.
 */
export async function writeStep(kv: KvClient, step: Step | undefined, revision: number): Promise<number | undefined> {
  const outdated = step === undefined || step.stage === 'following' ? [REPORTS, MASTERS_PREFIX] : [];
  const success = [...outdated.map(deleteUnder), step ? put(STEP, JSON.stringify(step)) : deleteUnder(STEP)];
  const { succeeded, header } = await kv.txn({ compare: [unchangedSince(STEP, revision)], success, failure: [] }, CALL);
  return succeeded ? header?.revision : undefined;
}

/** Stores a report if its step is still the current one. Errors: StoreError. */
export async function writeReport(kv: KvClient, report: Confirmation): Promise<void> {
  const success = [put(REPORTS + report.peerUrl, JSON.stringify(report))];
  await kv.txn({ compare: [unchangedSince(STEP, report.revision)], success, failure: [] }, CALL);
}

/** Deletes the report of a master that has gone back. Errors: StoreError. */
export async function deleteReport(kv: KvClient, peerUrl: string): Promise<void> {
  await kv.deleteRange({ ...EMPTY_DELETE_RANGE_REQUEST, key: REPORTS + peerUrl }, CALL);
}
