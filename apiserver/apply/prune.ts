import type { KubeObject } from '../scheme/json.ts';
import { groupBy } from '../scheme/lists.ts';
import type { Schema } from '../scheme/schema.ts';
import type { Steps } from '../scheme/steps.ts';
import { contains, difference, type FieldSet, intersection, isEmpty, union, unionOf } from './field-set.ts';
import { fieldsOf } from './fields-of.ts';
import type { ManagedKind } from './managed-kind.ts';
import { isSameManager, type Manager } from './managers.ts';
import { removeFields, withNamedFields } from './remove.ts';

/**
 * Removes the fields that the applier set last time and now omits, unless other managers own them. `managers` includes
 * the applier with its new fields. Source: structured-merge-diff merge/update.go.
 */
export function* prune(
  kind: ManagedKind,
  merged: KubeObject,
  managers: readonly Manager[],
  last: Manager,
): Steps<KubeObject> {
  // An applier usually sets the same fields again.
  const now = managers.find((manager) => isSameManager(manager, last));
  if (now?.apiVersion === last.apiVersion && contains(now.fields, last.fields)) return merged;
  const then = kind.inVersion(merged, last.apiVersion);
  if (isEmpty(last.fields) || then === undefined) return merged;
  const { object, schema } = then;
  const dropped = withNamedFields(last.fields, schema);
  yield;
  const pruned = yield* addBackOwned(kind, object, removeFields(schema, object, dropped), managers, last.apiVersion);
  const back = kind.inVersion(pruned, last.apiVersion)?.object;
  if (back === undefined) return merged;
  yield;
  const before = withNamedFields(fieldsOf(schema, object), schema);
  yield;
  const after = withNamedFields(fieldsOf(schema, back), schema);
  yield;
  const result = removeFields(schema, object, intersection(difference(before, after), dropped));
  return kind.inVersion(result, kind.apiVersion)?.object ?? merged;
}

/** Restores the fields that other managers own or that the applier still sets, starting with its last version. */
function* addBackOwned(
  kind: ManagedKind,
  merged: KubeObject,
  pruned: KubeObject,
  managers: readonly Manager[],
  firstVersion: string,
): Steps<KubeObject> {
  const byVersion = groupBy(managers, ({ apiVersion }) => apiVersion);
  let result = pruned;
  for (const version of new Set([firstVersion, ...byVersion.keys()])) {
    yield;
    const fields = unionOf((byVersion.get(version) ?? []).map((manager) => manager.fields));
    const whole = kind.inVersion(merged, version);
    const left = kind.inVersion(result, version);
    if (whole === undefined || left === undefined || isEmpty(fields)) continue;
    result = yield* withOwned(whole.schema, whole.object, left.object, fields);
  }
  return result;
}

function* withOwned(schema: Schema, merged: KubeObject, pruned: KubeObject, owned: FieldSet): Steps<KubeObject> {
  const named = (fields: FieldSet): FieldSet => withNamedFields(fields, schema);
  yield;
  const all = named(fieldsOf(schema, merged));
  yield;
  const left = named(fieldsOf(schema, pruned));
  yield;
  const gone = difference(all, union(left, named(owned)));
  yield;
  return removeFields(schema, merged, gone);
}
