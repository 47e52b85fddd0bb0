import { options, setOption } from './address.ts';
import type { Coverage } from './contract.ts';
import { button, type Child, field, h, update } from './dom.ts';
import { EVERYWHERE, nameOf, namespaceField } from './namespaces.ts';
import { loading, recovered, refreshFailure } from './notice.ts';
import { age, clock } from './text.ts';
import type { View } from './view.ts';

const PERIODS = [
  { minutes: '15', text: 'The last 15 minutes' },
  { minutes: '60', text: 'The last hour' },
  { minutes: '1440', text: 'The last day' },
  { minutes: '10080', text: 'The last week' },
];
const USUAL = '60';

export interface Listing extends Pick<Coverage, 'archiveEnd'> {
  readonly children: readonly Child[];
}

export interface PeriodParts {
  /** The view's name in the address. */
  readonly name: string;
  readonly title: string;
  /** Further inputs. Each is kept in the option that has the name of its id. */
  readonly fields?: readonly HTMLElement[];
  /** Returns the content for a query of `namespace`, `since` and the options. Errors: RequestError. */
  read(query: Readonly<Record<string, string>>, reload: () => void): Promise<Listing>;
}

/**
 * Shows the past of a namespace in a period that the user selects. It is read on request only: reading an archive is
 * expensive, and a row must not move while the user aims at its button.
 */
export function periodView(chosen: string, { name, title, fields = [], read }: PeriodParts): View {
  const namespace = chosen === '' ? EVERYWHERE : chosen;
  const places = namespaceField(namespace, name);
  const period = h('select', { id: 'minutes' }, ...PERIODS.map((one) => h('option', { value: one.minutes }, one.text)));
  period.value = PERIODS.find(({ minutes }) => minutes === options()['minutes'])?.minutes ?? USUAL;
  const asOf = h('span', { class: 'hint' });
  const content = h('div');
  let reads = 0;
  const reload = (): void => {
    if (!element.isConnected) return;
    const id = ++reads;
    const now = new Date();
    const since = new Date(now.getTime() - Number(period.value) * 60_000).toISOString();
    update(content, loading());
    update(asOf);
    const show = ({ children, archiveEnd }: Listing): void => {
      recovered();
      update(asOf, ` as of ${clock(archiveEnd?.time ?? now.toISOString())}`);
      const warning =
        archiveEnd?.isStopped &&
        h(
          'p',
          { class: 'alarm', role: 'alert' },
          `The archive ended ${age(archiveEnd.time)} ago, and later changes are missing. Check that the recording runs.`,
        );
      content.replaceChildren(h('div', {}, warning, ...children));
    };
    read({ ...options(), namespace: namespace === EVERYWHERE ? '' : namespace, since }, reload).then(
      (listing) => id === reads && show(listing),
      (error: unknown) => id === reads && refreshFailure(error),
    );
  };
  const inputs = [field('Period', period), ...fields];
  for (const each of inputs)
    each.onchange = ({ target }) => {
      const { id, type, value, checked } = target as HTMLInputElement;
      setOption(id, type === 'checkbox' && !checked ? '' : value.trim());
      reload();
    };
  const tools = h('div', { class: 'tools' }, places.element, ...inputs, button('Refresh', reload));
  const element = h('section', { class: name }, h('h1', {}, title, asOf), tools, content);
  const run = (signal: AbortSignal): void => {
    places.run(signal);
    reload();
  };
  return { title: `${title} of ${nameOf(namespace)}`, element, run };
}
