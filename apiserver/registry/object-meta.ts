import { ApiError, badRequest, conflict, fieldInvalid, type GroupResource, invalid } from '../errors.ts';
import { sameJson } from '../patch/json-patch.ts';
import type { RequestContext } from '../request.ts';
import { copyJson } from '../scheme/defaults.ts';
import { copyNotes } from '../scheme/empty-lists.ts';
import { sortedJson, wholeNumber } from '../scheme/exact-json.ts';
import type { KubeObject } from '../scheme/json.ts';
import { repeats } from '../scheme/lists.ts';
import type { ObjectMeta } from '../scheme/meta-v1.ts';
import type { ResourceDefinition } from './definition.ts';

/**
 * The fields of metadata that the server owns, on create and on update. Source: apiserver registry/rest
 * {create,update,meta}.go.
 */

export const groupResource = (definition: Pick<ResourceDefinition, 'group' | 'plural'>): GroupResource => ({
  group: definition.group,
  resource: definition.plural,
});

/** Returns a decoded object's metadata, which has the same form for all kinds. Adds it if it is missing. */
export function metaOf(object: KubeObject): ObjectMeta {
  object.metadata ??= {};
  return object.metadata;
}

/** Returns the name of a decoded object, '' when it has none. */
export const nameOf = ({ metadata }: KubeObject): string => metadata?.name ?? '';

/** Returns a deep copy that shares the managers' entries, which are immutable. */
export function copyObject(object: KubeObject): KubeObject {
  const managers = object.metadata?.managedFields;
  if (managers === undefined) return copyJson(object);
  const { managedFields: _, ...metadata } = object.metadata ?? {};
  const copy = copyJson({ ...object, metadata }) as KubeObject;
  copyNotes(object, copy);
  (copy.metadata ??= {})['managedFields'] = managers;
  return copy;
}

/** The last time that RFC 3339 can express. A Go client fails on a whole list that contains a later one. */
export const LAST_TIME = '9999-12-31T23:59:59Z';
const LAST_MS = Date.parse(LAST_TIME);

let latest = { seconds: Number.NaN, text: '' };

/** RFC 3339 in whole seconds, as metav1.Time is written, and at most `LAST_TIME`. */
export function timestamp(ms: number): string {
  if (ms > LAST_MS) return LAST_TIME;
  const seconds = Math.floor(ms / 1000);
  if (seconds !== latest.seconds) latest = { seconds, text: `${new Date(ms).toISOString().slice(0, 19)}Z` };
  return latest.text;
}

export function finalizersOf(object: KubeObject): readonly string[] {
  return object.metadata?.finalizers ?? [];
}

/** Sets the object's namespace from the request. Errors: ApiError 400 when the object names another. */
export function takeNamespace(definition: ResourceDefinition, object: KubeObject, namespace: string): void {
  const metadata = metaOf(object);
  if (definition.scope === 'Cluster') {
    delete metadata.namespace;
    return;
  }
  const own = metadata.namespace ?? '';
  if (own !== '' && own !== namespace) {
    throw badRequest('the namespace of the provided object does not match the namespace sent on the request');
  }
  metadata.namespace = namespace;
}

/** Removes the fields that a client may not choose for a new object. */
export function wipeSystemFields(object: KubeObject): void {
  const metadata = metaOf(object);
  for (const field of SYSTEM_FIELDS) if (metadata[field] !== undefined) delete metadata[field];
}

const SYSTEM_FIELDS = [
  'uid',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
  'selfLink',
] as const;

/** Sets the identity of a new object. Kinds that count no generations keep the one that was sent. */
export function fillForCreate(
  definition: ResourceDefinition,
  object: KubeObject,
  { uid, nowMs }: { readonly uid: string; readonly nowMs: number },
): void {
  wipeSystemFields(object);
  const metadata = metaOf(object);
  metadata.uid = uid;
  metadata.creationTimestamp = timestamp(nowMs);
  const { generationOf, firstGeneration = 1 } = definition.strategy;
  if (generationOf !== undefined && firstGeneration > 0) metadata.generation = firstGeneration;
}

/**
 * Takes the server's fields from the old object. A uid or deletion field that the client set to another value stays, and
 * validation rejects it.
 */
