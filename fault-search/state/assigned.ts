import { isIP } from 'node:net';
import { type Entry, objectsAt, type Path, type Snapshot, textAt, valueAt } from './entry.ts';

/**
 * Returns an entry with the addresses and ports that the cluster has allocated to it: those that no writer gave it.
 * Those of its previous version stay allocated, although a client that applies what it has read becomes their manager.
 */
export function withAllocated(entry: Entry, before?: Entry): Entry {
  const { body, group } = entry;
  if (group !== '') return entry;
  const managers = objectsAt(body, 'metadata', 'managedFields');
  const unlessGiven = (value: unknown, ...field: Path): readonly string[] => {
    const isGiven = managers.some((one) => valueAt(one, 'fieldsV1', 'f:spec', ...field));
    return [value ?? []]
      .flat()
      .map(String)
      .filter((one) => !isGiven || before?.allocated?.includes(one));
  };
  const ports = objectsAt(body, 'spec', 'ports').flatMap(({ port, protocol, nodePort }) =>
    unlessGiven(nodePort, 'f:ports', `k:${JSON.stringify({ port, protocol })}`, 'f:nodePort'),
  );
  const healthPort = unlessGiven(valueAt(body, 'spec', 'healthCheckNodePort'), 'f:healthCheckNodePort');
  const inStatus = JSON.stringify(body['status'] ?? '').split('"');
  const addresses = [...unlessGiven(valueAt(body, 'spec', 'clusterIPs'), 'f:clusterIP'), ...inStatus].filter(isIP);
  return { ...entry, allocated: [...ports, ...healthPort, ...addresses] };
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

/** Reports whether a field records which claim the cluster has chosen a static volume for, or which Pods a node for. */
export const isChoice = (entry: Entry, path: string): boolean =>
  isNode(entry)
    ? /^status\.(?:images|volumes)/.test(path)
    : /^(?:status|spec\.claimRef)$|bound-by-controller$/.test(path) && isStaticVolume(entry);
