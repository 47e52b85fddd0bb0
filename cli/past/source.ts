import { withConfiguredArchive } from '../../config/archive-sources.ts';
import type { Given } from '../../config/flag.ts';
import { UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import type { KubeClient } from '../../kube-client/client.ts';
import type { StoredObject } from '../../kube-client/objects/stored-object.ts';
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
      const insteadOf = { clusterUid: await clusterUidOf(client.api) };
      const { withArchiveSource } = await import('./archive.ts');
      return withArchiveSource(given, { timeline, namespace: client.namespace, insteadOf }, work);
    }),
  );
}

/** Returns the name of a given flag that selects an archive. Errors: UsageError. */
export function archiveFlagOf({ archive = new Map() }: SourceOptions): string | undefined {
  const flags = parseFlags(PAST_ARCHIVE_FLAGS, archive);
  return flags.names().find((name) => flags.get(name) !== false);
}

function configuredArchive(): Given | undefined {
  const given = withConfiguredArchive(new Map(), PAST_ARCHIVE_FLAGS);
  return given.size === 0 ? undefined : given;
}

/** Returns the UID of kube-system, or undefined if the user may not read it. */
async function clusterUidOf(api: KubeClient): Promise<string | undefined> {
  try {
    return ((await api.get('/api/v1/namespaces/kube-system')) as StoredObject).metadata.uid;
  } catch (error) {
    if (error instanceof StatusError && error.status === 403) return undefined;
    throw error;
  }
}
