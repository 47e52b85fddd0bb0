import type { ProtoField, Schema } from './schema.ts';
import { shapeOf } from './schema.ts';

/** One field of a message. */
export interface PlannedField {
  readonly name: string;
  readonly schema: Schema;
  readonly proto: ProtoField;
  /** The field is the message of an embedded struct, whose fields are in the same JSON object. `schema` has them. */
  readonly embedded: boolean;
}

/** A shape's protobuf fields, by number and in the order they are written. */
export interface Plan {
  readonly byNumber: ReadonlyMap<number, PlannedField>;
  readonly ordered: readonly PlannedField[];
  readonly numbers: ReadonlySet<number>;
}

const plans = new WeakMap<Schema, Plan>();

/** Returns the plan of a shape, which is computed once. */
export function planOf(lazy: Schema): Plan {
  const schema = shapeOf(lazy);
  const known = plans.get(schema);
  if (known !== undefined) return known;
  const ordered: PlannedField[] = [];
  const embedded = new Map<number, Record<string, Schema>>();
  for (const [name, property] of Object.entries(schema.properties ?? {})) {
    const { proto } = property;
    if (proto === undefined) continue; // apiVersion and kind are in the envelope.
    const [outer, ...inside] = proto.inside ?? [];
    if (outer === undefined) {
      ordered.push({ name, schema: property, proto, embedded: false });
      continue;
    }
    const properties = embedded.get(outer) ?? {};
    properties[name] = { ...property, proto: { ...proto, inside } };
    embedded.set(outer, properties);
  }
  for (const [number, properties] of embedded)
    ordered.push({
      name: '',
      schema: { ...(schema.name === undefined ? {} : { name: `${schema.name}#${number}` }), properties },
      proto: { number, type: 'message', always: true },
      embedded: true,
    });
  ordered.sort((a, b) => a.proto.number - b.proto.number);
  const byNumber = new Map(ordered.map((field) => [field.proto.number, field]));
  const plan = { byNumber, ordered, numbers: new Set(byNumber.keys()) };
  plans.set(schema, plan);
  return plan;
}
