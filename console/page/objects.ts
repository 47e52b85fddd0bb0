import { get } from './api.ts';
import type { EventLine, ObjectTree, TreeNode } from './contract.ts';
import { h, update } from './dom.ts';
import { healthOf, needsLook, problemColumns } from './health.ts';
import { EVERYWHERE, nameOf, namespaceField } from './namespaces.ts';
import { recovered, refreshFailure } from './notice.ts';
import { keepFolds, keepPlace, type Place, place } from './place.ts';
import { age, plural } from './text.ts';
import { repeat, type View } from './view.ts';

const EVERY_MS = 3_000;
const MAX_PROBLEMS = 20;
/** How long an object's newest event is shown below it. Warnings are shown for longer. */
const FRESH_MS = 2 * 60_000;
const WARNED_MS = 3_600_000;
/** The kinds that start expanded. Kinds that exist in every namespace and are rarely needed start collapsed. */
const OPEN = [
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
  'Namespace',
];

/** Shows a namespace's objects as ownership trees. `wanted` is the initial filter. */
export function objectsView(namespace: string, wanted = ''): View {
  const places = namespaceField(namespace);
  const { top, filter: text = wanted } = place();
  const filter = h('input', {
    id: 'filter',
    type: 'search',
    placeholder: 'name or kind',
    autocomplete: 'off',
    value: text,
  });
  const trees = h('div', { class: 'trees' }, h('p', {}, 'Loading …'));
  keepFolds(trees);
  const element = h(
    'section',
    {},
    h('h1', {}, 'Objects'),
    h(
      'div',
      { class: 'tools' },
      places.element,
      h('span', { class: 'field' }, h('label', { for: 'filter' }, 'Filter'), filter),
    ),
    trees,
  );
  let latest: ObjectTree | undefined;
  const draw = (): void => {
    if (latest === undefined) return;
    update(trees, ...contents(latest, filter.value.trim().toLowerCase(), namespace === EVERYWHERE));
  };
  filter.oninput = () => {
    keepPlace({ filter: filter.value });
    draw();
  };
  const refresh = async (): Promise<void> => {
    const isFirst = latest === undefined;
    latest = await get<ObjectTree>('/api/objects', { namespace });
    recovered();
    draw();
    if (isFirst) scrollTo(0, top);
  };
  const run = (signal: AbortSignal): void => {
    places.run(signal);
    repeat(EVERY_MS, signal, refresh, refreshFailure);
  };
  return { title: `Objects of ${nameOf(namespace)}`, element, run };
}

const NOT_WELL = 'some objects are not ready or have failed';

/** Renders the trees. If `isMixed` is set, the objects span several namespaces, and each shows its own. */
function contents(
  { roots, forbidden, truncated, failed }: ObjectTree,
  filter: string,
  isMixed: boolean,
): readonly (Node | false)[] {
  const byKind = new Map<string, TreeNode[]>();
  for (const root of roots) {
    const shown = filtered(root, filter);
    if (shown !== undefined) byKind.set(root.kind, [...(byKind.get(root.kind) ?? []), shown]);
  }
  const { open } = place();
  const groups = [...byKind].map(([kind, nodes]) => {
    const key = `${kind}${filter === '' ? '' : ' filtered'}`;
    return h(
      'details',
      { key, class: 'group', open: open[key] ?? (filter !== '' || OPEN.includes(kind)) },
      h(
        'summary',
        {},
        h('h2', {}, kind),
        h('span', { class: 'count' }, String(nodes.length)),
        nodes.some(needsLook) &&
          h('span', { class: 'mark', role: 'img', 'aria-label': NOT_WELL, title: NOT_WELL }, '!'),
      ),
      h('ul', {}, ...nodes.map((node) => itemOf(node, open, isMixed))),
    );
  });
  return [
    problemsOf(
      roots.flatMap((root) => filtered(root, filter) ?? []),
      isMixed,
    ),
    ...failed.map(({ resource, why }) =>
      h('p', { key: `failed ${resource}`, class: 'why' }, `Could not read ${resource}: ${why}`),
    ),
    ...truncated.map(({ resource, shown, total }) =>
      h('p', { key: `truncated ${resource}`, class: 'hint' }, firstOnly(resource, shown, total)),
    ),
    ...(groups.length > 0 ? groups : [h('p', {}, emptyText(filter, forbidden))]),
    forbidden.length > 0 &&
      h('p', { class: 'hint' }, `You may not list ${plural(forbidden.length, 'resource')}: ${forbidden.join(', ')}.`),
  ];
}

