import type { KvClient } from '../../../../etcd-client/kv-client.ts';
import { seal, unseal } from '../keys/sealing.ts';
import { commit, StoreRecord, unchangedSince } from '../store.ts';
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
  /** For `keelson status`: set while a restore is the reason why the cluster has no archive. */
  readonly lostArchive?: true | undefined;
  /** `Versions`. */
  readonly sealed: string;
}

/** What one master runs with. */
export interface Report {
  readonly version: number;
  /** Whether its API server has been ready with its own settings. */
  readonly isProven: boolean;
  readonly sources: Overrides['sources'];
  /** The topics that its release shares. Only masters of 0.7.0 read it. */
  readonly topics?: readonly string[];
  /** The Kubernetes releases that it can serve. Absent in a stored report of 0.3.0. */
  readonly releases?: readonly string[];
  /** The settings in which it differs from that version. */
  readonly differences: readonly string[];
  /** Its effective `Values`. */
  readonly sealed: string;
}

/** A voter, and its report unless it has not written one yet. */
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

export const SETTINGS_RECORD = new StoreRecord<SettingsRecord>('settings');
/** By the member's ID in hexadecimal. */
export const SETTINGS_REPORTS = new StoreRecord<Report>('settingsReports');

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
  const write = SETTINGS_RECORD.put(sealRecord(update, { seen: seen.record, sealKey }));
  return (await commit(kv, [write], { when: [unchangedSince(SETTINGS_RECORD.key, seen.revision)] })) !== undefined;
}

/** Returns the record that follows the one that was `seen`. */
export function sealRecord(
  { current, change, revertReason }: RecordUpdate,
  { seen, sealKey }: { readonly seen: SettingsRecord | undefined; readonly sealKey: string },
): SettingsRecord {
  const { changeVersion, reverted } = seen ?? {};
  const release = releaseIn(current.values);
  const next = releaseIn((change ?? current).values);
  return {
    version: current.version,
    changeVersion: change?.version,
    reverted: revertReason && changeVersion ? { version: changeVersion, reason: revertReason } : reverted,
    encrypts: current.keys.all.length > 0 || 'encryption-provider-config' in current.values,
    release: { current: release, next: next === release ? undefined : next, former: current.formerRelease },
    hasUnchecked: current.unchecked && true,
    lostArchive: 'backup-url' in current.values ? undefined : current.lostArchive,
    sealed: seal(JSON.stringify({ current, change }), sealKey),
  };
}
