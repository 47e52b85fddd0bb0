import type { ResourceDefinition } from '../../../../apiserver/registry/definition.ts';
import { apiVersionOf } from '../../../../apiserver/scheme/decode.ts';
import type { Json, JsonObject } from '../../../../apiserver/scheme/json.ts';
import { depthIn, named, reach, type Sources } from '../generate.ts';
import { type Edit, fieldName, type Link, type Path, valueAt, withEdits } from '../paths.ts';
import type { Case } from './cases.ts';
import type { Masters } from './masters.ts';
import { type Scale, scalesOf } from './scales.ts';

/** Where a case is stored, and with which means. */
export interface Target extends Sources {
  readonly masters: Masters;
  readonly namespace: string;
  readonly name: string;
}

/** The number of the subject's own objects that are tried. */
const ATTEMPTS = 6;
const DRAWS = 100;
/** The service accounts of the recorded Pods do not exist. */
const NO_ACCOUNT = ['serviceAccount', 'serviceAccountName'].map((name) => ({ path: ['spec', name] }));

/** Returns the path of a kind's objects. */
export function collectionOf(definition: ResourceDefinition, namespace: string): string {
  const root = `${definition.group === '' ? '/api' : '/apis'}/${apiVersionOf(definition)}`;
  return `${root}${definition.scope === 'Cluster' ? '' : `/namespaces/${namespace}`}/${definition.plural}`;
}

/**
 * Stores an object with the field at the most extreme value that the server accepts, and returns that size. Returns the
 * last rejection if no valid object with the field was found.
 */
export async function storeCase(one: Case, target: Target): Promise<bigint | string> {
  const { masters, namespace, name, subject } = target;
  const collection = collectionOf(subject.definition, namespace);
  const subresource = subresourceOf(one);
  let [exists, rejection] = [false, 'no value'];
  for (const base of basesOf(one, target)) {
    if (subresource !== undefined && !exists) exists = (await masters.send('POST', collection, base)).code === 201;
    const { filled: reached, path } = reach(target, base, one.field, DRAWS);
    const filled = withOneSource(reached, path);
    const write = async (value: Json, query: string): Promise<boolean> => {
      const object = withEdits(filled, editsOf(path, value));
      const part = path.slice(0, subresource === 'status' ? 1 : 2);
      const patch = withEdits({}, [{ path: part, value: valueAt(object, part) ?? null }]);
      const { code, text } = await (subresource === undefined
        ? masters.send('POST', collection + query, object)
        : masters.send('PATCH', `${collection}/${name}/${subresource}${query}`, patch));
      if (code >= 300) rejection = /"message":"(.{0,250})/.exec(text)?.[1] ?? text;
      return code < 300;
    };
    for (const scale of scalesOf(one.field.at(-1) as Link, valueAt(filled, path) ?? null, one.extreme)) {
      const size = await storeLargest(scale, write, {
        isCostly: one.extreme === 'longest',
        rejection: () => rejection,
      });
      if (size !== undefined) return size;
    }
  }
  return rejection;
}

function subresourceOf({ subject, field }: Case): string | undefined {
  const wanted = /^status|(?<=^spec\.)ephemeralContainers/.exec(fieldName(field))?.[0].toLowerCase();
  return subject.definition.subresources.find(({ name }) => name === wanted)?.name;
}

/** Yields valid objects: the preferred ones, then those of the subject that come closest to having the field. */
export function* basesOf(
  { field, preferred }: Pick<Case, 'field' | 'preferred'>,
  { subject, random, name }: Sources & Pick<Target, 'name'>,
): Iterable<JsonObject> {
  const { objects, statuses } = subject;
  const blank = field[0]?.name === 'status' ? { status: {} } : {};
  const ordered = preferred.toSorted((a, b) => depthIn(b, field) - depthIn(a, field));
  for (const object of [...ordered, ...ordered]) yield named(subject, { ...object, ...blank }, name);
  const all =
    field[0]?.name === 'status' && statuses.length > 0
      ? statuses.map((status) => ({ ...random.pick(objects), status }))
      : objects;
  const deepest = Math.max(...all.map((object) => depthIn(object, field)));
  const closest = all.filter((object) => depthIn(object, field) === deepest);
  for (let i = 0; i < ATTEMPTS; i++)
    yield withEdits(named(subject, random.pick(closest), name), subject.definition.kind === 'Pod' ? NO_ACCOUNT : []);
}

/** Removes the other sources from the volume that a path leads into, since a volume has only one. */
export function withOneSource(object: JsonObject, path: Path): JsonObject {
  const end = path.indexOf('volumes') + 2;
  const source = path[end];
  if (end < 2 || source === undefined) return object;
  const value = { name: 'volume', [source]: valueAt(object, path.slice(0, end + 1)) ?? null };
  return withEdits(object, [{ path: path.slice(0, end), value }]);
}

/** Fields that bound another field, which can grow only together with them. */
const BOUNDS: readonly (readonly [field: RegExp, bound: string])[] = [
  [/(?<=resources )requests/, 'limits'],
  [/(?<=^spec )selector matchLabels$/, 'template metadata labels'],
  [/(?<=^status )\w+Replicas$/, 'replicas'],
  [/(?<=^status )availableReplicas$/, 'readyReplicas'],
];

function editsOf(path: Path, value: Json): readonly Edit[] {
  const text = path.join(' ');
  const bounds = BOUNDS.filter(([field]) => field.test(text)).map(([field, bound]) =>
    text
      .replace(field, bound)
      .split(' ')
      .map((step) => (/^\d+$/.test(step) ? Number(step) : step)),
  );
  return [path, ...bounds].map((one) => ({ path: one, value }));
}

/** Tries the largest size, and else searches for the limit with dry runs. Returns the stored size. */
async function storeLargest(
  { least, most, at }: Scale,
  write: (value: Json, query: string) => Promise<boolean>,
  { isCostly, rejection }: { readonly isCostly: boolean; readonly rejection: () => string },
): Promise<bigint | undefined> {
  if (!isCostly && (await write(at(most), ''))) return most;
  if (least >= most || !(await write(at(least), '?dryRun=All'))) return undefined;
  // Defaults may enlarge the items, and a dry run does not reveal what the store accepts.
  for (let size = most; isCostly && size > least; size /= 2n) {
    if (await write(at(size), '')) return size;
    if (!/too large/i.test(rejection())) break;
  }
  let [valid, invalid] = [least, most];
  // The rejection usually names the limit. Otherwise the search climbs from below, where requests are cheap.
  const hints = (rejection().match(/(?<= )\d+/g) ?? []).map(BigInt).flatMap((hint) => [hint, hint + 1n]);
  while (invalid - valid > (isCostly && valid > 1024n ? valid / 4n : 1n)) {
    const size =
      hints.find((hint) => valid < hint && hint < invalid) ??
      (invalid > valid * 16n && valid > 0n ? valid * 8n : (valid + invalid) / 2n);
    if (await write(at(size), '?dryRun=All')) valid = size;
    else invalid = size;
  }
  return (await write(at(valid), '')) ? valid : undefined;
}
