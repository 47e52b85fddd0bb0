import { UsageError } from '../../config/usage-error.ts';
import { NO_HISTORY } from '../../kube-client/past.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import type { Target, TargetOptions } from './archived-target.ts';
import { type PastClient, withCluster } from './client.ts';
import { archiveFlagOf, configuredArchive, type SourceOptions } from './source.ts';

/**
 * Runs a command that writes. A flag makes it plan from an archive. So does an archive that a variable or the
 * configuration file names, if the server has no history. Errors: UsageError, ExitError, ArchiveError.
 */
export function withTarget<T>(options: TargetOptions, work: (target: Target) => Promise<T>): Promise<T> {
  const fromArchive = async (client: PastClient, given: NonNullable<SourceOptions['archive']>): Promise<T> =>
    (await import('./archived-target.ts')).withArchivedTarget(client, given, options, work);
  if (archiveFlagOf(options) !== undefined)
    return withCluster(options, (client) => fromArchive(client, archiveSelectionOf(options)));
  if (options.needsArchive) {
    const given = configuredArchive();
    if (given === undefined) throw new UsageError(`${options.needsArchive} needs an archive: add --backup-url`);
    return withCluster(options, (client) => fromArchive(client, given));
  }
  return withCluster(options, (client) =>
    work(client).catch((error: unknown) => {
      const given = error instanceof StatusError && error.status === NO_HISTORY ? configuredArchive() : undefined;
      if (given === undefined) throw error;
      return fromArchive(client, given);
    }),
  );
}

/** `--data-dir` names the cluster, and also its archive unless a flag names another. */
function archiveSelectionOf({ archive = new Map(), dataDir }: SourceOptions): NonNullable<SourceOptions['archive']> {
  return dataDir === undefined || archive.has('backup-url') ? archive : new Map([...archive, ['data-dir', dataDir]]);
}
