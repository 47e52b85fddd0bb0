import { printable, printableProse } from '../../base/printable.ts';
import { shell } from '../../base/shell-word.ts';
import { describeUnsupported } from '../../base/version.ts';
import { EXIT, ExitError, UsageError } from '../../config/usage-error.ts';
import { REQUEST_LIMITS } from '../../history/by-request/limits.ts';
import {
  CHANGED,
  compareAgain,
  idOf,
  isCovered,
  objectsOf,
  performStep,
  planRevert,
  type StepResult,
} from '../../history/by-request/revert.ts';
import { consequenceLines } from '../../history/harms.ts';
import { isWrite, type RevertPlan, type RevertStep } from '../../history/reports.ts';
import { type Change, changesBetween } from '../../kube-client/objects/changes.ts';
import { masked } from '../../kube-client/objects/secrets.ts';
import { type AllowOptions, allowParameter, momentParameter, type PastClient } from './client.ts';
import { type Dialog, demandConsent } from './dialog.ts';
import { changeLines, countText, noteText, type Output, pointText, titleOf } from './output.ts';
import type { SourceOptions } from './source.ts';
import { withTarget } from './target.ts';

export interface RevertOptions extends SourceOptions, AllowOptions {
  readonly to: string;
  readonly until?: string;
  readonly selector?: string;
  readonly manager?: string;
  readonly release?: string;
  readonly allNamespaces?: boolean;
  readonly deleteCreated?: boolean;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly showSecrets?: boolean;
}

/** A step without its objects, which may hold Secrets. */
type Row = Omit<RevertStep, 'current' | 'wanted'> & { readonly changes: readonly Change[] } & Partial<StepResult>;

const isBad = ({ action, result = 'done' }: Row): boolean =>
  action === 'blocked' || action === 'skip' || result !== 'done';

/** Runs `keelson revert`. `isComplete` is false if an object was not reverted. Errors: UsageError, ExitError. */
export function revert(
  words: readonly string[],
  options: RevertOptions,
  dialog: Dialog,
): Promise<Output & { readonly isComplete: boolean }> {
  checkSelection(words, options);
  const to = momentParameter('to', options.to);
  const until = momentParameter('until', options.until);
  return withTarget(options, async (client) => {
    const { title } = client;
    // The revisions of an archive lag behind its cluster.
    const momentOf = ({ now }: RevertPlan): string => (title !== undefined && now.time) || String(now.revision);
    const scope = await scopeOf(client, words, options);
    const { manager, timeline } = options;
    const asked = {
      ...scope,
      until,
      manager,
      timeline,
      allow: allowParameter(options),
      deleteCreated: options.deleteCreated ? 'true' : undefined,
    };
    const plan = await planRevert(client, { ...asked, to });
    const parameters = { ...asked, to: String(plan.to.revision) };
    if (plan.allowed === undefined) throw new ExitError(EXIT.failure, describeUnsupported('this API server'));
    const perform = async (
      { steps }: RevertPlan,
      { dryRun }: { readonly dryRun: boolean },
    ): Promise<readonly Row[]> => {
      const latest = new Map(steps.map((step) => [idOf(step), step]));
      const resultOf = async (step: RevertStep): Promise<StepResult> =>
        isCovered(step, latest.get(idOf(step))) ? performStep(client, step, { parameters, dryRun }) : CHANGED;
      const rows: Row[] = [];
      for (const step of plan.steps) rows.push(rowOf(step, isWrite(step) ? await resultOf(step) : {}, options));
      return rows;
    };
    const report = (
      rows: readonly Row[],
      lines: readonly string[],
      end: { readonly undo?: string; readonly remaining?: readonly Row[] } = {},
    ) => ({
      data: { to: plan.to, dryRun: options.dryRun === true, objects: rows, notes: plan.notes, ...end },
      text: lines.map(printable).join('\n'),
      isComplete: !rows.some(isBad) && !end.remaining?.some(({ action }) => action !== 'keep'),
    });
    const preview = await perform(plan, { dryRun: true });
    const count = preview.filter(isWrite).length;
    const goal = `to ${pointText(plan.to)}`;
    const diff = [...diffLines(preview, plan), ...(title === undefined ? [] : [title])];
    if (count === 0) {
      const remaining = remainingOf(plan, options);
      const summary = preview.some(isBad)
        ? `Cannot revert ${goal}: ${differText(remaining)}.`
        : `Nothing to revert ${goal}.`;
      const hint = `No change by the manager "${manager}" was found; keelson history names an object's managers.`;
      return report(preview, [...diff, summary, ...(manager !== undefined && remaining.length === 0 ? [hint] : [])], {
        remaining,
      });
    }
    const repeat = commandText(words, { ...options, to: parameters.to, ...(until && { until }) });
    const share = (rows: readonly Row[]): string => {
      const done = rows.filter(({ result }) => result === 'done').length;
      return `${done === count ? '' : `${done} of `}${countText(count)} ${goal}`;
    };
    if (options.dryRun)
      return report(preview, [...diff, `Dry run: would revert ${share(preview)}.`, `To do so: ${repeat}`]);
    dialog.show(diff.map(printable).join('\n'));
    if (!options.yes) await demandConsent(dialog, `Revert ${countText(count)} ${goal}?`);
    // A write's precondition covers its own object, but not those that it takes along.
    const confirmed = await planRevert(client, parameters);
    const start = momentOf(confirmed);
    dialog.show(
      printable(
        `Starting at ${title === undefined ? 'revision ' : ''}${start}. If interrupted, repeat with: ${repeat}`,
      ),
    );
    const rows = await perform(confirmed, { dryRun: false });
    // A recording has the time at which it received a change.
    const end =
      title === undefined
        ? momentOf(await planRevert(client, scope))
        : new Date(Date.now() + REQUEST_LIMITS.swapMs).toISOString();
    const remaining = withRejections(remainingOf(await compareAgain(client, parameters), options), rows);
    const undo = commandText(words, undoOptions(words, options, { to: start, until: end }, rows));
    const lines = [
      ...rows.filter((row) => isWrite(row) && isBad(row)).flatMap((row) => rowLines({ ...row, changes: [] })),
      `Reverted ${share(rows)}.`,
      ...(remaining.length === 0 ? [] : [`${differText(remaining)}:`, ...remaining.flatMap(rowLines)]),
      `To undo this: ${undo}`,
    ];
    return report(rows, lines, { undo, remaining });
  });
}

