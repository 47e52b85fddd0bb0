import { patchFaults } from '../../apply/check-patch.ts';
import { merge } from '../../apply/merge.ts';
import { fieldSchema, formOf, ItemError, isAtomic, itemSchema } from '../../apply/parts.ts';
import { EvaluationError } from '../../cel/errors.ts';
import { isArray, isObject, type Json, type KubeObject } from '../../scheme/json.ts';
import type { Schema } from '../../scheme/schema.ts';

/**
 * Merges an apply configuration into the object, as server-side apply would: lists merge by the keys of their items.
 * Errors: EvaluationError. Source: apiserver pkg/admission/plugin/policy/mutating/patch/smd.go.
 */
export function withConfiguration(schema: Schema, object: KubeObject, configuration: Json): KubeObject {
  if (!isObject(configuration)) throw new EvaluationError('the apply configuration is not an object');
  const faults = patchFaults(schema, configuration);
  if (faults.length > 0)
    throw new EvaluationError(
      `error applying patch: failed to convert patch object to typed object: ${faults.join('; ')}`,
    );
  const atomic = atomicParts(schema, configuration, '');
  if (atomic.length > 0) {
    const why = `may not mutate atomic arrays, maps or structs: ${atomic.join(', ')}`;
    throw new EvaluationError(`error applying patch: invalid ApplyConfiguration: ${why}`);
  }
  try {
    return merge(schema, object, configuration);
  } catch (error) {
    if (error instanceof ItemError) throw new EvaluationError(`error applying patch: ${error.message}`);
    throw error;
  }
}

/**
 * Finds the values that can only be replaced as a whole. For these, a configuration cannot distinguish omitting a part
 * from removing it.
 */
function atomicParts(schema: Schema, value: Json | undefined, path: string): readonly string[] {
  const form = formOf(value);
  if (form === undefined || form === 'whole') return [];
  const own = isAtomic(schema, form) ? [path] : [];
  if (isArray(value))
    return [...own, ...value.flatMap((item, i) => atomicParts(itemSchema(schema), item, `${path}[${i}]`))];
  return [
    ...own,
    ...Object.entries(isObject(value) ? value : {}).flatMap(([name, inner]) =>
      atomicParts(fieldSchema(schema, name) ?? {}, inner, `${path}.${name}`),
    ),
  ];
}
