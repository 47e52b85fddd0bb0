import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { shell } from '../../base/shell-word.ts';
import { inspectTarball } from '../../setup/update/package.ts';
import { tarballSteps } from '../../setup/update/tarball.ts';
import { temporaryFolder } from '../kit/cluster.ts';

type Command = readonly string[];

/** Writes a tree with the tarball's layout. */
function writeRelease(prefix: string, version: string): void {
  const own = ['bin/keelson.mjs', 'dist/code', `only-${version}`].map((file) => `lib/keelson/${file}`);
  for (const file of [...own, 'lib/systemd/system/keelson-server.service', `share/doc/keelson/${version}`]) {
    mkdirSync(dirname(join(prefix, file)), { recursive: true });
    writeFileSync(join(prefix, file), version);
  }
  mkdirSync(join(prefix, 'bin'));
  symlinkSync('../lib/keelson/bin/keelson.mjs', join(prefix, 'bin/keelson'));
}

/** Returns the version that the command runs, and fails unless it has all files of that version. */
function versionIn(prefix: string): string {
  const program = realpathSync(join(prefix, 'bin/keelson'));
  const version = readFileSync(program, 'utf8');
  for (const file of ['dist/code', `only-${version}`])
    assert.equal(readFileSync(join(program, '../..', file), 'utf8'), version);
  return version;
}

const execute = (commands: readonly Command[]): void =>
  void execFileSync('sh', ['-ec', commands.map((argv) => shell`${argv}`).join('\n')], {
    timeout: 60_000,
  });

const skip = process.platform !== 'linux' && 'needs Linux';

test('an installation that is killed at any step leaves one whole version, and can be repeated', {
  skip,
}, async (t) => {
  const folder = await temporaryFolder();
  t.after(() => folder.remove());
  const at = (name: string): string => join(folder.path, name);
  const prefix = at('prefix');
  for (const version of ['2', '3']) writeRelease(at(version), version);
  const plan = async (version: string): Promise<readonly Command[]> =>
    tarballSteps(await inspectTarball(at(version), prefix)).flatMap((step) =>
      step.type === 'run' && step.argv[0] !== 'sync' ? [step.argv] : [],
    );
  /** Reports whether the plan had that many steps. A copy is killed before its last file. */
  const interrupt = async (version: string, count: number): Promise<boolean> => {
    const [before, commands] = [versionIn(prefix), await plan(version)];
    execute(commands.slice(0, count));
    const last = commands[count - 1];
    if (last?.[0] === 'cp') rmSync(join(last.at(-1) ?? '', 'dist/code'), { force: true });
    assert.ok([before, version].includes(versionIn(prefix)));
    return count <= commands.length;
  };
  for (let count = 1, hasMore = true; hasMore; count++) {
    rmSync(prefix, { recursive: true, force: true });
    writeRelease(prefix, '1');
    hasMore = await interrupt('2', count);
    // The next attempt has another package, and is killed too.
    await interrupt('3', (count * 5) % 23);
    execute([...(await plan('3')), ['diff', '--recursive', '--no-dereference', at('3'), prefix]]);
  }
});
