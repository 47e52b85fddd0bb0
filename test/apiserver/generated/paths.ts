import { isArray, isObject, type Json, type JsonObject } from '../../../apiserver/scheme/json.ts';
import { type Schema, shapeOf } from '../../../apiserver/scheme/schema.ts';

export type Step = string | number;
export type Path = readonly Step[];

/** Sets the value at a path; without `value` it removes the field or item. */
export interface Edit {
  readonly path: Path;
  readonly value?: Json;
}

/** One step from a shape to a value inside it. */
export interface Link {
  /** A property, or `[]` for any item of a list and `{}` for any value of a map. */
  readonly name: string;
  readonly schema: Schema;
  /** Equal for the same field of the same shape in every kind: `io.k8s.api.core.v1.Probe.periodSeconds`. */
  readonly id: string;
}

/** A field of a kind, as the links that lead to it. */
export type Field = readonly Link[];

/** Returns the values that a value of `schema` can contain. */
export function linksOf({ schema, id }: Pick<Link, 'schema' | 'id'>): readonly Link[] {
  const shape = shapeOf(schema);
  if (shape.items !== undefined) return [{ name: '[]', schema: shape.items, id: `${id}[]` }];
  if (typeof shape.additionalProperties === 'object')
    return [{ name: '{}', schema: shape.additionalProperties, id: `${id}{}` }];
  const properties = Object.entries(shape.properties ?? {});
  return properties.map(([name, inner]) => ({ name, schema: inner, id: `${shape.name ?? id}.${name}` }));
}

/** Returns every field of a kind. A recursive shape is entered once. */
export function fieldsOf(schema: Schema, parent: Field = []): readonly Field[] {
  return linksOf({ schema, id: parent.at(-1)?.id ?? '' }).flatMap((link) => {
    const field = [...parent, link];
    const { name } = shapeOf(link.schema);
    const isRepeated = name !== undefined && parent.some((other) => shapeOf(other.schema).name === name);
    return isRepeated ? [field] : [field, ...fieldsOf(link.schema, field)];
  });
}

/** Returns the steps into `value` that a link stands for and that exist. */
export function stepsIn(value: Json | undefined, { name }: Link): readonly Step[] {
  if (name === '[]') return isArray(value) ? [...value.keys()] : [];
  if (!isObject(value)) return [];
  if (name === '{}') return Object.keys(value);
  return value[name] === undefined ? [] : [name];
}

export function valueAt(value: Json | undefined, path: Path): Json | undefined {
  return path.reduce((inner, step) => {
    if (typeof step === 'number') return isArray(inner) ? inner[step] : undefined;
    return isObject(inner) ? inner[step] : undefined;
  }, value);
}

/** Returns a copy of `value` with the edit; missing parents are created. */
export function edited(value: Json | undefined, edit: Edit): Json | undefined {
  const [step, ...path] = edit.path;
  if (step === undefined) return edit.value;
  const inner = edited(valueAt(value, [step]), { ...edit, path });
  if (typeof step === 'number')
    return (isArray(value) ? value : []).toSpliced(step, 1, ...(inner === undefined ? [] : [inner]));
  const { [step]: _, ...others } = isObject(value) ? value : {};
  return inner === undefined ? others : { ...(isObject(value) ? value : {}), [step]: inner };
}

export const withEdits = (object: JsonObject, edits: readonly Edit[]): JsonObject =>
  edits.reduce<Json | undefined>(edited, object) as JsonObject;

export const fieldName = (field: Field): string =>
  field
    .map(({ name }) => name)
    .join('.')
    .replace(/\.(?=[[{])/g, '');
