import { sameJson } from '../patch/json-patch.ts';
import { isArray, isObject, type Json, type KubeObject } from '../scheme/json.ts';
import type { Steps } from '../scheme/steps.ts';
import { contains, difference, isEmpty, union } from './field-set.ts';
import { type ManagedKind, withoutUnmanagedFields } from './managed-kind.ts';
import {
  capUpdaters,
  isSameManager,
  type Manager,
  type ManagerId,
  sentManagers,
  storedManagers,
  withFields,
  withManager,
  writeManagers,
} from './managers.ts';
import { changeOwners, fitToSchema } from './ownership.ts';

/** The manager that writes, and the time (RFC 3339, in whole seconds). */
export interface Writer {
  readonly manager: string;
  readonly time: string;
}

/**
 * Records in `next` which managers own its fields after a create (without `live`), update or patch. Changes
 * metadata.managedFields only. Source: managedfields FieldManager.Update and the managers that it wraps.
 */
export function* trackUpdate(
  kind: ManagedKind,
  live: KubeObject | undefined,
  next: KubeObject,
  { manager, time }: Writer,
): Steps<void> {
  const managers = managersBefore(kind, live, next);
  yield;
  delete next.metadata?.managedFields;
  // An object without managers stays so until it is applied.
  if (managers.length === 0 && live !== undefined) return;
  const after = yield* updated(kind, managers, live ?? kind.empty(), next, { manager, time });
  yield;
  yield* writeManagers(next, after);
}

/** Returns the managers after a change of the object from `before` to `after`. */
export function* updated(
  kind: ManagedKind,
  managers: readonly Manager[],
  before: KubeObject,
  after: KubeObject,
  { manager, time }: Writer,
): Steps<readonly Manager[]> {
  const { apiVersion, subresource } = kind;
  const id: ManagerId = { manager: manager || 'unknown', operation: 'Update', apiVersion, subresource };
  const { managers: kept, comparison } = yield* changeOwners(
    kind,
    yield* fitToSchema(kind, managers, before),
    before,
    after,
    id,
  );
  yield;
  const { modified, added, removed } = comparison;
  const changed = withoutUnmanagedFields(union(modified, added));
  const previous = kept.find((other) => isSameManager(other, id));
  if (previous === undefined)
    return capUpdaters(isEmpty(changed) ? kept : withManager(kept, { ...id, time, fields: changed }));
  const left = difference(previous.fields, removed);
  // A program usually changes the same fields repeatedly, so reuse its stored set.
  const fields = contains(left, changed) ? left : union(left, changed);
  if (!isEmpty(changed)) return capUpdaters(withManager(kept, { ...id, time, fields }));
  return capUpdaters(left === previous.fields ? kept : withManager(kept, withFields(previous, left)));
}

/**
 * Returns the managers before a write. A client may set them on the main resource; one that omits them removes nothing.
 */
function managersBefore(kind: ManagedKind, live: KubeObject | undefined, next: KubeObject): readonly Manager[] {
  const before = live === undefined ? [] : storedManagers(live);
  const sent = next.metadata?.managedFields;
  const known = live?.metadata?.managedFields;
  if (kind.subresource !== '' || sent === undefined) return before;
  // Most clients send back the entries that they read.
  if (known !== undefined && sameJson(sent, known)) return before;
  if (isReset(sent)) return [];
  const managers = sentManagers(next);
  return managers === undefined || managers.length === 0 ? before : managers;
}

/** Reports whether the value is `managedFields: [{}]`, which clears all managers. */
const isReset = (sent: Json): boolean =>
  isArray(sent) && (sent.length === 0 || (sent.length === 1 && isObject(sent[0]) && Object.keys(sent[0]).length === 0));
