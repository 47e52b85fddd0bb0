import { type Command, Option } from 'commander';
import { describeSetting, namedRows } from '../../config/describe.ts';
import { type Flag, type Given, isForCompatibility } from '../../config/flag.ts';
import type { Mode, Table } from '../../config/setting.ts';
import { isList, placeholderOf } from '../../config/value-types.ts';

/** Adds a table's flags to a command. Returns the map in which their texts are collected, for `parseFlags`. */
export function addSettings(command: Command, table: Table, mode?: Mode): Given {
  return addFlags(
    command,
    namedRows(table).map(({ default: _, ...row }) => ({
      ...row,
      ...(row.type !== 'switch' && { value: placeholderOf(row) }),
      help: describeSetting(table[row.name] ?? row, mode),
      repeatable: isList(row) && !row.lastWins,
      idle: row.ignored === true,
    })),
  );
}

/** Adds flags to a command; given values are collected in the map that is returned. */
export function addFlags(command: Command, flags: readonly Flag[]): Given {
  const given = new Map<string, string>();
  for (const flag of flags) {
    const spelled = flag.value === undefined ? `--${flag.name} [true|false]` : `--${flag.name} <${flag.value}>`;
    const option = new Option(
      spelled,
      flag.default === undefined ? flag.help : `${flag.help} (default: ${flag.default})`,
    );
    if (isForCompatibility(flag)) option.hideHelp();
    if (flag.group !== undefined) option.helpGroup(`${flag.group}:`);
    option.argParser((value: string) => {
      const before = given.get(flag.name);
      given.set(
        flag.name,
        flag.repeatable === true && before !== undefined ? `${before}${flag.separator ?? ','}${value}` : value,
      );
      return value;
    });
    command.addOption(option);
    if (flag.value === undefined) option.preset('true');
  }
  command.addHelpText('after', compatibilityText(flags));
  return given;
}

function compatibilityText(flags: readonly Flag[]): string {
  const names = (of: (flag: Flag) => boolean): string =>
    flags
      .filter((flag) => isForCompatibility(flag) && flag.renamed === undefined && of(flag))
      .map(({ name }) => `--${name}`)
      .join(', ');
  const idle = names((flag) => flag.idle === true);
  const refused = names((flag) => flag.only !== undefined);
  return [
    idle && `\nAccepted for compatibility and ignored:\n${folded(idle)}`,
    refused && `\nNot supported; rejected if they enable a feature:\n${folded(refused)}`,
  ]
    .filter((text) => text !== '')
    .join('\n');
}

/** Wraps the names at 100 columns, indented by two spaces. */
function folded(names: string): string {
  return names.replace(/(.{1,98})(?: |$)/g, '  $1\n').trimEnd();
}