const remainingOf = ({ steps }: Pick<RevertPlan, 'steps'>, options: RevertOptions): readonly Row[] =>
  steps.filter(({ action }) => action !== 'none').map((step) => rowOf(step, {}, options));

/** A new plan proposes a rejected write again, which must not read as if it had been performed. */
function withRejections(remaining: readonly Row[], performed: readonly Row[]): readonly Row[] {
  const rejected = new Set(performed.filter(({ result }) => result === 'failed').map(idOf));
  return remaining.map((row): Row => (isWrite(row) && rejected.has(idOf(row)) ? { ...row, result: 'failed' } : row));
}

const differText = ({ length }: readonly Row[]): string =>
  `${countText(length)} still differ${length === 1 ? 's' : ''}`;

function checkSelection(words: readonly string[], options: RevertOptions): void {
  const { namespace, selector, manager, release, allNamespaces } = options;
  // An unset shell variable must not select everything.
  for (const [flag, text] of Object.entries({ selector, manager, release }))
    if (text?.trim() === '') throw new UsageError(`--${flag} must not be empty`);
  if (words.length > 0 && (selector ?? release) !== undefined)
    throw new UsageError('--selector and --release take no object');
  if (allNamespaces && (words[0] ?? namespace ?? release) !== undefined)
    throw new UsageError('--all-namespaces takes no object, --namespace or --release');
  if ((words[0] ?? namespace ?? selector ?? manager ?? release ?? allNamespaces) === undefined)
    throw new UsageError('name an object as KIND/NAME, or select with --namespace, --selector, --manager or --release');
}

async function scopeOf(
  client: PastClient,
  words: readonly string[],
  { namespace, selector, release }: RevertOptions,
): Promise<Readonly<Record<string, string | undefined>>> {
  if (words.length === 0)
    return { namespace: release === undefined ? namespace : client.namespace, labelSelector: selector, release };
  const named = await client.resolve(words);
  if (named['group'] !== '' || named['resource'] !== 'namespaces') return named;
  if (namespace !== undefined && namespace !== named['name'])
    throw new UsageError(`namespace/${named['name']} and --namespace ${namespace} select different namespaces`);
  return { namespace: named['name'] };
}

function rowOf(step: RevertStep, outcome: Partial<StepResult>, { showSecrets }: RevertOptions): Row {
  const { current: _, wanted, ...rest } = step;
  const row = { ...rest, ...outcome, notes: [...step.notes, ...(outcome.notes ?? [])], changes: [] };
  if (wanted === undefined) return row;
  const [now, next] = objectsOf(step);
  return { ...row, changes: showSecrets ? changesBetween(now, next) : changesBetween(masked(now), masked(next, now)) };
}

const diffLines = (rows: readonly Row[], { notes }: RevertPlan): readonly string[] => [
  ...rows.filter((row) => row.action !== 'none' || row.notes.length > 0).flatMap(rowLines),
  ...notes.map(noteText),
];

function rowLines(row: Row): readonly string[] {
  const { action, result = 'done', namespace, changes, notes } = row;
  const word = result === 'done' ? (action === 'none' ? 'keep' : action) : result === 'failed' ? 'rejected' : result;
  const details = [
    ...changes.flatMap(changeLines),
    ...notes.map((note) => `(${printableProse(note)})`),
    ...consequenceLines(row),
  ];
  return [
    `${word.padEnd(8)} ${titleOf(row)}${namespace === '' ? '' : ` in ${namespace}`}`,
    ...details.map((line) => `           ${line}`),
  ];
}

/** A revert returns fields to their managers, so its own writes are selected by their period alone. */
function undoOptions(
  words: readonly string[],
  { manager: _, timeline: __, ...options }: RevertOptions,
  period: { readonly to: string; readonly until: string },
  rows: readonly Row[],
): RevertOptions {
  const allNamespaces = (words[0] ?? options.namespace ?? options.selector ?? options.release) === undefined;
  return {
    ...options,
    ...period,
    allowDataLoss: false,
    allowCascade: false,
    allowRerun: false,
    allowTokens: false,
    allowEmptyClaims: false,
    allNamespaces,
    deleteCreated: rows.some(({ action }) => action === 'undelete'),
  };
}

const REPEATED = [
  ...(['namespace', 'allNamespaces', 'selector', 'release', 'manager', 'to', 'until', 'deleteCreated'] as const),
  ...(['allowDataLoss', 'allowCascade', 'allowRerun', 'allowTokens', 'allowEmptyClaims'] as const),
  ...(['timeline', 'kubeconfig', 'context', 'dataDir'] as const),
];

function commandText(words: readonly string[], options: RevertOptions): string {
  const flags = REPEATED.flatMap((name) => {
    const flag = `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
    const value = options[name];
    return typeof value === 'string' ? [flag, value] : value ? [flag] : [];
  });
  const archive = [...(options.archive ?? [])].map(([name, value]) => `--${name}=${value}`);
  return shell`keelson revert ${words} ${flags} ${archive}`;
}
