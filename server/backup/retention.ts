import type { Archive } from '../../backup/archive.ts';
import { newestFiles } from '../../backup/files.ts';
import type { Retention } from '../../backup/prune.ts';
import { isSplit } from '../../backup/split.ts';
import { retentionOf } from '../../config/backup-options.ts';
import { RETENTION_SETTINGS } from '../../config/table/backup.ts';
import { parseFlags } from '../../config/values.ts';
import { archivedCopy } from '../archiver/drill-keys.ts';
import { type ClusterSettings, textIn } from '../master/state/settings/values.ts';

/**
 * Returns the retention of the masters that write an archive, if they have one. It comes from the newer of their
 * archived settings and the `local` ones of a master. Errors: ArchiveError.
 */
export async function findClusterRetention(
  archive: Archive,
  local: ClusterSettings | undefined,
): Promise<Retention | undefined> {
  const newest = (await archive.timelines()).findLast((timeline) => timeline.id !== '' && !isSplit(timeline));
  const archived = newest && archivedCopy(await newestFiles(archive, newest, () => undefined))?.settings;
  const { values = {} } = ((archived?.version ?? 0) > (local?.version ?? 0) ? archived : local) ?? {};
  const names = Object.keys(RETENTION_SETTINGS).filter((name) => name in values);
  return retentionOf(parseFlags(RETENTION_SETTINGS, new Map(names.map((name) => [name, textIn(values, name)]))));
}
