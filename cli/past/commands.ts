import { UsageError } from '../../config/usage-error.ts';
import { parseInteger } from '../../config/value-types.ts';
import { PAST_LIMITS } from '../../history/limits.ts';
import type { DeletedReport, DiffReport, HistoryReport, UndeleteReport } from '../../history/reports.ts';
import type { TargetOptions } from './archived-target.ts';
import { type AllowOptions, allowParameter, momentParameter } from './client.ts';
import { type Dialog, demandConsent, terminalDialog } from './dialog.ts';
import { deletedOutput, diffOutput, historyOutput, type Output, undeleteOutput } from './output.ts';
import { type SourceOptions, withSource } from './source.ts';
import { withTarget } from './target.ts';

export interface ReadOptions extends SourceOptions {
  readonly since?: string;
  readonly showSecrets?: boolean;
  readonly status?: boolean;
}

export interface UndeleteOptions extends Omit<TargetOptions, 'confirm' | 'needsArchive' | 'announces'>, AllowOptions {
  readonly all?: boolean;
  readonly yes?: boolean;
  readonly at?: string;
  readonly dryRun?: boolean;
  readonly skipExisting?: boolean;
  readonly skipAdmission?: boolean;
  readonly list?: boolean;
  readonly selector?: string;
  readonly until?: string;
  readonly since?: string;
}

/** Runs `keelson history`. Errors, as for the other commands: UsageError, ExitError. */
export function history(words: readonly string[], options: ReadOptions & { readonly limit: string }): Promise<Output> {
  const since = momentParameter('since', options.since);
  const limit = parseInteger(options.limit, { min: 1, max: PAST_LIMITS.maxVersions - 1 }, 'limit');
  return withSource(options, async ({ ask, resolve }) => {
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
  return withSource(options, async ({ ask }) =>
    diffOutput((await ask('diff', { namespace: options.namespace, since })) as DiffReport, options),
  );
}

/** Runs `keelson undelete`. `isComplete` is false if an object is in conflict, harmful or failed, or none is selected. */
export async function undelete(
  words: readonly string[],
  options: UndeleteOptions,
  dialog: Dialog = terminalDialog(process.stdout),
): Promise<Output & { readonly isComplete: boolean }> {
  const at = momentParameter('at', options.at);
  const selection = selectionOf(options);
  const { list, all, dryRun, skipExisting, skipAdmission } = options;
  const allow = allowParameter(options);
  const isNamed = words.length > 0;
  const isAtPoint = isNamed || all === true;
  if (all && (isNamed || Object.values(selection).some((text) => text !== undefined)))
    throw new UsageError('--all takes no object, namespace, selector or period; to choose the time, use --at');
  if (list && (isAtPoint || at !== undefined || dryRun || skipExisting || skipAdmission || allow))
    throw new UsageError('--list takes no object, and no flag that changes what is restored');
  if (isNamed && (selection.since ?? selection.until ?? selection.labelSelector) !== undefined)
    throw new UsageError('--selector, --since and --until take no object; to restore a certain state of one, use --at');
  if (!list && !isAtPoint && (selection.since ?? selection.labelSelector) === undefined)
    throw new UsageError('name an object as KIND/NAME, select with --selector or --since, or list with --list');
  if (!isAtPoint && at !== undefined) throw new UsageError('--at needs an object; to select by time, use --since');
  if (list) {
    const deleted = await withSource(options, ({ ask }) => ask('deleted', selection));
    const { objects, notes } = deleted as DeletedReport;
    // The report also has the other deleted namespaces.
    const inScope = objects.filter(({ namespace, name }) => [undefined, namespace || name].includes(options.namespace));
    return { ...deletedOutput({ objects: inScope, notes }), isComplete: true };
  }
  let heading = '';
  const confirm = async (plan: UndeleteReport): Promise<void> => {
    dialog.show(`${undeleteOutput(plan, { isNamed: isAtPoint, isQuestion: true }).text}\n${heading}`);
    await demandConsent(dialog, 'Write them?');
  };
  return withTarget(
    {
      ...options,
      needsArchive: all ? '--all' : options.otherCluster && '--other-cluster',
      announces: true,
      confirm: options.yes ? undefined : confirm,
    },
    async ({ ask, resolve, title }) => {
      heading = title ?? '';
      const report = (await ask('undelete', {
        ...(isNamed ? await resolve(words) : all ? { all: 'true' } : selection),
        at,
        allow,
        dryRun: dryRun ? 'All' : undefined,
        skipExisting: skipExisting ? 'true' : undefined,
        skipAdmission: skipAdmission ? 'true' : undefined,
      })) as UndeleteReport;
      const isBad = report.objects.some(
        ({ outcome, harms = [] }) =>
          harms.length > 0 || outcome === 'failed' || (outcome === 'conflict' && !skipExisting),
      );
      const { data, text } = undeleteOutput(report, { isNamed: isAtPoint });
      return {
        data,
        text: title === undefined ? text : `${title}\n${text}`,
        isComplete: !isBad && report.objects.length > 0,
      };
    },
  );
}

function selectionOf(
  options: UndeleteOptions,
): Record<'namespace' | 'labelSelector' | 'since' | 'until', string | undefined> {
  // An unset shell variable must not select everything.
  if (options.selector?.trim() === '') throw new UsageError('--selector must not be empty');
  const since = momentParameter('since', options.since);
  const until = momentParameter('until', options.until);
  return { namespace: options.namespace, labelSelector: options.selector, since, until };
}
