/**
 * A new package is unpacked beside the installed one, and its own program carries out the update. That proves that it
 * runs here, lets a dry run show its plan, and replaces no file of the running command.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, realpathSync } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { isUnsupported, PREVIOUS_RELEASE, VERSION } from '../../base/version.ts';
import { createFailure, UsageError } from '../../config/usage-error.ts';
import { onInterrupt } from '../../io/node/signals.ts';
import { withLock } from '../apply.ts';
import { aptInstall } from '../install.ts';
import type { Facts, PackageFile, Step } from '../model.ts';
import { RUN_DIRECTORY } from '../places.ts';
import { execute, locate, query, SYSTEM_PATH, succeeds } from '../program.ts';
import { isUnfinished, run } from '../steps.ts';
import { BRIDGE, COMMAND, HOME, MANUAL, tarballSteps, type Unpacked } from './tarball.ts';

/** /var and /tmp may not allow programs. */
const STAGE = '/usr/local/lib/keelson-update';
const TARBALL_PREFIX = '/usr/local';

/** Reports whether this process is the program of an unpacked package. */
export const isStaged = (): boolean => process.argv[1]?.startsWith(`${STAGE}/`) === true;

/** Returns the folder of the installed Keelson. */
export const installedHome = (): string =>
  dirname(dirname(realpathSync(locate(SYSTEM_PATH, 'keelson') ?? process.argv[1] ?? '')));

/** Returns the version of the installed Keelson, or '' if that does not run. Errors: ExitError. */
export const installedVersion = async (): Promise<string> =>
  isStaged() ? (await query(locate(SYSTEM_PATH, 'keelson') ?? 'keelson', '--version')).trim() : VERSION;

/** Returns a dry run's line about the versions. With a package, this process is that package's program. */
export function describeVersions(
  installed: string,
  { file, installation }: { readonly file: PackageFile | undefined; readonly installation: readonly Step[] },
): string {
  const present = installed === '' ? 'The installed Keelson does not run.' : `Keelson ${installed} is installed.`;
  if (file === undefined) return `${present} Without --package, it stays.`;
  if (installation.length === 0) return `${present} ${file.path} has the same files, and would not be installed.`;
  return `${present} Keelson ${VERSION} would be installed from ${file.path}.`;
}

/** Returns the steps that install the unpacked package; none if it is installed completely. Errors: ExitError. */
export async function installationOf({ path, format }: PackageFile, facts: Facts): Promise<readonly Step[]> {
  const trees = [`${STAGE}/usr/${HOME}`, installedHome()];
  const isSame = await succeeds('diff', '--recursive', '--brief', '--no-dereference', '--exclude=caches', ...trees);
  if (isSame && !isUnfinished(facts, 'package')) return [];
  if (format === 'deb') return aptInstall('--reinstall', '--allow-downgrades', '--allow-change-held-packages', path);
  if (format === 'rpm') return [run('rpm', '--upgrade', '--force', path)];
  return [...tarballSteps(await inspectTarball(`${STAGE}/usr`, TARBALL_PREFIX)), run('systemctl', 'daemon-reload')];
}

/** Observes a tarball that is unpacked in `source`, and its installation in `prefix`. Errors: ExitError. */
export async function inspectTarball(source: string, prefix: string): Promise<Unpacked> {
  const found = await execute([
    'find',
    source,
    '-path',
    `${source}/${HOME}`,
    '-prune',
    '-o',
    '-type',
    'f',
    '-printf',
    '%P\\n',
  ]);
  return {
    source,
    prefix,
    program: relative(realpathSync(`${source}/${HOME}`), realpathSync(`${source}/${COMMAND}`)),
    hasManual: existsSync(`${source}/${MANUAL}`),
    files: found
      .split('\n')
      .filter((file) => file !== '' && !file.startsWith(`${MANUAL}/`))
      .sort(),
    isBridged: realpathSync(`${prefix}/${COMMAND}`).includes(`/${BRIDGE}/`),
  };
}

/** Runs this command line with the package's program, and returns its exit code. Errors: UsageError. */
export function runStaged(file: PackageFile): Promise<number> {
  const home = installedHome();
  const homes = file.format === 'tar.gz' ? [HOME, BRIDGE].map((each) => `${TARBALL_PREFIX}/${each}`) : [`/usr/${HOME}`];
  if (!homes.includes(home))
    throw new UsageError(
      `--package: Keelson is installed in ${home}, so use ${file.format === 'tar.gz' ? 'the Debian package or the RPM' : 'the tarball'}`,
    );
  const clear = () => rm(STAGE, { recursive: true, force: true });
  return withLock(join(RUN_DIRECTORY, 'package'), async () => {
    // The program of an earlier update may have outlived its command, and still needs its files.
    await withLock(RUN_DIRECTORY, clear);
    try {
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
  const version = await query(program, '--version');
  if (version === '') throw new UsageError(`--package: ${path} does not run on this machine`);
  if (isUnsupported(version))
    throw new UsageError(`--package: ${path} is older than ${PREVIOUS_RELEASE}; go back one release at a time`);
  return program;
}

/**
 * Runs this command line with another program, and returns its exit code. Signals go to the child, which needs this
 * process's files until it exits. The child has its own deadlines. Errors: ExitError if a signal ends it.
 */
async function runToEnd(program: string): Promise<number> {
  const child = spawn(program, process.argv.slice(2), { stdio: 'inherit' });
  onInterrupt((signal) => child.kill(signal));
  const [code] = await once(child, 'exit');
  if (code === null) throw createFailure('the update was interrupted, and may be incomplete; repeat this command');
  return code;
}
