import { sameJson } from '../patch/json-patch.ts';
import { emptyAt } from '../scheme/empty-lists.ts';
import { isObject, type Json, type JsonObject, ownOf } from '../scheme/json.ts';
import type { Schema } from '../scheme/schema.ts';
import { type FieldSet, isEmpty, SetBuilder } from './field-set.ts';
import {
  elementOfField,
  type Form,
  fieldSchema,
  formBySchema,
  formOf,
  isAtomic,
  isBare,
  itemSchema,
  itemsOf,
  listKeys,
} from './parts.ts';
import type { PathElement } from './path-element.ts';
import { wholeSet } from './whole-set.ts';

/** The differences between two states of an object. */
export interface Comparison {
  readonly removed: FieldSet;
  readonly modified: FieldSet;
  readonly added: FieldSet;
}

/**
 * Fields that are in one state only, or in both with different values. Source: structured-merge-diff typed/compare.go.
 * Errors: ItemError.
 */
export function compare(schema: Schema, before: JsonObject, after: JsonObject): Comparison {
  const walk = new Walk();
  walk.values(schema, before, after);
  return { removed: walk.removed.set, modified: walk.modified.set, added: walk.added.set };
}

export const isSame = ({ removed, modified, added }: Comparison): boolean =>
  isEmpty(removed) && isEmpty(modified) && isEmpty(added);

const MAX_SHORTCUT_DEPTH = 8;

/** Reports whether a null near the top of `value` was sent as `[]`, which a comparison of values does not show. */
function hidesEmptyList(value: Json | undefined, levels = 3): boolean {
  if (levels === 0 || !isObject(value)) return false;
  for (const name in value) {
    const inner = value[name];
    if (inner === null ? emptyAt(value, name) !== undefined : hidesEmptyList(inner, levels - 1)) return true;
  }
  return false;
}

class Walk {
  readonly #path: PathElement[] = [];
  readonly removed = new SetBuilder(this.#path);
  readonly modified = new SetBuilder(this.#path);
  readonly added = new SetBuilder(this.#path);

  /** `undefined` is absent; null is a value. */
  values(schema: Schema, before: Json | undefined, after: Json | undefined): void {
    if (before === after) return;
    if (before === undefined || after === undefined) {
      const [set, value] = before === undefined ? [this.added, after] : [this.removed, before];
      set.add(wholeSet(schema, value as Json));
      return;
    }
    const was = formOf(before);
    const is = formOf(after);
    if (was !== undefined && is !== undefined && was !== is) {
      this.#inForm(schema, was, before, null);
      this.#inForm(schema, is, null, after);
    } else this.#inForm(schema, is ?? was ?? formBySchema(schema), before, after);
  }

  #inForm(schema: Schema, form: Form, before: Json, after: Json): void {
    // Two empty values are compared directly, so that null and {} differ.
    if (isAtomic(schema, form) || (isBare(before) && isBare(after))) {
      if (!sameJson(before, after)) this.modified.add();
    } else if (form === 'map') this.#maps(schema, before, after);
    else this.#lists(schema, listKeys(schema) ?? [], before, after);
  }

  #maps(schema: Schema, before: Json, after: Json): void {
    const old = isObject(before) ? before : {};
    const next = isObject(after) ? after : {};
    for (const name in next) {
      const value = ownOf(old, name);
      // A list that is always written is null when empty, but sending `[]` is a change that its manager owns.
      const sent = next[name] === null ? (emptyAt(next, name) ?? null) : next[name];
      if (sent !== value) this.#field(schema, name, value, sent);
    }
    for (const name in old) if (ownOf(next, name) === undefined) this.#field(schema, name, old[name], undefined);
  }

  #field(schema: Schema, name: string, before: Json | undefined, after: Json | undefined): void {
    // Most fields are equal, which can be seen without their schema and without names for the items of lists.
    // Each level would compare the same values again, so this is done near the top only.
    if (this.#path.length < MAX_SHORTCUT_DEPTH && sameJson(before, after) && !hidesEmptyList(after)) return;
    this.#below(elementOfField(schema, name), fieldSchema(schema, name) ?? {}, before, after);
  }

  #below(element: PathElement, schema: Schema, before: Json | undefined, after: Json | undefined): void {
    this.#path.push(element);
    this.values(schema, before, after);
    this.#stepBack();
  }

  #stepBack(): void {
    this.#path.pop();
    this.removed.stepBack();
    this.modified.stepBack();
    this.added.stepBack();
  }

  #lists(schema: Schema, keys: readonly string[], before: Json | undefined, after: Json | undefined): void {
    const old = itemsOf(schema, keys, before);
    const next = itemsOf(schema, keys, after);
    for (const [element, items] of old) this.#items(schema, element, items, next.get(element) ?? []);
    for (const [element, items] of next) if (!old.has(element)) this.#items(schema, element, [], items);
  }

  /** Items that share a name are owned together. */
  #items(schema: Schema, element: PathElement, before: readonly Json[], after: readonly Json[]): void {
    const of = itemSchema(schema);
    if (before.length <= 1 && after.length <= 1) {
      this.#below(element, of, before[0], after[0]);
      return;
    }
    this.#path.push(element);
    if (before.length > 1 && after.length > 1) {
      if (!sameJson([...before], [...after])) this.modified.add();
    } else if (before.length > 1) {
      if (after.length > 0) this.values(of, undefined, after[0]);
      this.removed.add();
    } else {
      if (before.length > 0) this.values(of, before[0], undefined);
      this.added.add();
    }
    this.#stepBack();
  }
}
