import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { LIBFAKETIME, prepareClock } from '../../../chaos/cluster/degraded/wrong-clock.ts';
import { temporaryFolder } from '../../kit/cluster.ts';
import { output, run } from '../../kit/process.ts';
import type { Release } from '../../kit/releases.ts';
import { releaseProgram } from '../old-version.ts';
import { type Expected, HOME } from './master.ts';

/** The folder of the committed files. */
export const FIXTURES = join(import.meta.dirname, '../../../../test/conformance/master-directories/fixtures');
/** Leases have expired at this age, but no certificate or token. */
const AGE_MS = 2 * 3_600_000;

// libfaketime leaves files in /dev/shm.
const BOOT = `
  for path in /run /dev/shm; do mount -t tmpfs none $path; done
  hostname m1
  ip link set lo up
  mkdir ${HOME}
  cd ${HOME}
  "$@"; exit`;

/** Runs the master of a release, saves its files unless it has a fixture, and returns the fixture's path. */
export async function writeFixture(release: Release): Promise<string> {
  const path = join(FIXTURES, `${release}.tar.br`);
  if (existsSync(path)) return path;
  const folder = await temporaryFolder();
  try {
    const tar = join(folder.path, 'fixture.tar');
    await runIsolated(join(import.meta.dirname, 'write.js'), [await releaseProgram(release), tar]);
    await writeFile(path, compress(await readFile(tar)));
    return path;
  } finally {
    await folder.remove();
  }
}

/** Asserts that the current master opens a release's fixture, at a date shortly after that was written. */
export async function openFixture(version: string): Promise<void> {
  assert.ok(existsSync(LIBFAKETIME), `needs ${LIBFAKETIME}; install libfaketime, or set LIBFAKETIME to its path`);
  const folder = await temporaryFolder();
  try {
    const tar = join(folder.path, 'fixture.tar');
    await writeFile(tar, brotliDecompressSync(await readFile(join(FIXTURES, `${version}.tar.br`))));
    const expected: Expected = JSON.parse(await output(run('tar', ['-xOf', tar, './expected.json'])));
    const dateMs = expected.writtenMs + AGE_MS;
    const offsetSeconds = Math.ceil((dateMs - Date.now()) / 1000);
    const clock = join(folder.path, 'clock');
    const env = await prepareClock(clock);
    await writeFile(clock, `${offsetSeconds < 0 ? '' : '+'}${offsetSeconds}\n`);
    await runIsolated(join(import.meta.dirname, 'open.js'), [tar, String(dateMs)], env);
  } finally {
    await folder.remove();
  }
}

/** Returns a tar file as a fixture stores it. */
export const compress = (tar: Buffer): Buffer =>
  brotliCompressSync(tar, { params: { [constants.BROTLI_PARAM_LGWIN]: 24, [constants.BROTLI_PARAM_QUALITY]: 9 } });

/** Runs a script with its own network, processes, host name and /run. */
export async function runIsolated(script: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<void> {
  const unshare = ['unshare', '--net', '--uts', '--mount', '--pid', '--mount-proc', '--kill-child'];
  const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`);
  const command = ['env', ...variables, process.execPath, script, ...args];
  const line = ['--pdeathsig=KILL', ...unshare, 'bash', '-ec', BOOT, 'init', ...command];
  await output(run('setpriv', line, { timeoutMs: 900_000 }));
}