/** Lists the objects that are not ready or have failed, each with its latest warning. */
function problemsOf(roots: readonly TreeNode[], withNamespace: boolean): HTMLElement | false {
  const all = (node: TreeNode): readonly TreeNode[] => [node, ...node.owned.flatMap(all)];
  const nodes = roots.flatMap(all).filter((node) => problemColumns(node).length > 0);
  const item = (node: TreeNode): HTMLElement =>
    h(
      'li',
      { key: node.uid },
      h(
        'a',
        { href: `#${node.path}` },
        `${node.kind} ${withNamespace && node.namespace !== '' ? `${node.namespace}/` : ''}${node.name}`,
      ),
      `: ${problemColumns(node)
        .map(({ name, value }) => `${name} ${value}`)
        .join(', ')}`,
      node.events.filter((event) => event.warning && isFresh(event)).map(eventLine)[0],
    );
  return (
    nodes.length > 0 &&
    h(
      'div',
      { key: 'problems', class: 'group' },
      h('h2', {}, plural(nodes.length, 'current problem')),
      h(
        'ul',
        { class: 'plain' },
        ...nodes.slice(0, MAX_PROBLEMS).map(item),
        nodes.length > MAX_PROBLEMS && h('li', {}, `and ${nodes.length - MAX_PROBLEMS} more`),
      ),
    )
  );
}

function firstOnly(resource: string, shown: number, total: number | undefined): string {
  const all = total === undefined ? 'the' : total.toLocaleString('en');
  return `Showing the first ${shown.toLocaleString('en')} of ${all} ${resource}, by name. The filter searches only these.`;
}

function emptyText(filter: string, forbidden: readonly string[]): string {
  if (filter !== '') return 'Nothing matches the filter.';
  return forbidden.length === 0 ? 'No objects.' : 'No objects that you may list.';
}

/** Returns the node with its matching descendants, or undefined if nothing matches. */
function filtered(node: TreeNode, filter: string): TreeNode | undefined {
  if (filter === '' || `${node.kind} ${node.name}`.toLowerCase().includes(filter)) return node;
  const owned = node.owned.flatMap((each) => filtered(each, filter) ?? []);
  return owned.length === 0 ? undefined : { ...node, owned };
}

function itemOf(node: TreeNode, open: Place['open'], withNamespace = false): HTMLElement {
  const row = [
    h(
      'span',
      { class: 'what' },
      h('span', { class: 'kind' }, node.kind),
      ' ',
      h('a', { href: `#${node.path}` }, node.name),
      withNamespace && h('span', { class: 'label' }, ` in ${node.namespace}`),
    ),
    h(
      'span',
      { class: 'state' },
      ...node.columns.map((column) =>
        h('span', { class: healthOf(node, column) }, h('span', { class: 'label' }, `${column.name} `), column.value),
      ),
    ),
    h('span', { class: 'age', title: node.created }, node.deleting ? 'is being deleted' : age(node.created)),
  ];
  // An old warning is irrelevant once a newer event exists.
  const event = node.events.slice(0, 1).filter(isFresh).map(eventLine)[0];
  if (node.owned.length === 0) return h('li', { key: node.uid }, h('div', { class: 'row' }, ...row), event);
  return h(
    'li',
    { key: node.uid },
    h(
      'details',
      { key: node.uid, open: open[node.uid] ?? true },
      h('summary', { class: 'row' }, ...row),
      event,
      h('ul', {}, ...node.owned.map((owned) => itemOf(owned, open))),
    ),
  );
}

function isFresh({ warning, lastSeen }: EventLine): boolean {
  return Date.now() - Date.parse(lastSeen) < (warning ? WARNED_MS : FRESH_MS);
}

/** Renders an event for display below its object. */
export function eventLine({ warning, reason, message, count, lastSeen, source }: EventLine): HTMLElement {
  return h(
    'p',
    { class: warning ? 'event warning' : 'event' },
    h('span', { class: 'age', title: `${lastSeen}, reported by ${source}` }, age(lastSeen)),
    h('span', { class: 'reason' }, reason),
    ` ${message}${count > 1 ? ` (${count} times)` : ''}`,
  );
}
