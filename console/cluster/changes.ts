import { collectionPath } from '../../history/by-request/requests.ts';
import type { ChangesReport } from '../../history/changes.ts';
import { COMPLETE } from '../../history/past.ts';
import type { DeletedReport } from '../../history/reports.ts';
import { masked } from '../../kube-client/objects/secrets.ts';
import type { StoredObject } from '../../kube-client/objects/stored-object.ts';
import type { PastParameters } from '../../kube-client/past.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import { CONSOLE_LIMITS } from '../limits.ts';
import type { Changes, Coverage, DeletedObjects, DiffLine, PastChange, PastName } from '../page/contract.ts';
import type { Past } from './past.ts';
import { isMissing } from './tree.ts';
import { versionOf } from './version.ts';
import { diffOf } from './yaml.ts';

/** Returns the deleted objects, and whether the user may undelete each. Errors: StatusError. */
export async function readDeleted(past: Past, parameters: PastParameters): Promise<DeletedObjects> {
  const { namespace = '' } = parameters;
  const report = (await past.ask('deleted', parameters)) as DeletedReport;
  // The report also has the other deleted namespaces.
  const objects = report.objects.filter((one) => namespace === '' || (one.namespace || one.name) === namespace);
  const offered = objects.map(async (object) => ({
    ...object,
    mayUndelete: await past.mayPerform('undelete', object),
  }));
  return { objects: await Promise.all(offered), ...(await coverageOf(past, namespace, report.notes)) };
}

/** Returns one page of changes. The values of Secrets are masked. Errors: StatusError. */
export async function readChanges(past: Past, parameters: PastParameters): Promise<Changes> {
  const asked = { ...parameters, each: 'true', limit: String(CONSOLE_LIMITS.changesPage) };
  const { changes, notes, older } = (await past.ask('diff', asked)) as Partial<ChangesReport>;
  if (changes === undefined || notes === undefined)
    throw new StatusError(501, 'this API server is too old to list changes');
  const shown = changes.map(async (one): Promise<PastChange> => {
    const action = one.event === 'deleted' ? 'undelete' : one.event === 'changed' && !one.isGenerated && 'revert';
    return action && (await past.mayPerform(action, one)) ? { ...changeOf(one), action } : changeOf(one);
  });
  return {
    changes: await Promise.all(shown),
    ...(await coverageOf(past, parameters['namespace'] ?? '', notes)),
    ...(older !== undefined && { older }),
  };
}

/** Keeps only the notes on what a list lacks. Below an empty list, "complete" would read as "nothing has happened". */
async function coverageOf({ api, archiveEnd }: Past, namespace: string, notes: readonly string[]): Promise<Coverage> {
  const missing =
    namespace !== '' && (await isMissing(api, namespace)) ? [`the namespace ${namespace} does not exist`] : [];
  return { notes: [...missing, ...notes.filter((note) => note !== COMPLETE)], ...(archiveEnd && { archiveEnd }) };
}

function changeOf(change: ChangesReport['changes'][number]): PastChange {
  const { before: older, after: newer, writers, isGenerated: _, ...rest } = change;
  const [before, after] = [older, newer] as readonly (StoredObject | undefined)[];
  const version =
    after === undefined || change.event === 'terminating'
      ? { resourceVersion: '', changes: [], moreChanges: 0, statusOnly: false }
      : versionOf(masked(after, before), before && masked(before));
  return {
    ...rest,
    path: pathOf(change, (after ?? before)?.apiVersion),
    version: { ...version, writers },
    lines: shortened(diffOf(before, after)),
  };
}

const pathOf = ({ resource, namespace, name }: PastName, apiVersion = ''): string =>
  `${collectionPath(apiVersion, resource, namespace)}/${encodeURIComponent(name)}`;

function shortened(lines: readonly DiffLine[]): readonly DiffLine[] {
  let length = 0;
  const end = lines.findIndex(({ text }) => (length += text.length + 1) > CONSOLE_LIMITS.maxDiffLength);
  if (end < 0) return lines;
  return [...lines.slice(0, end), { kind: 'same', text: '··· the rest is too long; keelson history shows it' }];
}
