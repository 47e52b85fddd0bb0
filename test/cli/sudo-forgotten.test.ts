import assert from 'node:assert/strict';
import { chmodSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Command } from 'commander';
import { addCommands } from '../../cli/program.ts';
import { adviseSudo } from '../../cli/sudo/forgotten.ts';
import { UsageError } from '../../config/usage-error.ts';
import { endingOf } from '../../server/process/ending.ts';
import { temporaryFolder } from '../kit/cluster.ts';

test('a failure advises sudo only if the command works on a directory that this user may not read', async (t) => {
  const folder = await temporaryFolder();
  t.after(() => folder.remove());
  const root = join(folder.path, 'data');
  chmodSync(folder.path, 0o755);
  mkdirSync(root, { mode: 0 });
  process.env['KEELSON_DATA_DIR'] = root;
  const advice = `this user may not read ${root}; run the command with sudo (failed)`;
  const rows = [
    ['config set', [], advice],
    ['upgrade', [], advice],
    ['certs list', [], advice],
    ['backup drill', [], advice],
    ['snapshot save', [], advice],
    ['snapshot save', ['--endpoints=other:1'], 'failed'],
    ['backup drill', ['--backup-url=s3://other'], 'failed'],
    ['certs list', [`--data-dir=${folder.path}/absent`], 'failed'],
    ['server', [], 'failed'],
    ['up', [], 'failed'],
  ] as const;
  const isRoot = process.getuid?.() === 0;
  for (const [name, flags, expected] of rows) {
    let command: Command | undefined = new Command('keelson');
    addCommands(command, () => undefined);
    for (const word of name.split(' ')) command = command?.commands.find((one) => one.name() === word);
    assert.ok(command);
    command.parseOptions([...flags]);
    if (isRoot) process.seteuid?.(61_002);
    try {
      const { message, code } = endingOf(adviseSudo(command, new UsageError('failed')));
      assert.deepEqual([message, code], [expected, 2], name);
    } finally {
      if (isRoot) process.seteuid?.(0);
    }
  }
  chmodSync(root, 0o700);
});
