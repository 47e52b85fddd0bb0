import assert from 'node:assert/strict';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { output, run, start } from '../kit/process.ts';

const TIMEOUT = { timeout: 240_000 };
const folder = await temporaryFolder();
after(() => folder.remove());
/** Too long for the path of a socket. */
const scratch = join(folder.path, 'x'.repeat(100));
const env = {
  NODE_OPTIONS: `--import=${new URL('without-linux.js', import.meta.url).href}`,
  // Without util-linux and GNU's programs.
  PATH: join(folder.path, 'bin'),
  TMPDIR: scratch,
};
const node = (...args: readonly string[]) => run(process.execPath, args, { env, cwd: scratch, timeoutMs: 200_000 });
const keelson = (...args: readonly string[]) => output(node(KEELSON, ...args));

before(async () => {
  for (const path of [scratch, env.PATH]) await mkdir(path);
  await symlink(process.execPath, join(env.PATH, 'node'));
});

test('without Linux, `keelson up` takes faults, and `down` stops no other program', TIMEOUT, async (t) => {
  const where = ['--data-dir', join(scratch, 'data')];
  const lockFile = join(scratch, 'data/LOCK');
  const up = start(process.execPath, [KEELSON, 'up', '--members=1', '--port=0', '--allow-faults', ...where], { env });
  t.after(() => up.stop());
  await up.waitFor(/Ctrl-C stops it\./, 120_000);
  const { stderr } = await node(KEELSON, 'chaos', 'inject', 'lost-response', '--user=a', '--resource=pod', ...where);
  assert.match(stderr, /^keelson: warning: the fault "a: lose the response .* use the plural, "pods"\n$/);
  const lock = JSON.parse(await readFile(lockFile, 'utf8'));
  assert.equal(await keelson('down', ...where), 'Stopped.\n');

  // After a reboot, the pid in the lock file may be that of any program.
  const other = start(process.execPath, ['-e', 'setInterval(() => {}, 1000)']);
  t.after(() => other.stop());
  await writeFile(lockFile, JSON.stringify({ ...lock, pid: other.pid }));
  assert.equal(await keelson('down', ...where), 'The cluster is not running.\n');
});

/** With an argument, it writes the key `b`. Without one, it waits for that key, and then writes `a`. */
const PROGRAM = `
const [endpoint] = process.env.ETCD_ENDPOINTS.split(',');
const call = async (method, key) =>
  (await fetch(endpoint + '/v3/kv/' + method, { method: 'POST', body: JSON.stringify({ key: btoa(key) }) })).json();
if (process.argv[2]) await call('put', 'b');
else for (;; await new Promise((resolve) => setTimeout(resolve, 50)))
  if ((await call('range', 'b')).kvs && !(await call('range', 'a')).kvs) await call('put', 'a');
`;

test('without Linux, a search kills a program on clusters of `startCluster`', TIMEOUT, async () => {
  await writeFile(join(scratch, 'program.mjs'), PROGRAM);
  const printed = await keelson(
    ...['chaos', 'run', '--faults=kill', '--runs=1', '--recovery-time=2s', '--workload=node program.mjs work'],
    ...['--', 'node', 'program.mjs'],
  );
  assert.match(printed, /^PASSED/m);
});
