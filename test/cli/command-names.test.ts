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

test('a named command is registered alone, except the one that describes the others', () => {
  const namesWith = (named?: string): readonly string[] => {
    const program = new Command('keelson');
    addCommands(program, () => undefined, named);
    return program.commands.map((each) => each.name());
  };
  const all = namesWith();
  for (const name of all) assert.deepEqual(namesWith(name), name === 'completion' ? all : [name]);
  for (const word of ['help', '--help', 'statsu', 'constructor']) assert.deepEqual(namesWith(word), all);
});
