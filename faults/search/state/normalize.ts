import {
  type Entry,
  ETCD_KEY,
  isList,
  isObject,
  type Json,
  type JsonObject,
  type Snapshot,
  textAt,
  valueAt,
  without,
} from './entry.ts';
import { comparedPart, type IgnoreRule, literally } from './ignore.ts';

/** An entry without the parts that differ in every run. Entries with generated names can share an `id`. */
export interface Normal {
  readonly id: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  readonly body: JsonObject;
  readonly entry: Entry;
}

/** The entries of a snapshot by `id`. */
export type Groups = ReadonlyMap<string, readonly Normal[]>;

export interface NormalizeOptions {
  readonly ignore: readonly IgnoreRule[];
  /** Returns the constant prefix of a name that the program generates itself, or undefined for other names. */
  readonly prefixOf: (entry: Entry) => string | undefined;
  /** Results for the same `ignore` that depend on no other entry, each with the text that shows this. */
  readonly cache: WeakMap<Entry, { readonly text: string; readonly normal: Normal }>;
}

/** Returns the entries of a snapshot without UIDs, times, generated names, allocated addresses and ignored parts. */
export function normalize(snapshot: Snapshot, { ignore, prefixOf, cache }: NormalizeOptions): readonly Normal[] {
  const { constant, mentionsAny } = replacer(snapshot, prefixOf);
  return snapshot.flatMap((entry) => {
    const [prefix, known] = [prefixOf(entry), cache.get(entry)];
    if (prefix === undefined && known !== undefined && !mentionsAny(known.text)) return [known.normal];
    const part = comparedPart(entry, ignore);
    if (part === undefined) return [];
    const name = prefix === undefined ? constant(entry.name) : `${constant(prefix)}*`;
    const [{ kind, group }, namespace] = [entry, constant(entry.namespace)];
    const dropped = DROPPED_BY_KIND.get(`${kind}.${group}`);
    const kept = without(part, (path) => DROPPED.test(path) || dropped?.test(path) === true);
    const body = normalObject(kept, { constant, generation: valueAt(entry.body, 'metadata', 'generation') });
    const normal = { id: `${kind}.${group} ${namespace}/${name}`, kind, namespace, name, body, entry };
    const text = `${entry.name} ${JSON.stringify(entry.body)}`;
    if (prefix === undefined && !mentionsAny(text)) cache.set(entry, { text, normal });
    return [normal];
  });
}

const DROPPED =
  /^metadata\.(?:uid|generation|creationTimestamp|managedFields|annotations\.(?:simulation\.keelson\/(?:from-file|max-delay-seconds)|deployment\.kubernetes\.io\/revision.*|endpoints\.kubernetes\.io\/last-change-trigger-time))$|(?:^|\.)resourceVersion$/;

/** Fields of built-in kinds that depend on the order of events. */
const DROPPED_BY_KIND: ReadonlyMap<string, RegExp> = new Map([
  ['Pod.', /^spec\.nodeName$|^metadata\.labels\.topology\.kubernetes\.io\/|\.(?:containerID|hostIPs?)$/],
  ['Service.', /\.(?:nodePort|healthCheckNodePort)$/],
  ['Endpoints.', /\.nodeName$/],
  ['EndpointSlice.discovery.k8s.io', /\.(?:nodeName|zone|hints)$/],
  ['PodDisruptionBudget.policy', /^status$/],
  ['PersistentVolumeClaim.', /\/selected-node$/],
  ['Deployment.apps', /^status\.conditions\.\d+\.message$/],
]);

/** Lists whose order has no meaning. */
const UNORDERED: ReadonlySet<string> = new Set([
  'conditions',
  'finalizers',
  'ownerReferences',
  'endpoints',
  'addresses',
]);

const DATE_TIME = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z| ?[+-]\d\d:?\d\d(?: \w+ m=\+[\d.]+)?)?/g;
const UNIX_TIME = /\b\d{10}(?:\.\d+|(?:\d{3}){0,3})\b/g;
const DAY_SECONDS = 86_400;

const isRecent = (digits: string): boolean => Math.abs(Number(digits.slice(0, 10)) - Date.now() / 1000) < DAY_SECONDS;

