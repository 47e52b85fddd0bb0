import { resolve } from 'node:path';
import { parseDuration, parseTime } from '../backup/parse-time.ts';
import type { Retention } from '../backup/prune.ts';
import type { Target } from '../backup/read/plan.ts';
import { NEW_MEMBER_FLAGS } from './backup-flags.ts';
import { type ArchiveSettings, archiveSettings } from './backup-options.ts';
import type { FlagReader, Given } from './flag.ts';
import { type RestoreSettings, restoreSettings } from './snapshot-options.ts';
import { UsageError } from './usage-error.ts';

/** Errors: UsageError. */
export function requiredArchive(flags: FlagReader): ArchiveSettings {
  const settings = archiveSettings(flags, process.env);
  if (settings === undefined) throw new UsageError('--backup-url is required: file:///DIR or s3://BUCKET/PREFIX');
  return settings;
}

/** Errors: UsageError. */
export function timelineOf(flags: FlagReader): number | undefined {
  return flags.has('timeline') ? flags.integer('timeline', 1) : undefined;
}

/** Errors: UsageError. */
export function retentionOf(flags: FlagReader, nowMs: number): Retention {
  const keepMs = parseDuration(flags.text('keep-all'));
  if (keepMs === undefined)
    throw new UsageError(
      `invalid value "${flags.text('keep-all')}" for --keep-all: must be a duration such as 7d or 12h`,
    );
  return {
    allSinceMs: nowMs - keepMs,
    daily: flags.integer('keep-daily', 0),
    monthly: flags.integer('keep-monthly', 0),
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
}

/** Errors: UsageError. */
export function backupRestoreSettings(flags: FlagReader, given: Given, nowMs: number): BackupRestoreSettings {
  const needless = NEW_MEMBER_FLAGS.find((name) => flags.has(name));
  if (flags.has('snapshot-file') && needless !== undefined)
    throw new UsageError(`--${needless} describes a data directory and cannot be combined with --snapshot-file`);
  if (flags.has('snapshot-file') && flags.text('snapshot-file') === '')
    throw new UsageError('--snapshot-file is empty');
  return {
    target: targetOf(flags, nowMs),
    timeline: timelineOf(flags),
    member: restoreSettings(given),
    snapshotFile: flags.has('snapshot-file') ? resolve(flags.text('snapshot-file')) : undefined,
    certDir: flags.has('cert-dir') ? flags.directory('cert-dir') : undefined,
  };
}

function targetOf(flags: FlagReader, nowMs: number): Target {
  if ([flags.bool('latest'), flags.has('to-time'), flags.has('to-revision')].filter(Boolean).length !== 1)
    throw new UsageError('give exactly one of --latest, --to-time and --to-revision');
  if (flags.has('to-revision')) return { type: 'revision', revision: flags.integer('to-revision', 1) };
  if (!flags.has('to-time')) return { type: 'latest' };
  const timeMs = parseTime(flags.text('to-time'), nowMs);
  if (timeMs !== undefined) return { type: 'time', timeMs };
  throw new UsageError(`invalid value "${flags.text('to-time')}" for --to-time: must be ${A_TIME}`);
}

const A_TIME = 'a time such as 2026-03-01T14:30:00Z, "2026-03-01 14:30" or "10m ago"';

/** Parses the --restore of `keelson server`. Errors: UsageError. */
export function restorePoint(text: string, nowMs: number): Target {
  if (text.trim().toLowerCase() === 'latest') return { type: 'latest' };
  if (/^[1-9]\d{0,14}$/.test(text.trim())) return { type: 'revision', revision: Number(text) };
  const timeMs = parseTime(text, nowMs);
  if (timeMs !== undefined) return { type: 'time', timeMs };
  throw new UsageError(`invalid value "${text}" for --restore: must be latest, a revision, or ${A_TIME}`);
}
