// Runs all checks: types, pure modules, format and lint, unused code, layers, generated files. Read-only, unless `--fix` is given.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { availableParallelism } from 'node:os';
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

/** @typedef {[name: string, action: () => boolean | Promise<boolean>]} Step */

/** Runs the steps in order, up to `count` at once, and reports whether all pass. @param {Step[]} steps */
async function runSteps(steps, count = 1) {
  let isPassed = true;
  const waiting = steps.values();
  const work = async () => {
    for (const [name, action] of waiting) {
      const startMs = Date.now();
      const ok = await action();
      process.stderr.write(
        `keelson: ${ok ? 'ok  ' : 'FAIL'} ${name} (${((Date.now() - startMs) / 1000).toFixed(1)} s)\n`,
      );
      isPassed &&= ok;
    }
  };
  await Promise.all(Array.from({ length: count }, work));
  return isPassed;
}

/** @param {string} command @param {string[]} args */
async function run(command, ...args) {
  const [code] = await once(spawn(command, args, { cwd: root, stdio: ['ignore', 2, 2] }), 'exit');
  return code === 0;
}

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

/** @param {string[]} path */
const generate = (...path) => run(process.execPath, join(root, ...path), ...(fix ? [] : ['--check']));

/** With --fix, these change the files that the others read. @type {Step[]} */
const FIXING = [
  ['generated codecs', () => generate('proto', 'generate.mjs')],
  ['generated reference', () => generate('dist', 'test', 'reference', 'main.js')],
  [
    'format and lint',
    () => run(bin('biome'), 'check', '--diagnostic-level=warn', '--error-on-warnings', ...(fix ? ['--write'] : [])),
  ],
];
/** The slowest come first. @type {Step[]} */
const READING = [
  ['types', () => typesOf('tsconfig.json')],
  ['unused code', () => run(bin('knip'), '--no-progress', '--no-config-hints')],
  ['types of the page', () => typesOf('tsconfig.page.json')],
  ['types of the scripts', () => typesOf('tsconfig.scripts.json')],
  ['shell scripts', lintShellScripts],
  ['pure modules', () => typesOf('tsconfig.pure.json')],
  ['layers', () => report([...checkRules(root), ...checkLayers(root)])],
  ['spreads', () => report(checkSpreads(root))],
  ['paired declarations', () => report(checkPairs(root))],
  ['caches', () => report(checkCaches(root))],
  ['messages', () => report(checkMessages(root))],
  ['printed commands', () => report(checkCommands(root))],
  ['costs of the tests', () => report(checkCosts())],
  ['typed reads', () => report(checkTypedReads(root))],
];

const results = [await runSteps(FIXING), await runSteps(READING, Math.min(availableParallelism(), 4))];
process.exit(results.every(Boolean) ? 0 : 1);
