import { createHash } from 'node:crypto';
import { mkdir, readlink, realpath, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import type { Command } from 'commander';
import { DEFAULT_RELEASE, NEWEST_RELEASE } from '../../apiserver/scheme/releases.ts';
import type { Given } from '../../config/flag.ts';
import { RELEASE_ROW } from '../../config/table/release.ts';
import { UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import type { WorkloadController } from '../../workloads/names.ts';
import { MAX_NODES } from '../../workloads/nodes/limits.ts';
import { addSettings } from '../flags/add-flags.ts';
import { flagsFileIn } from '../flags-file.ts';
import { leafCommand } from './leaf.ts';

const ENVTEST_FLAGS = {
  'emulated-version': RELEASE_ROW,
  controllers: {
    type: 'switch',
    help: 'collect garbage and delete namespaces, as a real cluster does',
  },
  'simulated-nodes': {
    type: 'integer',
    help: 'also run the workload controllers and the scheduler, with this many simulated nodes',
    min: 1,
    max: MAX_NODES,
  },
} as const;

/** These remove the finalizers that admission adds, which would keep a namespace from being deleted. */
const FINALIZING: readonly WorkloadController[] = ['pv-protection', 'pvc-protection', 'vac-protection'];

/** `keelson envtest`: prints a folder in which `etcd` and `kube-apiserver` are links to this program. */
export function envtestCommand(): Command {
  const command = leafCommand('envtest');
  const given = addSettings(command, ENVTEST_FLAGS);
  return command
    .summary("print a folder for KUBEBUILDER_ASSETS, for controller-runtime's envtest")
    .description('Creates a folder in which etcd and kube-apiserver are links to Keelson, and prints its path.')
    .option('--dir <DIR>', 'folder to create (default: one in $XDG_CACHE_HOME/keelson or ~/.cache/keelson)')
    .addHelpText(
      'after',
      `\nExample:\n  KUBEBUILDER_ASSETS="$(keelson envtest --emulated-version ${NEWEST_RELEASE})" go test ./...`,
    )
    .allowExcessArguments(false)
    .action(async ({ dir }: { readonly dir?: string }) => {
      const flags = serverFlags(given);
      const program = await executable();
      const folder = resolve(dir ?? defaultFolder(program, flags));
      await mkdir(folder, { recursive: true });
      for (const name of ['etcd', 'kube-apiserver']) await link(join(folder, name), program);
      if (flags === '') await rm(flagsFileIn(folder), { force: true });
      else await replaceFile(flagsFileIn(folder), flags);
      process.stdout.write(`${folder}\n`);
    });
}

/** Returns the package's command. `dist/cli/main.js`, which it loads, is not executable. */
async function executable(): Promise<string> {
  const script = await realpath(process.argv[1] ?? '');
  return basename(script) === 'main.js' ? resolve(script, '../../../bin/keelson.mjs') : script;
}

/** Returns the content of the folder's file of flags. Errors: UsageError. */
function serverFlags(given: Given): string {
  const flags = parseFlags(ENVTEST_FLAGS, given);
  const [release, nodes] = [flags.get('emulated-version'), flags.get('simulated-nodes')];
  const controllers = flags.get('controllers') ? [`--controllers=*,${FINALIZING.join()}`] : [];
  return [
    ...(release === DEFAULT_RELEASE ? [] : [`--emulated-version=${release}`]),
    ...(nodes === undefined ? controllers : ['--controllers=*,workloads', `--simulated-nodes=${nodes}`]),
  ]
    .map((flag) => `${flag}\n`)
    .join('');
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
