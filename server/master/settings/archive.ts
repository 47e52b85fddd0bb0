import { parseKeyFile } from '../../../backup/format/keys.ts';
import type { Retention } from '../../../backup/prune.ts';
import { utf8Bytes } from '../../../base/bytes.ts';
import { requiredArchive } from '../../../config/backup-command-options.ts';
import { type ArchiveSettings, retentionOf } from '../../../config/backup-options.ts';
import { ARCHIVE_ENCRYPTION, ARCHIVE_SETTINGS, RETENTION_SETTINGS } from '../../../config/table/backup.ts';
import { UsageError } from '../../../config/usage-error.ts';
import { parseFlags } from '../../../config/values.ts';
import { pick, textIn, type Values } from '../state/settings/values.ts';

/** Returns the values that name the archive and its keys. */
export const archiveValuesOf = (values: Values): Values =>
  pick(values, (name) => name in ARCHIVE_SETTINGS || name in ARCHIVE_ENCRYPTION);

/** Returns the archive in a cluster's settings. Errors: UsageError. */
export function archiveIn(values: Values): ArchiveSettings {
  const archive = requiredArchive(
    parseFlags(ARCHIVE_SETTINGS, new Map([['backup-url', textIn(values, 'backup-url')]])),
  );
  const files = values['backup-key-file'];
  if (typeof files !== 'object') return archive;
  const parsed = parseKeyFile(utf8Bytes(files[0]?.content ?? ''));
  if ('fault' in parsed) throw new UsageError(`--data-dir: the cluster's backup-key-file: ${parsed.fault}`);
  return { ...archive, keys: parsed.keys };
}

/** Returns the retention in a cluster's settings, or undefined if everything is kept. */
export function retentionIn(values: Values): Retention | undefined {
  const names = Object.keys(RETENTION_SETTINGS).filter((name) => name in values);
  return retentionOf(parseFlags(RETENTION_SETTINGS, new Map(names.map((name) => [name, textIn(values, name)]))));
}
