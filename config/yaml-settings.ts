import { YamlError } from '../apiserver/scheme/yaml-text.ts';
import { isYamlNull, parseYamlTrees, type YamlTree } from '../apiserver/scheme/yaml-tree.ts';
import { nodeFiles } from '../io/node/files.ts';
import { readText } from './files.ts';
import { UsageError } from './usage-error.ts';

/** One key of a configuration file. */
export interface YamlSetting {
  /** A key, or a section and a key. Lowercase, because Go matches keys case-insensitively. */
  readonly keys: readonly string[];
  readonly value: YamlTree;
  /** `FILE line 7`. */
  readonly place: string;
  /** Whether it comes from `<<`. */
  readonly isMerged: boolean;
  /** Whether its value has an anchor, so that other keys can refer to it. */
  readonly isAnchored: boolean;
}

/**
 * Returns the keys of a file's first document in order, including repeated ones, and all its documents. `sections`
 * names the keys that contain nested settings. Errors: UsageError with the file and the line.
 */
export function readYamlSettings(
  path: string,
  sections: readonly string[],
  flag = '--config-file',
  files = nodeFiles,
): { readonly settings: readonly YamlSetting[]; readonly documents: readonly YamlTree[] } {
  const text = readText(path, flag, files);
  const lines = text.split('\n');
  const fail = (line: number, problem: string): never => {
    throw new UsageError(`${flag}: ${path} ${findWebPageText(text) ?? `line ${line} ${problem}`}`);
  };
  const settingsIn = (tree: YamlTree | undefined, section: readonly string[]): readonly YamlSetting[] => {
    if (tree === undefined || isYamlNull(tree)) return [];
    if (tree.type !== 'map')
      return fail(tree.line, `must hold settings by name${section.map((key) => ` under "${key}"`).join('')}`);
    return tree.entries.flatMap(({ source, value, line, isMerged }) => {
      const keys = [...section, source.toLowerCase()];
      if (sections.includes(keys.join('.'))) return settingsIn(value, keys);
      const isAnchored = /^[^:]*:\s+&/.test(lines[line - 1] ?? '');
      return [{ keys, value, place: `${path} line ${line}`, isMerged, isAnchored }];
    });
  };
  try {
    const documents = [...parseYamlTrees(text)];
    return { settings: settingsIn(documents[0], []), documents };
  } catch (error) {
    if (error instanceof YamlError) fail(error.line, `is not YAML: ${error.reason}`);
    throw error;
  }
}

/** Finds characters that are accidentally copied from web pages and chats, and that parser errors do not explain. */
function findWebPageText(text: string): string | undefined {
  const found = /[\u00a0\u2007\u200b\u202f]|^```/m.exec(text);
  if (found === null) return undefined;
  const what =
    found[0] === '```' ? 'a Markdown code fence, which must be removed' : 'whitespace other than a plain space';
  return `line ${text.slice(0, found.index).split('\n').length} has ${what}`;
}
