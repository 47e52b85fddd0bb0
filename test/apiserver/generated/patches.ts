import { isArray, isObject, type Json, type JsonObject } from '../../../apiserver/scheme/json.ts';
import { type Schema, shapeOf } from '../../../apiserver/scheme/schema.ts';
import { type Edit, edited, valueAt } from './paths.ts';

/** Returns the edit as a JSON patch. Half of the fields are set with `replace`, whether they exist or not. */
export function jsonPatchOf({ path, value }: Edit): Json {
  const pointer = path.map((step) => `/${String(step).replaceAll('~', '~0').replaceAll('/', '~1')}`).join('');
  if (value === undefined) return [{ op: 'remove', path: pointer }];
  return [{ op: pointer.length % 2 === 0 ? 'replace' : 'add', path: pointer, value }];
}

/** Returns the edit as a merge patch; with a schema as a strategic one, which names list items by their merge key. */
export function mergePatchOf(live: Json | undefined, edit: Edit, schema: Schema | undefined): Json {
  const [step, ...path] = edit.path;
  if (step === undefined) return edit.value ?? null;
  const inner = valueAt(live, [step]);
  const shape = schema && shapeOf(schema);
  if (typeof step === 'string') return { [step]: mergePatchOf(inner, { ...edit, path }, shape?.properties?.[step]) };
  const key = schema?.patchMergeKey;
  if (key === undefined || !isArray(live) || !isObject(inner)) return edited(live, edit) ?? null;
  const identity: JsonObject = { [key]: inner[key] ?? null };
  if (path.length === 0) return [edit.value === undefined ? { ...identity, $patch: 'delete' } : edit.value];
  return [{ ...identity, ...(mergePatchOf(inner, { ...edit, path }, shape?.items) as JsonObject) }];
}
