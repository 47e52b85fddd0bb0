import {
  difference,
  type FieldSet,
  fieldSet,
  has,
  isEmpty,
  NO_FIELDS,
  union,
  unionOf,
} from '../../apiserver/apply/field-set.ts';
import { type Manager, managerKey, setManagers, storedManagers, withFields } from '../../apiserver/apply/managers.ts';
import {
  fieldSchema,
  formOf,
  ItemError,
  isAtomic,
  itemSchema,
  itemsOf,
  listKeys,
} from '../../apiserver/apply/parts.ts';
import type { PathElement } from '../../apiserver/apply/path-element.ts';
import { sameJson } from '../../apiserver/patch/json-patch.ts';
import type { ResourceDefinition } from '../../apiserver/registry/definition.ts';
import { isObject, type Json, type KubeObject } from '../../apiserver/scheme/json.ts';
import type { Schema } from '../../apiserver/scheme/schema.ts';
import { assignedFields } from './assigned.ts';
import { controlledFields } from './owners.ts';

type Path = readonly PathElement[];

/** A change from `before` to `after`, and the state to which its reverse applies. */
interface Versions<T> {
  readonly before: T;
  readonly after: T;
  readonly current: T;
}
type Values = Versions<Json | undefined>;

export interface Undone {
  readonly object: KubeObject;
  /** Changed fields that stay, because a controller or the server sets them, or because they were changed again. */
  readonly controlled: readonly Path[];
  readonly overwritten: readonly Path[];
}

/**
 * Reverses a change in the current object, field by field. Each restored field returns to its former managers, so that
 * their next apply has no conflict. `manager` does not count as a controller.
 * `scaled` has the fields of an autoscaler that stays, and `freed` those of one that does not.
 */
export function undoChange(
  definition: ResourceDefinition,
  { before, after, current }: Versions<KubeObject>,
  manager: string | undefined,
  { scaled = NO_FIELDS, freed = NO_FIELDS }: { readonly scaled?: FieldSet; readonly freed?: FieldSet } = {},
): Undone {
  const assigned = assignedFields(definition, current);
  const controlled = unionOf([assigned, scaled, controlledFields(after, manager), controlledFields(current, manager)]);
  const walk = new Walk({
    assigned,
    controlled: difference(controlled, freed),
    controlledBefore: controlledFields(before, manager),
  });
  const values = { before: contentOf(before), after: contentOf(after), current: contentOf(current) };
  const content = walk.undo(definition.schema, values, []) as KubeObject;
  const { labels: _, annotations: __, ...metadata } = current.metadata ?? {};
  const { status } = current;
  const object = { ...content, metadata: { ...metadata, ...content.metadata }, ...(status && { status }) };
  const restored = unionOf(walk.restored.map((path) => fieldSet(path)));
  setManagers(object, returnedFields(storedManagers(before), storedManagers(current), restored));
  return { object, controlled: walk.controlled, overwritten: walk.overwritten };
}

/** The field manager of a revert's updates. */
export const REVERT_MANAGER = 'keelson-revert';

/** Returns the fields that kube-apiserver has given to a revert. Keelson's API server gives it none. */
export const revertedFields = (object: KubeObject): FieldSet =>
  unionOf(storedManagers(object).flatMap(({ manager, fields }) => (manager === REVERT_MANAGER ? [fields] : [])));

/** Returns an object whose reverted fields have their former managers again, or undefined if it has no such fields. */
export function withFormerManagers(before: KubeObject, current: KubeObject): KubeObject | undefined {
  const fields = revertedFields(current);
  if (isEmpty(fields) || !isEmpty(revertedFields(before))) return undefined;
  const object = { ...current, metadata: { ...current.metadata } };
  setManagers(object, returnedFields(storedManagers(before), storedManagers(current), fields));
  return object;
}

/** Returns the part of an object that a revert may change. Finalizers and owners belong to controllers. */
export function contentOf({ status: _, metadata, ...rest }: KubeObject): KubeObject {
  const { labels, annotations } = metadata ?? {};
  return { ...rest, metadata: { ...(labels && { labels }), ...(annotations && { annotations }) } };
}

