/** Reads and writes the page's address: `#VIEW/NAMESPACE?OPTIONS`, or `#` and the API path of an object. */

export interface Address {
  /** The name of a view, or the path of an object. */
  readonly view: string;
  /** Undefined if the address is not about objects. */
  readonly namespace: string | undefined;
}

export function address(): Address {
  const [path] = parts();
  if (path.startsWith('/')) return { view: path, namespace: decoded(/\/namespaces\/([^/]+)\//.exec(path)?.[1] ?? '') };
  const [view = '', namespace] = path.split('/');
  return { view, namespace: namespace && decoded(namespace) };
}

/** Returns the address of a view. */
export function hrefOf(view: string, namespace: string, options: Readonly<Record<string, string>> = {}): string {
  return joined(`${view}/${encodeURIComponent(namespace)}`, new URLSearchParams(options));
}

/** Returns the options of the view, such as its filter. They are in the address, so a reload or a link keeps them. */
export const options = (): Readonly<Record<string, string>> => Object.fromEntries(parts()[1]);

/** Sets an option without leaving the view. An empty value removes it. */
export function setOption(name: string, value: string): void {
  const [path, query] = parts();
  if (value === '') query.delete(name);
  else query.set(name, value);
  history.replaceState(history.state, '', joined(path, query));
}

/** Decodes a part of an address. A malformed part stays as it was typed. */
export function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

function parts(): readonly [path: string, query: URLSearchParams] {
  const [path = '', ...query] = location.hash.slice(1).split('?');
  return [path, new URLSearchParams(query.join('?'))];
}

const joined = (path: string, query: URLSearchParams): string => `#${path}${query.size === 0 ? '' : `?${query}`}`;
