import { get } from './api.ts';
import { h, update } from './dom.ts';
import { repeat } from './view.ts';

const EVERY_MS = 15_000;
/** The value that selects cluster-scoped objects. */
const CLUSTER = '';
/** The value that selects all namespaces. */
export const EVERYWHERE = '*';

const NAMES: Readonly<Record<string, string>> = {
  [CLUSTER]: '(the cluster itself)',
  [EVERYWHERE]: '(all namespaces)',
};
export const nameOf = (namespace: string): string => NAMES[namespace] ?? namespace;

/** Creates the namespace selector: a list, or a text input for users who may not list namespaces. */
export function namespaceField(
  namespace: string,
  view: 'objects' | 'deleted' = 'objects',
): { readonly element: HTMLElement; run(signal: AbortSignal): void } {
  const list = h('select', { id: 'namespace' }, optionOf(namespace, true));
  const text = h('input', { id: 'namespace', value: namespace, autocomplete: 'off', spellcheck: 'false' });
  const element = h('span', { class: 'field' }, h('label', { for: 'namespace' }, 'Namespace'), list);
  for (const field of [list, text])
    field.onchange = () => {
      location.hash = `${view}/${encodeURIComponent(field.value.trim())}`;
    };
  const refresh = async (): Promise<void> => {
    const names = await get<readonly string[] | null>('/api/namespaces');
    if (names === null) {
      if (list.isConnected) list.replaceWith(text);
      return;
    }
    const all = [...new Set([...(view === 'objects' ? [CLUSTER] : []), EVERYWHERE, ...names, namespace])];
    update(list, ...all.map((name) => optionOf(name, name === namespace)));
  };
  // Ignore errors: the objects are refreshed more often, and that refresh reports them.
  return { element, run: (signal) => repeat(EVERY_MS, signal, refresh, () => {}) };
}

const optionOf = (name: string, selected: boolean): HTMLElement =>
  h('option', { key: `=${name}`, value: name, selected }, nameOf(name));
