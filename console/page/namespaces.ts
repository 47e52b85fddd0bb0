import { hrefOf, options } from './address.ts';
import { get } from './api.ts';
import { field, h, update } from './dom.ts';
import { repeat } from './view.ts';

const EVERY_MS = 15_000;
/** The value that selects cluster-scoped objects. */
const CLUSTER = '';
/** The value that selects all namespaces. */
export const EVERYWHERE = '*';

const TYPE_IT = 'You may not list namespaces: type yours, and press Enter.';

const NAMES: Readonly<Record<string, string>> = {
  [CLUSTER]: '(the cluster itself)',
  [EVERYWHERE]: '(all namespaces)',
};
export const nameOf = (namespace: string): string => NAMES[namespace] ?? namespace;

/** The namespaces as read last, with which the next view begins; null if the user may not list them. */
let names: readonly string[] | null = [];

/** Forgets the namespaces when their user is signed out. */
export function forgetNamespaces(): void {
  names = [];
}

/** Creates the namespace selector: a list, or a text input for users who may not list namespaces. */
export function namespaceField(
  namespace: string,
  view: string,
): { readonly element: HTMLElement; run(signal: AbortSignal): void } {
  const list = h('select', { id: 'namespace' });
  const text = h('input', { id: 'namespace', value: namespace, autocomplete: 'off', spellcheck: 'false' });
  const element = field('Namespace', list);
  for (const input of [list, text])
    input.onchange = () => {
      location.hash = hrefOf(view, input.value.trim(), options());
    };
  const draw = (): void => {
    if (names === null) {
      if (list.parentNode !== null) list.replaceWith(text, h('span', { class: 'hint' }, TYPE_IT));
      return;
    }
    const all = [...new Set([...(view === 'objects' ? [CLUSTER] : []), EVERYWHERE, ...names, namespace])];
    update(list, ...all.map((name) => optionOf(name, name === namespace)));
  };
  const refresh = async (): Promise<void> => {
    names = await get<readonly string[] | null>('/api/namespaces');
    draw();
  };
  draw();
  // Ignore errors: the view's own request reports them.
  return { element, run: (signal) => repeat(EVERY_MS, signal, refresh, () => {}) };
}

const optionOf = (name: string, selected: boolean): HTMLElement =>
  h('option', { key: `=${name}`, value: name, selected }, nameOf(name));
