import type { KubeClient } from '../../kube-client/client.ts';
import { type Kind, listPath } from '../../kube-client/kinds.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import { CONSOLE_LIMITS } from '../limits.ts';
import type { EventLine, ObjectTree, TreeNode } from '../page/contract.ts';
import { readEvents } from './events.ts';
import { readPages } from './pages.ts';

const TABLE = 'application/json;as=Table;v=v1;g=meta.k8s.io';

interface Table {
  readonly columnDefinitions?: readonly { readonly name: string; readonly priority?: number }[] | null;
  /** kube-apiserver writes an empty list as null. */
  readonly rows?:
    | readonly { readonly cells: readonly unknown[] | null; readonly object: { readonly metadata: Metadata } }[]
    | null;
}

interface Metadata {
  readonly name: string;
  readonly namespace?: string;
  readonly uid: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly creationTimestamp?: string | null;
  readonly deletionTimestamp?: string;
  readonly ownerReferences?: readonly { readonly uid: string; readonly controller?: boolean }[];
}

/** An object and the uids of its owners, the controller first. */
export interface Found {
  readonly node: Omit<TreeNode, 'owned'>;
  readonly owners: readonly string[];
}

/** Selects all namespaces. It is not a valid namespace name. */
const ALL = '*';

/**
 * Returns the objects of a namespace that the user may see, as ownership trees. An empty namespace selects
 * cluster-scoped objects, and `*` selects all namespaces.
 * Errors: StatusError.
 */
export async function objectTree(api: KubeClient, kinds: readonly Kind[], asked: string): Promise<ObjectTree> {
  const wanted = kinds.filter(({ namespaced }) => namespaced === (asked !== ''));
  const namespace = asked === ALL ? '' : asked;
  if (namespace !== '' && (await isMissing(api, namespace)))
    return { isMissing: true, resources: {}, roots: [], forbidden: [], truncated: [], failed: [] };
  const events = await readEvents(api, namespace);
  const found: (readonly Found[])[] = [];
  const budget = { leftBytes: CONSOLE_LIMITS.treeBytes };
  const forbidden: string[] = [];
  const truncated: ObjectTree['truncated'][number][] =
    events.truncated === undefined ? [] : [{ resource: 'events', ...events.truncated }];
  const failed: ObjectTree['failed'][number][] = [];
  await inParallel(wanted, CONSOLE_LIMITS.parallelLists, async (kind) => {
    const { resource } = kind;
    const keep = (table: Table): readonly Found[] => objectsOf(kind, table, events.byObject);
    const options = { accept: TABLE, budget, keep };
    const listed = await readPages(api, listPath(kind, namespace), options).catch((error: unknown) => {
      if (!(error instanceof StatusError) || error.status === 401) throw error;
      if (error.status === 403) forbidden.push(resource);
      // A 404 means that the definition was deleted after the kinds were read.
      else if (error.status !== 404) failed.push({ resource, why: error.message });
    });
    if (listed === undefined) return;
    if (listed.truncated !== undefined) truncated.push({ resource, ...listed.truncated });
    found.push(listed.items);
  });
  const byResource = (a: { readonly resource: string }, b: { readonly resource: string }): number =>
    a.resource < b.resource ? -1 : 1;
  return {
    isMissing: false,
    resources: Object.fromEntries(
      wanted.map(({ resource, kind, group, plural, shortNames }) => [resource, { kind, group, plural, shortNames }]),
    ),
    roots: treesOf(found.flat()),
    forbidden: forbidden.sort(),
    truncated: truncated.sort(byResource),
    failed: failed.sort(byResource),
  };
}

/** Reports whether a namespace is known not to exist. A list in such a namespace succeeds, and is empty. */
export async function isMissing(api: KubeClient, namespace: string): Promise<boolean> {
  if (!/^[a-z0-9-]+$/.test(namespace)) return true;
  return (await api.send({ path: `/api/v1/namespaces/${namespace}` })).status === 404;
}

function objectsOf(
  kind: Kind,
  { columnDefinitions, rows }: Table,
  events: ReadonlyMap<string, readonly EventLine[]>,
): readonly Found[] {
  return (rows ?? []).map(({ cells, object: { metadata } }) => {
    const { name, namespace = '', uid, labels, ownerReferences = [] } = metadata;
    const columns = (columnDefinitions ?? []).flatMap(({ name: title, priority = 0 }, i) => {
      const value = String(cells?.[i] ?? '');
      const isShown = priority === 0 && !['Name', 'Age', 'Created At'].includes(title);
      return isShown && !['', '<none>', '<unset>'].includes(value) ? [{ name: title, value }] : [];
    });
    const node = {
      kind: kind.kind,
      resource: kind.resource,
      ...(labels && { labels }),
      name,
      namespace,
      path: `${listPath(kind, namespace)}/${encodeURIComponent(name)}`,
      uid,
      created: metadata.creationTimestamp ?? '',
      deleting: metadata.deletionTimestamp !== undefined,
      columns,
      events: events.get(uid) ?? [],
    };
    const controllerFirst = [...ownerReferences].sort(
      (a, b) => Number(b.controller === true) - Number(a.controller === true),
    );
    return { node, owners: controllerFirst.map((owner) => owner.uid) };
  });
}

/** The kinds that are listed first. The others follow in order of name. */
const ORDER = [
  'Deployment',
  'StatefulSet',
  'DaemonSet',
  'CronJob',
  'Job',
  'ReplicaSet',
  'Pod',
  'Service',
  'Ingress',
  'Node',
];

/**
 * Places each object below its first owner that is present; objects without one are roots. An ownership cycle is broken
 * at its first object.
 */
export function treesOf(found: readonly Found[]): readonly TreeNode[] {
  const byUid = new Map(found.map((each) => [each.node.uid, each]));
  const parentOf = (each: Found): string | undefined =>
    each.owners.find((uid) => uid !== each.node.uid && byUid.has(uid));
  const below = new Map<string, Found[]>();
  const roots: Found[] = [];
  for (const each of found) {
    const parent = isInCircle(each, byUid, parentOf) ? undefined : parentOf(each);
    if (parent === undefined) roots.push(each);
    else if (below.get(parent)?.push(each) === undefined) below.set(parent, [each]);
  }
  const build = (each: Found): TreeNode => ({ ...each.node, owned: sorted(below.get(each.node.uid) ?? []).map(build) });
  return sorted(roots).map(build);
}

function isInCircle(
  each: Found,
  byUid: ReadonlyMap<string, Found>,
  parentOf: (each: Found) => string | undefined,
): boolean {
  const seen = new Set<string>();
  for (let at: Found | undefined = each; at !== undefined; at = byUid.get(parentOf(at) ?? '')) {
    if (seen.has(at.node.uid)) return at === each;
    seen.add(at.node.uid);
  }
  return false;
}

function sorted(nodes: readonly Found[]): readonly Found[] {
  const rank = ({ node }: Found): number => ORDER.indexOf(node.kind) + 1 || ORDER.length + 1;
  const key = ({ node }: Found): string => `${node.kind}/${node.namespace}/${node.name}`;
  return [...nodes].sort((a, b) => rank(a) - rank(b) || (key(a) < key(b) ? -1 : 1));
}

async function inParallel<T>(items: readonly T[], width: number, work: (item: T) => Promise<void>): Promise<void> {
  const left = [...items];
  const worker = async (): Promise<void> => {
    for (let item = left.shift(); item !== undefined; item = left.shift()) await work(item);
  };
  await Promise.all(Array.from({ length: width }, worker));
}
