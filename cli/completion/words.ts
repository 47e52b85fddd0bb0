import type { Command } from 'commander';
import { groupsOf, type NamedSetting } from '../../config/describe.ts';
import { MEMBER_SETTINGS } from '../../config/table/member.ts';
import { placeholderOf } from '../../config/value-types.ts';

/** The words that may follow a command: its own commands and flags. */
export interface CommandWords {
  /** The command's path, such as `snapshot save`; empty for the program itself. */
  readonly path: string;
  readonly commands: readonly { readonly name: string; readonly help: string }[];
  readonly flags: readonly FlagWords[];
  /** The allowed values of an argument, if it has a fixed set. */
  readonly choices: readonly string[];
}

export interface FlagWords {
  /** Includes the leading dashes. */
  readonly name: string;
  readonly help: string;
  /** The kind of its value; a switch has none. */
  readonly value: 'none' | 'file' | 'directory' | 'text';
}

/** Returns every command of the program with the words that its --help lists. */
export function wordsOf(program: Command): readonly CommandWords[] {
  return visit(program, '');
}

function visit(command: Command, path: string): readonly CommandWords[] {
  const isMember = path === 'member'; // reads its own arguments
  const words: CommandWords = {
    path,
    commands: command.commands.map((each) => ({ name: each.name(), help: each.summary() })),
    flags: [
      ...(isMember
        ? groupsOf(MEMBER_SETTINGS).flatMap(([, rows]) => rows.map(ofSetting))
        : command.options.flatMap(ofOption)),
      { name: '--help', help: 'show help for a command', value: 'none' },
    ],
    choices: command.registeredArguments.flatMap((argument) => argument.argChoices ?? []),
  };
  return [words, ...command.commands.flatMap((each) => visit(each, `${path} ${each.name()}`.trim()))];
}

function ofSetting(row: NamedSetting): FlagWords {
  return { name: `--${row.name}`, help: row.help ?? '', value: kindOf(placeholderOf(row) || undefined) };
}

function ofOption({ long, hidden, flags, description }: Command['options'][number]): readonly FlagWords[] {
  if (hidden || long === undefined || long === null) return [];
  return [{ name: long, help: description, value: kindOf(/<(.*)>$/.exec(flags)?.[1]) }];
}

function kindOf(value: string | undefined): FlagWords['value'] {
  if (value === undefined) return 'none';
  if (value === 'FILE') return 'file';
  return value === 'DIR' ? 'directory' : 'text';
}
