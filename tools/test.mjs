// Runs the compiled tests with node:test. `npm test` runs all but the conformance tests; arguments choose folders or
// files (`npm test -- raft storage/wal`). `--conformance` runs the tests that need real programs or recorded data. In
// CI it fails when one of them is skipped.
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';

const root = join(import.meta.dirname, '..');
const tests = join(root, 'dist', 'test');
const args = process.argv.slice(2);
const conformance = args.includes('--conformance');
const wanted = args.filter((arg) => !arg.startsWith('--'));

/** The conformance files that need both cores of a small machine, or judge clients' progress during faults. */
const RUN_ALONE =
  /\/(?:adoption|backup-masters|chaos|chaos-run|etcdctl-differential|extremes|faults|kube-chaos|leader-kill|masters|masters-upgrade|packaged|rolling-restart|sick-masters|status)\.test\.js$/;

/** @param {string} path */
const isConformance = (path) => path.startsWith(join('dist', 'test', 'conformance'));

const files = readdirSync(tests, { recursive: true, encoding: 'utf8' })
  .filter((path) => path.endsWith('.test.js'))
  .map((path) => join('dist', 'test', path))
  .filter((path) => isConformance(path) === conformance)
  .filter((path) => wanted.length === 0 || wanted.some((part) => path.slice('dist/test/'.length).startsWith(part)))
  .sort();
if (files.length === 0) {
  process.stderr.write(`keelson: no tests match ${wanted.join(' ')}\n`);
  process.exit(1);
}

// A configuration file of this machine must not reach the servers that tests start.
process.env['KEELSON_CONFIG_FILE'] = 'none';
// Neither must its AWS identity. Without any, S3's credential chain would contact the instance metadata service.
for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name];
process.env['AWS_EC2_METADATA_DISABLED'] = 'true';
/** @type {NodeJS.ProcessEnv} */
const env = { ...process.env };
if (conformance) {
  const clients = spawnSync('bash', [join(root, 'test', 'conformance', 'clients.sh'), '--env'], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 2],
  });
  if (clients.status !== 0) process.exit(1);
  for (const line of clients.stdout.trim().split('\n')) {
    const [name = '', value] = line.split('=');
    env[name] = value;
  }
}
const flags = ['--test', `--test-timeout=${conformance ? 600_000 : 180_000}`];
// This reporter repeats the failures at the end, because some CI systems keep only the end of a long output.
const reporters = ['spec', ...(conformance && env.CI ? [new URL('no-skips.mjs', import.meta.url).href] : [])];
flags.push(...reporters.flatMap((name) => [`--test-reporter=${name}`, '--test-reporter-destination=stdout']));

// Many tests mostly wait, so several files run at a time.
const batches = conformance
  ? [
      { concurrency: 2, paths: files.filter((path) => !RUN_ALONE.test(path)) },
      { concurrency: 1, paths: files.filter((path) => RUN_ALONE.test(path)) },
    ]
  : [{ concurrency: 4, paths: files }];
for (const { concurrency, paths } of batches.filter((batch) => batch.paths.length > 0)) {
  const command = [...flags, `--test-concurrency=${concurrency}`, ...paths];
  const { status } = spawnSync(process.execPath, command, { cwd: root, env, stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}
