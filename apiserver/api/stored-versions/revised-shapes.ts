import type { Schema } from '../../scheme/schema.ts';
import type { Field } from '../../scheme/shapes.ts';

/**
 * Returns a copy of `schema` in which the message at `path` (`spec.versions`; lists on the way are implied) has other
 * fields. A field that is undefined is removed.
 */
export function revised(schema: Schema, path: string, fields: Readonly<Record<string, Field | undefined>>): Schema {
  if (schema.items !== undefined) return { ...schema, items: revised(schema.items, path, fields) };
  const properties = { ...schema.properties };
  const [step = '', ...rest] = path.split('.');
  if (step !== '') {
    const inner = properties[step];
    if (inner === undefined) throw new TypeError(`${schema.name} has no field ${step}`);
    return { ...schema, properties: { ...properties, [step]: revised(inner, rest.join('.'), fields) } };
  }
  for (const [name, field] of Object.entries(fields)) {
    if (field === undefined) delete properties[name];
    else properties[name] = field.schema;
  }
  return { ...schema, properties };
}

/** Returns a field for a property of another shape, under a new protobuf number. */
export function renumbered(shape: Schema, name: string, number: number): Field {
  const schema = shape.properties?.[name];
  if (schema?.proto === undefined) throw new TypeError(`${shape.name} has no field ${name}`);
  return { required: false, schema: { ...schema, proto: { ...schema.proto, number } } };
}
