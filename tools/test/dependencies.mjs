// Finds the files on which tests depend. Paths are relative to the working directory, which is a built checkout.
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path/posix';
import { isConformance } from './plan.mjs';

/** The files that decide how every test is built or run. */
const AFFECTS_ALL =
  /^(?:package(?:-lock)?\.json|tsconfig\.json|tools\/(?:build|bundle|transpile|test|test\/(?:environment|job|process|reporter|tuning))\.mjs)$/;
/** The files that choose the programs of all conformance tests. */
const AFFECTS_CONFORMANCE = /^test\/conformance\/(?:clients|machines\/root)\.sh$/;
const MODULE = /(?<!\.d)\.ts$|\.[cm]js$/;
/** A string that may be a path, up to an anchor, query or placeholder. */
const PATH = /["'`]([\w./-]{3,})(?=["'`#?]|\$\{)/g;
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
export const mayRunBundle = (tests) => importsCode(tests, /node:child_process|\/bundle\b/);

/** Reports whether a test can start masters or hosts, which use CPU time even while it waits. @param {string} test */
export const mayRunMasters = (test) =>
  importsCode([test], /\/kit\/(?:hosts|installation|masters)\.js/, /^(?:test|chaos)\//);

/**
 * Reports whether these tests, or a module that they import through the paths in `within`, have matching code.
 * @param {string[]} tests @param {RegExp} pattern
 */
function importsCode(tests, pattern, within = /^/) {
  const paths = new Set(tests.map((file) => `test/${file}.test.ts`));
  for (const path of paths) {
    const code = codeOf(path);
    if (pattern.test(code)) return true;
    for (const imported of importsOf(path, code)) if (within.test(imported)) paths.add(imported);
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

/**
 * Returns the tests that import, start or read one of the files, directly or not. It follows imports and literal paths.
 * A data file that no module names affects the modules in the nearest folder that has some.
 * @param {string[]} changed
 */
export function affectedBy(changed) {
  if (changed.some((path) => AFFECTS_ALL.test(path))) return listTests();
  const modules = (git('ls-files', '--cached', '--others', '--exclude-standard') ?? []).filter((path) =>
    MODULE.test(path),
  );
  /** @type {Map<string, string[]>} */
  const users = new Map();
  for (const module of modules)
    for (const path of referencesOf(module)) users.get(path)?.push(module) ?? users.set(path, [module]);
  /** @param {string} folder @returns {string[]} */
  const nearest = (folder) => {
    if (folder === '.') return [];
    const found = users.get(folder) ?? modules.filter((module) => dirname(module) === folder);
    return found.length > 0 ? found : nearest(dirname(folder));
  };
  const affected = new Set(changed);
  for (const path of affected) {
    const direct = users.get(path) ?? [];
    const further = () => {
      if (path.endsWith('.md')) return users.get('docs'); // Some tests read all pages.
      if (!MODULE.test(path)) return direct.length > 0 ? users.get(dirname(path)) : nearest(dirname(path));
      // A server may load a folder of modules, as the console does.
      return direct.length > 0 || path.startsWith('test/') ? [] : users.get(dirname(path));
    };
    for (const user of [...direct, ...(further() ?? [])]) affected.add(user);
  }
  const hasOtherClients = changed.some((path) => AFFECTS_CONFORMANCE.test(path));
  return listTests().filter((file) => affected.has(`test/${file}.test.ts`) || (hasOtherClients && isConformance(file)));
}

/** Returns the files and folders that a module may mean. @param {string} module */
function referencesOf(module) {
  const code = codeOf(module);
  // The arguments of `join` form one path.
  const texts = [code, code.replace(/["'], ["']/g, '/')];
  const names = new Set(
    texts.flatMap((text) => [...text.matchAll(PATH)].map(([, name = '']) => name.replace(/\/$/, ''))),
  );
  // The product names pages only in its messages.
  const isProduct = !/^(?:test|chaos|bench|tools)\//.test(module);
  return [...names].flatMap((name) => {
    if (isProduct && !name.startsWith('.')) return [];
    const fromRoot = name.replace(/^(?:\.*\/)+/, '');
    return [join(dirname(module), name), fromRoot, `docs/${fromRoot}`].map(sourceOf);
  });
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
