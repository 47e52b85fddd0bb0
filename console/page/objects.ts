import { matchesWord, wordsOf } from '../../base/object-filter.ts';
import { hrefOf, options, setOption } from './address.ts';
import { get } from './api.ts';
import type { EventLine, ObjectTree, TreeNode } from './contract.ts';
import { button, type Child, field, filterInput, h, update } from './dom.ts';
import { healthOf, problemColumns, severityOf, worstFirst, worstOf } from './health.ts';
import { EVERYWHERE, nameOf, namespaceField } from './namespaces.ts';
import { loading, recovered, refreshFailure } from './notice.ts';
import { keepFolds, keepPlace, type Place, place } from './place.ts';
import { age, plural } from './text.ts';
import { repeat, type View } from './view.ts';

/** A large namespace is read less often, so that an open page adds little load to a cluster in trouble. */
const everyMs = (tookMs: number): number => Math.min(30_000, Math.max(3_000, 5 * tookMs));
/** The items that a list shows at first, and that each click adds. */
const FIRST_PROBLEMS = 10;
const FIRST_OBJECTS = 50;
const MORE = 200;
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

/** The state with which the trees are drawn. */
interface Drawing extends Place {
  readonly namespace: string;
  readonly filter: string;
  redraw(): void;
}

/** Shows a namespace's objects as ownership trees. */
export function objectsView(namespace: string): View {
  const places = namespaceField(namespace, 'objects');
  const { top } = place();
  const filter = filterInput(options()['filter'] ?? '');
  const trees = h('div', { class: 'trees' }, loading());
  keepFolds(trees);
  const tools = h('div', { class: 'tools' }, places.element, field('Filter', filter));
  const element = h('section', {}, h('h1', {}, 'Objects'), tools, trees);
  let latest: ObjectTree | undefined;
  const redraw = (): void => {
    if (latest === undefined) return;
    update(trees, ...contents(latest, { ...place(), namespace, filter: filter.value.trim(), redraw }));
  };
  filter.oninput = () => {
    setOption('filter', filter.value);
    redraw();
  };
  const refresh = async (): Promise<void> => {
    const isFirst = latest === undefined;
    latest = await get<ObjectTree>('/api/objects', { namespace });
    recovered();
    redraw();
    if (isFirst) scrollTo(0, top);
  };
  const run = (signal: AbortSignal): void => {
    places.run(signal);
    repeat(everyMs, signal, refresh, refreshFailure);
  };
  return { title: `Objects of ${nameOf(namespace)}`, element, run };
}

const NOT_WELL = 'some objects are not ready or have failed';

function contents(
  { isMissing, resources, roots, forbidden, truncated, failed }: ObjectTree,
  drawing: Drawing,
): readonly Child[] {
  const { namespace, filter, open } = drawing;
  if (isMissing) {
    const link = h('a', { href: hrefOf('deleted', namespace) }, 'Look for it among the deleted objects');
    return [h('p', {}, `The namespace ${namespace} does not exist. `, link)];
  }
  const words = wordsOf(filter);
  const matches = ({ resource: key, name, labels, columns }: TreeNode): boolean => {
    const resource = resources[key];
    const details = columns.map(({ value }) => value);
    return words.every((word) => resource && matchesWord(word, { resource, name, labels, details }));
  };
  const shown = roots.flatMap((root) => filtered(root, matches) ?? []);
  const groups = [...new Set(shown.map(({ kind }) => kind))].map((kind) => {
    const nodes = shown.filter((node) => node.kind === kind);
    const key = `${kind}${filter === '' ? '' : ' filtered'}`;
    return h(
      'details',
      { key, class: 'group', open: open[key] ?? (filter !== '' || OPEN.includes(kind)) },
      h(
        'summary',
        {},
        h('h2', {}, kind),
        h('span', { class: 'count' }, nodes.length.toLocaleString('en')),
        nodes.some((node) => worstOf(node) > 0) &&
          h('span', { class: 'mark', role: 'img', 'aria-label': NOT_WELL, title: NOT_WELL }, '!'),
      ),
      treeOf(key, nodes, drawing),
    );
  });
  return [
    problemsOf(shown, drawing),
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

/** Renders the first items of a list, and a button that shows more. */
function listOf(
  nodes: readonly TreeNode[],
  { lengths, redraw }: Drawing,
  { key, first, item }: { readonly key: string; readonly first: number; item(node: TreeNode): HTMLElement },
): HTMLElement {
  const length = lengths[key] ?? first;
  const left = nodes.length - length;
  const extend = (): void => {
    keepPlace({ lengths: { ...lengths, [key]: length + MORE } });
    redraw();
  };
  const text = `Show ${left > MORE ? `${MORE} of ` : ''}${left.toLocaleString('en')} more`;
  const more = left > 0 && h('li', { key: 'more' }, button(text, extend, { class: 'quiet' }));
  return h('ul', { key: 'list' }, ...nodes.slice(0, length).map(item), more);
}

const treeOf = (key: string, nodes: readonly TreeNode[], drawing: Drawing): HTMLElement =>
  listOf(worstFirst(nodes, worstOf), drawing, { key, first: FIRST_OBJECTS, item: (node) => itemOf(node, drawing) });

/** Lists the objects that have failed, and then those that are not ready, each with its latest warning. */
function problemsOf(roots: readonly TreeNode[], drawing: Drawing): Child {
  const all = (node: TreeNode): readonly TreeNode[] => [node, ...node.owned.flatMap(all)];
  const nodes = roots.flatMap(all).filter((node) => severityOf(node) > 0);
  const item = (node: TreeNode): HTMLElement =>
    h(
      'li',
      { key: node.uid },
      h('div', { class: 'row' }, titleOf(node, drawing), stateOf(node, problemColumns(node))),
      node.events.filter((event) => event.warning && isFresh(event)).map(eventLine)[0],
    );
  return (
    nodes.length > 0 &&
    h(
      'div',
      { key: 'problems', class: 'group problems' },
      h('h2', {}, plural(nodes.length, 'current problem')),
      listOf(worstFirst(nodes, severityOf), drawing, { key: 'problems', first: FIRST_PROBLEMS, item }),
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
function filtered(node: TreeNode, matches: (node: TreeNode) => boolean): TreeNode | undefined {
  if (matches(node)) return node;
  const owned = node.owned.flatMap((each) => filtered(each, matches) ?? []);
  return owned.length === 0 ? undefined : { ...node, owned };
}

const titleOf = ({ kind, name, namespace, path }: TreeNode, drawing: Drawing): HTMLElement =>
  h(
    'span',
    { class: 'what' },
    h('span', { class: 'kind' }, `${kind} `),
    h('a', { href: `#${path}` }, name),
    drawing.namespace === EVERYWHERE && h('span', { class: 'label' }, ` in ${namespace}`),
  );

const stateOf = (node: TreeNode, columns: TreeNode['columns']): HTMLElement =>
  h(
    'span',
    { class: 'state' },
    ...columns.map((column) =>
      h('span', { class: healthOf(node, column) }, h('span', { class: 'label' }, `${column.name} `), column.value),
    ),
  );

function itemOf(node: TreeNode, drawing: Drawing): HTMLElement {
  const row = [
    titleOf(node, drawing),
    stateOf(node, node.columns),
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
      { key: node.uid, open: drawing.open[node.uid] ?? true },
      h('summary', { class: 'row' }, ...row),
      event,
      treeOf(node.uid, node.owned, drawing),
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
