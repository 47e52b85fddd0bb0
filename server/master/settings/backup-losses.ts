/** Finds the backups that a change of the cluster's settings would delete or make unreadable. */

import { isDeepStrictEqual } from 'node:util';
import { Ages } from '../../../backup/ages.ts';
import { type Archive, firstOf } from '../../../backup/archive.ts';
import { ArchiveError, isDamage } from '../../../backup/archive-error.ts';
import { S3_LIMITS } from '../../../backup/limits.ts';
import { countBeyond, planPruning } from '../../../backup/prune.ts';
import { counted } from '../../../base/counted.ts';
import type { ArchiveSettings } from '../../../config/backup-options.ts';
import type { Host } from '../../host/host.ts';
import type { Values } from '../state/settings/values.ts';
import { archiveIn, retentionIn } from './archive.ts';

/** Returns clauses for `requireConsent`. Errors: ArchiveError. */
export async function findBackupLosses(
  before: Values,
  after: Values,
  host: Pick<Host, 'openArchive' | 'clock'>,
): Promise<readonly string[]> {
  if (!after['backup-url'] || before['backup-url'] !== after['backup-url']) return [];
  const old = archiveIn(before);
  const next = archiveIn(after);
  const use = async <T>(settings: ArchiveSettings, work: (archive: Archive) => Promise<T>): Promise<T> => {
    const archive = host.openArchive(settings, { attempts: S3_LIMITS.commandAttempts });
    return work(archive).finally(() => archive.store.close());
  };
  const losses: string[] = [];
  const kept = retentionIn(before);
  const wanted = retentionIn(after);
  if (wanted !== undefined && !isDeepStrictEqual(kept, wanted)) {
    const count = await use(old, async (archive) => {
      if ((await archive.timelines()).length === 0) return 0;
      const options = { nowMs: host.clock.wallMs(), ages: new Ages(archive) };
      return countBeyond(
        await planPruning(archive, wanted, options),
        kept ? await planPruning(archive, kept, options) : [],
      );
    });
    if (count > 0) losses.push(`the new retention deletes ${counted(count, 'object')} that the present one keeps`);
  }
  const dropsKey = old.keys.some(({ id }) => !next.keys.some((key) => key.id.equals(id)));
  if (dropsKey && (await use(next, lacksKey)))
    losses.push('the archive has backups that the new key file cannot decrypt; keep the old key in the file');
  return losses;
}

/** Every key that has encrypted has begun a chain, so the headers of the bases show all keys in use. */
async function lacksKey(archive: Archive): Promise<boolean> {
  try {
    for (const timeline of await archive.timelines()) {
      if (timeline.id === '') return true;
      for (const { name } of await archive.bases(timeline))
        await firstOf(archive.read(timeline, name)).catch((error: unknown) => isDamage(error) || Promise.reject(error));
    }
    return false;
  } catch (error) {
    if (error instanceof ArchiveError && error.code === 'KEY') return true;
    throw error;
  }
}
