import { createHash } from 'node:crypto';
import { mkdir, readlink, realpath, symlink } from 'node:fs/promises';
import { homedir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { Command } from 'commander';
import { UsageError } from '../../config/usage-error.ts';

/** `keelson envtest`: prints a folder in which `etcd` and `kube-apiserver` are links to this program. */
export function envtestCommand(): Command {
  return new Command('envtest')
    .summary("print a folder for KUBEBUILDER_ASSETS, for controller-runtime's envtest")
    .description('Creates a folder in which etcd and kube-apiserver are links to Keelson, and prints its path.')
    .option('--dir <DIR>', 'folder to create (default: one in $XDG_CACHE_HOME/keelson or ~/.cache/keelson)')
    .addHelpText('after', '\nExample:\n  KUBEBUILDER_ASSETS="$(keelson envtest)" go test ./...')
    .allowExcessArguments(false)
    .action(async ({ dir }: { readonly dir?: string }) => {
      const program = await executable();
      const folder = resolve(dir ?? defaultFolder(program));
      await mkdir(folder, { recursive: true });
      for (const name of ['etcd', 'kube-apiserver']) await link(join(folder, name), program);
      process.stdout.write(`${folder}\n`);
    });
}

/** Returns the package's command. `dist/cli/main.js`, which it loads, is not executable. */
async function executable(): Promise<string> {
  const script = await realpath(process.argv[1] ?? '');
  return basename(script) === 'main.js' ? resolve(script, '../../../bin/keelson.mjs') : script;
}

/** Each installation has its own folder, so that projects with different versions can be tested at the same time. */
function defaultFolder(program: string): string {
  const id = createHash('sha256').update(program).digest('hex').slice(0, 12);
  return join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'keelson', `envtest-${id}`);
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
