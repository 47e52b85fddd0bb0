import { isDeepStrictEqual } from 'node:util';
import { isList, isObject, type Json, type JsonObject, type Path, textAt, valueAt } from './entry.ts';

/**
 * The writer of a value, according to the object's managed fields:
 * - `client`: the program or a command;
 * - `controller`: one of the cluster's controllers outside the status, where it mostly copies from a template;
 * - `cluster`: the cluster's allocators, defaults and admission, which no field manager records, and its statuses.
 */
export type Origin = 'client' | 'controller' | 'cluster';

export type Scalar = string | number | boolean | null;
type Visit = (value: Scalar, origin: Origin, path: Path) => Json | undefined;

const CLUSTER_MANAGERS: ReadonlySet<string> = new Set([
  'kube-apiserver',
  'kube-controller-manager',
  'kube-scheduler',
  'kubelet',
]);

/** The part of one manager's FieldsV1 that describes a value. An empty set covers everything below it. */
interface Claim {
  readonly isClient: boolean;
  readonly set: JsonObject;
}

/**
 * Returns an object without its managed fields, and with each scalar replaced by the result of `visit`. Undefined
 * removes the scalar, and the maps and lists that this leaves empty. Without managed fields, the origin is `client`.
 */
export function mapByOrigin(body: JsonObject, visit: Visit): JsonObject {
  const managers = valueAt(body, 'metadata', 'managedFields');
  const claims = (isList(managers) ? managers : []).flatMap((manager) => {
    const set = valueAt(manager, 'fieldsV1');
    return isObject(set) ? { isClient: !CLUSTER_MANAGERS.has(textAt(manager, 'manager')), set } : [];
  });
  const mapped = mapValue(body, {
    claims: claims.length > 0 ? claims : [{ isClient: true, set: {} }],
    path: [],
    visit,
  });
  return isObject(mapped) ? mapped : {};
}

interface Place {
  readonly claims: readonly Claim[];
  readonly path: Path;
  readonly visit: Visit;
}

function mapValue(value: Json, { claims, path, visit }: Place): Json | undefined {
  if (!isList(value) && !isObject(value)) return visit(value, originOf(claims, path), path);
  const children = Object.entries(value).flatMap(([field, child]) => {
    if (child === undefined || (field === 'managedFields' && path.join() === 'metadata')) return [];
    const below = claims.flatMap(({ isClient, set }) => {
      const inner = isEmpty(set) ? set : isList(value) ? setOfItem(set, child) : set[`f:${field}`];
      return isObject(inner) ? { isClient, set: inner } : [];
    });
    const mapped = mapValue(child, { claims: below, path: [...path, field], visit });
    return mapped === undefined ? [] : [[field, mapped] as const];
  });
  if (children.length === 0 && !isEmpty(value)) return undefined;
  return isList(value) ? children.map(([, item]) => item) : Object.fromEntries(children);
}

const isEmpty = (value: object): boolean => Object.keys(value).length === 0;

function originOf(claims: readonly Claim[], path: Path): Origin {
  if (claims.some(({ isClient }) => isClient)) return 'client';
  return claims.length > 0 && path[0] !== 'status' ? 'controller' : 'cluster';
}

/** Finds a list's item by its keys (`k:`) or its value (`v:`). */
function setOfItem(set: JsonObject, item: Json): Json | undefined {
  const element = Object.keys(set).find((one) => {
    if (!/^[kv]:/.test(one)) return false;
    const identity = JSON.parse(one.slice(2)) as Json;
    if (one.startsWith('v:') || !isObject(identity)) return isDeepStrictEqual(identity, item);
    // A key that the item omits has its default.
    return Object.entries(identity).every(([field, key]) => (valueAt(item, field) ?? key) === key);
  });
  return element === undefined ? undefined : set[element];
}