export function keepForUpdate(object: KubeObject, old: KubeObject): void {
  const metadata = metaOf(object);
  const { uid, creationTimestamp, deletionTimestamp, deletionGracePeriodSeconds, generation } = metaOf(old);
  if (generation === undefined) delete metadata.generation;
  else metadata.generation = generation;
  if (uid !== undefined) metadata.uid ||= uid;
  if (creationTimestamp !== undefined) metadata.creationTimestamp = creationTimestamp;
  if (deletionTimestamp !== undefined) metadata.deletionTimestamp = deletionTimestamp;
  if (deletionGracePeriodSeconds !== undefined) metadata.deletionGracePeriodSeconds ??= deletionGracePeriodSeconds;
}

/** Raises the generation when the desired state changed. */
export function bumpGeneration(
  definition: ResourceDefinition,
  object: KubeObject,
  { old, desired }: { readonly old: KubeObject; readonly desired: KubeObject },
): void {
  const { generationOf, firstGeneration = 1 } = definition.strategy;
  if (generationOf === undefined) return;
  const before = metaOf(old).generation ?? 0;
  const generation = sameJson(generationOf(desired), generationOf(old))
    ? before || firstGeneration
    : nextGeneration(before);
  if (generation > 0) metaOf(object).generation = generation;
}

/** Adds one, up to the largest int64. A client chooses the first generation of some kinds, so it may be a bigint. */
export const nextGeneration = (generation: number): number =>
  generation < 2n ** 63n - 1n ? (wholeNumber(BigInt(generation) + 1n) as number) : generation;

const STALE = 'the object has been modified; please apply your changes to the latest version and try again';
export const staleConflict = (definition: ResourceDefinition, name: string): ApiError =>
  conflict(groupResource(definition), name, STALE);

/**
 * Checks that an update is based on the stored object. `key` is its storage key, for the message. Errors: ApiError 409
 * for another uid or a stale version, 422 for a missing version, 400 for a malformed one.
 */
export function checkPreconditions(
  definition: ResourceDefinition,
  next: KubeObject,
  old: KubeObject,
  { revision, key, isPatch }: { readonly revision: number; readonly key: string; readonly isPatch: boolean },
): void {
  const { name = '', uid: before = '' } = metaOf(old);
  const { uid = '', resourceVersion: wanted = '' } = metaOf(next);
  // A patch has no precondition: validation rejects its uid as a change of an immutable field.
  if (!isPatch && uid !== '' && uid !== before) {
    const problem = `Precondition failed: UID in precondition: ${uid}, UID in object meta: ${before}`;
    const why = `StorageError: invalid object, Code: 4, Key: ${key}, ResourceVersion: 0, AdditionalErrorMsg: ${problem}`;
    throw conflict(groupResource(definition), name, why);
  }
  if (wanted === '' || wanted === '0') {
    if (definition.strategy.allowUnconditionalUpdate === false) {
      const resource = { group: definition.group, kind: definition.plural };
      throw invalid(resource, name, [fieldInvalid('metadata.resourceVersion', 0, 'must be specified for an update')]);
    }
    return;
  }
  if (!/^\d+$/.test(wanted))
    throw new ApiError(500, '', `strconv.ParseUint: parsing ${JSON.stringify(wanted)}: invalid syntax`);
  if (wanted !== String(revision)) throw staleConflict(definition, name);
}

/**
 * Clears the fields that are never stored with a new object. Errors: ApiError 500 without a reason, as in
 * kube-apiserver.
 */
export function prepareForFirstWrite(object: KubeObject): void {
  const metadata = metaOf(object);
  if (metadata.resourceVersion === undefined) return;
  if (/^0*[1-9]\d*$/.test(metadata.resourceVersion))
    throw new ApiError(500, '', 'resourceVersion should not be set on objects to be created');
  delete metadata.resourceVersion;
}

/** Drops repeated owner references, with a warning that states whether admission has run. */
export function dropRepeatedOwners(
  object: KubeObject,
  context: RequestContext | undefined,
  moment: 'before admission' | 'after admission',
): void {
  const metadata = metaOf(object);
  const { ownerReferences: owners = [] } = metadata;
  if (owners.length < 2) return;
  const isRepeated = repeats(owners.map(sortedJson));
  const uids = owners.filter((_, i) => isRepeated[i]).map(({ uid }) => uid);
  if (uids.length === 0) return;
  metadata.ownerReferences = owners.filter((_, i) => !isRepeated[i]);
  const when = moment === 'after admission' ? ' after mutating admission happens' : '';
  context?.warn(
    `.metadata.ownerReferences contains duplicate entries${when}; API server dedups owner references in 1.20+, and may reject such requests as early as 1.24; please fix your requests; duplicate UID(s) observed: ${uids.join(', ')}`,
  );
}
