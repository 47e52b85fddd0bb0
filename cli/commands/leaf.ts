import { Command } from 'commander';
import type { CommandName } from '../../config/command-names.ts';

/** Creates a command that has no subcommands, from its full path. */
export const leafCommand = (path: CommandName): Command => new Command(path.split(' ').at(-1));

/** Returns the words that select a command, such as `token create`. */
export const pathOf = (command: Command): string =>
  command.parent?.parent ? `${pathOf(command.parent)} ${command.name()}` : command.name();
