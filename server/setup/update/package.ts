/**
 * A new package is unpacked beside the installed one, and its own program carries out the update. That proves that it
 * runs here, lets a dry run show its plan, and replaces no file of the running command.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, realpathSync } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { EXIT, UsageError } from '../../../config/usage-error.ts';
import { withLock } from '../apply.ts';
import type { PackageFile } from '../model.ts';
import { RUN_DIRECTORY } from '../places.ts';
import { execute, locate, query, SYSTEM_PATH, succeeds } from '../program.ts';

/** /var and /tmp may not allow programs. */
const STAGE = '/usr/local/lib/keelson-update';
const STAGED_HOME = `${STAGE}/usr/lib/keelson`;

/** Reports whether this process is the program of an unpacked package. */
export const isStaged = (): boolean => process.argv[1]?.startsWith(`${STAGE}/`) === true;

/** Returns the folder of the installed Keelson. */
export const installedHome = (): string =>
  dirname(dirname(realpathSync(locate(SYSTEM_PATH, 'keelson') ?? process.argv[1] ?? '')));

/** Reports whether the unpacked package has the installed files. */
export const isInstalled = (): Promise<boolean> =>
  succeeds('diff', '--recursive', '--brief', '--no-dereference', '--exclude=caches', STAGED_HOME, installedHome());

/** Runs this command line with the package's program, and returns its exit code. Errors: UsageError. */
export function runStaged(file: PackageFile): Promise<number> {
  const home = installedHome();
  if (home !== (file.format === 'tar.gz' ? '/usr/local/lib/keelson' : '/usr/lib/keelson'))
    throw new UsageError(
      `--package: Keelson is installed in ${home}, so use ${file.format === 'tar.gz' ? 'the Debian package or the RPM' : 'the archive'}`,
    );
  const clear = () => rm(STAGE, { recursive: true, force: true });
  return withLock(join(RUN_DIRECTORY, 'package'), async () => {
    try {
      await clear();
      return await runToEnd(await unpack(file));
    } finally {
      await clear();
    }
  });
}

/** Returns the path of the package's program. */
async function unpack({ path, format }: PackageFile): Promise<string> {
  await mkdir(`${STAGE}/usr`, { recursive: true });
  const commands = {
    deb: ['dpkg-deb', '--extract', path, STAGE],
    rpm: ['sh', '-c', 'rpm2archive - < "$0" | tar -C "$1" -xz', path, STAGE],
    'tar.gz': ['tar', '-C', `${STAGE}/usr`, '--no-same-owner', '-xzf', path],
  };
  await execute(commands[format]).catch((cause) => {
    throw new UsageError(`--package: cannot unpack ${path}`, { cause });
  });
  const program = `${STAGE}/usr/bin/keelson`;
  if (!existsSync(program)) throw new UsageError(`--package: ${path} is not a package of Keelson`);
  if (/^ +update\b/m.test(await query(program, 'setup', '--help'))) return program;
  if (!(await succeeds(program, 'version'))) throw new UsageError(`--package: ${path} does not run on this machine`);
  throw new UsageError(`--package: ${path} is older than this command; to go back, see docs/operating/upgrading.md`);
}

/** The child has its own deadlines. It needs its files until it exits, so this process outlives a signal. */
async function runToEnd(program: string): Promise<number> {
  const child = spawn(program, process.argv.slice(2), { stdio: 'inherit' });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => child.kill(signal));
  const [code] = await once(child, 'exit');
  return code ?? EXIT.failure;
}
