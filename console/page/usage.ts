import { options, setOption } from './address.ts';
import { get } from './api.ts';
import type { UsageState } from './contract.ts';
import { button, dot, h, update } from './dom.ts';
import { loading, recovered, refreshFailure } from './notice.ts';
import { repeat, type View } from './view.ts';

const EVERY_MS = 2_000;
const HINT =
  "Rates are averages of the last 30 to 60 seconds. 100% of CPU is one API server's thread. A user's stored bytes are those that it has recently added.";

/** Shows who loads the cluster, live. A click on a column sorts by it. */
export function usageView(): View {
  const content = h('div', {}, loading());
  const element = h('section', { class: 'usage' }, h('h1', {}, 'Top'), content, h('p', { class: 'hint' }, HINT));
  let sort = options()['sort'] ?? 'cpu';
  const refresh = async (): Promise<void> => {
    const asked = sort;
    const state = await get<UsageState>('/api/usage', { sort });
    if (asked !== sort) return;
    recovered();
    update(
      content,
      h('div', {}, ...state.warnings.map((text) => h('p', {}, dot('bad'), h('strong', {}, text)))),
      h('p', {}, state.servers),
      ...state.tables.map((table) => tableOf(table, state.columns.map(headOf))),
    );
  };
  // Figures that cannot be refreshed must not stay on the page as if they were current.
  const failed = (error: unknown): void => {
    update(content, h('p', {}, dot('bad'), 'The usage is unknown.'));
    refreshFailure(error);
  };
  const headOf = ({ name, title }: UsageState['columns'][number]): HTMLElement => {
    const onclick = (): void => {
      sort = name;
      setOption('sort', name);
      refresh().catch(failed);
    };
    const sorter = button(title, onclick, { class: 'quiet' });
    return h('th', { scope: 'col', 'aria-sort': name === sort && 'descending' }, sorter);
  };
  return { title: 'Top', element, run: (signal) => repeat(EVERY_MS, signal, refresh, failed) };
}

function tableOf({ title, rows, total }: UsageState['tables'][number], heads: readonly HTMLElement[]): HTMLElement {
  const count = rows.length < total && h('span', { class: 'count' }, ` (${rows.length} of ${total})`);
  const body = rows.map(({ name, cells }) =>
    h('tr', {}, h('th', { scope: 'row' }, name), ...cells.map((cell) => h('td', { class: 'number' }, cell))),
  );
  const head = h('tr', {}, h('th', { scope: 'col' }, title, count), ...heads);
  return h('div', { key: title, class: 'scroll' }, h('table', {}, h('thead', {}, head), h('tbody', {}, ...body)));
}
