import { existsSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { findFiles } from './project.ts';

/** Returns the command of the project's executable or kopf handlers, or Kubebuilder's if there is neither. */
export async function guessProgram(directory: string): Promise<readonly string[]> {
  const names = ['manager', basename(directory), 'operator', 'controller'];
  for (const path of ['bin', 'build/_output/bin', '_output/bin', '.'].flatMap((folder) =>
    names.map((name) => `${folder}/${name}`),
  )) {
    const file = await stat(join(directory, path)).catch(() => undefined);
    if (file?.isFile()) return [path];
  }
  const handlers: string[] = [];
  for (const path of await findFiles(directory, { name: /\.py$/, top: /^(?!(?:tests?|examples?|docs|venv)$)/ }))
    if (/^@kopf\./m.test(await readFile(join(directory, path), 'utf8').catch(() => ''))) handlers.push(path);
  // A main module imports the other handlers, which must not be registered twice. Those of a package cannot run alone.
  const has = (...parts: readonly string[]): boolean => existsSync(join(directory, ...parts));
  const main =
    has('main.py') && handlers.every((path) => has(dirname(path), '__init__.py'))
      ? 'main.py'
      : handlers.find((path) => /^(?:main|operator|handlers)\.py$/.test(basename(path)));
  return handlers.length > 0 ? ['kopf', 'run', ...(main === undefined ? handlers : [main])] : ['bin/manager'];
}
