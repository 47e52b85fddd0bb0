import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readlink, realpath, rename, symlink, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import type { Given } from '../../config/flag.ts';
import { UsageError } from '../../config/usage-error.ts';
import { isExecutable, pathsOnPath } from '../../io/node/executable.ts';
import { folderFlags } from '../flags/envtest-flags.ts';
import { flagsFileIn } from '../flags-file.ts';

/**
 * Writes a folder for KUBEBUILDER_ASSETS, given the flags of `keelson envtest`, and returns its path. Without `dir`, it
 * is in the user's cache. Errors: UsageError; system errors.
 */
export async function prepareEnvtestFolder(given: Given, dir?: string): Promise<string> {
  const lines = folderFlags(given)
    .map((flag) => `${flag}\n`)
    .join('');
  const program = await executable();
  const folder = resolve(dir ?? defaultFolder(program, lines));
  await mkdir(folder, { recursive: true });
  for (const name of ['etcd', 'kube-apiserver']) await link(join(folder, name), program);
  await linkKubectl(join(folder, 'kubectl'));
  await replaceFile(flagsFileIn(folder), lines);
  return folder;
}

/** Returns the package's command. `dist/cli/main.js`, which it loads, is not executable. */
async function executable(): Promise<string> {
  const script = await realpath(process.argv[1] ?? '');
  return basename(script) === 'main.js' ? resolve(script, '../../../bin/keelson.mjs') : script;
}

/** Each installation and choice of flags has its own folder, so that suites can use different ones at the same time. */
function defaultFolder(program: string, flags: string): string {
  const id = createHash('sha256')
    .update(program + flags)
    .digest('hex')
    .slice(0, 12);
  return join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'keelson', `envtest-${id}`);
}

/** A server that another suite is starting reads either the old file or the new one. */
async function replaceFile(path: string, text: string): Promise<void> {
  await writeFile(`${path}.${process.pid}`, text);
  await rename(`${path}.${process.pid}`, path);
}

async function link(path: string, program: string): Promise<void> {
  try {
    await symlink(program, path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    if ((await readlink(path).catch(() => undefined)) !== program)
      throw new UsageError(`${path} exists and is not a link to ${program}; remove it or choose another --dir`);
  }
}

/** Links to the first kubectl on the PATH. It replaces only a broken link, because the user may have added one. */
async function linkKubectl(path: string): Promise<void> {
  const kubectl = pathsOnPath('kubectl').find(isExecutable);
  if (kubectl === undefined || existsSync(path)) return;
  try {
    await symlink(kubectl, `${path}.${process.pid}`);
    await rename(`${path}.${process.pid}`, path);
  } catch {
    // A folder that was prepared earlier may be read-only, and most suites need no kubectl.
  }
}
