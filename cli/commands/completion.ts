import { Argument, type Command } from 'commander';
import { completionScript, SHELLS, type Shell } from '../completion/script.ts';
import { wordsOf } from '../completion/words.ts';
import { leafCommand } from './leaf.ts';

/** `keelson completion SHELL`: a script that completes the commands and flags of `program`. */
export function completionCommand(program: () => Command): Command {
  return leafCommand('completion')
    .summary('print a shell completion script')
    .description('Prints a shell script for Tab completion of commands, flags and file names.')
    .addArgument(new Argument('<shell>', 'name of the shell').choices(SHELLS))
    .addHelpText(
      'after',
      `
Examples:
  source <(keelson completion bash)                                      current shell; add to ~/.bashrc to make it permanent
  keelson completion zsh > "\${fpath[1]}/_keelson"                        then start a new shell
  keelson completion fish > ~/.config/fish/completions/keelson.fish`,
    )
    .allowExcessArguments(false)
    .action((shell: Shell) => void process.stdout.write(completionScript(shell, wordsOf(program()))));
}
