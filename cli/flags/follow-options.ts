import type { KvClientOptions } from '../../client/grpc-client.ts';
import { requiredArchive } from '../../config/backup-command-options.ts';
import type { ArchiveSettings } from '../../config/backup-options.ts';
import type { FlagReader, Given } from '../../config/flag.ts';
import { SAVE_FLAGS } from '../../config/snapshot-flags.ts';
import { UsageError } from '../../config/usage-error.ts';
import { statusSettings } from './status-options.ts';

export interface FollowSettings {
  readonly archive: ArchiveSettings;
  readonly connection: KvClientOptions;
  readonly dataDir: string;
}

/** Errors: UsageError. */
export function followSettings(flags: FlagReader, given: Given): FollowSettings {
  if (!flags.has('endpoints') && !process.env['ETCDCTL_ENDPOINTS'])
    throw new UsageError('--endpoints is required: the members of the cluster to back up');
  const connectionFlags = new Map([...given].filter(([name]) => SAVE_FLAGS.some((flag) => flag.name === name)));
  const { connection } = statusSettings(connectionFlags, process.env);
  return { archive: requiredArchive(flags), connection, dataDir: flags.directory('data-dir') };
}
