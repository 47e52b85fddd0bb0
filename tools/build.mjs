// Brings dist/ up to date in two steps: the modules, then the bundles. The tools of a step are loaded only when it has
// work, because esbuild may not be installed when this file is loaded.
import { createHash } from 'node:crypto';
import { chmodSync, existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';

const root = join(import.meta.dirname, '..');
const dist = join(root, 'dist');
/** Every folder that holds TypeScript. @type {string[]} */
const modules = JSON.parse(readFileSync(join(root, 'tsconfig.json'), 'utf8')).include;
const NOT_BUNDLED = ['test', 'chaos', 'bench'];
const TOOLS = ['tsconfig.json', 'package-lock.json', 'tools/bundle.mjs', 'tools/licenses.mjs', 'tools/transpile.mjs'];
/** Each stamp holds the state of the sources from which a step was completed. */
const modulesStamp = join(dist, '.keelson-build');
const bundlesStamp = join(dist, '.keelson-bundles');

/** Transpiles the changed sources, and removes the bundles that they outdate. Programs then run from the modules. */
export async function buildModules() {
  await runStep('compiling', modulesStamp, sourceState(modules), async () => {
    if (!isStamped(bundlesStamp, bundledState())) removeBundles();
    const { transpile } = await import('./transpile.mjs');
    await transpile(root, modules);
    chmodSync(join(dist, 'cli', 'main.js'), 0o755);
  });
}

/** Writes the bundles, unless they are current. Call `buildModules` first. */
export async function buildBundles() {
  await runStep('bundling', bundlesStamp, bundledState(), async () => {
    const { bundle } = await import('./bundle.mjs');
    await bundle(root);
  });
}

/** @param {string} what @param {string} stamp @param {string} state @param {() => Promise<void>} action */
async function runStep(what, stamp, state, action) {
  if (isStamped(stamp, state)) return;
  process.stderr.write(`keelson: ${what} …\n`);
  const started = Date.now();
  rmSync(stamp, { force: true });
  await action();
  writeFileSync(stamp, state);
  process.stderr.write(`keelson: ${what}: ${((Date.now() - started) / 1000).toFixed(1)} s\n`);
}

/** @param {string} stamp @param {string} state */
const isStamped = (stamp, state) => existsSync(stamp) && readFileSync(stamp, 'utf8') === state;

const bundledState = () => sourceState(modules.filter((module) => !NOT_BUNDLED.includes(module)));

function removeBundles() {
  rmSync(bundlesStamp, { force: true });
  rmSync(join(dist, 'bundle'), { recursive: true, force: true });
}

/**
 * Returns a digest of the names, sizes and times of the sources: a removed file counts as a change, too.
 * @param {string[]} folders
 */
function sourceState(folders) {
  const hash = createHash('sha256');
  /** @param {string} path */
  const visit = (path) => {
    for (const entry of readdirSync(path, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1))) {
      const child = join(path, entry.name);
      if (entry.isDirectory()) visit(child);
      else if (entry.name.endsWith('.ts')) {
        const { size, mtimeMs } = statSync(child);
        hash.update(`${child} ${size} ${mtimeMs}\n`);
      }
    }
  };
  for (const folder of folders) if (existsSync(join(root, folder))) visit(join(root, folder));
  for (const file of TOOLS) hash.update(readFileSync(join(root, file)));
  return hash.digest('hex');
}
