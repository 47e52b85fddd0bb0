import { options } from './address.ts';
import { get } from './api.ts';
import type { Changes, PastChange } from './contract.ts';
import { diffElement, fieldLines, writersText } from './diff.ts';
import { button, type Child, field, filterInput, h, hint, update } from './dom.ts';
import { failure } from './notice.ts';
import { type Listing, periodView } from './period.ts';
import { offerRevert } from './revert.ts';
import { pointText } from './text.ts';
import { undeleteButton } from './undelete.ts';
import type { View } from './view.ts';

type Query = Readonly<Record<string, string>>;

/** Lists the changes of a namespace, newest first, and reverts or undeletes them. */
export function changesView(namespace: string): View {
  const { filter = '', generated } = options();
  const box = h('input', { id: 'generated', type: 'checkbox', value: 'true', checked: generated === 'true' });
  const fields = [field('Filter', filterInput(filter)), field('With generated objects', box)];
  return periodView(namespace, { name: 'changes', title: 'Changes', fields, read });
}

async function read(query: Query, reload: () => void): Promise<Listing> {
  const list = h('ol', { class: 'plain' });
  const end = h('div');
  const add = async (until: Query): Promise<Changes> => {
    const page = await get<Changes>('/api/changes', { ...query, ...until });
    const { changes, notes, older } = page;
    const items = changes.map((change) => itemOf(change, query['namespace'] === '', reload));
    list.append(...items);
    // The keyboard continues with the new rows. This does nothing for the first ones, which are not on the page yet.
    items[0]?.querySelector('a')?.focus();
    const more = button('Show older changes', () => {
      more.disabled = true;
      add({ until: String(older) })
        .catch(failure)
        .finally(() => (more.disabled = false));
    });
    const isEmpty = list.children.length === 0;
    const none = query['filter'] ? 'No change in this period matches the filter.' : 'No change was found.';
    update(end, isEmpty && h('p', {}, none), ...notes.map(hint));
    if (older !== undefined) end.append(more);
    return page;
  };
  return { ...(await add({})), children: [list, end] };
}

function itemOf(change: PastChange, withNamespace: boolean, reload: () => void): HTMLElement {
  const { kind, namespace, name, path, point, event, version, lines } = change;
  const writers = writersText(version);
  return h(
    'li',
    {},
    h('span', { class: 'when', title: `revision ${point.revision}` }, pointText(point)),
    h(
      'div',
      {},
      h('span', { class: 'kind' }, `${kind} `),
      h('a', { href: `#${path}` }, name),
      withNamespace && namespace !== '' && h('span', { class: 'label' }, ` in ${namespace}`),
      h('strong', { class: event }, ` ${event}`),
      writers !== '' && ` by ${writers}`,
      ...fieldLines(version),
      h('details', {}, h('summary', {}, 'Diff'), diffElement(lines)),
    ),
    actionOf(change, reload),
  );
}

function actionOf(change: PastChange, reload: () => void): Child {
  const { group, resource, kind, namespace, name, point, action } = change;
  if (action !== 'revert') return action === 'undelete' && undeleteButton(change, point, reload);
  const what = `the change of ${kind} ${name}`;
  const onclick = (): void =>
    offerRevert(what, { group, resource, namespace, name, revision: point.revision }, { namespace, reverted: reload });
  return button('Revert…', onclick, { 'aria-label': `Revert ${what}` });
}
