import { type Command, Option } from 'commander';
import { describeSetting, namedRows } from '../../config/describe.ts';
import type { Given } from '../../config/flag.ts';
import type { Mode, Table } from '../../config/setting.ts';
import { collectFlag, placeholderOf } from '../../config/value-types.ts';
import { compatibilityHelp, useBriefHelp } from './help.ts';

/** Adds a table's flags to a command. Returns the map in which their texts are collected, for `parseFlags`. */
export function addSettings(command: Command, table: Table, mode?: Mode): Given {
  const given = new Map<string, string>();
  for (const row of namedRows(table)) {
    const { name, type, help, group } = row;
    const value = type === 'switch' ? '[true|false]' : `<${placeholderOf(row)}>`;
    const option = new Option(`--${name} ${value}`, describeSetting(row, mode)).hideHelp(help === undefined);
    if (group !== undefined) option.helpGroup(`${group}:`);
    if (type === 'switch') option.preset('true');
    option.argParser((text: string) => {
      collectFlag(given, row, text);
      return given.get(name);
    });
    command.addOption(option);
  }
  if (mode === 'server' || mode === 'up') useBriefHelp(command, table, mode);
  else command.addHelpText('after', () => compatibilityHelp(table));
  return given;
}
