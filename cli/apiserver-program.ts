import { runCommandLine } from './command-line.ts';
import { apiServerCommand } from './commands/apiserver.ts';
import { runApiServerProcess } from './run/apiserver-process.ts';

/** Runs `keelson apiserver` and returns the exit code. It is a separate program so that its bundle is small. */
export function main(args: readonly string[]): Promise<number> {
  return runCommandLine(args, (program, exit) => program.addCommand(apiServerCommand(exit, runApiServerProcess)));
}
