import { ApiError, badRequest } from '../errors.ts';
import { sameJson } from '../patch/json-patch.ts';
import { isObject, type KubeObject, textAt } from '../scheme/json.ts';
import type { Steps } from '../scheme/steps.ts';
import { patchFaults } from './check-patch.ts';
import { conflictError, withoutAllowed } from './conflicts.ts';
import { difference, type FieldSet } from './field-set.ts';
import { fieldsOf } from './fields-of.ts';
import { allowedByLastApplied, refreshLastApplied } from './last-applied.ts';
import { type ManagedKind, withoutUnmanagedFields } from './managed-kind.ts';
import { isSameManager, type Manager, type ManagerId, storedManagers, withManager, writeManagers } from './managers.ts';
import { merge } from './merge.ts';
import { withoutInvalidNulls } from './nulls.ts';
import { type Change, type Conflict, changeOwners, fitToSchema } from './ownership.ts';
import { prune } from './prune.ts';
import { updated, type Writer } from './track-update.ts';

export interface Applier extends Writer {
  /** Takes ownership of conflicting fields instead of failing. */
  readonly force: boolean;
}

/** The manager name of `kubectl apply --server-side`, which also takes over the state of client-side apply. */
const KUBECTL = 'kubectl';

/**
 * Returns the object that results from a server-side apply, with metadata.managedFields. `live` is the stored object,
 * if any. Neither it nor the patch is modified. Errors: ApiError 400, 409 with the conflicts, 500 for a patch that does
 * not fit the schema, as in kube-apiserver. Source: managedfields FieldManager.Apply and the managers that it wraps.
 */
export function* applyPatch(
  kind: ManagedKind,
  live: KubeObject | undefined,
  patch: KubeObject,
  applier: Applier,
): Steps<KubeObject> {
  yield;
  checkPatch(kind, patch);
  yield;
  const before = live ?? kind.empty();
  const managers = live === undefined ? [] : yield* managersAtFirstApply(kind, live, applier);
  const found = yield* applyOnce(kind, managers, before, patch, applier);
  yield;
  let { conflicts } = found;
  if (conflicts.length > 0 && !applier.force) {
    if (applier.manager === KUBECTL) conflicts = withoutAllowed(conflicts, allowedByLastApplied(kind, before));
    if (conflicts.length > 0) throw conflictError(conflicts);
  }
  const { object } = found;
  yield* writeManagers(object, found.managers);
  if (applier.manager === KUBECTL) refreshLastApplied(object, patch);
  return object;
}

function checkPatch(kind: ManagedKind, patch: KubeObject): void {
  const apiVersion = textAt(patch, 'apiVersion');
  const name = textAt(patch, 'kind');
  const type = `${apiVersion.includes('/') ? apiVersion : `/${apiVersion}`}, Kind=${name}`;
  if (apiVersion !== kind.apiVersion || name !== kind.kind) throw badRequest(`invalid object type: ${type}`);
  if (isObject(patch.metadata) && (patch.metadata.managedFields ?? null) !== null)
    throw badRequest('metadata.managedFields must be nil');
  const faults = patchFaults(kind.schema, patch);
  if (faults.length === 0) return;
  const why = faults.length === 1 ? faults[0] : ['errors:', ...faults.map((fault) => `  ${fault}`)].join('\n');
  const namespace = textAt(patch, 'metadata', 'namespace');
  const what = `${namespace}/${textAt(patch, 'metadata', 'name')}; ${type}`;
  throw new ApiError(500, '', `failed to create typed patch object (${what}): ${why}`);
}

/** At the first apply, the fields of an object without managers are recorded under a manager of their own. */
function* managersAtFirstApply(kind: ManagedKind, live: KubeObject, { time }: Writer): Steps<readonly Manager[]> {
  const managers = storedManagers(live);
  if (managers.length > 0) return managers;
  return yield* updated(kind, [], kind.empty(), live, { manager: 'before-first-apply', time });
}

interface Applied {
  readonly object: KubeObject;
  readonly managers: readonly Manager[];
  readonly conflicts: readonly Conflict[];
}

function* applyOnce(
  kind: ManagedKind,
  stored: readonly Manager[],
  live: KubeObject,
  patch: KubeObject,
  { manager, time }: Applier,
): Steps<Applied> {
  const managers = yield* fitToSchema(kind, stored, live, rejectMissingVersion);
  const { apiVersion, subresource } = kind;
  const id: ManagerId = { manager, operation: 'Apply', apiVersion, subresource };
  const last = managers.find((other) => isSameManager(other, id));
  yield;
  const stated = difference(fieldsOf(kind.schema, patch), kind.reset, { whole: true });
  const applying: Manager = { ...id, time: last?.time, fields: stated };
  const claimed = withManager(managers, applying);
  yield;
  const merged = merge(kind.schema, live, patch) as KubeObject;
  yield;
  const pruned = last === undefined ? merged : yield* prune(kind, merged, claimed, last);
  yield;
  const object =
    pruned === merged || !kind.schemaChanges ? pruned : (withoutInvalidNulls(kind.schema, pruned, patch) as KubeObject);
  yield;
  const change: Change = yield* changeOwners(kind, claimed, live, object, id);
  yield;
  const isUnchanged = sameJson(live, object);
  const fields: FieldSet = withoutUnmanagedFields(stated);
  const after = withManager(change.managers, { ...applying, time: isUnchanged ? last?.time : time, fields });
  return { object: { ...object, metadata: { ...object.metadata } }, managers: after, conflicts: change.conflicts };
}

/** As in Kubernetes, a migration must clean up the managers of a version before it removes that from the CRD. */
function rejectMissingVersion(apiVersion: string): never {
  throw new ApiError(500, '', `request to convert CR to an invalid group/version: ${apiVersion}`);
}
