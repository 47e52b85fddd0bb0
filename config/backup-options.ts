import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ArchiveError } from '../backup/archive-error.ts';
import { type ArchiveKey, parseKeyFile } from '../backup/format/keys.ts';
import type { Retention } from '../backup/prune.ts';
import { type Environment, type S3Settings, s3Settings } from '../backup/stores/s3-settings.ts';
import { readBytes } from './files.ts';
import type { Settings } from './settings.ts';
import type { ARCHIVE_ENCRYPTION, ARCHIVE_SETTINGS, KEEP_SETTINGS } from './table/backup.ts';
import { UsageError } from './usage-error.ts';
import type { Flags } from './values.ts';

/** The credentials of a control plane on disk. */
export interface CertDirectory {
  /** `master`: that of `keelson server --init` or `--join`. `server`: the --cert-dir of a plain `keelson server`. */
  readonly layout: 'master' | 'server';
  readonly path: string;
}

/** An archive as the command line names it. Its key file and credentials were read, but it was not contacted. */
export interface ArchiveSettings {
  /** The URL in the form that the cluster's settings record. */
  readonly url: string;
  readonly target: { readonly type: 'file'; readonly path: string } | { readonly type: 's3'; readonly s3: S3Settings };
  readonly keys: readonly ArchiveKey[];
  /** Set for a writer that has no key and has not declined one. It only continues an existing archive. */
  readonly needsKey?: true;
  /** Archived along with the store if there are keys. */
  readonly certificates?: CertDirectory;
  /** The --etcd-prefix of a master that writes the archive. */
  readonly storePrefix?: string;
  /** If set, the leader prunes the archive. */
  readonly retention?: Retention | undefined;
}

/** Reads --backup-url and --backup-key-file. Returns undefined without them. Errors: UsageError. */
export function archiveSettings(
  settings: Flags<typeof ARCHIVE_SETTINGS>,
  environment: Environment,
): ArchiveSettings | undefined {
  if (!settings.has('backup-url')) {
    if (settings.has('backup-key-file'))
      throw new UsageError('--backup-key-file needs --backup-url', 'backup-key-file');
    return undefined;
  }
  const text = settings.get('backup-url').trim();
  const target = targetOf(text, environment);
  return { url: target.type === 'file' ? pathToFileURL(target.path).href : text, target, keys: keysOf(settings) };
}

/** Reads the settings of the archive that a member writes. Returns undefined without them. Errors: UsageError. */
export function backupSettings(settings: Settings, environment: Environment): ArchiveSettings | undefined {
  const named = archiveSettings(settings, environment);
  if (named === undefined && !settings.get('backup-encryption'))
    throw new UsageError('--backup-encryption=false needs --backup-url', 'backup-encryption');
  const archive = named && {
    ...forWriting(named, settings),
    ...(settings.mode === 'master' && { storePrefix: settings.get('etcd-prefix') }),
  };
  const retention = checkedRetention(settings);
  if (retention === undefined) return archive;
  if (archive === undefined) throw new UsageError('--backup-keep-all needs --backup-url', 'backup-keep-all');
  return { ...archive, retention };
}

/** Like `retentionOf`, and rejects settings that would have no effect or keep nothing. Errors: UsageError. */
export function checkedRetention(settings: Flags<typeof KEEP_SETTINGS>): Retention | undefined {
  const allMs = settings.get('backup-keep-all');
  const thinning = (['backup-keep-daily', 'backup-keep-monthly'] as const).find((name) => settings.has(name));
  if (allMs === undefined && thinning !== undefined)
    throw new UsageError(`--${thinning} needs --backup-keep-all`, thinning);
  // Elsewhere 0 often means no limit, and here it would delete all history.
  if (allMs === 0)
    throw new UsageError('--backup-keep-all must be positive; omit it to keep everything', 'backup-keep-all');
  return retentionOf(settings);
}

/** Returns the retention, or undefined if everything is kept. */
export function retentionOf(settings: Flags<typeof KEEP_SETTINGS>): Retention | undefined {
  const allMs = settings.get('backup-keep-all');
  if (allMs === undefined) return undefined;
  return { allMs, daily: settings.get('backup-keep-daily'), monthly: settings.get('backup-keep-monthly') };
}

/** Applies --backup-encryption to an archive that will be written. Errors: UsageError. */
export function forWriting(archive: ArchiveSettings, settings: Flags<typeof ARCHIVE_ENCRYPTION>): ArchiveSettings {
  const hasKey = archive.keys.length > 0;
  if (settings.get('backup-encryption')) return hasKey ? archive : { ...archive, needsKey: true };
  if (!hasKey) return archive;
  throw new UsageError('--backup-key-file needs --backup-encryption=true', 'backup-encryption');
}

/** Returns a member's options with the directory whose certificates and keys its archive includes. */
export function withCertificates<T extends { readonly backup: ArchiveSettings | undefined }>(
  options: T,
  certificates: CertDirectory,
): T {
  return { ...options, backup: options.backup && { ...options.backup, certificates } };
}

/** The messages never quote the URL, because a user may have put a credential in it. */
function targetOf(text: string, environment: Environment): ArchiveSettings['target'] {
  const invalid = (why: string, cause?: Error): UsageError =>
    new UsageError(`--backup-url: ${why}`, { setting: 'backup-url', cause });
  const path = /^file:\/\/(?:localhost(?=\/))?(.+)$/i.exec(text)?.[1];
  if (path !== undefined) {
    if (!/^\.{0,2}\//.test(path)) throw invalid('expected file:///ABSOLUTE/PATH or file://./RELATIVE/PATH');
    return { type: 'file', path: resolve(decoded(path)) };
  }
  if (!/^s3:\/\//i.test(text) || !URL.canParse(text)) throw invalid('expected file:///DIR or s3://BUCKET/PREFIX');
  const url = new URL(text);
  if (url.username !== '' || url.password !== '')
    throw invalid('credentials belong in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, not in the URL');
  try {
    return { type: 's3', s3: s3Settings(url, environment) };
  } catch (error) {
    if (error instanceof URIError) throw invalid('the prefix has an invalid percent sign');
    throw error instanceof ArchiveError ? invalid(error.message, error) : error;
  }
}

/** Decodes percent escapes. A path that has a percent sign of its own stays as it is. */
function decoded(path: string): string {
  try {
    return decodeURIComponent(path);
  } catch {
    return path;
  }
}

function keysOf(settings: Flags<typeof ARCHIVE_SETTINGS>): readonly ArchiveKey[] {
  if (!settings.has('backup-key-file')) return [];
  const path = settings.get('backup-key-file');
  const parsed = parseKeyFile(readBytes(path, '--backup-key-file', settings.files));
  if ('fault' in parsed) throw new UsageError(`--backup-key-file: ${path}: ${parsed.fault}`, 'backup-key-file');
  return parsed.keys;
}
