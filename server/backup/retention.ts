import type { Archive } from '../../backup/archive.ts';
import { newestFiles } from '../../backup/files.ts';
import type { Retention } from '../../backup/prune.ts';
import { isSplit } from '../../backup/split.ts';
import { archivedCopy } from '../archiver/drill-keys.ts';
import { retentionIn } from '../master/settings/archive.ts';
import type { ClusterSettings } from '../master/state/settings/values.ts';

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
  return retentionIn(values);
}
