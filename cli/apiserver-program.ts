import { runCommandLine } from './command-line.ts';
import { apiServerCommand } from './commands/apiserver.ts';

/** `keelson apiserver` by itself, so that its bundle is small. Returns the exit code. */
export function main(args: readonly string[]): Promise<number> {
  return runCommandLine(args, (program, exit) => program.addCommand(apiServerCommand(exit)));
}
