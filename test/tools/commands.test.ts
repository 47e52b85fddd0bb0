import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import fc from 'fast-check';
import { shell } from '../../base/shell-word.ts';

/** In these sources, "#" stands for the dollar sign of a template. */
const CASES = [
  ['`run keelson undelete role/#{name}`', 1],
  ["'see kubectl describe -n ' + namespace", 1],
  ['`#{programName(env)} secrets give-up --data-dir #{root}`', 1],
  ['`#{shell`keelson status`} --data-dir #{root}`', 1],
  ["['kubectl', 'delete', name].join(' ')", 1],
  ['const flags = `--name #{name}`; `etcdutl snapshot restore #{flags}`', 1],
  ['`keelson revert #{all ? "-A" : `-n #{namespace}`}`', 1],
  ['`run #{shell`keelson undelete role/#{name}`}`', 0],
  ['const flags = shell`--name #{name}`; `etcdutl snapshot restore #{flags}`', 0],
  ['`run keelson status on #{name}`', 0],
  ['`run keelson status, or stop #{name}`', 0],
] as const;

test('the check of printed commands finds unquoted values', async (t) => {
  const { checkCommands } = await import(new URL('../../../tools/commands.mjs', import.meta.url).href);
  const root = await mkdtemp(join(tmpdir(), 'keelson-commands-'));
  t.after(() => rm(root, { recursive: true }));
  await mkdir(join(root, 'cli'));
  for (const [source, count] of CASES) {
    await writeFile(join(root, 'cli', 'a.ts'), source.replaceAll('#', '$'));
    assert.equal(checkCommands(root, {}).length, count, source);
  }
  assert.match(checkCommands(root, { 'cli/a.ts': 'a reason' }).join(), /stale exception/);
});

test('a shell reads each value of a printed command as one word', () => {
  const unit = fc.constantFrom(...' \n\t\'"`$;&|<>(){}[]*?~#!=\\aä-');
  const words = fc.sample(fc.string({ unit }), { numRuns: 500, seed: 1 });
  const printed = execFileSync('sh', ['-c', shell`printf '%s\\0' ${words} ${[]} ${7}`], { encoding: 'utf8' });
  assert.deepEqual(printed.split('\0'), [...words, '7', '']);
});
