import type { KubeObject } from '../scheme/json.ts';
import { type Schema, shapeOf } from '../scheme/schema.ts';
import type { Steps } from '../scheme/steps.ts';
import { type Comparison, compare, isSame } from './compare.ts';
import { difference, type FieldSet, intersection, isEmpty, union } from './field-set.ts';
import type { ManagedKind } from './managed-kind.ts';
import { isSameManager, type Manager, type ManagerId, withFields } from './managers.ts';
import { fieldSchema, formBySchema, isAtomic, itemSchema } from './parts.ts';
import type { PathElement } from './path-element.ts';

/** Fields of one manager that another manager changes. */
export interface Conflict {
  readonly manager: Manager;
  readonly fields: FieldSet;
}

/** The effect of a change of an object on its managers. */
export interface Change {
  /** The managers without the changed or removed fields. Managers with no fields left are dropped. */
  readonly managers: readonly Manager[];
  readonly conflicts: readonly Conflict[];
  /** In the version of the request, without the fields that the endpoint does not change. */
  readonly comparison: Comparison;
}

/** Takes changed fields from their managers, but for `except`. Source: structured-merge-diff merge/update.go. */
export function* changeOwners(
  kind: ManagedKind,
  managers: readonly Manager[],
  before: KubeObject,
  after: KubeObject,
  except?: ManagerId,
): Steps<Change> {
  yield;
  const comparison = filtered(compare(kind.schema, before, after), kind.reset);
  const isUntouched = isSame(comparison) && managers.every(({ apiVersion }) => apiVersion === kind.apiVersion);
  if (isUntouched || managers.length === 0) return { managers, conflicts: [], comparison };
  yield;
  const versions = new Map<string, Changed | undefined>([[kind.apiVersion, changedIn(comparison)]]);
  const kept: Manager[] = [];
  const conflicts: Conflict[] = [];
  for (const manager of managers) {
    if (except !== undefined && isSameManager(manager, except)) {
      kept.push(manager);
      continue;
    }
    yield;
    const { apiVersion } = manager;
    if (!versions.has(apiVersion)) versions.set(apiVersion, compareIn(kind, apiVersion, before, after));
    const changes = versions.get(apiVersion);
    // The version no longer exists, so the fields managed in it are dropped.
    if (changes === undefined) continue;
    const taken = intersection(manager.fields, changes.written);
    if (!isEmpty(taken)) conflicts.push({ manager, fields: taken });
    yield;
    const fields = difference(difference(manager.fields, taken), changes.removed);
    if (!isEmpty(fields)) kept.push(fields === manager.fields ? manager : withFields(manager, fields));
  }
  return { managers: kept, conflicts, comparison };
}

/** The effect of a change on the managers of one version. */
interface Changed {
  readonly written: FieldSet;
  readonly removed: FieldSet;
}

const changedIn = ({ modified, added, removed }: Comparison): Changed => ({
  written: union(modified, added),
  removed,
});

function compareIn(kind: ManagedKind, apiVersion: string, before: KubeObject, after: KubeObject): Changed | undefined {
  const old = kind.inVersion(before, apiVersion);
  const next = kind.inVersion(after, apiVersion);
  return old === undefined || next === undefined
    ? undefined
    : changedIn(filtered(compare(next.schema, old.object, next.object), kind.reset));
}

function filtered(comparison: Comparison, reset: FieldSet): Comparison {
  if (isEmpty(reset)) return comparison;
  const { removed, modified, added } = comparison;
  const whole = { whole: true };
  return {
    removed: difference(removed, reset, whole),
    modified: difference(modified, reset, whole),
    added: difference(added, reset, whole),
  };
}

/**
 * Adapts the managers to the current schema: a value that has become atomic is owned as a whole. Source:
 * typed/reconcile_schema.go.
 */
export function* fitToSchema(
  kind: ManagedKind,
  managers: readonly Manager[],
  live: KubeObject,
  onMissingVersion?: (apiVersion: string) => void,
): Steps<readonly Manager[]> {
  if (!kind.schemaChanges) return managers;
  const schemas = new Map<string, Schema | undefined>([[kind.apiVersion, kind.schema]]);
  const fit: Manager[] = [];
  for (const manager of managers) {
    const { apiVersion } = manager;
    if (!schemas.has(apiVersion)) schemas.set(apiVersion, kind.inVersion(live, apiVersion)?.schema);
    const schema = schemas.get(apiVersion);
    if (schema === undefined) onMissingVersion?.(apiVersion);
    const fields = schema === undefined ? manager.fields : fitted(schema, manager.fields);
    fit.push(fields === manager.fields ? manager : withFields(manager, fields));
    yield;
  }
  return fit;
}

function fitted(schema: Schema, set: FieldSet): FieldSet {
  let changed: { [element: PathElement]: FieldSet } | undefined;
  for (const element in set) {
    const inner = set[element] as FieldSet;
    if (element === '.' || isEmpty(inner)) continue;
    const of = element.startsWith('f:') ? fieldSchema(schema, element.slice(2)) : itemSchema(schema);
    // A value without a type may be a map, whose fields have their own managers.
    if (of === undefined || shapeOf(of).type === undefined) continue;
    const fit = isAtomic(of, formBySchema(of)) ? {} : fitted(of, inner);
    if (fit !== inner) (changed ??= { ...set })[element] = fit;
  }
  return changed ?? set;
}
