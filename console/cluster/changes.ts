import type { ChangesReport } from '../../history/changes.ts';
import type { DeletedReport } from '../../history/reports.ts';
import { masked } from '../../kube-client/objects/secrets.ts';
import type { StoredObject } from '../../kube-client/objects/stored-object.ts';
import type { PastParameters } from '../../kube-client/past.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import { CONSOLE_LIMITS } from '../limits.ts';
import type { Changes, DeletedObjects, DiffLine, PastChange, PastName } from '../page/contract.ts';
import type { Past } from './past.ts';
import { versionOf } from './version.ts';
import { diffOf } from './yaml.ts';

/** Returns the deleted objects, and whether the user may undelete each. Errors: StatusError. */
export async function readDeleted(past: Past, parameters: PastParameters): Promise<DeletedObjects> {
  const { objects, notes } = (await past.ask('deleted', parameters)) as DeletedReport;
  const offered = objects.map(async (object) => ({
    ...object,
    mayUndelete: await past.mayPerform('undelete', object),
  }));
  return { objects: await Promise.all(offered), notes };
}

/** Returns one page of changes. The values of Secrets are masked. Errors: StatusError. */
export async function readChanges(past: Past, parameters: PastParameters): Promise<Changes> {
  const asked = { ...parameters, each: 'true', limit: String(CONSOLE_LIMITS.changesPage) };
  const { changes, notes, older } = (await past.ask('diff', asked)) as Partial<ChangesReport>;
  if (changes === undefined || notes === undefined)
    throw new StatusError(501, 'this API server is too old to list changes');
  const shown = changes.map(changeOf).map(async (change) => {
    const action = ACTIONS[change.event];
    return action !== undefined && (await past.mayPerform(action, change)) ? { ...change, action } : change;
  });
  return { changes: await Promise.all(shown), notes, ...(older !== undefined && { older }) };
}

const ACTIONS: Readonly<Record<PastChange['event'], PastChange['action']>> = {
  created: undefined,
  changed: 'revert',
  terminating: undefined,
  deleted: 'undelete',
};

function changeOf({ before: older, after: newer, point, ...name }: ChangesReport['changes'][number]): PastChange {
  const [before, after] = [older, newer] as readonly (StoredObject | undefined)[];
  const event = eventOf(before, after);
  // A deletion leaves no trace in managedFields.
  const version =
    after === undefined || event === 'terminating'
      ? { resourceVersion: '', writers: [], changes: [], moreChanges: 0, statusOnly: false }
      : versionOf(masked(after, before), before && masked(before));
  const time = point.time ?? version.writers[0]?.time;
  return {
    ...name,
    path: pathOf(name, (after ?? before)?.apiVersion),
    point: { revision: point.revision, ...(time && { time }) },
    event,
    version,
    lines: shortened(diffOf(before, after)),
  };
}

function eventOf(before: StoredObject | undefined, after: StoredObject | undefined): PastChange['event'] {
  if (after === undefined) return 'deleted';
  if (before === undefined || before.metadata.uid !== after.metadata.uid) return 'created';
  return after.metadata['deletionTimestamp'] === before.metadata['deletionTimestamp'] ? 'changed' : 'terminating';
}

function pathOf({ group, resource, namespace, name }: PastName, apiVersion = ''): string {
  const home = namespace === '' ? '' : `/namespaces/${namespace}`;
  return `/${group === '' ? 'api' : 'apis'}/${apiVersion}${home}/${resource}/${encodeURIComponent(name)}`;
}

function shortened(lines: readonly DiffLine[]): readonly DiffLine[] {
  let length = 0;
  const end = lines.findIndex(({ text }) => (length += text.length + 1) > CONSOLE_LIMITS.maxDiffLength);
  if (end < 0) return lines;
  return [...lines.slice(0, end), { kind: 'same', text: '··· the rest is too long; keelson history shows it' }];
}
