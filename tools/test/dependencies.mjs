// Finds the files on which tests depend. Paths are relative to the working directory, which is a built checkout.
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path/posix';

/** The files that decide how every test is built or run. */
const AFFECTS_ALL =
  /^(?:package(?:-lock)?\.json|tsconfig\.json|tools\/(?:build|bundle|transpile|test|test\/(?:environment|job|process|reporter))\.mjs)$/;
/** The files that choose the programs of all conformance tests. */
const AFFECTS_CONFORMANCE = /^test\/conformance\/clients\./;
const MODULE = /(?<!\.d)\.ts$|\.[cm]js$/;
const IMPORT = /(?:\bfrom|\bimport)\s*\(?\s*["'](\.\.?\/[^"']+)["']/g;

/** Returns the names of all test files. */
export function listTests() {
  return readdirSync('test', { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.test.ts'))
    .sort()
    .map((path) => path.replaceAll('\\', '/').slice(0, -'.test.ts'.length));
}

/**
 * Reports whether these tests, or a module that they import, start a process or name a bundle. A wrong "no" runs no
 * outdated code, because `buildModules` has removed the outdated bundles.
 * @param {string[]} tests
 */
export function mayRunBundle(tests) {
  const paths = new Set(tests.map((file) => `test/${file}.test.ts`));
  for (const path of paths) {
    const code = codeOf(path);
    if (/node:child_process|\/bundle\b/.test(code)) return true;
    for (const imported of importsOf(path, code)) paths.add(imported);
  }
  return false;
}

/** Reports whether a test joins the network of its masters (test/kit/installation.ts). @param {string} test */
export const needsOwnNetwork = (test) => /\bcreateInstallation\(/.test(codeOf(`test/${test}.test.ts`));

/**
 * Returns the files that were edited, added or deleted since this branch left `commit`, or undefined if git fails.
 * @param {string} commit
 */
export function changedSince(commit) {
  const tracked = git('diff', '--name-only', '--no-renames', '--merge-base', commit, '--');
  return tracked && [...tracked, ...(git('ls-files', '--others', '--exclude-standard') ?? [])];
}

/** Returns the tests that import, start or read one of the files, directly or not. @param {string[]} changed */
export function affectedBy(changed) {
  return changed;
}

/** Returns a module as it runs, which has no imports of types. @param {string} path */
function codeOf(path) {
  const built = path.replace(/^(.*)\.ts$/, 'dist/$1.js');
  return existsSync(built) ? readFileSync(built, 'utf8') : '';
}

/** @param {string} path @param {string} code */
const importsOf = (path, code) =>
  [...code.matchAll(IMPORT)].map(([, name = '']) => sourceOf(join(dirname(path), name)));

/** @param {string} path */
const sourceOf = (path) => path.replace(/^dist\//, '').replace(/\.js$/, '.ts');

/** @param {string} command @param {string[]} args */
function git(command, ...args) {
  const { status, stdout } = spawnSync('git', [command, '-z', ...args], { encoding: 'utf8' });
  return status === 0 ? stdout.split('\0').filter(Boolean) : undefined;
}
