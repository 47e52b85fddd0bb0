import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ArchiveError, NEEDS_KEY } from '../../backup/archive-error.ts';
import type { ArchiveSettings } from '../../config/backup-options.ts';
import type { MemberOptions } from '../../config/member/options.ts';
import { UsageError } from '../../config/usage-error.ts';
import { openArchive } from '../../history/archive/open.ts';

/**
 * Rejects settings that would begin an unencrypted archive without the user's consent. An archive that cannot be read
 * passes, because the archiver applies the same rule when it reaches it. Errors: UsageError.
 */
export async function checkNewArchive(settings: ArchiveSettings | undefined, host = { openArchive }): Promise<void> {
  if (settings?.needsKey !== true) return;
  const archive = host.openArchive(settings, { attempts: 1 });
  try {
    if ((await archive.timelines()).length === 0) throw new UsageError(NEEDS_KEY, 'backup-url');
  } catch (error) {
    if (!(error instanceof ArchiveError)) throw error;
  } finally {
    archive.store.close();
  }
}

/**
 * Checks the archive of a member's first start. A member with data always starts, because an upgrade must not stop one
 * whose archive only looks empty. Errors: UsageError.
 */
export async function checkFirstArchive({ backup, config }: Pick<MemberOptions, 'backup' | 'config'>): Promise<void> {
  if (!existsSync(join(config.dataDir, 'FORMAT'))) await checkNewArchive(backup);
}
