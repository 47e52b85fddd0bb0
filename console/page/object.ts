import { get, isNotFound } from './api.ts';
import type { ObjectView } from './contract.ts';
import { h, update } from './dom.ts';
import { historyPanel } from './history.ts';
import { recovered, refreshFailure } from './notice.ts';
import { eventLine } from './objects.ts';
import { repeat, type View } from './view.ts';

const EVERY_MS = 3_000;

/** Shows one object: its events, its versions, and the YAML or the changes of the selected version. */
export function objectView(path: string): View {
  const head = h('div', {}, h('h1', {}, decodeURIComponent(path.split('/').at(-1) ?? '')));
  const status = h('div');
  const events = h('div');
  const history = historyPanel(path);
  const element = h('section', {}, head, status, events, history.element);
  let seen: ObjectView | undefined;
  const refresh = async (): Promise<void> => {
    const { query } = history;
    const object = await get<ObjectView>('/api/object', query).catch((error: unknown) => {
      if (seen === undefined || !isNotFound(error)) throw error;
      history.gone();
      throw new Error(`${seen.kind} ${seen.name} has been deleted. This is its last state.`);
    });
    if (query !== history.query) return; // Secret values were revealed or hidden in the meantime.
    seen = object;
    recovered();
    update(head, ...headOf(object));
    update(status, ...statusOf(object));
    update(events, ...eventsOf(object));
    await history.update(object);
  };
  return { title: head.textContent ?? '', element, run: (signal) => repeat(EVERY_MS, signal, refresh, refreshFailure) };
}

function headOf({ kind, name, namespace, apiVersion, owners }: ObjectView): readonly (Node | string)[] {
  const place = namespace === '' ? 'the cluster scope' : namespace;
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
      { class: 'summary' },
      `${apiVersion} in `,
      h('a', { href: `#objects/${encodeURIComponent(namespace)}` }, place),
      ...owners.map(owner),
      '. ',
      h('a', { href: `#objects/${encodeURIComponent(namespace)}/${encodeURIComponent(name)}` }, 'Show its dependents'),
    ),
  ];
}

function statusOf({ status: { fields, conditions } }: ObjectView): readonly Node[] {
  if (fields.length + conditions.length === 0) return [];
  const field = ({ name, value }: (typeof fields)[number]): Node =>
    h('span', {}, h('span', { class: 'label' }, `${name} `), value);
  const condition = ({ type, status, detail }: (typeof conditions)[number]): Node =>
    h('li', {}, h('strong', {}, `${type}: ${status}`), h('span', { class: 'label' }, ` ${detail}`));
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
