import { Command, CommanderError, type HelpConfiguration } from 'commander';
import { VERSION } from '../base/version.ts';
import { suggestion } from '../config/suggest.ts';
import { EXIT, UsageError } from '../config/usage-error.ts';
import { failed, reportError } from '../server/process/ending.ts';
import { wrap } from './flags/help.ts';
import { normalizeArguments } from './flags/pflag.ts';

/**
 * Runs the command that `args` name and returns the exit code. `addCommands` registers the commands, which report their
 * exit codes through `exit`. `explain` may replace the error of a command's action.
 */
export async function runCommandLine(
  args: readonly string[],
  addCommands: (program: Command, exit: (code: number) => void) => void,
  explain?: (command: Command, error: unknown) => Promise<unknown>,
): Promise<number> {
  let code: number = EXIT.ok;
  const program = new Command('keelson').version(VERSION, '--version', 'print the version');
  addCommands(program, (given) => {
    code = given;
  });
  for (const command of withSubcommands(program)) {
    command
      .exitOverride((error) => {
        throw error.code === 'commander.unknownOption' ? unknownOptionError(command, error) : error;
      })
      .configureOutput({ outputError: () => {} })
      .showSuggestionAfterError(true)
      .configureHelp(HELP);
  }
  let started: Command | undefined;
  program.hook('preAction', (_, command) => {
    started = command;
  });
  try {
    await program.parseAsync(normalizeArguments(program, args), { from: 'user' });
    return code;
  } catch (error) {
    return failedCommand(
      started && explain && !(error instanceof CommanderError) ? await explain(started, error) : error,
    );
  }
}

/**
 * Formats flags like `keelson member --help`: the name on one line, the description on the next. Commands are listed in
 * columns.
 */
export const HELP: HelpConfiguration = {
  optionTerm: ({ flags }) => flags.replace(/ <(.*)>$/, ' $1').replace(/ \[true\|false\]$/, ''),
  optionDescription: ({ description, defaultValue }) =>
    defaultValue === undefined ? description : `${description} (default: ${String(defaultValue)})`,
  formatItem: (term, width, description) =>
    term.startsWith('-') ? `  ${term}\n      ${wrap(description, 6)}` : `  ${term.padEnd(width)}  ${description}`,
  subcommandTerm: (command) => command.name(),
};

function withSubcommands(command: Command): readonly Command[] {
  return [command, ...command.commands.flatMap(withSubcommands)];
}

/** Omits the flag's value, which may be a secret, and which keeps commander from finding a similar name. */
function unknownOptionError(command: Command, { message }: CommanderError): UsageError {
  const [, flag = ''] = /'([^=']*)/.exec(message) ?? [];
  const names = command
    .createHelp()
    .visibleOptions(command)
    .map(({ long = '' }) => long.slice(2));
  const hint = flag.startsWith('--') ? suggestion(flag.slice(2), names, '--') : '';
  const runsProgram = command.usage().includes(' -- ') && command.args.some((word) => !word.startsWith('-'));
  const advice = hint || (runsProgram ? '; if it belongs to your command, put -- before that command' : '');
  return new UsageError(`unknown option '${flag}'${advice}`);
}

/** Only the message of commander's errors is used. */
function failedCommand(error: unknown): number {
  if (!(error instanceof CommanderError)) return failed(error);
  if (error.exitCode === 0) return EXIT.ok; // --help and --version
  if (error.code === 'commander.help') return EXIT.usage;
  return reportError(error.message.replace(/^error: /, ''), EXIT.usage);
}
