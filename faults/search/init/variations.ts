import { objectsAt } from '../pod/manifests.ts';
import { isList, isObject, type Json, type JsonObject, textAt, valueAt } from '../state/entry.ts';

/** A field of a sample, and the values to give it one after the other. */
export interface Variation {
  readonly type: 'scale' | 'switch';
  readonly path: readonly (string | number)[];
  /** The last value is the larger one, so that a stale list shows a state that asks for deletions. */
  readonly values: readonly (number | boolean)[];
  /** Lower is more likely to create and delete objects. */
  readonly rank: number;
}

/** A place in a sample, which may have no value. */
interface Field {
  readonly path: Variation['path'];
  readonly value: Json | undefined;
  readonly schema: Json | undefined;
  readonly parent: Json | undefined;
}

const COUNT =
  /^(?:size|count|nodes|members|instances|shards|servers|workers)$|replicas$|(?:replica|node|member|instance)count$|clustersize$/i;
const SWITCH = /^enable|enabled$/i;
/** Such fields stop the operator, or change what it accepts. */
const NO_FEATURE = /pause|suspend|unmanaged|unsafe|insecure|skip|force|allow|debug|dryrun|disable/i;
/** Embedded types of Kubernetes, which an operator only passes on. */
const PASSED_ON = /securityContext$|affinity$|probe$|containers$|^(?:env|envFrom|volumes|volumeMounts|metadata)$/i;

/** Returns the changes that a sample's schema allows, the most promising first. */
export function variationsOf(sample: JsonObject, schema: Json | undefined): readonly Variation[] {
  const spec = {
    path: ['spec'],
    value: sample['spec'] ?? {},
    schema: valueAt(schema, 'properties', 'spec'),
    parent: sample,
  };
  return leavesOf(spec)
    .flatMap((field) => scaleOf(field) ?? switchOf(field) ?? [])
    .sort((a, b) => a.rank - b.rank || a.path.length - b.path.length);
}

function leavesOf(field: Field): readonly Field[] {
  const { path, value, schema } = field;
  const rules = objectsAt(schema, 'x-kubernetes-validations').map((one) => textAt(one, 'rule'));
  const transitions = rules.filter((rule) => rule.includes('oldSelf')).join(' ');
  if (/oldSelf(?!\.)/.test(transitions) || PASSED_ON.test(String(path.at(-1)))) return [];
  if (isList(value))
    return isObject(value[0])
      ? leavesOf({ path: [...path, 0], value: value[0], schema: valueAt(schema, 'items'), parent: value })
      : [];
  if (!isObject(value)) return [field];
  const all = new Set([...Object.keys(value), ...Object.keys(valueAt(schema, 'properties') ?? {})]);
  // The other fields of a component that is off have no effect.
  const names = value['enabled'] === false ? ['enabled'] : [...all];
  return names
    .filter((name) => !transitions.includes(`oldSelf.${name}`))
    .flatMap((name) => {
      const inner = valueAt(schema, 'properties', name) ?? valueAt(schema, 'additionalProperties');
      // An omitted component can be added if it needs nothing but its switch.
      const isOptional = path.length === 1 && valueAt(inner, 'properties', 'enabled') && !valueAt(inner, 'required');
      if (isOptional && valueAt(value, name) === undefined)
        return leavesOf({
          path: [...path, name, 'enabled'],
          value: undefined,
          schema: valueAt(inner, 'properties', 'enabled'),
          parent: {},
        });
      return leavesOf({ path: [...path, name], value: valueAt(value, name), schema: inner, parent: value });
    });
}

function scaleOf({ path, value, schema }: Field): Variation | undefined {
  const name = String(path.at(-1));
  const [min, max] = [Number(valueAt(schema, 'minimum') ?? 1), Number(valueAt(schema, 'maximum') ?? Infinity)];
  const now =
    value ?? valueAt(schema, 'default') ?? (textAt(schema, 'type') === 'integer' ? Math.max(min, 1) : undefined);
  if (typeof now !== 'number' || !COUNT.test(name) || /^(?:min|max)/.test(name)) return undefined;
  const choices = valueAt(schema, 'enum');
  // A quorum stays odd.
  const near = now >= 3 && now % 2 === 1 ? [2, 1, -2, -1] : [1, 2, -1];
  const other = near
    .map((step) => now + step)
    .find((n) => n >= min && n <= max && (!isList(choices) || choices.includes(n)));
  if (other === undefined) return undefined;
  return {
    type: 'scale',
    path,
    values: other > now ? [other, now, other] : [other, now],
    rank: value === undefined ? 2 : 1,
  };
}

function switchOf({ path, value, schema, parent }: Field): Variation | undefined {
  const name = String(path.at(-1));
  const now = value ?? valueAt(schema, 'default') ?? (textAt(schema, 'type') === 'boolean' ? false : undefined);
  if (typeof now !== 'boolean' || NO_FEATURE.test(name)) return undefined;
  const isNamed = SWITCH.test(name);
  if (!isNamed && value === undefined && path.length > 2) return undefined;
  const hasPods = isNamed && Object.keys(parent ?? {}).some((key) => COUNT.test(key));
  const rank = now && hasPods ? 0 : 1 + Number(!isNamed) + 2 * Number(!now) + 2 * Number(value === undefined);
  return { type: 'switch', path, values: now ? [false, true] : [true, false, true], rank };
}
