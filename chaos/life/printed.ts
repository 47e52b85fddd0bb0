/** Reads the commands in an advice, and parses them with the real definitions of the command line. */

import { Command } from 'commander';
import { messageOf } from '../../base/error-message.ts';
import { addCommands } from '../../cli/program.ts';
import type { CommandLine } from './lab.ts';

const PROGRAM = new Command('keelson');
addCommands(PROGRAM, () => undefined);

/** A command ends with its clause. */
const PRINTED = /\bkeelson ((?:'[^']*'|[^,;()'\n])+?)(?=[,;)\n]| \(|\. |\.?$|\.\n)/g;

/** Returns the first command in a text that begins with `start`. Errors: if there is none, or it would not run. */
export function findPrinted(text: string, start: string): CommandLine {
  const line = [...text.matchAll(PRINTED)].map(([, found = '']) => found).find((found) => found.startsWith(start));
  try {
    if (line === undefined) throw new Error(`it lacks keelson ${start}`);
    return parse((line.match(/(?:'[^']*'|\S)+/g) ?? []).map((word) => word.replaceAll("'", '')));
  } catch (error) {
    throw new Error(`an advice does not run as printed, because ${messageOf(error)}: ${text}`);
  }
}

function parse(words: string[]): CommandLine {
  const names: string[] = [];
  let command: Command | undefined = PROGRAM;
  while (command.commands.length > 0) {
    names.push(words.shift() ?? '');
    command = command.commands.find((each) => each.name() === names.at(-1));
    if (command === undefined) throw new Error(`there is no command ${names.join(' ')}`);
  }
  const [operands, flags]: [string[], string[]] = [[], []];
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const [name, value] = word.split(/=(.*)/);
    const option = command.options.find(({ long }) => long === name);
    if (!word.startsWith('-')) operands.push(word);
    else if (option === undefined) throw new Error(`there is no flag ${name}`);
    else flags.push(option.required ? `${name}=${value ?? words.shift()}` : word);
  }
  const expected = command.registeredArguments;
  const isTooMany = operands.length > expected.length && expected.at(-1)?.variadic !== true;
  if (isTooMany || operands.length < expected.filter(({ required }) => required).length)
    throw new Error(`${names.join(' ')} does not take the arguments "${operands.join(' ')}"`);
  return [names.join(' ') as CommandLine[0], ...operands, ...flags];
}
