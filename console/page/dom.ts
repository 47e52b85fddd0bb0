export type Child = Node | string | false | undefined;

interface Properties {
  readonly class?: string;
  /** Identifies this element among its siblings: an update keeps the element that has the same key. */
  readonly key?: string;
  readonly onclick?: () => void;
  /** Any other attribute; false and undefined leave it out. */
  readonly [attribute: string]: unknown;
}

/** Creates an element. Texts become text nodes, never markup. */
export function h<K extends keyof HTMLElementTagNameMap>(
  tag: K,
  properties: Properties = {},
  ...children: readonly Child[]
): HTMLElementTagNameMap[K] {
  const element = document.createElement(tag);
  const { key, onclick, ...attributes } = properties;
  if (key !== undefined) element.dataset['key'] = key;
  if (onclick !== undefined) element.onclick = onclick;
  for (const [name, value] of Object.entries(attributes))
    if (value !== false && value !== undefined) element.setAttribute(name, value === true ? '' : String(value));
  element.append(...children.filter((child) => child !== false && child !== undefined));
  return element;
}

export const button = (text: string, onclick: () => void, properties: Properties = {}): HTMLButtonElement =>
  h('button', { type: 'button', onclick, ...properties }, text);

/** Returns an input with its label. */
export const field = (label: string, input: HTMLElement): HTMLElement =>
  h('span', { class: 'field' }, h('label', { for: input.id }, label), input);

export const filterInput = (value: string): HTMLInputElement =>
  h('input', {
    id: 'filter',
    type: 'search',
    placeholder: 'such as deploy/web',
    autocomplete: 'off',
    value,
  });

/** Renders a note of the server as a sentence. A field at its start, as in `spec.replicas stays`, keeps its case. */
export const hint = (note: string): HTMLElement =>
  h('p', { class: 'hint' }, `${note.replace(/^[a-z](?=[a-z]*[,:]? (?!stays))/, (first) => first.toUpperCase())}.`);

/** Returns a colored dot. The text beside it must carry the same meaning. */
export const dot = (mark: 'good' | 'warn' | 'bad'): HTMLElement =>
  h('span', { class: `dot ${mark}`, 'aria-hidden': 'true' });

/**
 * Updates the children of `parent` to match `fresh` with minimal changes, so that focus, scroll positions and expanded
 * sections survive a live refresh.
 */
export function update(parent: Element, ...fresh: readonly Child[]): void {
  const wanted = fresh.filter((child) => child !== false && child !== undefined);
  const keyed = new Map<string, Element>();
  for (const child of parent.children) if (keyOf(child) !== undefined) keyed.set(keyOf(child) ?? '', child);
  let at: ChildNode | null = parent.firstChild;
  for (const each of wanted) {
    const node = typeof each === 'string' ? document.createTextNode(each) : each;
    const key = keyOf(node);
    const old: ChildNode | null | undefined = key === undefined ? at : keyed.get(key);
    if (old && old.nodeName === node.nodeName && keyOf(old) === key) {
      if (old === at) at = old.nextSibling;
      else parent.insertBefore(old, at);
      become(old, node);
    } else parent.insertBefore(node, at);
  }
  while (at !== null) {
    const next: ChildNode | null = at.nextSibling;
    at.remove();
    at = next;
  }
}

const keyOf = (node: Node): string | undefined => (node instanceof HTMLElement ? node.dataset['key'] : undefined);

function become(old: Node, fresh: Node): void {
  if (!(old instanceof Element && fresh instanceof Element)) {
    if (old.nodeValue !== fresh.nodeValue) old.nodeValue = fresh.nodeValue;
    return;
  }
  for (const { name } of [...old.attributes])
    if (name !== 'open' && !fresh.hasAttribute(name)) old.removeAttribute(name);
  for (const { name, value } of fresh.attributes)
    if (name !== 'open' && old.getAttribute(name) !== value) old.setAttribute(name, value);
  if (old instanceof HTMLElement && fresh instanceof HTMLElement) old.onclick = fresh.onclick;
  update(old, ...fresh.childNodes);
}
