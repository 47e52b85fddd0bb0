// Builds what the tests need, and runs them with node:test. test/README.md describes the arguments.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, sep } from 'node:path';
import process from 'node:process';
import { rootCertificates } from 'node:tls';
import { parseArgs } from 'node:util';
import { buildBundles, buildModules, waitForEdit } from './build.mjs';
import { PLACEHOLDER } from './test-named.mjs';
import { planTests } from './test-plan.mjs';

const PROCESS_TIMEOUT_MS = 1_200_000;

const root = join(import.meta.dirname, '..');
const flag = /** @type {const} */ ({ type: 'boolean', default: false });
const { values: options, positionals: prefixes } = parseArgs({
  allowPositionals: true,
  options: {
    conformance: flag,
    isolate: flag,
    name: { type: 'string' },
    'no-skips': flag,
    release: flag,
    short: flag,
    times: flag,
    watch: flag,
  },
});

while (options.watch) {
  const args = process.argv.slice(1).filter((arg) => arg !== '--watch');
  await waitForEdit(() => {
    spawnSync(process.execPath, args, { stdio: 'inherit' });
    process.stderr.write('keelson: waiting for a change; Ctrl-C stops\n');
  });
}

await buildModules();
const all = readdirSync(join(root, 'dist', 'test'), { recursive: true, encoding: 'utf8' })
  .map((file) => file.replaceAll(sep, '/'))
  .filter((file) => file.endsWith('.test.js'))
  .sort();
const phases = planTests(all, { ...options, prefixes });
const files = phases.flatMap(({ groups }) => groups.flat());
if (files.length === 0) {
  process.stderr.write(`keelson: no tests match ${prefixes.join(' ')}\n`);
  process.exit(1);
}
if (options.conformance || mayRunBundle(files)) await buildBundles();

const scratch = mkdtempSync(join(tmpdir(), 'keelson-test-'));
const timesPath = join(scratch, 'times');
process.on('exit', () => {
  if (options.times && existsSync(timesPath)) printTimes();
  rmSync(scratch, { recursive: true, force: true });
});
if (options.conformance) fetchClients();
cleanEnvironment();
process.env['KEELSON_TEST_SHORT'] = String(options.short);
process.env['KEELSON_TEST_RELEASE'] = String(options.release);
for (const { groups, concurrency } of phases) run(groups.map(writeEntry), concurrency);

/**
 * Reports whether these tests, or a module that they import, start a process or name a bundle. A wrong "no" runs no
 * outdated code, because `buildModules` has removed the outdated bundles.
 * @param {string[]} tests
 */
function mayRunBundle(tests) {
  const paths = new Set(tests.map((file) => join(root, 'dist', 'test', file)));
  for (const path of paths) {
    const code = existsSync(path) ? readFileSync(path, 'utf8') : '';
    if (/node:child_process|\/bundle\b/.test(code)) return true;
    for (const [, name = ''] of code.matchAll(/"(\.\.?\/[^"]+\.js)"/g)) paths.add(join(dirname(path), name));
  }
  return false;
}

/** Fetches the real programs, and sets the variables that name them. */
function fetchClients() {
  const { status, stdout } = spawnSync('bash', [join(root, 'test', 'conformance', 'clients.sh'), '--env'], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 2],
  });
  if (status !== 0) process.exit(1);
  for (const line of stdout.trim().split('\n')) {
    const [name = '', value] = line.split('=');
    process.env[name] = value;
  }
}

/** Keeps the settings of this machine away from the servers that tests start. */
function cleanEnvironment() {
  const { env } = process;
  env['KEELSON_CONFIG_FILE'] = 'none';
  // Without any identity, S3's credential chain would contact the instance metadata service.
  for (const name of Object.keys(env)) if (name.startsWith('AWS_')) delete env[name];
  env['AWS_EC2_METADATA_DISABLED'] = 'true';
  // Node 20 parses these certificates at every start, which triples its cost. Only npm needs them.
  const extra = env['NODE_EXTRA_CA_CERTS'];
  if (extra === undefined || !existsSync(extra)) return;
  writeFileSync(join(scratch, 'ca.pem'), [...rootCertificates, readFileSync(extra, 'utf8')].join('\n'));
  env['npm_config_cafile'] ??= join(scratch, 'ca.pem');
  delete env['NODE_EXTRA_CA_CERTS'];
}

/**
 * Writes the program that runs a group, and returns its path. node:test starts the programs in the order of their names.
 * @param {string[]} group @param {number} index
 */
function writeEntry(group, index) {
  const name = [...new Set([group[0], group.at(-1)])].join('..').replaceAll('.test.js', '').replaceAll('/', '.');
  const path = join(scratch, `${String(index).padStart(3, '0')}-${name}.mjs`);
  const runner = JSON.stringify(new URL('test-group.mjs', import.meta.url));
  const settings = JSON.stringify({ entry: path, timesPath, isByName: options.name !== undefined });
  const call = options.conformance ? `runFile(${JSON.stringify(group[0])}` : `runGroup(${JSON.stringify(group)}`;
  writeFileSync(path, `import { runFile, runGroup } from ${runner};\nawait ${call}, ${settings});\n`);
  return path;
}

/** Runs each program in its own process, and exits if a test fails. @param {string[]} paths @param {number} concurrency */
function run(paths, concurrency) {
  if (paths.length === 0) return;
  // `spec` repeats the failures at the end, because some CI systems keep only the end of a long output.
  const reporters = [options.name === undefined ? 'spec' : new URL('test-named.mjs', import.meta.url).href];
  if (options['no-skips']) reporters.push(new URL('no-skips.mjs', import.meta.url).href);
  const patterns = options.name === undefined ? [] : [options.name, PLACEHOLDER];
  const flags = [
    ...['--test', `--test-timeout=${PROCESS_TIMEOUT_MS}`, `--test-concurrency=${concurrency}`],
    ...patterns.map((pattern) => `--test-name-pattern=${pattern}`),
    ...reporters.flatMap((name) => [`--test-reporter=${name}`, '--test-reporter-destination=stdout']),
  ];
  const { status } = spawnSync(process.execPath, [...flags, ...paths], { cwd: root, stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}

/** Prints the time of each file, the longest last. */
function printTimes() {
  const rows = readFileSync(timesPath, 'utf8').trimEnd().split('\n');
  rows.sort((a, b) => Number.parseFloat(a) - Number.parseFloat(b));
  process.stdout.write(`\n elapsed     CPU  (seconds)\n${rows.join('\n')}\n`);
}
