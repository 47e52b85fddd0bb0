import { isArray, isObject, type Json, type JsonObject, ownOf } from '../../scheme/json.ts';

/** One occurrence of a field. */
export interface Found {
  readonly parent: JsonObject;
  readonly name: string;
  readonly value: Json;
  /** The path as errors show it: `spec.containers[0].image`. */
  readonly field: string;
}

/**
 * Returns the occurrences of a field. In `path`, dots separate the steps, `a|b` means either name, and `*` means every
 * value of a map. Lists are entered without a step.
 */
export const findFields = (object: JsonObject, path: string): readonly Found[] => find(object, path.split('.'), '');

function find(value: Json | undefined, steps: readonly string[], field: string): readonly Found[] {
  if (isArray(value)) return value.flatMap((item, i) => find(item, steps, `${field}[${i}]`));
  const [step, ...rest] = steps;
  if (!isObject(value) || step === undefined) return [];
  return (step === '*' ? Object.keys(value) : step.split('|')).flatMap((name) => {
    const inner = ownOf(value, name);
    const path = field === '' ? name : `${field}.${name}`;
    if (inner === undefined || inner === null) return [];
    return rest.length === 0 ? [{ parent: value, name, value: inner, field: path }] : find(inner, rest, path);
  });
}
