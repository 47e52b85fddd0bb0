import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { VERSION } from '../../base/version.ts';
import { BUILD_TIMEOUT_MS, buildOnce } from '../kit/build-cache.ts';
import { output, run } from '../kit/process.ts';

const ROOT = join(import.meta.dirname, '../../..');
const IN_CHECKOUT = { cwd: ROOT, timeoutMs: BUILD_TIMEOUT_MS };
/** Git's patterns for the files that cannot change a package. */
const NOT_PACKAGED = [':!test', ':!bench', ':!chaos', ':!tools/test*', ':!.ci', ':!.github'];

/** Returns the path of this checkout's npm package. */
export async function buildTarball(): Promise<string> {
  const folder = await buildOnce({ name: 'tarball', key: await digestOfInputs() }, (target) =>
    output(run('npm', ['pack', `--pack-destination=${target}`, '--loglevel=error'], IN_CHECKOUT)),
  );
  return join(folder, `keelson-${VERSION}.tgz`);
}

/** Returns a folder with the files of `npm run package` for this checkout. */
export async function buildPackages(): Promise<string> {
  return buildOnce({ name: 'packages', key: await digestOfInputs() }, async (folder) => {
    const args = ['tools/package.mjs', folder, `--tarball=${await buildTarball()}`];
    await output(run(process.execPath, args, IN_CHECKOUT));
  });
}

/** Covers Node, the optional build programs, and the working tree with its uncommitted changes. */
async function digestOfInputs(): Promise<string> {
  const hash = createHash('sha256').update(`${process.version} ${process.arch}`);
  hash.update((await run('bash', ['-c', 'command -v dpkg-deb rpmbuild strip'])).stdout);
  const list = ['ls-files', '-z', '--cached', '--others', '--exclude-standard', '.', ...NOT_PACKAGED];
  const names = (await output(run('git', list, IN_CHECKOUT))).split('\0');
  for (const name of names.sort()) {
    const stats = statSync(join(ROOT, name), { throwIfNoEntry: false });
    if (stats?.isFile()) hash.update(`${name} ${stats.mode} ${stats.size}\n`).update(readFileSync(join(ROOT, name)));
  }
  return hash.digest('hex').slice(0, 16);
}
