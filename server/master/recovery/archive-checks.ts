import type { Archive, Timeline } from '../../../backup/archive.ts';
import { TIMELINES } from '../../../backup/format/names.ts';
import { CLOCK_LIMITS } from '../../../backup/limits.ts';
import { findRunningSource, type SourceWatch } from '../../../backup/read/source.ts';
import { type Checked, NO, unknown, yes } from '../../../base/checked.ts';
import { messageOf } from '../../../base/error-message.ts';
import type { Host } from '../../host/host.ts';
import { describeDeparture, findLastDeparture } from '../backup/departure.ts';
import { DEPARTURE_LIMITS } from '../backup/limits.ts';
import { nameArchive, urlIn } from '../backup/naming.ts';
import type { Values } from '../state/settings/values.ts';
import { useArchive } from './gather.ts';
import { RECOVERY_LIMITS } from './limits.ts';

/** The longest pause between the uploads of running masters. */
export const MASTERS_QUIET_MS = CLOCK_LIMITS.masterHeartbeatMs + CLOCK_LIMITS.uploadMs;

/** Returns the name of one of some timelines to which masters still write. */
export function findWriter(
  values: Values,
  host: Host,
  includes: (timeline: Timeline) => boolean,
): Promise<Checked<string>> {
  const what = `the archive ${nameArchive(values)}`;
  return checkIfResponding(values, host, async (archive) => {
    if (!(await archive.timelines()).some(includes))
      return unknown(`${what} has no timeline of this cluster, and may not be mounted`);
    const running = await findRunningSource(archive, { clock: host.clock, quietMs: MASTERS_QUIET_MS, includes });
    return running === undefined ? NO : yes(`timeline ${running} of ${what}`);
  });
}

/** Runs a check on an archive that responds, however slowly. The result is unknown after any failure. */
async function checkIfResponding<T>(
  values: Values,
  host: Host,
  check: (archive: Archive) => Promise<Checked<T>>,
): Promise<Checked<T>> {
  const { responseMs, checkMs } = RECOVERY_LIMITS;
  try {
    await useArchive(values, ({ store }) => store.list(TIMELINES, '', 1), { host, timeoutMs: responseMs });
    return await useArchive(values, check, { host, timeoutMs: checkMs });
  } catch (error) {
    return unknown(`the archive ${nameArchive(values)} cannot be read: ${messageOf(error)}`);
  }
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
