// Makes a checkout runnable using only Node: installs the dependencies if the lock file changed, and compiles if a
// source changed. All other scripts (`npm start`, `npm test`, …) call it first. It prints only the slow steps.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { chmodSync, existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';

const root = join(import.meta.dirname, '..');
const lockStamp = join(root, 'node_modules', '.keelson-lock');
const buildStamp = join(root, 'dist', '.keelson-build');
/** Every folder that holds TypeScript; tsconfig.json includes the same. */
const modules = JSON.parse(readFileSync(join(root, 'tsconfig.json'), 'utf8')).include;

/** @param {string} line */
function fail(line) {
  process.stderr.write(`keelson: ${line}\n`);
  process.exit(1);
}

/** @param {string} what @param {string} command @param {string[]} args */
function run(what, command, args) {
  process.stderr.write(`keelson: ${what} …\n`);
  const started = Date.now();
  const { status, error } = spawnSync(command, args, {
    cwd: root,
    stdio: ['ignore', 2, 2],
    shell: process.platform === 'win32',
  });
  if (error || status !== 0) fail(`${what} failed${error ? `: ${error.message}` : ''}`);
  process.stderr.write(`keelson: ${what}: ${((Date.now() - started) / 1000).toFixed(1)} s\n`);
}

function checkNode() {
  const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
  if (major < 20 || (major === 20 && minor < 19))
    fail(`Node 20.19 or newer is needed, this is ${process.versions.node}`);
}

function install() {
  const lock = createHash('sha256')
    .update(readFileSync(join(root, 'package-lock.json')))
    .update(process.versions.modules)
    .digest('hex');
  if (existsSync(lockStamp) && readFileSync(lockStamp, 'utf8') === lock) return;
  // npm runs tools/prepare.mjs when it has installed them itself. No package needs its scripts.
  const isInstalled =
    process.env.npm_lifecycle_event === 'prepare' && existsSync(join(root, 'node_modules', 'esbuild'));
  if (!isInstalled)
    run('installing packages', 'npm', [
      'ci',
      '--include=dev',
      '--ignore-scripts',
      '--no-audit',
      '--no-fund',
      '--loglevel=error',
    ]);
  writeFileSync(lockStamp, lock);
}

/** Returns a digest of the names, sizes and times of all sources: a removed file counts as a change, too. */
function sourceState() {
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
  for (const module of modules) if (existsSync(join(root, module))) visit(join(root, module));
  const tools = ['tools/bundle.mjs', 'tools/licenses.mjs', 'tools/transpile.mjs'];
  for (const file of ['tsconfig.json', 'package-lock.json', ...tools]) hash.update(readFileSync(join(root, file)));
  return hash.digest('hex');
}

async function build() {
  const state = sourceState();
  if (existsSync(buildStamp) && readFileSync(buildStamp, 'utf8') === state) return;
  process.stderr.write('keelson: compiling …\n');
  const started = Date.now();
  rmSync(buildStamp, { force: true });
  // Installed by now.
  const { transpile } = await import('./transpile.mjs');
  const { bundle } = await import('./bundle.mjs');
  await transpile(root, modules);
  chmodSync(join(root, 'dist', 'cli', 'main.js'), 0o755);
  await bundle(root);
  writeFileSync(buildStamp, state);
  process.stderr.write(`keelson: compiling: ${((Date.now() - started) / 1000).toFixed(1)} s\n`);
}

checkNode();
install();
await build();
