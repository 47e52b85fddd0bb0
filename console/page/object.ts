import { address, decoded, hrefOf } from './address.ts';
import { get, isNotFound } from './api.ts';
import type { ObjectView } from './contract.ts';
import { closeDialog } from './dialog.ts';
import { button, type Child, h, update } from './dom.ts';
import { HistoryPanel } from './history.ts';
import { loading, recovered, refreshFailure } from './notice.ts';
import { eventLine } from './objects.ts';
import { repeat, type View } from './view.ts';

const EVERY_MS = 3_000;

/** Shows one object: its events, its versions, and the YAML or the changes of the selected version. */
export function objectView(path: string): View {
  const { namespace = '' } = address();
  const [resource = '', name = ''] = path.split('/').slice(-2).map(decoded);
  const changes = (): HTMLElement =>
    h('a', { href: hrefOf('changes', namespace, { filter: `${resource}/${name}`, generated: 'true' }) }, 'Its changes');
  const head = h('div', {}, h('h1', {}, name), loading());
  let history = new HistoryPanel({ path }, reload);
  const element = h('section', {}, head, history.element);
  let seen: ObjectView | undefined;

  /** Replaces all that may show a Secret's values. */
  function setReveals(reveals: boolean): void {
    closeDialog();
    const old = history.element;
    history = new HistoryPanel({ path, ...(reveals && { reveal: 'true' }) }, reload);
    old.replaceWith(history.element);
  }
  function toggleValues(): void {
    setReveals(!history.reveals);
    reload();
  }
  function reload(): void {
    if (element.isConnected) refresh().catch(failed);
  }
  async function refresh(): Promise<void> {
    const panel = history;
    const object = await get<ObjectView>('/api/object', panel.query);
    if (panel !== history) return;
    const isAnother = seen !== undefined && seen.uid !== object.uid;
    seen = object;
    if (isAnother) {
      setReveals(false);
      return refresh();
    }
    recovered();
    const values = object.isSecret && button(panel.reveals ? 'Hide values' : 'Show values', toggleValues);
    update(head, ...headOf(object, changes()), values, ...statusOf(object), ...eventsOf(object));
    await panel.update(object);
  }
  function failed(error: unknown): void {
    // Values stay on the page only while the cluster confirms that the user may read them.
    if (history.reveals) setReveals(false);
    if (isNotFound(error)) showGone();
    else refreshFailure(error);
  }
  function showGone(): void {
    recovered();
    closeDialog();
    history.gone();
    const text = seen === undefined ? `${name} does not exist.` : `${seen.kind} ${name} has been deleted.`;
    const undelete = seen && h('a', { href: hrefOf('deleted', namespace) }, 'Undelete');
    update(head, h('h1', {}, text), h('p', { class: 'links' }, changes(), undelete));
  }
  return { title: name, element, run: (signal) => repeat(EVERY_MS, signal, refresh, failed) };
}

function headOf({ kind, name, namespace, apiVersion, owners }: ObjectView, changes: HTMLElement): readonly Child[] {
  const place = h('a', { href: hrefOf('objects', namespace) }, namespace === '' ? 'the cluster scope' : namespace);
  const owner = ({ kind: of, name: called, path }: ObjectView['owners'][number]): Node =>
    h(
      'span',
      {},
      ', owned by ',
      path === undefined ? `${of} ${called}` : h('a', { href: `#${path}` }, `${of} ${called}`),
    );
  return [
    h('h1', {}, h('span', { class: 'kind' }, kind), ` ${name}`),
    h(
      'p',
      { class: 'links' },
      h('span', {}, `${apiVersion} in `, place, ...owners.map(owner)),
      h('a', { href: hrefOf('objects', namespace, { filter: `${kind}/${name}` }) }, 'Its dependents'),
      changes,
    ),
  ];
}

function statusOf({ status: { fields, conditions } }: ObjectView): readonly Node[] {
  if (fields.length + conditions.length === 0) return [];
  const field = ({ name, value }: (typeof fields)[number]): Node =>
    h('span', {}, h('span', { class: 'label' }, `${name} `), value);
  const condition = ({ type, status, detail, isProblem }: (typeof conditions)[number]): Node =>
    h(
      'li',
      {},
      h('strong', { class: isProblem ? 'alarm' : '' }, `${isProblem ? '! ' : ''}${type}: ${status}`),
      h('span', { class: 'label' }, ` ${detail}`),
    );
  return [
    h('h2', {}, 'Status'),
    h('p', { class: 'state' }, ...fields.map(field)),
    h('ul', { class: 'plain' }, ...conditions.map(condition)),
  ];
}

function eventsOf({ events }: ObjectView): readonly Node[] {
  if (events.length === 0) return [];
  return [
    h('h2', {}, 'Events'),
    h('div', { class: 'events', tabindex: '0', role: 'group', 'aria-label': 'Events' }, ...events.map(eventLine)),
  ];
}
