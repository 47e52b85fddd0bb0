import type { YamlEntry } from './yaml-nodes.ts';
import type { YamlScalar } from './yaml-scalars.ts';
import { buildYamlDocuments } from './yaml-text.ts';

/** A YAML value with its line. A scalar keeps its source, so that `1.10` or `no` can be read as a string. */
export type YamlTree = { readonly line: number } & (
  | { readonly type: 'scalar'; readonly value: YamlScalar; readonly source: string }
  | { readonly type: 'list'; readonly items: readonly YamlTree[] }
  | { readonly type: 'map'; readonly entries: readonly YamlEntry<YamlTree>[] }
);

/** Parses the documents of a file on demand. An empty file has none. Errors: YamlError. */
export const parseYamlTrees = (text: string): Iterable<YamlTree> =>
  buildYamlDocuments<YamlTree>(text, {
    scalar: (value, source, line) => ({ type: 'scalar', value, source, line }),
    list: (items, line) => ({ type: 'list', items, line }),
    map: (entries, line) => ({ type: 'map', entries, line }),
  });

/** Reports whether a value is null or omitted. */
export const isYamlNull = (tree: YamlTree): boolean => tree.type === 'scalar' && tree.value === null;
