import { withConfiguredArchive } from '../../config/archive-sources.ts';
import { requiredArchive } from '../../config/backup-command-options.ts';
import { BACKUP_FOLLOW_FLAGS } from '../../config/backup-flags.ts';
import { type ArchiveSettings, forWriting } from '../../config/backup-options.ts';
import type { Given } from '../../config/flag.ts';
import { givenOf } from '../../config/flag.ts';
import { SAVE_FLAGS } from '../../config/snapshot-flags.ts';
import { invalidValue, UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import type { KvClientOptions } from '../../etcd-client/grpc-client.ts';
import { statusSettings } from './status-options.ts';

export interface FollowSettings {
  readonly archive: ArchiveSettings;
  readonly connection: KvClientOptions;
  readonly dataDir: string;
  readonly metricsUrls: readonly string[];
  readonly afterTimeline: number | undefined;
}

/** Errors: UsageError. */
export function followSettings(given: Given): FollowSettings {
  const flags = parseFlags(BACKUP_FOLLOW_FLAGS, withConfiguredArchive(given, BACKUP_FOLLOW_FLAGS));
  if (!flags.has('endpoints') && !process.env['ETCDCTL_ENDPOINTS'])
    throw new UsageError('--endpoints is required: the members of the cluster to back up');
  const connectionFlags = givenOf(SAVE_FLAGS, given);
  const { connection } = statusSettings(connectionFlags, process.env);
  const metricsUrls = flags.get('listen-metrics-urls');
  const secure = metricsUrls.find((url) => !url.startsWith('http://'));
  if (secure !== undefined) throw invalidValue('listen-metrics-urls', secure, 'only http is supported');
  const dataDir = flags.get('data-dir');
  const afterTimeline = flags.get('after-timeline');
  return { archive: forWriting(requiredArchive(flags), flags), connection, dataDir, metricsUrls, afterTimeline };
}
