// Runs the compiled tests with node:test. `npm test` runs all but the conformance tests; arguments choose folders or
// files (`npm test -- raft storage/wal`). `--conformance` runs the tests that need real programs or recorded data, and
// `--isolate` gives every file its own process. With `--no-skips`, a skipped test fails the run.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, sep } from 'node:path';
import process from 'node:process';
import { rootCertificates } from 'node:tls';
import { buildBundles, buildModules } from './build.mjs';

/** The conformance files that need both cores of a small machine, or judge clients' progress during faults. */
const RUN_ALONE =
  /\/(?:chaos|chaos-run|costs|etcdctl-differential|faults|kube-chaos|masters-upgrade|rolling-restart|sick-masters|status)\.test\.js$/;
/** The files that measure or change the state of their process. */
const OWN_PROCESS =
  /\/(?:after-collection|after-compaction|process-metrics|server-sources|slab-pool|start-cluster|unread)\.test\.js$/;
/** Larger groups would leave a core idle at the end of a run. */
const MAX_GROUP_FILES = 30;
const PROCESS_TIMEOUT_MS = 900_000;

const root = join(import.meta.dirname, '..');
const args = process.argv.slice(2);
const conformance = args.includes('--conformance');
const wanted = args.filter((arg) => !arg.startsWith('--'));
await buildModules();
const files = readdirSync(join(root, 'dist', 'test'), { recursive: true, encoding: 'utf8' })
  .map((file) => file.replaceAll(sep, '/'))
  .filter((file) => file.endsWith('.test.js') && file.startsWith('conformance/') === conformance)
  .filter((file) => wanted.length === 0 || wanted.some((part) => file.startsWith(part)))
  .sort();
if (files.length === 0) {
  process.stderr.write(`keelson: no tests match ${wanted.join(' ')}\n`);
  process.exit(1);
}
if (mayRunBundle(files)) await buildBundles();

const scratch = mkdtempSync(join(tmpdir(), 'keelson-test-'));
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));
if (conformance) fetchClients();
cleanEnvironment();

// Many tests mostly wait, so several processes run at a time.
if (conformance) {
  run(files.filter((file) => !RUN_ALONE.test(file)).map(pathOf), 2);
  run(files.filter((file) => RUN_ALONE.test(file)).map(pathOf), 1);
} else {
  const own = files.filter((file) => args.includes('--isolate') || OWN_PROCESS.test(file));
  const groups = [...groupByModule(files.filter((file) => !own.includes(file))), ...own.map((file) => [file])];
  run(groups.map(writeEntry), 4);
}

/**
 * Reports whether these tests, or a module that they import, start a process or name a bundle. A wrong "no" runs no
 * outdated code, because `buildModules` has removed the outdated bundles.
 * @param {string[]} tests
 */
function mayRunBundle(tests) {
  const paths = new Set(tests.map((file) => join(root, pathOf(file))));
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

/** @param {string} file */
function pathOf(file) {
  return join('dist', 'test', file);
}

/** Divides the files of each module into groups of about equal size. @param {string[]} all */
function groupByModule(all) {
  return [...new Set(all.map((file) => file.split('/')[0]))].flatMap((module) => {
    const rest = all.filter((file) => file.split('/')[0] === module);
    const count = Math.ceil(rest.length / MAX_GROUP_FILES);
    return Array.from({ length: count }, (_, i) => rest.splice(0, Math.ceil(rest.length / (count - i))));
  });
}

/** Writes the program that runs a group, named after its first and last file, and returns its path. @param {string[]} group */
function writeEntry(group) {
  const name = [...new Set([group[0], group.at(-1)])].join('..').replaceAll('.test.js', '').replaceAll('/', '.');
  const path = join(scratch, `${name}.mjs`);
  const runner = JSON.stringify(new URL('test-group.mjs', import.meta.url));
  writeFileSync(path, `import { runGroup } from ${runner};\nawait runGroup(${JSON.stringify(group)});\n`);
  return path;
}

/** Runs each program in its own process, and exits if a test fails. @param {string[]} paths @param {number} concurrency */
function run(paths, concurrency) {
  if (paths.length === 0) return;
  // `spec` repeats the failures at the end, because some CI systems keep only the end of a long output.
  const reporters = ['spec', ...(args.includes('--no-skips') ? [new URL('no-skips.mjs', import.meta.url).href] : [])];
  const flags = [
    ...['--test', `--test-timeout=${PROCESS_TIMEOUT_MS}`, `--test-concurrency=${concurrency}`],
    ...reporters.flatMap((name) => [`--test-reporter=${name}`, '--test-reporter-destination=stdout']),
  ];
  const { status } = spawnSync(process.execPath, [...flags, ...paths], { cwd: root, stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}
