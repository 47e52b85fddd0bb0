import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Command } from 'commander';
import { addCommands } from '../../cli/program.ts';
import { COMMAND_NAMES } from '../../config/command-names.ts';

const leavesOf = ({ commands }: Command, path: readonly string[] = []): readonly string[] =>
  commands.length === 0 ? [path.join(' ')] : commands.flatMap((each) => leavesOf(each, [...path, each.name()]));

test('COMMAND_NAMES lists exactly the commands of the program', () => {
  const program = new Command('keelson');
  addCommands(program, () => undefined);
  assert.deepEqual(leavesOf(program).toSorted(), COMMAND_NAMES.toSorted());
});
