import assert from 'node:assert/strict';
import { type ChildProcess, fork, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { DiskError } from '../../io/interfaces.ts';
import { lockDirectory } from '../../io/node/lock.ts';
import { lockBySocket } from '../../io/node/lock-socket.ts';

/**
 * The data directory lock among real processes; test/io/disk.test.ts covers the behaviour shared with the simulated
 * disk.
 */

const LOCKER = fileURLToPath(new URL('./locker.js', import.meta.url));
const TIMEOUT = { timeout: 60_000, skip: process.platform === 'win32' && 'needs POSIX signals' };
const started: ChildProcess[] = [];
let root: string;

before(async () => {
  root = await mkdtemp(join(tmpdir(), 'keelson-lock-'));
});
after(async () => {
  for (const child of started) child.kill('SIGKILL');
  await rm(root, { recursive: true, force: true });
});

async function directory(name: string): Promise<string> {
  await mkdir(join(root, name));
  return join(root, name);
}

/** Starts a process that tries to lock the directory, and returns it with its result. */
async function locker(dir: string): Promise<{ readonly child: ChildProcess; readonly said: string }> {
  const child = fork(LOCKER, [dir]);
  started.push(child);
  const [said] = (await once(child, 'message')) as [string];
  return { child, said };
}

async function killed({ child }: { readonly child: ChildProcess }): Promise<void> {
  child.kill('SIGKILL');
  await once(child, 'close');
}

const refusal = (dir: string, who: string) => (error: unknown) =>
  error instanceof DiskError &&
  error.code === 'LOCKED' &&
  error.message === `${dir}: ${who} uses this directory; stop it first`;

test('the lock ends with its process, also when that was killed, and nothing is left behind', TIMEOUT, async () => {
  const dir = await directory('killed');
  const holder = await locker(dir);
  await assert.rejects(lockDirectory(dir), refusal(dir, `process ${holder.child.pid}`));
  await killed(holder);
  assert.equal((await readdir(dir)).length, 2);
  await (await lockDirectory(dir)).release();
  assert.deepEqual(await readdir(dir), []);
});

test('a process that hangs holds its directory', TIMEOUT, async () => {
  const dir = await directory('hangs');
  const holder = await locker(dir);
  holder.child.kill('SIGSTOP');
  await assert.rejects(lockBySocket(dir), refusal(dir, 'another process'));
  holder.child.kill('SIGCONT');
  await killed(holder);
});

test(
  'of processes that start at once after the holder was killed, at most one gets the directory',
  TIMEOUT,
  async () => {
    for (let round = 0; round < 2; round++) {
      const dir = await directory(`crowd-${round}`);
      await killed(await locker(dir));
      const all = await Promise.all(Array.from({ length: 4 }, () => locker(dir)));
      const winners = all.filter(({ said }) => said === 'locked');
      assert.ok(winners.length <= 1, all.map(({ said }) => said).join('\n'));
      await Promise.all(winners.map(killed));
    }
  },
);

test('of many tries in one process exactly one succeeds', TIMEOUT, async () => {
  const dir = await directory('tries');
  const tries = await Promise.allSettled(Array.from({ length: 20 }, () => lockBySocket(dir)));
  const won = tries.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  assert.equal(won.length, 1);
  await won[0]?.release();
});

test(
  'a path that is longer than the address of a socket may be, and a copy of a directory that is in use',
  TIMEOUT,
  async () => {
    const dir = await directory('long'.repeat(50));
    const holder = await locker(dir);
    await assert.rejects(lockBySocket(dir), refusal(dir, `process ${holder.child.pid}`));
    const copy = join(root, 'copy');
    spawnSync('cp', ['-a', dir, copy]);
    await (await lockDirectory(copy)).release();
    await killed(holder);
  },
);

const NAMESPACES = ['--pid', '--fork', '--mount', '--mount-proc', '--net', '--uts'];
const isPermitted = process.platform === 'linux' && spawnSync('unshare', [...NAMESPACES, 'true']).status === 0;

test('the lock holds across namespaces of processes, mounts, networks and host names', {
  ...TIMEOUT,
  skip: !isPermitted && 'this user cannot make namespaces',
}, async () => {
  const dir = await directory('shared');
  const mounted = await directory('mounted');
  const script = 'hostname elsewhere; mount --bind "$1" "$2" && exec "$3" "$4" "$2"';
  const container = (): ChildProcess => {
    const args = ['sh', '-c', script, 'sh', dir, mounted, process.execPath, LOCKER];
    const child = spawn('unshare', [...NAMESPACES, '--kill-child', ...args], { stdio: ['ignore', 'pipe', 'inherit'] });
    started.push(child);
    return child;
  };
  const here = await locker(dir);
  const refused = container();
  const [text] = (await once(refused.stdout ?? refused, 'data')) as [Buffer];
  assert.equal(
    String(text),
    `${mounted}: process ${here.child.pid} on host ${hostname()} uses this directory; stop it first\n`,
  );
  await killed(here);
  const there = container();
  await once(there.stdout ?? there, 'data');
  await assert.rejects(lockDirectory(dir), refusal(dir, 'process 1 on host elsewhere'));
  await killed({ child: there });
  await (await lockDirectory(dir)).release();
});
