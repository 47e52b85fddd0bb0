/** The state of an adoption in the store. It begins in etcd, and moves with the other data. */

import { UsageError } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { MASTERS_PREFIX } from './records.ts';
import { commit, deletionOf, fetchRecords, StoreRecord, unchangedSince } from './store.ts';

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

export const ADOPTION = new StoreRecord<Step>('adoption');
/** By peer URL. */
export const ADOPTION_REPORTS = new StoreRecord<Confirmation>('adoptionReports');

/** Reports whether etcd is the store at a step. */
export const isOnEtcd = (step: Step | undefined): boolean => step?.stage === 'following' || step?.stage === 'abandoned';

/** Reads the step and the masters' reports. Errors: StoreError. */
export async function readProgress(kv: KvClient, { serializable = false } = {}): Promise<Progress> {
  const records = await fetchRecords(kv, [ADOPTION, ADOPTION_REPORTS], { serializable });
  const reports = [...ADOPTION_REPORTS.allIn(records).values()];
  return { step: ADOPTION.in(records), revision: ADOPTION.revisionIn(records), reports };
}

/**
 * Replaces the step of `revision`, and returns the new revision, or undefined if the step has changed. The first step,
 * and its deletion, also delete the keys of earlier masters. Errors: StoreError.
 */
export async function writeStep(kv: KvClient, step: Step | undefined, revision: number): Promise<number | undefined> {
  const outdated = step === undefined || step.stage === 'following' ? [ADOPTION_REPORTS.key, MASTERS_PREFIX] : [];
  const writes = [...outdated.map(deletionOf), step ? ADOPTION.put(step) : ADOPTION.delete()];
  return commit(kv, writes, { when: [unchangedSince(ADOPTION.key, revision)] });
}

/** Returns the error for an action that kube-apiservers on the same data could not follow. */
export const createAdoptionError = (action: string): UsageError =>
  new UsageError(`${action} is possible only after keelson adopt --finish`);
