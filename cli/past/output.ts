import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { counted } from '../../base/counted.ts';
import { printable } from '../../base/printable.ts';
import { consequenceLines } from '../../history/harms.ts';
import {
  type DeletedReport,
  type DiffReport,
  type HistoryReport,
  type ObjectName,
  type Outcome,
  type PointReport,
  resourceText,
  type UndeleteReport,
} from '../../history/reports.ts';
import { type Change, changesBetween } from '../../kube-client/objects/changes.ts';
import { masked } from '../../kube-client/objects/secrets.ts';
import type { StoredObject } from '../../kube-client/objects/stored-object.ts';
import { writersOf } from '../../kube-client/objects/writers.ts';
import { columns } from '../run/columns.ts';

/** The output of a command in both formats. */
export interface Output {
  readonly data: unknown;
  readonly text: string;
}

interface Showing {
  readonly showSecrets?: boolean;
  readonly status?: boolean;
}

/** The changed fields that a history prints for one version. */
const CHANGES_OF_VERSION = 6;

/** Returns the objects of a change, with the values of Secrets masked unless they are wanted. */
function pairOf({ showSecrets }: Showing, old?: KubeObject, now?: KubeObject): readonly (StoredObject | undefined)[] {
  const [before, after] = [old, now] as readonly (StoredObject | undefined)[];
  return showSecrets ? [before, after] : [before && masked(before), after && masked(after, before)];
}

export function historyOutput(report: HistoryReport, showing: Showing & { readonly limit: number }): Output {
  const older = report.versions.length > showing.limit ? ['older versions are not shown'] : [];
  const notes = [...new Set([...report.notes, ...older])];
  const versions = report.versions.slice(0, showing.limit).map((version, i) => {
    const isChange = version.event === 'changed' || version.event === 'terminating';
    const [before, object] = pairOf(showing, isChange ? report.versions[i + 1]?.object : undefined, version.object);
    const isKnown = object !== undefined && (before !== undefined || version.event === 'created');
    const writers = isKnown ? writersOf(object, before) : [];
    const managers = writers.filter(({ subresource }) => showing.status || subresource !== 'status');
    const changes = before && object ? changesBetween(before, object) : [];
    return {
      ...version,
      object,
      managers: [...new Set(managers.map(({ manager }) => manager))],
      changes: changes.filter(({ path }) => showing.status || !/^status\b/.test(path)),
    };
  });
  const rows = versions.flatMap(({ revision, time = '-', event, managers, changes }) => {
    const more = changes.length - CHANGES_OF_VERSION;
    const [first = '', ...rest] = changes.slice(0, CHANGES_OF_VERSION).flatMap(changeLines);
    return [
      [String(revision), time, event, managers.join(',') || '-', first],
      ...[...rest, ...(more > 0 ? [`and ${more} more`] : [])].map((line) => ['', '', '', '', line]),
    ];
  });
  return {
    data: { ...report, versions, notes },
    text: table(['REVISION', 'TIME', 'EVENT', 'MANAGER', 'CHANGES'], rows, notes),
  };
}

export function diffOutput(report: DiffReport, showing: Showing): Output {
  const objects = report.objects.flatMap((entry) => {
    const [before, after] = pairOf(showing, entry.before, entry.after);
    const isSame = before !== undefined && after !== undefined && before.metadata.uid === after.metadata.uid;
    const event = isSame ? 'changed' : after === undefined ? 'deleted' : before === undefined ? 'created' : 'replaced';
    const changes = before && after ? changesBetween(before, after) : [];
    return isSame && changes.length === 0 ? [] : [{ ...entry, before, after, event, changes }];
  });
  const lines = objects.flatMap((object) => [
    `${object.event.padEnd(8)} ${titleOf(object)}${object.namespace === '' ? '' : ` in ${object.namespace}`}`,
    ...object.changes.flatMap(changeLines).map((line) => `           ${line}`),
  ]);
  const summary = `${countText(objects.length)} ${objects.length === 1 ? 'differs' : 'differ'} since ${pointText(report.since)}.`;
  return {
    data: { ...report, objects },
    text: [...lines, summary, ...report.notes.map(noteText)].map(printable).join('\n'),
  };
}

export function deletedOutput(report: DeletedReport): Output {
  const rows = report.objects.map((object) => {
    const { revision, time = '-' } = object.deleted;
    return [String(revision), time, object.namespace || '-', titleOf(object)];
  });
  const text =
    rows.length === 0
      ? ['No deleted objects were found.', ...report.notes.map(noteText)].join('\n')
      : table(['REVISION', 'DELETED', 'NAMESPACE', 'OBJECT'], rows, report.notes);
  return { data: report, text };
}

export function undeleteOutput(
  report: UndeleteReport,
  { isNamed, isQuestion = false }: { readonly isNamed: boolean; readonly isQuestion?: boolean },
): Output {
  const { point, dryRun, blocked, objects, notes } = report;
  if (objects.length === 0) {
    const lines = ['No deleted objects match. --since sets how far back to search.', ...notes.map(noteText)];
    return { data: report, text: lines.map(printable).join('\n') };
  }
  const isPlan = dryRun || blocked;
  const rows = objects.map((object) => [
    isPlan && object.outcome === 'restored' ? 'to restore' : object.outcome,
    object.namespace || '-',
    titleOf(object),
    [...object.notes, ...consequenceLines(object)].join('; '),
  ]);
  const count = (outcome: Outcome): number => objects.filter((object) => object.outcome === outcome).length;
  const others = (['exists', 'conflict', 'skipped', 'failed'] as const)
    .filter((outcome) => count(outcome) > 0)
    .map((outcome) => `${outcome}: ${count(outcome)}`);
  const state = isNamed ? `as of ${pointText(point)}` : `deleted after ${pointText(point)}`;
  const done = `${countText(count('restored'))} ${state}${others.length === 0 ? '' : ` (${others.join(', ')})`}`;
  const summary = blocked
    ? 'Nothing was written, because of the conflicts. --skip-existing restores the objects marked "to restore".'
    : `${isQuestion ? 'This restores' : dryRun ? 'Dry run: would restore' : 'Restored'} ${done}.`;
  return { data: report, text: `${table(['RESULT', 'NAMESPACE', 'OBJECT', 'NOTES'], rows, notes)}\n${summary}` };
}

function table(head: readonly string[], rows: readonly (readonly string[])[], notes: readonly string[]): string {
  const lines = columns([head, ...rows.map((row) => row.map(printable))]).split('\n');
  return [...lines.map((line) => line.trimEnd()), ...notes.map(noteText).map(printable)].join('\n');
}

export const titleOf = (object: ObjectName): string => `${resourceText(object)}/${object.name}`;
export const noteText = (note: string): string => `Note: ${note}.`;
export const countText = (count: number): string => counted(count, 'object');
/** Returns a change as one line, or as its path and the changed lines of a long value. */
export const changeLines = ({ path, before = '(none)', after = '(none)', lines }: Change): readonly string[] =>
  lines === undefined ? [`${path}: ${before} -> ${after}`] : [`${path}:`, ...lines.map((line) => `  ${line}`)];
export const pointText = ({ revision, time, source }: PointReport): string =>
  `revision ${revision} (${time === undefined ? '' : `${time}, `}${source === 'live' ? 'live history' : 'archive'})`;