function returnedFields(before: readonly Manager[], now: readonly Manager[], restored: FieldSet): readonly Manager[] {
  const outside = ({ fields }: Manager): FieldSet => difference(fields, restored, { whole: true });
  const managers = new Map(now.map((one) => [managerKey(one), withFields(one, outside(one))]));
  for (const old of before) {
    const fields = difference(old.fields, outside(old));
    const same = managers.get(managerKey(old));
    managers.set(managerKey(old), same ? withFields(same, union(same.fields, fields)) : withFields(old, fields));
  }
  return [...managers.values()].filter(({ fields }) => !isEmpty(fields));
}

type Sets = Readonly<Record<'assigned' | 'controlled' | 'controlledBefore', FieldSet>>;
type Parts = ReadonlyMap<PathElement, Json | undefined>;

class Walk {
  readonly restored: Path[] = [];
  readonly controlled: Path[] = [];
  readonly overwritten: Path[] = [];
  readonly #sets: Sets;

  constructor(sets: Sets) {
    this.#sets = sets;
  }

  undo(schema: Schema, values: Values, path: Path): Json | undefined {
    const { before, after, current } = values;
    if (sameJson(before, after) || sameJson(before, current) || has(this.#sets.assigned, path)) return current;
    const isControlled =
      reaches(this.#sets.controlled, path) || (after === undefined && reaches(this.#sets.controlledBefore, path));
    const isOverwritten = !sameJson(after, current);
    const isInAll = before !== undefined && after !== undefined && current !== undefined;
    const isRemovedLater = current === undefined && after !== undefined;
    // A map that is added or removed may hold the fields of others. An item of a list comes and goes as a whole.
    const isShared = (isControlled || isOverwritten) && path.at(-1)?.[0] === 'f' && !isRemovedLater;
    const parts = isInAll || isShared ? partsOf(schema, values) : undefined;
    if (parts !== undefined) return this.#undoParts(schema, values, parts, path);
    (isControlled ? this.controlled : isOverwritten ? this.overwritten : this.restored).push(path);
    return isControlled || isOverwritten ? current : before;
  }

  #undoParts(
    schema: Schema,
    values: Values,
    { before, after, current }: Versions<Parts>,
    path: Path,
  ): Json | undefined {
    const isMap = isObject(values.before ?? values.after);
    const hasSameOrder = sameJson([...after.keys()], [...current.keys()]);
    const [first, second] = hasSameOrder ? [before, current] : [current, before];
    const entries = [...new Set([...first.keys(), ...second.keys()])].flatMap((element) => {
      const inner = isMap ? (fieldSchema(schema, element.slice(2)) ?? {}) : itemSchema(schema);
      const parts = { before: before.get(element), after: after.get(element), current: current.get(element) };
      const value = this.undo(inner, parts, [...path, element]);
      return value === undefined ? [] : [[element.slice(2), value] as const];
    });
    if (entries.length === 0 && (values.before === undefined || values.current === undefined)) return undefined;
    return isMap ? Object.fromEntries(entries) : entries.map(([, value]) => value);
  }
}

/** Reports whether a set has a field, or any below it. */
const reaches = (set: FieldSet, path: Path): boolean =>
  path.reduce<FieldSet | undefined>((node, element) => node?.[element], set) !== undefined;

/** Divides the values as managers own them. Returns undefined if they are owned as a whole. */
function partsOf(schema: Schema, { before, after, current }: Values): Versions<Parts> | undefined {
  const [form, other] = new Set([before, after, current].filter((value) => value !== undefined).map(formOf));
  if (form === undefined || other !== undefined || [before, after, current].includes(null)) return undefined;
  if (isAtomic(schema, form)) return undefined;
  const divide = (value: Json | undefined): Parts => {
    if (isObject(value)) return new Map(Object.entries(value).map(([name, inner]) => [`f:${name}`, inner]));
    const items = [...itemsOf(schema, listKeys(schema) ?? [], value)];
    if (items.some(([, same]) => same.length > 1)) throw new ItemError('items have the same key');
    return new Map(items.map(([element, [item]]) => [element, item]));
  };
  try {
    return { before: divide(before), after: divide(after), current: divide(current) };
  } catch (error) {
    if (error instanceof ItemError) return undefined;
    throw error;
  }
}
