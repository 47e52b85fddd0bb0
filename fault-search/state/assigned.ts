import { isIP } from 'node:net';
import { type Entry, isList, isObject, type Json, type JsonObject, type Snapshot, textAt, valueAt } from './entry.ts';
import { mapByOrigin, type Scalar } from './origin.ts';

/** The default of --service-node-port-range. Ports of another range differ between all runs, and are learned. */
const NODE_PORTS = { first: 30_000, last: 32_767 } as const;

const isAllocatable = (value: Json | undefined): boolean =>
  typeof value === 'number'
    ? value >= NODE_PORTS.first && value <= NODE_PORTS.last
    : typeof value === 'string' && /^[\da-f]*[.:]/.test(value) && isIP(value) !== 0;

const hasAllocatable = (value: Json | undefined): boolean =>
  isList(value) || isObject(value) ? Object.values(value).some(hasAllocatable) : isAllocatable(value);

/**
 * Returns an entry with the addresses and ports that the cluster has allocated to it: those that no writer gave it.
 * Those of its previous version stay allocated, although a client that applies what it has read becomes their manager.
 */
export function withAllocated(entry: Entry, before?: Entry): Entry {
  const [{ body }, earlier] = [entry, before?.allocated ?? []];
  if (!hasAllocatable(body)) return entry;
  const [found, given] = [new Set<string>(), new Set<string>()];
  mapByOrigin(body, (value, origin) => {
    if (!isAllocatable(value)) return undefined;
    (origin === 'cluster' || earlier.includes(String(value)) ? found : given).add(String(value));
    return undefined;
  });
  return { ...entry, allocated: [...found].filter((value) => !given.has(value)) };
}

/**
 * Returns the values that the cluster hands out in an order of its own, each with its placeholder. A text that mentions
 * one is compared by the placeholder, so it must name a value that is assigned now, but not the same in every run.
 */
export function placeholdersOf(snapshot: Snapshot): ReadonlyMap<string, string> {
  const allocated = snapshot.flatMap((entry) => entry.allocated ?? []);
  const placeholders = new Map(allocated.map((value) => [value, isIP(value) === 0 ? '<port>' : '<ip>']));
  const nodes = snapshot.filter(isNode);
  for (const [placeholder, ...path] of NODE_TRAITS) {
    const values = new Set(nodes.map(({ body }) => textAt(body, ...path)).filter((value) => value !== ''));
    if (values.size > 1) for (const value of values) placeholders.set(value, placeholder);
  }
  return placeholders;
}

/** What a Pod gets with the scheduler's choice of a node. */
const NODE_TRAITS = [
  ['<region>', 'metadata', 'labels', 'topology.kubernetes.io/region'],
  ['<zone>', 'metadata', 'labels', 'topology.kubernetes.io/zone'],
  ['<pod-range>', 'spec', 'podCIDR'],
  ['<node>', 'metadata', 'name'],
] as const;

const isNode = ({ kind, group }: Entry): boolean => kind === 'Node' && group === '';

/** Returns the names of the volumes that clients have created, among which the cluster chooses for a claim. */
export const staticVolumesOf = (snapshot: Snapshot): readonly string[] =>
  snapshot.filter(isStaticVolume).map(({ name }) => name);

const isStaticVolume = ({ kind, group, body }: Entry): boolean =>
  kind === 'PersistentVolume' &&
  group === '' &&
  valueAt(body, 'metadata', 'annotations', 'pv.kubernetes.io/provisioned-by') === undefined;

/**
 * Returns an object without the cluster's own choices:
 * - Of the statuses that the cluster writes, only counts, switches and the API's constants remain. Their other texts are
 *   IDs, messages, and copies of what is compared elsewhere.
 * - A node or a static volume loses the record of what it was chosen for.
 */
export function withoutChoices(entry: Entry, part: JsonObject): JsonObject {
  const [isVolume, isChosen] = [isStaticVolume(entry), isNode(entry)];
  return mapByOrigin(part, (value, origin, path) => {
    if (origin === 'client') return value;
    if (path[0] !== 'status') return isVolume && origin === 'controller' ? undefined : value;
    return isVolume || isChosen ? undefined : isConstant(value) ? value : '<assigned>';
  });
}

/** Source: Kubernetes API conventions, "Constants". */
const isConstant = (value: Scalar): boolean => typeof value !== 'string' || /^(?:[A-Z][A-Za-z\d]*)?$/.test(value);
