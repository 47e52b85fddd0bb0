import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { type ChangesReport, hasFormerUid } from '../../history/changes.ts';
import { type KubeClient, successOf } from '../../kube-client/client.ts';
import { masked } from '../../kube-client/objects/secrets.ts';
import type { StoredObject } from '../../kube-client/objects/stored-object.ts';
import { askPast, NO_HISTORY } from '../../kube-client/past.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import { CONSOLE_LIMITS } from '../limits.ts';
import type { History, Origin, Version } from '../page/contract.ts';
import type { ObjectPath } from './object-path.ts';
import { versionOf } from './version.ts';

/** Returns the current object. Errors: StatusError, with status 404 if it does not exist. */
export async function currentObject(api: KubeClient, { path }: ObjectPath): Promise<StoredObject> {
  return (await api.get(path)) as StoredObject;
}

/** An object at a past revision; `compacted` if the store has discarded that revision. */
type Past = StoredObject | 'absent' | 'compacted';

/**
 * Returns the object at a store revision, by listing that one object at exactly that revision. The API server thus
 * authorizes the read, and decrypts and converts the stored data.
 * Source: Kubernetes API concepts, resourceVersionMatch=Exact.
 * Errors: StatusError.
 */
async function objectAt(api: KubeClient, { collection, name }: ObjectPath, revision: number): Promise<Past> {
  if (revision < 1) return 'absent';
  const query = new URLSearchParams({
    fieldSelector: `metadata.name=${name.replace(/[\\,=]/g, '\\$&')}`,
    resourceVersionMatch: 'Exact',
    resourceVersion: String(revision),
  });
  const answer = await api.send({ path: `${collection}?${query}` });
  if (answer.status === 410) return 'compacted';
  const list = successOf(answer) as {
    readonly apiVersion?: string;
    readonly kind?: string;
    readonly items?: readonly StoredObject[];
  };
  const found = list.items?.find(({ metadata }) => metadata.name === name);
  if (found === undefined) return 'absent';
  // List items omit the apiVersion and kind, which the list carries.
  const { apiVersion = list.apiVersion, kind = list.kind?.replace(/List$/, ''), ...rest } = found;
  return { ...(apiVersion !== undefined && { apiVersion }), ...(kind !== undefined && { kind }), ...rest };
}

/**
 * Returns an object's versions, newest first, by stepping from each version to the preceding revision. Starts with
 * version `from`, or with the current one if `from` is undefined. The user must be allowed to get the object.
 * Errors: StatusError.
 */
export async function historyOf(
  api: KubeClient,
  path: ObjectPath,
  from: string | undefined,
  { reveals = false } = {},
): Promise<Omit<History, 'mayRevert'>> {
  const current = await currentObject(api, path);
  let object = from === undefined ? current : await versionAt(api, path, from);
  const versions: Version[] = [];
  for (;;) {
    const before = await objectAt(api, path, revisionOf(object) - 1);
    // Without the version before it, the writer of a version is unknown.
    if (before === 'compacted')
      return { versions: [...versions, { ...versionOf(object, undefined), writers: [] }], end: 'compacted' };
    // An earlier object of the same name has a history of its own.
    if (before === 'absent' || before.metadata.uid !== object.metadata.uid) {
      const end = await originOf(api, path, object);
      const first = { ...versionOf(object, undefined), ...(end !== 'created' && { writers: [] }) };
      return { versions: [...versions, first], end };
    }
    versions.push(reveals ? versionOf(object, before) : versionOf(masked(object, before), masked(before)));
    object = before;
    if (versions.length === CONSOLE_LIMITS.historyPage) return { versions, end: 'more' };
  }
}

/** Returns how the first version came to be. After an undelete, its managedFields are those of earlier writes. */
async function originOf(api: KubeClient, path: ObjectPath, first: StoredObject): Promise<Origin> {
  const { resource, namespace, name } = path;
  const revision = revisionOf(first);
  const write = { namespace, since: String(revision - 1), until: String(revision), filter: `${resource}/${name}` };
  try {
    const report = (await askPast(api, 'diff', {
      ...write,
      each: 'true',
      generated: 'true',
    })) as Partial<ChangesReport>;
    const event = report.changes?.find((change) => change.name === name)?.event;
    return event === 'created' || event === 'undeleted' ? event : 'created or undeleted';
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    return error.status === NO_HISTORY && !hasFormerUid(first as KubeObject) ? 'created' : 'created or undeleted';
  }
}

/** Returns the version with the given resourceVersion. Errors: StatusError 400, 404, 410. */
export async function versionAt(api: KubeClient, path: ObjectPath, resourceVersion: unknown): Promise<StoredObject> {
  if (typeof resourceVersion !== 'string' || !/^\d{1,16}$/.test(resourceVersion))
    throw new StatusError(400, 'the version must be a resourceVersion');
  const found = await objectAt(api, path, Number(resourceVersion));
  if (found === 'compacted') throw new StatusError(410, 'this version has been compacted');
  if (found === 'absent') throw new StatusError(404, 'the object did not exist at that version');
  return found;
}

/** Returns the revision that wrote a version. Errors: StatusError if the resourceVersion is not a store revision. */
function revisionOf({ metadata }: StoredObject): number {
  const revision = Number(metadata.resourceVersion);
  if (Number.isSafeInteger(revision) && revision > 0) return revision;
  throw new StatusError(501, 'this API server does not number versions by the revisions of a store');
}
