import { Command, Help } from 'commander';
import { HELP } from '../../cli/command-line.ts';
import { addCommands } from '../../cli/program.ts';
import { groupsOf } from '../../config/describe.ts';
import { tableOf } from '../../config/settings.ts';
import { type Blocks, code, codeList, escapeText, paragraphs, table, wrap } from './markdown.ts';
import { ownSettingsTable } from './settings.ts';

const help = Object.assign(new Help(), HELP);

/** Replaces the options of the commands whose settings have pages of their own. */
const SERVERS: Readonly<Record<string, string>> = {
  'keelson member': 'See [the flags of a member](member-flags.md).',
  'keelson apiserver': 'See [the flags of an API server](apiserver-flags.md).',
  'keelson server': 'See [the settings of a master](master-settings.md).',
  'keelson up': paragraphs([
    ownSettingsTable(
      groupsOf(tableOf('up')).flatMap(([, rows]) => rows),
      'up',
    ),
    'It also takes most [flags of an API server](apiserver-flags.md); `keelson up --help-all` lists all that it takes.',
  ]),
};

/** Returns the index of the commands, and a section for each command and subcommand. */
export function commandBlocks(): Blocks {
  const program = new Command('keelson');
  addCommands(program, () => {});
  const index = program.commands.map((command) => [linkTo(command), escapeText(help.subcommandDescription(command))]);
  return { index: table(['command', 'purpose'], index), commands: paragraphs(program.commands.flatMap(describe)) };
}

function describe(command: Command): readonly string[] {
  const path = pathOf(command);
  const text = command.description() || command.summary();
  return [
    `${'#'.repeat(path.split(' ').length)} ${path}`,
    wrap(escapeText(text.replace(/^./, (first) => first.toUpperCase()).replace(/[^.]$/, '$&.'))),
    command.registeredArguments.length === 0 ? '' : `Usage: ${code(help.commandUsage(command))}`,
    SERVERS[path] ?? describeOptions(command),
    ...command.commands.flatMap(describe),
  ];
}

/** Describes arguments and options. Those that the first subcommand of the same command has too are only named. */
function describeOptions(command: Command): string {
  const rows = rowsOf(command);
  const first = command.parent?.parent ? command.parent.commands[0] : undefined;
  const known = first === undefined || first === command ? [] : rowsOf(first).map(String);
  const shared = rows.filter((row) => known.includes(String(row)));
  const own = rows.filter((row) => !shared.includes(row)).map(([term, text]) => [code(term), escapeText(text)]);
  const names = codeList(shared.map(([term]) => /--\S+/.exec(term)?.[0] ?? term));
  return paragraphs([
    table(['option', 'description'], own),
    first && names ? wrap(`As for ${linkTo(first)}: ${names}.`) : '',
  ]);
}

function rowsOf(command: Command): readonly (readonly [term: string, description: string])[] {
  const options = command.options.filter(({ hidden }) => !hidden);
  return [
    ...help.visibleArguments(command).map((each) => [each.name(), help.argumentDescription(each)] as const),
    ...options.map((each) => [help.optionTerm(each), help.optionDescription(each)] as const),
  ];
}

const pathOf = (command: Command): string =>
  command.parent ? `${pathOf(command.parent)} ${command.name()}` : command.name();

const linkTo = (command: Command): string => `[${code(command.name())}](#${pathOf(command).replaceAll(' ', '-')})`;
