import { join } from 'node:path';
import { isYamlNull } from '../../apiserver/scheme/yaml-tree.ts';
import type { Target } from '../../backup/read/plan.ts';
import { TimeError } from '../../backup/time-error.ts';
import type { InitialMember, MemberConfig } from '../../member/config.ts';
import { TOKEN_LIMITS } from '../../member/limits.ts';
import { restorePoint } from '../backup-command-options.ts';
import { type ArchiveSettings, backupSettings } from '../backup-options.ts';
import { readText } from '../files.ts';
import type { Settings } from '../settings.ts';
import { suggestion } from '../suggest.ts';
import { UsageError } from '../usage-error.ts';
import { readYamlSettings } from '../yaml-settings.ts';
import { clusterOf } from './initial-cluster.ts';

/** The members that a cluster should have, and what to do if their data is lost. */
export interface Declaration {
  readonly members: readonly InitialMember[];
  /** The point to restore if all members are empty. */
  readonly restore?: DeclaredRestore | undefined;
  /** The revision of the member that continues alone if all others are empty. */
  readonly recoverAt?: number | undefined;
}

export interface DeclaredRestore {
  readonly target: Target;
  readonly timeline: number | undefined;
}

/** The settings of a member with --declared-members. */
export interface DeclaredOptions {
  /** Returns the current declaration. Errors: UsageError. */
  readonly read: () => Declaration;
  /** Returns the current archive, if --backup-settings-file names it. Errors: UsageError. */
  readonly readBackup: (() => ArchiveSettings | undefined) | undefined;
  readonly rootPassword: string | undefined;
}

const FILE_KEYS = ['initial-cluster', 'restore-to', 'restore-from-timeline', 'recover-at'] as const;
const BACKUP_KEYS = [
  'backup-url',
  'backup-key-file',
  'backup-encryption',
  'backup-keep-all',
  'backup-keep-daily',
  'backup-keep-monthly',
];
const DEPENDENTS = [
  'declaration-file',
  'backup-settings-file',
  'restore-to',
  'restore-from-timeline',
  'recover-at',
  'root-password-file',
] as const;

/** A relative time has another meaning after this long, even if it names a day of the year. */
const OVER_A_YEAR_MS = 400 * 86_400_000;

/** Returns undefined without --declared-members. Errors: UsageError. */
export function declaredOptions(settings: Settings, config: MemberConfig): DeclaredOptions | undefined {
  if (!settings.get('declared-members')) {
    const stray = DEPENDENTS.find((name) => settings.has(name));
    if (stray !== undefined) throw new UsageError(`--${stray} needs --declared-members`, stray);
    return undefined;
  }
  const rootPassword = settings.has('root-password-file') ? readPassword(settings) : undefined;
  const readBackup = settings.has('backup-settings-file') ? () => readBackupFile(settings) : undefined;
  if (!settings.has('declaration-file')) {
    const declaration = declarationOf(settings, config.initialCluster);
    return { read: () => declaration, readBackup, rootPassword };
  }
  const repeated = FILE_KEYS.find((name) => settings.has(name));
  if (repeated !== undefined)
    throw new UsageError(`--${repeated} cannot be used with --declaration-file: set it in that file`, repeated);
  const read = (): Declaration => readDeclaration(settings);
  // A member with data does not need the declaration, so a mistake in it must not stop a rolling restart.
  if (!settings.files.exists(join(config.dataDir, 'FORMAT'))) read();
  return { read, readBackup, rootPassword };
}

/**
 * Returns the archive with which a member starts. One that has started before keeps to its flags, which suit its
 * mounts, so a mistake in the file cannot stop it. Errors: UsageError.
 */
export function backupAtStart(settings: Settings, { dataDir }: MemberConfig): ArchiveSettings | undefined {
  const usesFile = settings.has('backup-settings-file') && !settings.files.exists(join(dataDir, 'FORMAT'));
  return usesFile ? readBackupFile(settings) : backupSettings(settings, process.env);
}

/** A rollback to a chart without that file removes it from running Pods. */
function readBackupFile(base: Settings): ArchiveSettings | undefined {
  const settings = base.files.exists(base.get('backup-settings-file'))
    ? withFile(base.without(BACKUP_KEYS), 'backup-settings-file', BACKUP_KEYS)
    : base;
  return settings.check(() => backupSettings(settings, process.env));
}

function readDeclaration(base: Settings): Declaration {
  const settings = withFile(base, 'declaration-file', FILE_KEYS);
  return settings.check(() =>
    declarationOf(settings, settings.has('initial-cluster') ? clusterOf(settings.get('initial-cluster')) : []),
  );
}

/** Adds the settings in the file that `flag` names. Empty values are omitted. */
function withFile(
  base: Settings,
  flag: 'declaration-file' | 'backup-settings-file',
  known: readonly string[],
): Settings {
  const inputs = readYamlSettings(base.get(flag), [], `--${flag}`).settings.flatMap(({ keys, value, place }) => {
    const name = keys.join('.');
    if (!known.includes(name))
      throw new UsageError(`--${flag}: ${place}: unknown setting "${name}"${suggestion(name, known)}`);
    if (value.type !== 'scalar') throw new UsageError(`--${flag}: ${place}: "${name}" must be one value`);
    const text = isYamlNull(value) ? '' : String(typeof value.value === 'string' ? value.value : value.source).trim();
    return text === '' ? [] : [{ name, text, source: { kind: 'file', place } as const }];
  });
  return base.withInputs(inputs);
}

function declarationOf(settings: Settings, members: readonly InitialMember[]): Declaration {
  return { members, restore: restoreOf(settings), recoverAt: settings.get('recover-at') };
}

function restoreOf(settings: Settings): DeclaredRestore | undefined {
  const text = settings.get('restore-to');
  const timeline = settings.get('restore-from-timeline');
  if (text === '') {
    if (timeline === undefined) return undefined;
    throw new UsageError('--restore-from-timeline needs --restore-to', 'restore-from-timeline');
  }
  if (!settings.has('backup-url') && !settings.has('backup-settings-file'))
    throw new UsageError('--restore-to needs --backup-url', 'restore-to');
  if (settings.get('wal-dir') !== '') throw new UsageError('--restore-to cannot be used with --wal-dir', 'restore-to');
  return { target: fixedPoint(text), timeline };
}

/** All members must restore the same point, whenever they start. */
function fixedPoint(text: string): Target {
  const nowMs = Date.now();
  try {
    const target = restorePoint(text, nowMs, '--restore-to');
    if (JSON.stringify(target) === JSON.stringify(restorePoint(text, nowMs + OVER_A_YEAR_MS))) return target;
  } catch (error) {
    throw error instanceof TimeError ? new UsageError(`--restore-to: ${error.message}`, 'restore-to') : error;
  }
  throw new UsageError(
    `invalid value "${text}" for --restore-to: it depends on the current time; write it as 2026-03-01T14:30:00Z`,
    'restore-to',
  );
}

function readPassword(settings: Settings): string {
  const path = settings.get('root-password-file');
  const password = readText(path, '--root-password-file', settings.files).replace(/[\r\n]+$/, '');
  const { maxPasswordBytes } = TOKEN_LIMITS;
  if (password !== '' && !password.includes('\n') && Buffer.byteLength(password) <= maxPasswordBytes) return password;
  throw new UsageError(
    `--root-password-file: ${path} must have one line of 1 to ${maxPasswordBytes} bytes`,
    'root-password-file',
  );
}
