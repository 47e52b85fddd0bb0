import { PAST_LIMITS } from '../../apiserver/past/limits.ts';
import type { DeletedReport, DiffReport, HistoryReport, UndeleteReport } from '../../apiserver/past/reports.ts';
import { UsageError } from '../../config/usage-error.ts';
import { parseInteger } from '../../config/value-types.ts';
import { type ClusterOptions, momentParameter, withCluster } from './client.ts';
import { deletedOutput, diffOutput, historyOutput, type Output, undeleteOutput } from './output.ts';

export interface ReadOptions extends ClusterOptions {
  readonly since?: string;
  readonly showSecrets?: boolean;
  readonly status?: boolean;
}

export interface UndeleteOptions extends ClusterOptions {
  readonly at?: string;
  readonly dryRun?: boolean;
  readonly skipExisting?: boolean;
  readonly skipAdmission?: boolean;
  readonly list?: boolean;
  readonly since?: string;
}

/** Runs `keelson history`. Errors, as for the other commands: UsageError, ExitError. */
export function history(words: readonly string[], options: ReadOptions & { readonly limit: string }): Promise<Output> {
  const since = momentParameter('since', options.since);
  const limit = parseInteger(options.limit, { min: 1, max: PAST_LIMITS.maxVersions - 1 }, 'limit');
  return withCluster(options, async ({ ask, resolve }) => {
    // The changes of the oldest version that is shown come from the one before it.
    const report = (await ask('history', {
      ...(await resolve(words)),
      since,
      status: options.status ? 'true' : undefined,
      limit: String(limit + 1),
    })) as HistoryReport;
    return historyOutput(report, { ...options, limit });
  });
}

export function diff(options: ReadOptions): Promise<Output> {
  const since = momentParameter('since', options.since);
  return withCluster(options, async ({ ask }) =>
    diffOutput((await ask('diff', { namespace: options.namespace, since })) as DiffReport, options),
  );
}

/** Runs `keelson undelete`. `isComplete` is false if an object is in conflict or has failed. */
export async function undelete(
  words: readonly string[],
  options: UndeleteOptions,
): Promise<Output & { readonly isComplete: boolean }> {
  const [at, since] = [momentParameter('at', options.at), momentParameter('since', options.since)];
  const { list, dryRun, skipExisting, skipAdmission, namespace } = options;
  if (list && (words.length > 0 || at !== undefined || dryRun || skipExisting || skipAdmission))
    throw new UsageError('--list takes no object, and only --namespace and --since');
  if (!list && since !== undefined) throw new UsageError('--since needs --list; to restore a certain state, use --at');
  if (!list && words.length === 0)
    throw new UsageError('name an object as KIND/NAME, or list deleted ones with --list');
  return withCluster(options, async ({ ask, resolve }) => {
    if (list)
      return { ...deletedOutput((await ask('deleted', { namespace, since })) as DeletedReport), isComplete: true };
    const report = (await ask('undelete', {
      ...(await resolve(words)),
      at,
      dryRun: dryRun ? 'All' : undefined,
      skipExisting: skipExisting ? 'true' : undefined,
      skipAdmission: skipAdmission ? 'true' : undefined,
    })) as UndeleteReport;
    const isBad = report.objects.some(
      ({ outcome }) => outcome === 'failed' || (outcome === 'conflict' && !skipExisting),
    );
    return { ...undeleteOutput(report), isComplete: !isBad };
  });
}