/** Replaces dates with a time, and Unix times within a day of now, with a constant. */
export const withoutTimes = (text: string): string =>
  text.replace(DATE_TIME, '<time>').replace(UNIX_TIME, (digits) => (isRecent(digits) ? '<time>' : digits));

const PATTERNS: readonly (readonly [RegExp, string])[] = [
  [/[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, '<uid>'],
  [/kube-api-access-\w{5}/g, 'kube-api-access-*'],
  [/\breplica-\d\b/g, '<replica>'],
];

interface Replacer {
  /** Replaces generated names and allocated addresses wherever a text mentions them. */
  readonly constant: (text: string) => string;
  readonly mentionsAny: (text: string) => boolean;
}

function replacer(snapshot: Snapshot, prefixOf: NormalizeOptions['prefixOf']): Replacer {
  const [prefixes, addresses] = [new Map<string, string>(), new Set<string>()];
  for (const entry of snapshot) {
    const prefix = generatedPrefix(entry) ?? prefixOf(entry);
    if (prefix !== undefined && prefix.length < entry.name.length) prefixes.set(entry.name, prefix);
    for (const address of [textAt(entry.body, 'status', 'podIP'), textAt(entry.body, 'spec', 'clusterIP')])
      if (/[.:]/.test(address)) addresses.add(address);
  }
  const words = [...prefixes.keys(), ...addresses].sort((a, b) => b.length - a.length);
  const anyWord = new RegExp(words.map(literally).join('|') || '(?!)');
  const mention = new RegExp(`(?<![a-zA-Z0-9])(?:${anyWord.source})(?![a-zA-Z0-9])`, 'g');
  const named = (text: string): string =>
    text.replace(mention, (word) => (addresses.has(word) ? '<ip>' : `${named(prefixes.get(word) ?? '')}*`));
  return {
    constant: (text) =>
      PATTERNS.reduce((done, [pattern, constant]) => done.replace(pattern, constant), withoutTimes(named(text))),
    mentionsAny: (text) => anyWord.test(text),
  };
}

/** Returns the prefix of a name that the API server generated, or of an etcd key that ends with its lease's ID. */
function generatedPrefix({ kind, name, body, lease }: Entry): string | undefined {
  if (kind === ETCD_KEY) {
    const id = lease.toString(16);
    return lease !== 0n && name.endsWith(id) ? name.slice(0, -id.length).replace(/0+$/, '') : undefined;
  }
  // A StatefulSet's Pods have a generateName too, but their names end with an ordinal.
  const prefix = textAt(body, 'metadata', 'generateName').slice(0, MAX_PREFIX_LENGTH);
  return prefix !== '' && name.startsWith(prefix) && name.length >= prefix.length + SUFFIX_LENGTH
    ? name.slice(0, -SUFFIX_LENGTH)
    : undefined;
}

const [MAX_PREFIX_LENGTH, SUFFIX_LENGTH] = [58, 5];

interface Context {
  readonly constant: (text: string) => string;
  readonly generation: Json | undefined;
}

/** Sorts the fields, so that equal objects have equal JSON. */
function normalObject(object: JsonObject, context: Context): JsonObject {
  const fields = Object.keys(object).map(
    (field) => [context.constant(field), normalValue(field, object[field] ?? null, context)] as const,
  );
  return Object.fromEntries(fields.sort(([a], [b]) => (a < b ? -1 : 1)));
}

function normalValue(field: string, value: Json, context: Context): Json {
  if (field === 'observedGeneration') return value === context.generation ? '<current>' : '<outdated>';
  if (typeof value === 'string') return context.constant(value);
  if (typeof value === 'number' && isRecent(String(value))) return '<time>';
  if (isObject(value)) return normalObject(value, context);
  if (!isList(value)) return value;
  const items = value.map((item) => normalValue('', item, context));
  return UNORDERED.has(field) ? sorted(items, (item) => textAt(item, 'type') + JSON.stringify(item)) : items;
}

export function sorted<T>(items: readonly T[], keyOf: (item: T) => string): readonly T[] {
  const keyed = items.map((item) => ({ item, key: keyOf(item) }));
  return keyed.sort((a, b) => (a.key < b.key ? -1 : Number(a.key > b.key))).map(({ item }) => item);
}
