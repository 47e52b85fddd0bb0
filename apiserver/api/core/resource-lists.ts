import { isArray, isObject, type Json, setOwn } from '../../scheme/json.ts';
import { formatQuantity, parseQuantity, roundUpToMilli } from '../../scheme/quantity.ts';
import type { Schema } from '../../scheme/schema.ts';

type Rounding = (value: Json | undefined) => void;

/**
 * Returns a function that rounds every ResourceList in a value of `schema` up to thousandths, in place; undefined when
 * the schema has none. A ResourceList is a map of quantities in a shape of the core group.
 */
export function resourceListRounding(schema: Schema): Rounding | undefined {
  if (schema.items === undefined && schema.properties === undefined) return undefined;
  // Many kinds share large shapes, such as that of a Pod.
  const shared = schema.properties ?? schema;
  if (!known.has(shared)) known.set(shared, roundingOf(schema));
  return known.get(shared);
}

const known = new WeakMap<object, Rounding | undefined>();

function roundingOf(schema: Schema): Rounding | undefined {
  if (schema.items !== undefined) {
    const round = resourceListRounding(schema.items);
    return round && ((list) => (isArray(list) ? list.forEach(round) : undefined));
  }
  const isCore = schema.name?.startsWith('io.k8s.api.core.') === true;
  const fields = Object.entries(schema.properties ?? {}).flatMap(([name, property]) => {
    const round = isCore && hasQuantities(property) ? roundAmounts : resourceListRounding(property);
    return round === undefined ? [] : [{ name, round }];
  });
  if (fields.length === 0) return undefined;
  return (object) => {
    if (isObject(object)) for (const { name, round } of fields) round(object[name]);
  };
}

const hasQuantities = ({ additionalProperties: values }: Schema): boolean =>
  typeof values === 'object' && values.proto?.type === 'quantity';

function roundAmounts(amounts: Json | undefined): void {
  if (!isObject(amounts)) return;
  for (const name in amounts) {
    const text = amounts[name];
    const quantity = typeof text === 'string' ? parseQuantity(text) : undefined;
    const rounded = quantity && roundUpToMilli(quantity);
    if (rounded !== undefined && rounded !== quantity) setOwn(amounts, name, formatQuantity(rounded));
  }
}
