import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { growthTable } from '../growth/table.ts';
import { table } from '../report.ts';
import { sources } from './format.ts';
import { jsonOf, merged, type Results } from './results.ts';

/** Merges the store's results into results.json and results.md in `folder`. */
export function save(folder: string, newer: Results): void {
  const results = merged(readSaved<Results>(folder, 'results'), newer);
  const { machine, loads, growth } = results;
  writeSaved(folder, 'results', {
    results,
    page: [table(loads), growthTable(growth), sources(machine, [...loads, ...growth])],
  });
}

/** Returns the results that `writeSaved` has stored, if any. */
export function readSaved<T>(folder: string, name: string): T | undefined {
  const path = join(folder, `${name}.json`);
  return existsSync(path) ? (JSON.parse(readFileSync(path, 'utf8')) as T) : undefined;
}

/** Writes the results to NAME.json, and the paragraphs of their page to NAME.md. */
export function writeSaved(
  folder: string,
  name: string,
  { results, page }: { readonly results: object; readonly page: readonly string[] },
): void {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, `${name}.json`), jsonOf(results));
  writeFileSync(join(folder, `${name}.md`), `${page.join('\n\n')}\n`);
}
