import { prefixEnd, utf8Bytes, utf8Text } from '../../../../base/bytes.ts';
import type { KvClient } from '../../../../etcd-client/kv-client.ts';
import { decodeKeyValue, EMPTY_PUT_REQUEST, EMPTY_RANGE_REQUEST } from '../../../../proto/gen/etcd.ts';
import { seal, unseal } from '../keys/sealing.ts';
import { MASTER_LIMITS } from '../limits.ts';
import { parentOf, RECORDS } from '../records.ts';
import { put, unchangedSince } from '../store.ts';
import { type ReleaseState, releaseIn } from './release.ts';
import type { ClusterSettings, Overrides, Values } from './values.ts';

/** The cluster's settings, and a change that the masters are applying. */
export interface Versions {
  readonly current: ClusterSettings;
  readonly change?: ClusterSettings | undefined;
}

/** The record as it is stored. Snapshots contain it, so all values are sealed with `seal.key`. */
export interface SettingsRecord {
  readonly version: number;
  readonly changeVersion?: number | undefined;
  /** The newest change that was reverted. */
  readonly reverted?: { readonly version: number; readonly reason: string } | undefined;
  /** Whether stored objects may need the cluster's keys. */
  readonly encrypts: boolean;
  /** For `keelson status`, and for a restore that lacks the key. */
  readonly release?: ReleaseState;
  /** For `keelson status`: set while the settings list an unchecked archive. */
  readonly hasUnchecked?: true | undefined;
  /** `Versions`. */
  readonly sealed: string;
}

/** What one master runs with. */
export interface Report {
  readonly version: number;
  /** Whether its API server has been ready with its own settings. */
  readonly isProven: boolean;
  readonly sources: Overrides['sources'];
  /** The topics that its release shares. A master of 0.3.0 does not list them. */
  readonly topics?: readonly string[];
  /** The Kubernetes releases that it can serve. A master of 0.3.0 does not list them. */
  readonly releases?: readonly string[];
  /** The settings in which it differs from that version. */
  readonly differences: readonly string[];
  /** Its effective `Values`. */
  readonly sealed: string;
}

/** A voter, and its report unless it has never run a version that writes one. */
export interface ReportingMaster {
  readonly name: string;
  /** Whether it is the member that was asked. */
  readonly isOwn: boolean;
  readonly clientUrls: readonly string[];
  readonly report: Report | undefined;
}

export interface SettingsState {
  readonly record: SettingsRecord | undefined;
  /** The revision of `record`; 0 if there is none. */
  readonly revision: number;
  readonly masters: readonly ReportingMaster[];
}

const PREFIX = parentOf(RECORDS.settings.key);
export const RECORD_KEY = RECORDS.settings.key;
const reportKey = (memberId: bigint): string => RECORDS.settingsReports.key + memberId.toString(16);
const CALL = { timeoutMs: MASTER_LIMITS.callMs };

/** Reads the record and the reports. Errors: StoreError. */
export async function readState(
  kv: KvClient,
  { serializable = false, timeoutMs = CALL.timeoutMs }: { serializable?: boolean; timeoutMs?: number } = {},
): Promise<SettingsState> {
  const range = { ...EMPTY_RANGE_REQUEST, key: PREFIX, rangeEnd: prefixEnd(PREFIX), serializable };
  const rows = (await kv.range(range, { timeoutMs })).kvs.map(decodeKeyValue);
  const { header, members } = await kv.memberList({ linearizable: !serializable }, { timeoutMs });
  const parse = <T>(wanted: string): T | undefined => {
    const row = rows.find(({ key }) => key === wanted);
    return row && (JSON.parse(utf8Text(row.value)) as T);
  };
  return {
    record: parse(RECORD_KEY),
    revision: rows.find(({ key }) => key === RECORD_KEY)?.modRevision ?? 0,
    masters: members
      .filter(({ isLearner }) => !isLearner)
      .map(({ ID, name, clientURLs }) => ({
        name,
        isOwn: ID === header?.memberId,
        clientUrls: clientURLs,
        report: parse(reportKey(ID)),
      })),
  };
}

/** Returns the versions in a record, or undefined if another key sealed them. */
export const openRecord = (record: SettingsRecord | undefined, sealKey: string): Versions | undefined =>
  open(record, sealKey);

/** Returns the values in a report, or undefined if another key sealed them. */
export const openReport = (report: Report | undefined, sealKey: string): Values | undefined => open(report, sealKey);

function open<T>(holder: { readonly sealed: string } | undefined, sealKey: string): T | undefined {
  const text = holder && unseal(holder.sealed, sealKey);
  return text === undefined ? undefined : (JSON.parse(text) as T);
}

/** Reports whether the record proves, without being opened, that a change has become final. */
export const isFinal = ({ version }: ClusterSettings, { record }: SettingsState): boolean =>
  version === record?.version || (version < (record?.version ?? 0) && version > (record?.reverted?.version ?? 0));

/** Returns a version number that no master has run, so that no old report can confirm it. */
export const nextVersion = ({ record }: Pick<SettingsState, 'record'>): number =>
  Math.max(record?.version ?? 0, record?.changeVersion ?? 0, record?.reverted?.version ?? 0) + 1;

export interface RecordUpdate extends Versions {
  /** Why the change in progress is dropped. */
  readonly revertReason?: string;
}

/** Replaces the record unless it has changed since `seen` was read, and reports whether it did. Errors: StoreError. */
export async function writeVersions(
  kv: KvClient,
  update: RecordUpdate,
  { seen, sealKey }: { readonly seen: SettingsState; readonly sealKey: string },
): Promise<boolean> {
  const success = [put(RECORD_KEY, JSON.stringify(sealRecord(update, { seen: seen.record, sealKey })))];
  return (await kv.txn({ compare: [unchangedSince(RECORD_KEY, seen.revision)], success, failure: [] }, CALL)).succeeded;
}

/** Returns the record that follows the one that was `seen`. */
export function sealRecord(
  { current, change, revertReason }: RecordUpdate,
  { seen, sealKey }: { readonly seen: SettingsRecord | undefined; readonly sealKey: string },
): SettingsRecord {
  const { changeVersion, reverted } = seen ?? {};
  const [release, next] = [releaseIn(current.values), releaseIn((change ?? current).values)];
  return {
    version: current.version,
    changeVersion: change?.version,
    reverted: revertReason && changeVersion ? { version: changeVersion, reason: revertReason } : reverted,
    encrypts: current.keys.all.length > 0 || 'encryption-provider-config' in current.values,
    release: { current: release, next: next === release ? undefined : next, former: current.formerRelease },
    hasUnchecked: current.unchecked && true,
    sealed: seal(JSON.stringify({ current, change }), sealKey),
  };
}

/** Stores the report of the member that `kv` is connected to. Errors: StoreError. */
export async function writeReport(kv: KvClient, report: Report): Promise<void> {
  const { header } = await kv.memberList({ linearizable: false }, CALL);
  const key = reportKey(header?.memberId ?? 0n);
  await kv.put({ ...EMPTY_PUT_REQUEST, key, value: utf8Bytes(JSON.stringify(report)) }, CALL);
}
