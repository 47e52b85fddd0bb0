import { bytesOf, utf8Text } from '../../base/bytes.ts';
import type { KeyValue } from '../../proto/gen/etcd.ts';

export type Json = string | number | boolean | null | readonly Json[] | JsonObject;
export interface JsonObject {
  readonly [field: string]: Json | undefined;
}

/** The kind of the entries that a program wrote through the etcd API. */
export const ETCD_KEY = 'Key';

/** A Kubernetes object, or a key that was written through the etcd API. */
export interface Entry {
  readonly key: string;
  readonly kind: string;
  /** Empty for the core group and for etcd keys. */
  readonly group: string;
  readonly namespace: string;
  readonly name: string;
  /** The object, or `{ value }` for an etcd key. */
  readonly body: JsonObject;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly lease: bigint;
  /** The addresses and ports that the cluster has allocated to the object (`withAllocated`). */
  readonly allocated?: readonly string[];
}

/** The contents of the store at one moment. */
export type Snapshot = readonly Entry[];

/** Matches the objects whose names come from the address or the CA of one run's cluster. */
const OWN_OBJECT = /^\/registry\/(?:masterleases\/|clustertrustbundles\/kubernetes\.io:kube-apiserver-serving:)/;

/** Returns the entry of a row, or undefined for the control plane's own bookkeeping. */
export function entryOf({ key, value, createRevision, modRevision, lease }: KeyValue): Entry | undefined {
  if (/^\/keelson[/-]|^compact_rev_key$/.test(key)) return undefined;
  const row = { key, createRevision, modRevision, lease };
  const parsed = parsedValue(value);
  if (!key.startsWith('/registry/'))
    return { ...row, kind: ETCD_KEY, group: '', namespace: '', name: utf8Text(bytesOf(key)), body: { value: parsed } };
  const name = textAt(parsed, 'metadata', 'name');
  if (!isObject(parsed) || name === '' || OWN_OBJECT.test(key)) return undefined;
  const group = textAt(parsed, 'apiVersion').replace(/\/?[^/]*$/, '');
  const namespace = textAt(parsed, 'metadata', 'namespace');
  return { ...row, kind: textAt(parsed, 'kind'), group, namespace, name, body: parsed };
}

/** Returns a JSON object as such, so that its fields are compared one by one; other values as text or Base64. */
function parsedValue(value: Uint8Array): Json {
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.length);
  const text = bytes.toString('utf8');
  if (!bytes.equals(Buffer.from(text))) return `base64:${bytes.toString('base64')}`;
  try {
    return text.startsWith('{') ? (JSON.parse(text) as Json) : text;
  } catch {
    return text;
  }
}

/** Returns `Kind namespace/name`. */
export function titleOf({ kind, namespace, name }: Pick<Entry, 'kind' | 'namespace' | 'name'>): string {
  return `${kind} ${namespace === '' ? '' : `${namespace}/`}${name}`;
}

export const isList = (value: Json | undefined): value is readonly Json[] => Array.isArray(value);
export const isObject = (value: Json | undefined): value is JsonObject =>
  typeof value === 'object' && value !== null && !isList(value);

export function valueAt(value: Json | undefined, ...path: readonly string[]): Json | undefined {
  return path.reduce((at, field) => {
    if (isList(at)) return at[Number(field)];
    return isObject(at) && Object.hasOwn(at, field) ? at[field] : undefined;
  }, value);
}

/** Returns the string at a path, or '' if there is none. */
export function textAt(value: Json | undefined, ...path: readonly string[]): string {
  const found = valueAt(value, ...path);
  return typeof found === 'string' ? found : '';
}

/** Returns the objects in the list at a path; none if there is no list. */
export function objectsAt(value: Json | undefined, ...path: readonly string[]): readonly JsonObject[] {
  const list = valueAt(value, ...path);
  return isList(list) ? list.filter(isObject) : [];
}

/** The fields and list indexes that lead to a value. */
export type Path = readonly string[];

/** Returns the paths at which two values differ. */
export function differingPaths(a: Json | undefined, b: Json | undefined, path: Path = []): readonly Path[] {
  if (a === b) return [];
  if (isList(a) && isList(b) && a.length === b.length)
    return a.flatMap((item, i) => differingPaths(item, b[i], [...path, String(i)]));
  if (!isObject(a) || !isObject(b)) return [path];
  const fields = new Set([...Object.keys(a), ...Object.keys(b)]);
  return [...fields].flatMap((field) => differingPaths(valueAt(a, field), valueAt(b, field), [...path, field]));
}

/** Returns a copy without the values whose path, joined by dots, is accepted by `isDropped`. */
export function without(object: JsonObject, isDropped: (path: string) => boolean, prefix = ''): JsonObject {
  const kept = (value: Json, path: string): Json => {
    if (isObject(value)) return without(value, isDropped, `${path}.`);
    if (!isList(value)) return value;
    return value.flatMap((item, i) => (isDropped(`${path}.${i}`) ? [] : [kept(item, `${path}.${i}`)]));
  };
  return Object.fromEntries(
    Object.entries(object).flatMap(([field, value]) => {
      if (value === undefined || isDropped(prefix + field)) return [];
      const rest = kept(value, prefix + field);
      // A map whose only field is dropped must equal an absent map.
      const isEmptied = isObject(rest) && Object.keys(rest).length === 0 && Object.keys(value ?? {}).length > 0;
      return isEmptied ? [] : [[field, rest]];
    }),
  );
}

/** The annotation in which older versions of client-go keep the lock of an election. */
export const LOCK_ANNOTATION = 'control-plane.alpha.kubernetes.io/leader';

/** Reports whether an entry is a ConfigMap or an Endpoints object that serves as a Lease. */
export const isLock = ({ body }: Entry): boolean => textAt(body, 'metadata', 'annotations', LOCK_ANNOTATION) !== '';
