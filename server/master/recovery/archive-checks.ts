import type { Archive } from '../../../backup/archive.ts';
import { TIMELINES } from '../../../backup/format/names.ts';
import { findRunningSource, type SourceWatch } from '../../../backup/read/source.ts';
import { S3Error } from '../../../backup/stores/s3-error.ts';
import { type Checked, NO, unknown, yes } from '../../../base/checked.ts';
import { messageOf } from '../../../base/error-message.ts';
import type { Host } from '../../host/host.ts';
import { describeDeparture, findLastDeparture } from '../backup/departure.ts';
import { DEPARTURE_LIMITS } from '../backup/limits.ts';
import { nameArchive, urlIn } from '../backup/naming.ts';
import type { Values } from '../state/settings/values.ts';
import { useArchive } from './gather.ts';
import { RECOVERY_LIMITS } from './limits.ts';

/**
 * Runs a check on an archive that responds, however slowly. The result is unknown if the archive gives no response at
 * all, or no longer exists. Errors: those of an archive that has responded.
 */
export async function checkIfResponding<T>(
  values: Values,
  host: Host,
  check: (archive: Archive) => Promise<Checked<T>>,
): Promise<Checked<T>> {
  const { responseMs, checkMs } = RECOVERY_LIMITS;
  try {
    await useArchive(values, ({ store }) => store.list(TIMELINES, '', 1), { host, timeoutMs: responseMs });
  } catch (error) {
    if (error instanceof S3Error && error.s3Code !== 'NoSuchBucket') throw error;
    return unknown(`the archive ${nameArchive(values)} cannot be read: ${messageOf(error)}`);
  }
  return useArchive(values, check, { host, timeoutMs: checkMs });
}

/** Returns the name of the archive to which a cluster has moved from `archive`, if it is seen to write there. */
export async function findRunningElsewhere(archive: Archive, watch: SourceWatch, host: Host): Promise<Checked<string>> {
  const follow = async (from: Archive, moves: number): Promise<Checked<string> | undefined> => {
    const left = await findLastDeparture(from);
    if (left === undefined) return undefined;
    const { to, isAuthentic } = left;
    if (urlIn(to) === '' || !isAuthentic || moves >= DEPARTURE_LIMITS.formerArchives)
      return unknown(describeDeparture(left, 'the archive'));
    if (visited.has(urlIn(to))) return NO;
    visited.add(urlIn(to));
    return checkIfResponding(
      to,
      host,
      async (next) =>
        (await follow(next, moves + 1)) ?? ((await findRunningSource(next, watch)) ? yes(nameArchive(to)) : NO),
    );
  };
  const visited = new Set<string>();
  return (await follow(archive, 0).catch((error: unknown) => unknown(messageOf(error)))) ?? NO;
}
