import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { type Json, textAt } from '../state/entry.ts';

/** Files of tests that hold expected results, or objects that are meant to fail. */
const NO_INPUT = /(?:^|[^a-z])(?:asserts?|errors?|expected|invalid)(?![a-z])/i;
const CODE_BLOCK = /^ *```.*\r?\n([\s\S]*?)^ *```/gm;
const COMMENTED_FIELD = /^(?:#( {2,})|( +)# ?( *))(?=- |[a-z][\w./-]*:(?: |$))/gm;

/**
 * Returns the objects of some kinds in YAML files and in the code blocks of Markdown files, and then the same with the
 * lines that are commented out. They may be incomplete.
 */
export async function readExamples(
  directory: string,
  { paths, kinds }: { readonly paths: readonly string[]; readonly kinds: readonly string[] },
): Promise<readonly Json[]> {
  const texts: string[] = [];
  for (const path of paths.filter((one) => !NO_INPUT.test(one))) {
    const text = await readFile(resolve(directory, path), 'utf8').catch(() => '');
    const blocks = path.endsWith('.md') ? [...text.matchAll(CODE_BLOCK)].map(([, block = '']) => block) : [text];
    // Definitions name the kinds too, and take long to parse.
    const isRelevant = (one: string): boolean =>
      kinds.some((kind) => one.includes(kind)) && !one.includes('openAPIV3Schema');
    texts.push(...blocks.flatMap((block) => block.split(/^---\s*$/m)).filter(isRelevant));
  }
  return [...new Set([...texts, ...texts.map((text) => text.replace(COMMENTED_FIELD, '$1$2$3'))])]
    .flatMap(parseLeniently)
    .filter((object) => kinds.includes(textAt(object, 'kind')));
}

/** Returns what the parser understood of each document, even of one with errors. */
export function parseLeniently(text: string): readonly Json[] {
  return parseAllDocuments(text, { uniqueKeys: false, logLevel: 'silent' }).flatMap((document) => {
    try {
      // An alias may have no anchor, or be part of its own anchor.
      return [JSON.parse(JSON.stringify(document.toJS())) as Json];
    } catch {
      return [];
    }
  });
}
