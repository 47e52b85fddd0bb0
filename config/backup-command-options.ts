import { parseTime } from '../backup/parse-time.ts';
import type { Retention } from '../backup/prune.ts';
import type { Target } from '../backup/read/plan.ts';
import { isRevisionText } from '../base/revision-text.ts';
import { type BACKUP_PRUNE_FLAGS, BACKUP_RESTORE_FLAGS } from './backup-flags.ts';
import { type ArchiveSettings, archiveSettings } from './backup-options.ts';
import type { Given } from './flag.ts';
import { givenOf } from './flag.ts';
import { NEW_MEMBER_FLAGS, RESTORE_FLAGS } from './snapshot-flags.ts';
import { type RestoreSettings, restoreSettings } from './snapshot-options.ts';
import { type ARCHIVE_SETTINGS, RETENTION_SETTINGS } from './table/backup.ts';
import { UsageError } from './usage-error.ts';
import { type Flags, parseFlags } from './values.ts';

/** Errors: UsageError. */
export function requiredArchive(flags: Flags<typeof ARCHIVE_SETTINGS>): ArchiveSettings {
  const settings = archiveSettings(flags, process.env);
  if (settings === undefined) throw new UsageError('--backup-url is required: file:///DIR or s3://BUCKET/PREFIX');
  return settings;
}

/** Returns the cluster's retention, with the parts that the flags of a prune replace. Errors: UsageError. */
export function pruneRetention(flags: Flags<typeof BACKUP_PRUNE_FLAGS>, cluster: Retention | undefined): Retention {
  const allMs = flags.get('keep-all') ?? cluster?.allMs;
  if (allMs === undefined)
    throw new UsageError('--keep-all is required, because no setting backup-keep-all of masters is known');
  const defaults = parseFlags(RETENTION_SETTINGS, {});
  return {
    allMs,
    daily: flags.get('keep-daily') ?? cluster?.daily ?? defaults.get('backup-keep-daily'),
    monthly: flags.get('keep-monthly') ?? cluster?.monthly ?? defaults.get('backup-keep-monthly'),
  };
}

export interface BackupRestoreSettings {
  readonly target: Target;
  readonly timeline: number | undefined;
  readonly member: RestoreSettings;
  /** If set, the result is this file instead of the member's data directory. */
  readonly snapshotFile: string | undefined;
  readonly certDir: string | undefined;
  /** Whether the caller runs a master on the result, which needs the keys of one. */
  readonly startsMaster?: boolean;
  readonly allowsDataLoss: boolean;
}

/** Errors: UsageError. */
export function backupRestoreSettings(given: Given, nowMs: number): BackupRestoreSettings {
  const flags = parseFlags(BACKUP_RESTORE_FLAGS, given);
  const needless = flags.names().find((name) => name in NEW_MEMBER_FLAGS);
  if (flags.has('snapshot-file') && needless !== undefined)
    throw new UsageError(`--${needless} describes a data directory and cannot be combined with --snapshot-file`);
  if (flags.has('snapshot-file') && flags.get('snapshot-file') === '') throw new UsageError('--snapshot-file is empty');
  return {
    target: targetOf(flags, nowMs),
    timeline: flags.get('timeline'),
    member: restoreSettings(givenOf(RESTORE_FLAGS, given)),
    snapshotFile: flags.given('snapshot-file'),
    certDir: flags.given('cert-dir'),
    allowsDataLoss: flags.get('allow-data-loss'),
  };
}

function targetOf(flags: Flags<typeof BACKUP_RESTORE_FLAGS>, nowMs: number): Target {
  if ([flags.get('latest'), flags.has('to-time'), flags.has('to-revision')].filter(Boolean).length !== 1)
    throw new UsageError('give exactly one of --latest, --to-time and --to-revision');
  const revision = flags.get('to-revision');
  if (revision !== undefined) return { type: 'revision', revision };
  if (!flags.has('to-time')) return { type: 'latest' };
  const timeMs = parseTime(flags.get('to-time'), nowMs);
  if (timeMs !== undefined) return { type: 'time', timeMs };
  throw new UsageError(`invalid value "${flags.get('to-time')}" for --to-time: must be ${A_TIME}`);
}

const A_TIME = 'a time such as 2026-03-01T14:30:00Z, "2026-03-01 14:30" or "10m ago"';

/** Parses the --restore of `keelson server`, or a flag like it. Errors: UsageError. */
export function restorePoint(text: string, nowMs: number, flag = '--restore'): Target {
  if (text.trim().toLowerCase() === 'latest') return { type: 'latest' };
  if (isRevisionText(text.trim())) return { type: 'revision', revision: Number(text) };
  const timeMs = parseTime(text, nowMs);
  if (timeMs !== undefined) return { type: 'time', timeMs };
  throw new UsageError(`invalid value "${text}" for ${flag}: must be latest, a revision, or ${A_TIME}`);
}
