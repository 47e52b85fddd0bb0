/** The targets of all rollouts and the reports of all masters, as one read returns them. */

import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Member } from '../../../proto/gen/etcd.ts';
import { CALL } from '../../host/limits.ts';
import { ADOPTION, ADOPTION_REPORTS, type Confirmation, type Step } from './adoption.ts';
import { LEARNER, LOCK } from './join.ts';
import {
  KEYS_IN_USE,
  parseRotation,
  RECIPIENTS,
  ROTATION,
  type RotationState,
  UNPUBLISHED_CAS,
} from './keys/rotation.ts';
import { REVOCATION_REPORTS, REVOCATIONS, type RevocationReport } from './revocations.ts';
import { type ReportingMaster, SETTINGS_RECORD, SETTINGS_REPORTS, type SettingsState } from './settings/record.ts';
import { fetchRecords, type ReadOptions, type Records, StoreRecord } from './store.ts';

/** The readiness of a master's API server. A planned restart does not count. */
export interface ServerReadiness {
  /** Why it is not ready. */
  readonly problem?: string | undefined;
  /** Set if it was ready before a recent restart, and is not now. */
  readonly isWorse?: true | undefined;
}

/** What a master reports about itself. */
export interface Health extends ServerReadiness {
  /** The public key of its process, so that the report does not count for a later one. */
  readonly recipient: string;
  /** The last error of each reconciler that keeps failing, by name. */
  readonly failing: Readonly<Record<string, string>>;
}

/** Each master's health, by peer URL. */
export const HEALTH = new StoreRecord<Health>('health');

/** A voter with its reports. Each is undefined if the master has not written it. */
export interface MasterState extends ReportingMaster {
  /** The member's ID in hexadecimal. */
  readonly id: string;
  readonly peerUrls: readonly string[];
  readonly health: Health | undefined;
  readonly keysInUse: string | undefined;
  readonly recipient: string | undefined;
  readonly revocation: RevocationReport | undefined;
  readonly adoption: Confirmation | undefined;
}

export interface ClusterState {
  /** The rows that were read. Of the revocations, they have only the revision. */
  readonly records: Records;
  /** The voters. Every rollout waits for exactly these. */
  readonly masters: readonly MasterState[];
  readonly hasLearner: boolean;
  readonly settings: SettingsState;
  readonly rotation: RotationState;
  readonly adoption: Step | undefined;
}

const WANTED = [
  SETTINGS_RECORD,
  SETTINGS_REPORTS,
  ROTATION,
  UNPUBLISHED_CAS,
  KEYS_IN_USE,
  RECIPIENTS,
  { key: REVOCATIONS.key, keysOnly: true },
  REVOCATION_REPORTS,
  ADOPTION,
  ADOPTION_REPORTS,
  HEALTH,
  LOCK,
  LEARNER,
];

/** Errors: StoreError. */
export async function readCluster(kv: KvClient, options: ReadOptions = {}): Promise<ClusterState> {
  const { serializable = false, ...call } = options;
  // The records come first: a join that the list does not show yet then changes them, or shows in them.
  const records = await fetchRecords(kv, WANTED, options);
  const { header, members } = await kv.memberList({ linearizable: !serializable }, { ...CALL, ...call });
  const masters = members
    .filter(({ isLearner }) => !isLearner)
    .map((member) => ({ ...describeMaster(member, records), isOwn: member.ID === header?.memberId }));
  return {
    records,
    masters,
    hasLearner: masters.length < members.length,
    settings: { record: SETTINGS_RECORD.in(records), revision: SETTINGS_RECORD.revisionIn(records), masters },
    rotation: parseRotation(ROTATION.in(records)),
    adoption: ADOPTION.in(records),
  };
}

/** Reads the settings' part of the state. Errors: StoreError. */
export const readState = async (kv: KvClient, options?: ReadOptions): Promise<SettingsState> =>
  (await readCluster(kv, options)).settings;

function describeMaster({ ID, name, peerURLs, clientURLs }: Member, records: Records): Omit<MasterState, 'isOwn'> {
  const own = <T>(record: StoreRecord<T>): T | undefined =>
    peerURLs.map((url) => record.in(records, url)).find(Boolean);
  const id = ID.toString(16);
  const health = own(HEALTH);
  const recipient = own(RECIPIENTS);
  return {
    id,
    name: name || id,
    peerUrls: peerURLs,
    clientUrls: clientURLs,
    recipient,
    health: health?.recipient === recipient ? health : undefined,
    report: SETTINGS_REPORTS.in(records, id),
    keysInUse: own(KEYS_IN_USE),
    revocation: own(REVOCATION_REPORTS),
    adoption: own(ADOPTION_REPORTS),
  };
}
