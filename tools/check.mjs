// Runs all checks: types, pure modules, format and lint, layers, generated files. Read-only, unless `--fix` is given.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import process from 'node:process';
import { checkLayers } from './layers.mjs';
import { checkTypedReads } from './typed-reads.mjs';

const root = join(import.meta.dirname, '..');
const fix = process.argv.includes('--fix');
const bin = (name) => join(root, 'node_modules', '.bin', name);

function step(name, action) {
  const started = Date.now();
  const ok = action();
  process.stderr.write(`keelson: ${ok ? 'ok  ' : 'FAIL'} ${name} (${((Date.now() - started) / 1000).toFixed(1)} s)\n`);
  return ok;
}
const run = (command, ...args) => spawnSync(command, args, { cwd: root, stdio: ['ignore', 2, 2] }).status === 0;

/** Results are cached in .build/, so a second check covers only the changed files. */
const typesOf = (project) =>
  run(bin('tsc'), '-p', project, '--incremental', '--tsBuildInfoFile', join(root, '.build', `${project}.tsbuildinfo`));

function report(problems) {
  for (const problem of problems) process.stderr.write(`  ${problem}\n`);
  return problems.length === 0;
}

const results = [
  step('generated files', () => {
    const generators = [join(root, 'proto', 'generate.mjs'), join(root, 'tools', 'settings-pages.mjs')];
    return generators.map((path) => run(process.execPath, path, ...(fix ? [] : ['--check']))).every(Boolean);
  }),
  step('format and lint', () =>
    run(bin('biome'), 'check', '--diagnostic-level=warn', '--error-on-warnings', ...(fix ? ['--write'] : [])),
  ),
  step('types', () => typesOf('tsconfig.json')),
  step('types of the page', () => typesOf('tsconfig.page.json')),
  step('pure modules', () => typesOf('tsconfig.pure.json')),
  step('layers', () => report(checkLayers(root))),
  step('typed reads', () => report(checkTypedReads(root))),
];
process.exit(results.every(Boolean) ? 0 : 1);
