// Brings dist/ up to date in two steps: the modules, then the bundles. The tools of a step are loaded only when it has
// work, because esbuild may not be installed when this file is loaded.
import { createHash } from 'node:crypto';
import { chmodSync, existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as delay } from 'node:timers/promises';

const root = join(import.meta.dirname, '..');
const dist = join(root, 'dist');
/** Every folder that holds TypeScript. @type {string[]} */
const modules = JSON.parse(readFileSync(join(root, 'tsconfig.json'), 'utf8')).include;
const TOOLS = ['tsconfig.json', 'package-lock.json', 'tools/bundle.mjs', 'tools/licenses.mjs', 'tools/transpile.mjs'];
const POLL_MS = 500;
/** Holds the state of the sources when they were last transpiled. */
const modulesStamp = join(dist, '.keelson-build');
/** Holds the inputs of each bundle, and their state when it was written. */
const bundlesStamp = join(dist, '.keelson-bundles.json');

/** Transpiles the changed sources, and removes the bundles that they outdate. Programs then run from the modules. */
export async function buildModules() {
  const state = stateOf(filesOfModules().filter((path) => path.endsWith('.ts')));
  if (existsSync(modulesStamp) && readFileSync(modulesStamp, 'utf8') === state) return;
  await runStep('compiling', async () => {
    rmSync(modulesStamp, { force: true });
    const { transpile } = await import('./transpile.mjs');
    await transpile(root, modules);
    chmodSync(join(dist, 'cli', 'main.js'), 0o755);
    removeOutdatedBundles();
    writeFileSync(modulesStamp, state);
  });
}

/** Writes the bundles that are missing. Call `buildModules` first. */
export async function buildBundles() {
  const recorded = recordedBundles();
  const present = recorded.filter(([name]) => existsSync(join(dist, 'bundle', `${name}.cjs`)));
  if (recorded.length > 0 && present.length === recorded.length) return;
  await runStep('bundling', async () => {
    rmSync(bundlesStamp, { force: true });
    const { bundle } = await import('./bundle.mjs');
    const all = Object.entries(await bundle(root, Object.fromEntries(present)));
    const stamp = all.map(([name, bundled]) => [name, { ...bundled, state: stateOf(bundled.modules) }]);
    writeFileSync(bundlesStamp, JSON.stringify(stamp));
  });
}

/**
 * Calls `action`, and resolves when a file of a module differs from its state before that call.
 * @param {() => void} action
 */
export async function waitForEdit(action) {
  const before = stateOf(filesOfModules());
  action();
  while (stateOf(filesOfModules()) === before) await delay(POLL_MS);
}

/** @param {string} what @param {() => Promise<void>} action */
async function runStep(what, action) {
  process.stderr.write(`keelson: ${what} …\n`);
  const started = Date.now();
  await action();
  process.stderr.write(`keelson: ${what}: ${((Date.now() - started) / 1000).toFixed(1)} s\n`);
}

function removeOutdatedBundles() {
  const directory = join(dist, 'bundle');
  const current = recordedBundles().filter(([, bundled]) => bundled.state === stateOf(bundled.modules));
  for (const file of existsSync(directory) ? readdirSync(directory) : [])
    if (file.endsWith('.cjs') && !current.some(([name]) => file === `${name}.cjs`)) rmSync(join(directory, file));
}

/** @returns {[name: string, bundled: import('./bundle.mjs').Bundled & { state: string }][]} */
function recordedBundles() {
  try {
    return JSON.parse(readFileSync(bundlesStamp, 'utf8'));
  } catch {
    return []; // No build has been completed.
  }
}

function filesOfModules() {
  /** @param {string} folder @returns {string[]} */
  const below = (folder) =>
    readdirSync(folder, { withFileTypes: true }).flatMap((entry) =>
      entry.isDirectory() ? below(join(folder, entry.name)) : join(folder, entry.name),
    );
  const folders = modules.map((module) => join(root, module));
  return folders
    .filter((folder) => existsSync(folder))
    .flatMap(below)
    .sort();
}

/** Returns a digest of the tools, and of the names, sizes and times of the files. @param {string[]} paths */
function stateOf(paths) {
  const hash = createHash('sha256').update(root);
  for (const path of paths) {
    const stats = statSync(path, { throwIfNoEntry: false });
    hash.update(`${path} ${stats?.size} ${stats?.mtimeMs}\n`);
  }
  for (const file of TOOLS) hash.update(readFileSync(join(root, file)));
  return hash.digest('hex');
}
