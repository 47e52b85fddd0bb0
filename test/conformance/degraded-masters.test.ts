import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { type RunResult, run } from '../kit/process.ts';
import { IS_RELEASE_RUN } from '../kit/variants.ts';

const CHAOS = join(import.meta.dirname, '../../chaos/cluster/main.js');

test('clients make progress while a master is cut off or its member is frozen, and the master returns', async (t) => {
  const flags = [
    '--fault=cut-off,frozen-member',
    '--victim=controllers',
    ...(IS_RELEASE_RUN ? [] : ['--until-progress']),
  ];
  const { code, stdout, stderr } = await run(process.execPath, [CHAOS, 'masters', ...flags], { timeoutMs: 480_000 });
  t.diagnostic(stdout);
  assert.equal(code, 0, stdout + stderr);
  assert.match(stdout, /nothing was found: 2 faults/);
});

/** Runs a script with a file system of 16 MiB at $1, in a mount namespace of its own. */
async function runWithDisk(script: string, args: readonly string[]): Promise<RunResult> {
  const folder = await temporaryFolder();
  const mounted = `mount -t tmpfs -o size=16m tmpfs "$1" && ${script}`;
  return run('unshare', ['--net', '--mount', 'sh', '-c', mounted, 'sh', folder.path, ...args]).finally(folder.remove);
}

test('a read-only directory is a usage error, which systemd does not retry, only if it was never used', async () => {
  const script = 'touch "$1/$2" && mount -o remount,ro "$1" && "$3" "$4" server --init --data-dir "$1"';
  for (const [file, expected] of [
    ['other', 2],
    ['master.json', 1],
  ] as const) {
    const { code, stderr } = await runWithDisk(script, [file, process.execPath, KEELSON]);
    assert.match(stderr, /the file system is read-only/);
    assert.equal(code, expected);
  }
});

test('a log on a full disk ends no process, and continues when there is space', async () => {
  const program = `
    import { rmSync, writeFileSync } from 'node:fs';
    import { createLogger } from '${new URL('../../server/process/log.js', import.meta.url)}';
    const logger = createLogger({ level: 'info', format: 'json', outputs: [{ path: 'log' }] }, {});
    writeFileSync('ballast', Buffer.alloc(16 << 20));
    const log = (word) => logger.info({ padding: 'x'.repeat(100_000) }, word);
    for (let i = 0; i < 200; i++) log('full');
    rmSync('ballast');
    for (let i = 0; i < 2; i++) log('free');`;
  const script = 'cd "$1" && "$2" --input-type=module -e "$3" && tail -c 14 log';
  assert.deepEqual(await runWithDisk(script, [process.execPath, program]), {
    code: 0,
    stdout: '"msg":"free"}\n',
    stderr: '',
  });
});

test('a lock is released on a disk that has become read-only, and can be taken again', async () => {
  const program = `
    import { execFileSync } from 'node:child_process';
    import { lockDirectory } from '${new URL('../../io/node/lock.js', import.meta.url)}';
    const [, path] = process.argv;
    const lock = await lockDirectory(path);
    execFileSync('mount', ['-o', 'remount,ro', path]);
    await lock.release();
    execFileSync('mount', ['-o', 'remount,rw', path]);
    await (await lockDirectory(path)).release();`;
  const result = await runWithDisk('"$2" --input-type=module -e "$3" "$1"', [process.execPath, program]);
  assert.deepEqual(result, { code: 0, stdout: '', stderr: '' });
});
