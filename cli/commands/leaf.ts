import { Command } from 'commander';
import type { CommandName } from '../../config/command-names.ts';

/** Creates a command that has no subcommands, from its full path. */
export const leafCommand = (path: CommandName): Command => new Command(path.split(' ').at(-1));
