import type { KvClientOptions } from '../../client/grpc-client.ts';
import { requiredArchive } from '../../config/backup-command-options.ts';
import { BACKUP_FOLLOW_FLAGS } from '../../config/backup-flags.ts';
import type { ArchiveSettings } from '../../config/backup-options.ts';
import type { Given } from '../../config/flag.ts';
import { givenOf } from '../../config/flag.ts';
import { SAVE_FLAGS } from '../../config/snapshot-flags.ts';
import { UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import { statusSettings } from './status-options.ts';

export interface FollowSettings {
  readonly archive: ArchiveSettings;
  readonly connection: KvClientOptions;
  readonly dataDir: string;
}

/** Errors: UsageError. */
export function followSettings(given: Given): FollowSettings {
  const flags = parseFlags(BACKUP_FOLLOW_FLAGS, given);
  if (!flags.has('endpoints') && !process.env['ETCDCTL_ENDPOINTS'])
    throw new UsageError('--endpoints is required: the members of the cluster to back up');
  const connectionFlags = givenOf(SAVE_FLAGS, given);
  const { connection } = statusSettings(connectionFlags, process.env);
  return { archive: requiredArchive(flags), connection, dataDir: flags.get('data-dir') };
}
