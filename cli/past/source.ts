import { withConfiguredArchive } from '../../config/archive-sources.ts';
import type { Given } from '../../config/flag.ts';
import { UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import { NO_HISTORY } from '../../kube-client/past.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import { namesCluster } from '../flags/kubeconfig.ts';
import { PAST_ARCHIVE_FLAGS } from '../flags/past-flags.ts';
import { type ClusterOptions, type PastSource, withCluster } from './client.ts';

/** The options of a command that only reads the past. */
export interface SourceOptions extends ClusterOptions {
  /** The given `PAST_ARCHIVE_FLAGS`. */
  readonly archive?: Given;
}

/**
 * Runs a command on an API server or on an archive. Only a flag puts the archive first. One that a variable or the
 * configuration file names is read if there is no cluster, or if its server has no history.
 * Errors: UsageError, ExitError, ArchiveError.
 */
export async function withSource<T>(options: SourceOptions, work: (source: PastSource) => Promise<T>): Promise<T> {
  const flag = archiveFlagOf(options);
  if (flag !== undefined) {
    const idle = (['kubeconfig', 'context'] as const).find((name) => options[name] !== undefined);
    if (idle !== undefined)
      throw new UsageError(`--${flag} reads an archive and no cluster, so --${idle} does not apply`);
    const master = options.dataDir === undefined ? [] : [['data-dir', options.dataDir] as const];
    const given = new Map([...(options.archive ?? []), ...master]);
    return (await import('./archive.ts')).withArchiveSource(given, options, work);
  }
  const alone = namesCluster(options) ? undefined : configuredArchive();
  if (alone !== undefined) return (await import('./archive.ts')).withArchiveSource(alone, options, work);
  return withCluster(options, (client) =>
    work(client).catch(async (error: unknown) => {
      const given = error instanceof StatusError && error.status === NO_HISTORY ? configuredArchive() : undefined;
      if (given === undefined) throw error;
      const { timeline } = options;
      const { withArchiveSource } = await import('./archive.ts');
      return withArchiveSource(given, { timeline, namespace: client.namespace, insteadOf: client.api }, work);
    }),
  );
}

/** Returns the name of a given flag that selects an archive. Errors: UsageError. */
export function archiveFlagOf({ archive = new Map() }: SourceOptions): string | undefined {
  const flags = parseFlags(PAST_ARCHIVE_FLAGS, archive);
  return flags.names().find((name) => flags.get(name) !== false);
}

/** Returns the archive that the variables or the configuration file name. Errors: UsageError. */
export function configuredArchive(): Given | undefined {
  const given = withConfiguredArchive(new Map(), PAST_ARCHIVE_FLAGS);
  return given.size === 0 ? undefined : given;
}
