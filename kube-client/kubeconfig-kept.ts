import { isDeepStrictEqual } from 'node:util';
import type { Document } from 'yaml';
import { yaml } from '../apiserver/scheme/yaml-library.ts';
import { parseYaml } from '../apiserver/scheme/yaml-text.ts';

interface Named {
  readonly name?: unknown;
  readonly context?: { readonly cluster?: unknown };
}
type Config = Readonly<Record<string, unknown>>;

/**
 * Returns the kubeconfig `old` with the clusters and users of `fresh`. Everything else stays as its user wrote it:
 * namespaces, contexts, other clusters. A file that is not YAML is replaced.
 */
export function keptKubeconfig(old: string, fresh: string): string {
  // Skip the slow YAML library in the common cases: an unmodified file, and a server on another port.
  if (withoutServer(old) === withoutServer(fresh)) return fresh;
  // The library's own document keeps the user's comments when it is written back.
  const document = yaml().parseDocument(old);
  if (document.errors.length > 0 || !yaml().isMap(document.contents)) return fresh;
  const ours = parseYaml(fresh).value as Config;
  const changes = [put(document, 'clusters', ours), put(document, 'users', ours), putContext(document, ours)];
  return changes.includes(true) ? document.toString({ lineWidth: 0 }) : old;
}

const withoutServer = (text: string): string => text.replace(/(?<=^ {6}server: )\S+$/m, '');

const itemsOf = (config: Config, list: string): readonly Named[] => {
  const items = config[list];
  return Array.isArray(items) ? (items as readonly Named[]) : [];
};

/** Gives the document the one item of this list that is ours. Returns whether that changes it. */
function put(document: Document, list: string, ours: Config): boolean {
  const [item] = itemsOf(ours, list);
  const items = itemsOf(document.toJS() as Config, list);
  const at = items.findIndex((one) => one?.name === item?.name);
  if (isDeepStrictEqual(items[at], item)) return false;
  if (items.length === 0) document.set(list, document.createNode([item]));
  else document.setIn([list, at < 0 ? items.length : at], document.createNode(item));
  return true;
}

/** Adds our context where none leads to our cluster, and chooses one where the chosen one does not exist. */
function putContext(document: Document, ours: Config): boolean {
  const [cluster] = itemsOf(ours, 'clusters');
  const leading = (): Named | undefined =>
    itemsOf(document.toJS() as Config, 'contexts').find((one) => one?.context?.cluster === cluster?.name);
  const isAdded = leading() === undefined && put(document, 'contexts', ours);
  const config = document.toJS() as Config;
  if (itemsOf(config, 'contexts').some((one) => one?.name === config['current-context'])) return isAdded;
  document.set('current-context', leading()?.name);
  return true;
}
