import { readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { UsageError } from '../../config/usage-error.ts';
import { functionsOf, type GoFunction } from './go-functions.ts';
import { ask } from './program.ts';

export interface ChangedFunction extends Omit<GoFunction, 'code'> {
  /** Relative to the root of the repository. */
  readonly file: string;
}

/** The difference between a git revision and the working tree. */
export interface Change {
  /** The revision, as the user named it. */
  readonly since: string;
  /** The functions that are new, or whose code differs. */
  readonly functions: readonly ChangedFunction[];
}

/** Returns the line of a stack (innermost first, as `FILE:LINE`) that is nearest to the write and in the change. */
export const changedLineOf = ({ functions }: Change, stack: readonly string[]): string | undefined =>
  stack.find((frame) => functions.some((one) => contains(one, frame)));

/** Reports whether `FILE:LINE` is in the function. The file may have been compiled in another checkout. */
export function contains({ file, firstLine, lastLine }: ChangedFunction, frame: string): boolean {
  const colon = frame.lastIndexOf(':');
  const line = Number(frame.slice(colon + 1));
  return line >= firstLine && line <= lastLine && frame.slice(0, colon).endsWith(`/${file}`);
}

/**
 * Compares the working tree, including untracked files, with the commit at which HEAD branched off `since`.
 * Errors: UsageError, and the signal's reason.
 */
export async function readChange(since: string, directory: string, signal?: AbortSignal): Promise<Change> {
  const { root, error: reason } = await repositoryOf(directory, signal);
  if (root === undefined) throw new UsageError(`--since needs git and a repository: ${reason}`);
  const tryGit = (...args: string[]) => ask(['git', ...args], { cwd: root, signal });
  const git = async (...args: string[]): Promise<string> => {
    const { code, output, error } = await tryGit(...args);
    if (code !== 0) throw new UsageError(`--since: git ${args[0]} failed: ${error}`);
    return output;
  };
  const named = await tryGit('rev-parse', '--verify', '--quiet', '--end-of-options', `${since}^{commit}`);
  if (named.code !== 0)
    throw new UsageError(
      `--since: the repository has no revision "${since}". If it is a shallow clone, fetch that revision first; actions/checkout needs fetch-depth.`,
    );
  const commit = named.output.trim();
  // A shallow clone may lack the common ancestor. The revision's own later changes are then searched too.
  const base = (await tryGit('merge-base', commit, 'HEAD')).output.trim() || commit;
  const before = new Set(goFilesIn(await git('ls-tree', '-r', '-z', '--name-only', base)));
  const files = goFilesIn(
    (await git('diff', '-z', '--name-only', '--no-renames', base, '--')) +
      (await git('ls-files', '-z', '--others', '--exclude-standard')),
  );
  // A function that only moved to another file of its package has not changed.
  const known = new Set<string>();
  for (const file of files.filter((one) => before.has(one)))
    for (const { code } of functionsOf(await git('cat-file', 'blob', `${base}:${file}`)))
      known.add(`${dirname(file)} ${code}`);
  const functions = files.flatMap((file) =>
    functionsOf(readIfFile(join(root, file))).flatMap(({ code, ...rest }) =>
      known.has(`${dirname(file)} ${code}`) ? [] : [{ ...rest, file }],
    ),
  );
  return { since, functions };
}

/** Returns the root of the git repository that contains the directory, or git's error. */
export async function repositoryOf(directory: string, signal?: AbortSignal): Promise<{ root?: string; error: string }> {
  const { code, output, error } = await ask(['git', 'rev-parse', '--show-toplevel'], { cwd: directory, signal });
  return code === 0 ? { root: output.replace(/\n$/, ''), error } : { error };
}

const goFilesIn = (names: string): string[] => [...new Set(names.split('\0'))].filter((name) => name.endsWith('.go'));

const readIfFile = (path: string): string =>
  statSync(path, { throwIfNoEntry: false })?.isFile() ? readFileSync(path, 'utf8') : '';
