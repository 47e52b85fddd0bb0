import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Returns a file's text, or undefined if it does not exist. */
export const readIfAny = (path: string): string | undefined =>
  existsSync(path) ? readFileSync(path, 'utf8') : undefined;

/** Returns the paths in a directory that end in `suffix` and are not hidden. */
export const listFiles = (folder: string, suffix = ''): readonly string[] =>
  (existsSync(folder) ? readdirSync(folder) : [])
    .filter((name) => name.endsWith(suffix) && !name.startsWith('.'))
    .map((name) => join(folder, name));

/** Reports whether a directory has entries that are not hidden. */
export const hasFiles = (folder: string): boolean => listFiles(folder).length > 0;
