import assert from 'node:assert/strict';
import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { shell } from '../../base/shell-word.ts';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { output, run } from '../kit/process.ts';

test('a file that gets a secret through the shell becomes private', { timeout: 60_000 }, async (t) => {
  const folder = await temporaryFolder();
  t.after(() => folder.remove());
  const [token, version] = [join(folder.path, 'token'), join(folder.path, 'version')];
  const program = [process.execPath, KEELSON];
  await output(
    run('sh', ['-ec', shell`umask 022; ${program} token generate > ${token}; ${program} version > ${version}`]),
  );
  assert.match(await readFile(token, 'utf8'), /^keelson2\./);
  assert.deepEqual([(await stat(token)).mode & 0o777, (await stat(version)).mode & 0o777], [0o600, 0o644]);
});
