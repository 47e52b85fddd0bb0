import { createHash } from 'node:crypto';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { BUILD_TIMEOUT_MS, buildOnce } from '../kit/build-cache.ts';
import { output, run } from '../kit/process.ts';
import { LATEST_RELEASE, RELEASES, type Release } from '../kit/releases.ts';

const ROOT = join(import.meta.dirname, '../../..');

/** Returns the path of a release's program. Tests build only `LATEST_RELEASE`; the writers of fixtures build others. */
export async function releaseProgram(release: Release): Promise<string> {
  return join(await buildRelease(release), 'dist', 'cli', 'main.js');
}

/** Returns a built checkout of a release, with the dependencies of its own lock file. */
export async function buildRelease(release: Release): Promise<string> {
  return buildOnce({ name: `release-${release}`, key: await keyOf(release) }, async (folder) => {
    const archive = join(folder, 'sources.tar');
    await runIn(ROOT, ['git', 'archive', `--output=${archive}`, RELEASES[release], '.', ':!test', ':!bench']);
    await runIn(folder, ['tar', '-xf', archive]);
    await rm(archive);
    await installDependencies(folder);
    // During `prepare`, the build uses the installed dependencies.
    await runIn(folder, ['env', 'npm_lifecycle_event=prepare', process.execPath, 'tools/ensure.mjs']);
    // Otherwise `npm pack` would rebuild the renamed folder while other tests run its program.
    await writeFile(join(folder, 'tools', 'prepare.mjs'), '');
  });
}

/** Returns a folder with the previous release's chart, and its Debian package and image, which include this Node. */
export async function buildPreviousPackages(): Promise<string> {
  const key = `${await keyOf(LATEST_RELEASE)}-${process.version}`;
  return buildOnce({ name: `package-${LATEST_RELEASE}`, key }, async (folder) =>
    runIn(await buildRelease(LATEST_RELEASE), [process.execPath, 'tools/package.mjs', folder, '--only=deb,image']),
  );
}

async function keyOf(release: Release): Promise<string> {
  const recipe = await readFile(import.meta.filename);
  return `${RELEASES[release]}-${process.arch}-${createHash('sha256').update(recipe).digest('hex').slice(0, 8)}`;
}

/** Copies this checkout's dependencies if they include all of the release's, which is much cheaper than `npm ci`. */
async function installDependencies(folder: string): Promise<void> {
  const installed = new Set(await lockedDependencies(ROOT));
  const needed = await lockedDependencies(folder);
  if (needed.every((dependency) => installed.has(dependency)))
    await runIn(folder, ['cp', '-RH', join(ROOT, 'node_modules'), '.']);
  else await runIn(folder, ['npm', 'ci', '--include=dev', '--ignore-scripts', '--no-audit', '--prefer-offline']);
  // The linter and the type checker are half of the size.
  await runIn(folder, ['rm', '-rf', 'node_modules/@biomejs', 'node_modules/@typescript']);
}

async function lockedDependencies(checkout: string): Promise<readonly string[]> {
  const text = await readFile(join(checkout, 'package-lock.json'), 'utf8');
  const lock: { packages: Record<string, { version: string }> } = JSON.parse(text);
  return Object.entries(lock.packages)
    .filter(([path]) => path !== '')
    .map(([path, { version }]) => `${path}@${version}`);
}

async function runIn(cwd: string, [command, ...args]: readonly [string, ...string[]]): Promise<void> {
  await output(run(command, args, { cwd, timeoutMs: BUILD_TIMEOUT_MS }));
}
