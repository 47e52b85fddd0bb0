// Runs all checks: types, pure modules, format and lint, unused code, layers, generated files. Read-only, unless `--fix` is given.
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { checkCaches } from './caches.mjs';
import { checkCommands } from './commands.mjs';
import { checkLayers, checkRules } from './layers.mjs';
import { checkMessages } from './messages.mjs';
import { checkPairs } from './pairs.mjs';
import { checkSpreads } from './spreads.mjs';
import { checkCosts } from './test/costs.mjs';
import { checkTypedReads } from './typed-reads.mjs';

const root = join(import.meta.dirname, '..');
process.chdir(root);
const fix = process.argv.includes('--fix');
/** @param {string} name */
const bin = (name) => join(root, 'node_modules', '.bin', name);

/** @param {string} name @param {() => boolean} action */
function step(name, action) {
  const started = Date.now();
  const ok = action();
  process.stderr.write(`keelson: ${ok ? 'ok  ' : 'FAIL'} ${name} (${((Date.now() - started) / 1000).toFixed(1)} s)\n`);
  return ok;
}
/** @param {string} command @param {string[]} args */
const run = (command, ...args) => spawnSync(command, args, { cwd: root, stdio: ['ignore', 2, 2] }).status === 0;

/** Results are cached in .build/, so a second check covers only the changed files. @param {string} project */
const typesOf = (project) =>
  run(bin('tsc'), '-p', project, '--incremental', '--tsBuildInfoFile', join(root, '.build', `${project}.tsbuildinfo`));

/** @param {string[]} problems */
function report(problems) {
  for (const problem of problems) process.stderr.write(`  ${problem}\n`);
  return problems.length === 0;
}

/** Without shellcheck, the step fails in CI and is skipped with a message elsewhere. */
function lintShellScripts() {
  if (spawnSync('shellcheck', ['--version']).status !== 0) {
    report(['the shell scripts were not checked: install shellcheck']);
    return !process.env.CI;
  }
  const scripts = readdirSync(root, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && !/^(\.|dist$|node_modules$)/.test(entry.name))
    .flatMap(({ name }) => readdirSync(join(root, name), { recursive: true }).map((path) => `${name}/${path}`))
    .filter((path) => path.endsWith('.sh') || path.startsWith('test/conformance/systemd/bin/'));
  return run('shellcheck', '.ci/run', ...scripts);
}

const results = [
  step('generated files', () => {
    const generators = [join(root, 'proto', 'generate.mjs'), join(root, 'dist', 'test', 'reference', 'main.js')];
    return generators.map((path) => run(process.execPath, path, ...(fix ? [] : ['--check']))).every(Boolean);
  }),
  step('format and lint', () =>
    run(bin('biome'), 'check', '--diagnostic-level=warn', '--error-on-warnings', ...(fix ? ['--write'] : [])),
  ),
  step('types', () => typesOf('tsconfig.json')),
  step('types of the page', () => typesOf('tsconfig.page.json')),
  step('types of the scripts', () => typesOf('tsconfig.scripts.json')),
  step('shell scripts', lintShellScripts),
  step('pure modules', () => typesOf('tsconfig.pure.json')),
  step('unused code', () => run(bin('knip'), '--no-progress', '--no-config-hints')),
  step('layers', () => report([...checkRules(root), ...checkLayers(root)])),
  step('spreads', () => report(checkSpreads(root))),
  step('paired declarations', () => report(checkPairs(root))),
  step('caches', () => report(checkCaches(root))),
  step('messages', () => report(checkMessages(root))),
  step('printed commands', () => report(checkCommands(root))),
  step('costs of the tests', () => report(checkCosts())),
  step('typed reads', () => report(checkTypedReads(root))),
];
process.exit(results.every(Boolean) ? 0 : 1);
